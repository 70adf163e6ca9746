in_role_vars: defaults
in_vars_file: defaults
in_inventory: defaults
in_defaults: defaults
derived: "{{ in_inventory }}-{{ id }}"
by_fact: defaults
by_play: defaults
by_parameter: defaults
by_include: defaults
by_task: defaults
by_other_vars: defaults
by_earlier_play: defaults
by_register: defaults
of_unrelated_play: defaults

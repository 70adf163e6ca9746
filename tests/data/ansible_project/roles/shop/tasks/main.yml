- set_fact: by_fact=fact
- ansible.builtin.include_vars: "{{ ansible_system }}.yml"
- debug: {msg: hello}
  register: by_register
- block:
    - template:
        src: "{{ item }}.j2"
        dest: "{{ playbook_dir }}/../expected/{{ item }}.{{ inventory_hostname }}"
        mode: "644"
      loop: [precedence, vaults, parts]
  vars:
    by_task: task

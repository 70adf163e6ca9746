# To record `expected` again, with ansible-core 2.19:
#   ansible-playbook playbooks/site.yml --vault-password-file password --vault-id prod@other-password
- hosts: web
  vars:
    of_unrelated_play: play
  tasks:
    - set_fact:
        by_earlier_play: fact

- hosts: web
  vars:
    by_play: play
  vars_files: [secrets.yml]
  roles:
    - other
    - role: shop
      by_parameter: parameter

# The playbook that most operators would write. `patch-night ansible` runs it.
- hosts: all
  serial: 1
  become: true
  gather_facts: false
  tasks:
    - name: Upgrade all packages
      ansible.builtin.apt:
        update_cache: true
        upgrade: dist

    - name: Ask whether a reboot is needed
      ansible.builtin.stat:
        path: /run/reboot-required
      register: reboot_required

    - name: Reboot
      ansible.builtin.reboot:
      when: reboot_required.stat.exists

    - name: Wait for the services
      ansible.builtin.wait_for:
        host: "{{ address }}"
        port: "{{ item }}"
      loop: "{{ ports }}"

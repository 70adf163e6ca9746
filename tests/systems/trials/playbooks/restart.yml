# A playbook that knows nothing of clusters. `patch-night rolling` runs it.
- hosts: all
  become: true
  gather_facts: false
  tasks:
    - name: Stop the service
      ansible.builtin.systemd:
        name: "{{ 'etcd' if inventory_hostname is match('db') else 'nginx' }}"
        state: stopped

    - name: Work
      ansible.builtin.command: sleep 6

    - name: Start it again
      ansible.builtin.systemd:
        name: "{{ 'etcd' if inventory_hostname is match('db') else 'nginx' }}"
        state: started

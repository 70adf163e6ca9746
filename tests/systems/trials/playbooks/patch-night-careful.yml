# patch-night.yml with health checks, silences, draining and hand-overs. `patch-night ansible-careful` runs it.
- hosts: all
  serial: 1
  become: true
  gather_facts: false
  vars:
    amtool: amtool --alertmanager.url=http://localhost:9093
    haproxy: socat stdio /run/haproxy/admin.sock
    server: "{{ 'primary' if 'db' in group_names else 'web' }}/{{ inventory_hostname }}"
    stat: echo show stat | {{ haproxy }} | grep ^{{ server | replace('/', ',') }}, | cut -d, -f
    patronictl: patronictl -c /etc/patroni/config.yml
    db_is_healthy: |
      set -e
      etcdctl --endpoints https://127.0.0.1:2379 --cacert /etc/etcd/ca.pem --cert /etc/etcd/member.pem \
        --key /etc/etcd/member.key endpoint health --cluster
      test "$({{ patronictl }} list -f tsv | grep -cP 'Leader\trunning|Replica\t(running|streaming)\t\d+\t0$')" = 3
      redis-cli INFO replication | grep -E 'connected_slaves:2|master_link_status:up'
      redis-cli -p 26379 SENTINEL CKQUORUM shop | grep 'OK 3'
      test "$(redis-cli -p 26379 SENTINEL REPLICAS shop | grep -A 1 -x flags | grep -cx slave)" = 2
  environment:
    REDISCLI_AUTH: "{{ lookup('env', 'BED_PASSWORD') }}"
  tasks:
    - name: Look for updates
      ansible.builtin.apt:
        update_cache: true
    - name: List them
      ansible.builtin.shell: apt-get -s dist-upgrade | grep ^Inst || ls /run/reboot-required || true
      register: due
      changed_when: false
    - name: Leave a host alone that needs nothing
      ansible.builtin.meta: end_host
      when: not due.stdout

    - &await_databases
      name: Wait for healthy databases
      ansible.builtin.shell: "{{ db_is_healthy }}"
      register: health
      until: health is success
      retries: 60
      delay: 2
      changed_when: false
      when: "'db' in group_names"

    - name: Silence the host's alerts
      ansible.builtin.command: "{{ amtool }} silence add instance={{ inventory_hostname }}:9100 -d 30m -c patching"
      delegate_to: lb1
      register: silence

    - name: Patch the host
      block:
        - name: Hand over PostgreSQL
          ansible.builtin.shell: |
            {{ patronictl }} list -f tsv | grep -P '\t{{ inventory_hostname }}\t.*Leader' || exit 0
            {{ patronictl }} switchover --force | grep Successfully
          when: "'db' in group_names"
        - name: Hand over Redis, with writes paused so that none is lost
          ansible.builtin.shell: |
            redis-cli ROLE | grep -x master || exit 0
            redis-cli CLIENT PAUSE 30000 WRITE
            redis-cli -p 26379 SENTINEL FAILOVER shop
            timeout 25 sh -c 'while redis-cli -p 26379 INFO sentinel | grep -q ={{ address }}:; do sleep 0.1; done' &&
              redis-cli REPLICAOF $(redis-cli -p 26379 SENTINEL GET-MASTER-ADDR-BY-NAME shop)
            redis-cli CLIENT UNPAUSE
          when: "'db' in group_names"
        - *await_databases

        - name: Take the host out of its pool, and wait for its requests
          ansible.builtin.shell: |
            echo set server {{ server }} state maint | {{ haproxy }}
            timeout 60 sh -c 'until [ "$({{ stat }}5)" = 0 ]; do sleep 0.5; done'
          delegate_to: lb1
          when: "'web' in group_names"

        - name: Upgrade all packages
          ansible.builtin.apt:
            upgrade: dist
        - name: Ask whether a reboot is needed
          ansible.builtin.stat:
            path: /run/reboot-required
          register: reboot_required
        - name: Reboot
          ansible.builtin.reboot:
          when: reboot_required.stat.exists
        - *await_databases

        - name: Wait for the site
          ansible.builtin.uri:
            url: http://localhost/
          register: site
          until: site is success
          retries: 30
          delay: 2
          when: "'web' in group_names"
        - name: Put the host back into its pool
          ansible.builtin.shell: |
            echo set server {{ server }} state ready | {{ haproxy }}
            timeout 60 sh -c 'until [ "$({{ stat }}18)" = UP ]; do sleep 0.5; done'
          delegate_to: lb1
          when: "'web' in group_names"
      always:
        - name: End the silence
          ansible.builtin.command: "{{ amtool }} silence expire {{ silence.stdout }}"
          delegate_to: lb1

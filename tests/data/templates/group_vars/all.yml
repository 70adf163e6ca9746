port: 8080
ratio: 0.5
tls: false
switch: "no"
nothing:
name: Shop café
root: /srv/shop
log: "{{ root }}/log/shop.log"
same_ports: "{{ ports }}"
ports: [80, 443]
limits: {open: 1024, core: 0, path: "{{ root }}", twice: "{{ limits.open * 2 }}"}
users:
  - {name: zoe, admin: true, keys_of: [a, b]}
  - {name: adam, admin: false}
literal: !unsafe "{{ stays }}"
block: |
  {% raw %}
  name: "{{.Name}}"
  {% endraw %}

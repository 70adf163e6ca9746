---
all:
  vars:
    site: north
    ansible_user: &user deploy
  hosts:
    gate:
      ansible_host: 192.0.2.1
    "plain":
  children:
    web:
      hosts:
        www[01:03].example.com:
          http_port: 8080
        "other:2200": {rack: r1}
      vars: {rack: r0, ansible_user: www}
    db:
      hosts: db1
      children:
        replicas:
          hosts:
            db[2:4]:
              ansible_ssh_private_key_file: ~/.ssh/id
        empty:
    shared: &shared
      hosts:
        db1:
          copies: [1, 2]
        gate: {}
    again:
      <<: *shared
ungrouped:
  hosts:
    plain: {note: "said twice"}

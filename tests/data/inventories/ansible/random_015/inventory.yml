---
all:
  hosts:
    "k2.example.com":
    "n[1:3]":
      rack: "\u00e9"
      v1: TRUE
    "p[1:9:4]":
      rack: "\u00e9"
  children:
    with-dash:
      hosts:
        "m[a:c:2]-x[1:2]":
          v2: '5'
          v1: +5
          ansible_user: u5
        "p[1:9:4]":
          v3: null
          v2: .5
        "q[1:2]:24":
      vars:
        v1: 00
  vars:
    ansible_port: 43
    ansible_group_priority: 4
g0:
  hosts:
    "k3.example.com":
      v3: true
      rack: 1e3
      ansible_user: u7
    "m[a:c:2]-x[1:2]":
    "n6":
g1:
  children:
    with-dash:
      vars:
        v3: 00
        v1: é
      hosts:
        "k1.example.com":
          rack: 
          v3: 12:60
        "p[1:9:4]":
  hosts:
    "p[1:9:4]":
      v2: 1_0
      ansible_user: u8
    "q:21":
    "q[1:2]:23":

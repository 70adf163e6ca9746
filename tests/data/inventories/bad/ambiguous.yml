web:
  hosts: n1

all:
  hosts:
    a:
  childern:
    web:

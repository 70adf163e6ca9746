all:
  hosts:
    12:

all:
  hosts:
    - a
    - b

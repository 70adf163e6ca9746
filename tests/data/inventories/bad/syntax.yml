all:
  hosts: [

web:
  hosts:
    two: {rack: second}
    three:
  vars: {port: 1}

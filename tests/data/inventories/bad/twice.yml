all:
  hosts:
    a:
    a: {rack: r1}

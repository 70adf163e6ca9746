rack: 0b11
v2: on

rack: 0x1F
v2: 1:2:3

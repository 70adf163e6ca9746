v2: 00
v3: a #c

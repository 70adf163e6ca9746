rack: 'q q'
v3: a #c

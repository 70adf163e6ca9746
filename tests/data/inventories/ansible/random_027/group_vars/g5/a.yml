v2: !!str 5
v1: a #c

v2: 0.0
v1: !!str 5

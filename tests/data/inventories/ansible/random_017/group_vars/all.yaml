v2: TRUE
v1: .5

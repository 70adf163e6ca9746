v3: TRUE
v1: a#b

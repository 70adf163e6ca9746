v1: .5
v2: .inf

v2: No
v3: true

v2: 00
v3: No

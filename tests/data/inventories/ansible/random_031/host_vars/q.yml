v3: 12:60
v2: yes

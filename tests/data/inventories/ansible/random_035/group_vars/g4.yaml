v1: "d\td"
v3: yes

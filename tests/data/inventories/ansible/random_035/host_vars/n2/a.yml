rack: yes
v3: yes

rack: on
v2: !!str 5

rack: "d\td"
v2: a,b

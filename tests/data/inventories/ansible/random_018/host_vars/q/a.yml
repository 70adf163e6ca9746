rack: "d\td"
v1: a#b

rack: é
v2: 1.

v1: y
rack: 12:30

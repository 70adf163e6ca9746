v1: 1.5
rack: TRUE

v1: 'q q'
rack: 1.5

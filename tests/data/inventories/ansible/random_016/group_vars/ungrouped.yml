v1: -x
rack: 'q q'

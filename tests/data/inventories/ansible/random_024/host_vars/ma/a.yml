v1: 0x1F
rack: null

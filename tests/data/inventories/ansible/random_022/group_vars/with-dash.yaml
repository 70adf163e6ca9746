v1: +5
rack: 00

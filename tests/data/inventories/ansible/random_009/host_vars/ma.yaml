v1: [1, 2]
rack: 0o17

v3: {a: b}
rack: 0b11

v3: 0b11
rack: "\u00e9"

v2: '5'
rack: No

ten: not read, the file without an ending comes first

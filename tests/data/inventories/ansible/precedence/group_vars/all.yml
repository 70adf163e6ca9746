base: all_file
only: all_file
seven: !!str 7

over: top_first
two: first

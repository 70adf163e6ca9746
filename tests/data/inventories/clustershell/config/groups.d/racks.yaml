racks:
  r1: n[1-4]
  r2: "@local:small,n5"

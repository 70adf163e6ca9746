# ClusterShell's example, and more
roles:
  adm: 'adm[1-2]'
  compute: ['node[01-10/2]', 'node11']
  io: "@adm,io[1-2]-ib[0-1]"
  all: "@compute,@io"
racks:
  r1: 'node[01-05]&@roles:compute'
  rest: "@roles:all!@r1"

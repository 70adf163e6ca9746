# The values of the table. `missing` is not defined.
all:
  children:
    web:
      hosts:
        web2: {zone: b, ansible_host: 192.0.2.2}
        web1: {zone: a, label: "{{ inventory_hostname }}-{{ zone }}"}
    db:
      hosts:
        db1.example.org:
  vars:
    word: Hello wide-World it's
    path: /etc/app/app.conf
    digits: "42"
    decimal: " 1_0.5 "
    empty: ""
    lines: "one\n\n  two\r\nthree\n"
    odd: "é <ü> & \"q\" \\ \t😀"
    number: 7
    negative: -3
    zero: 0
    fraction: 2.5
    tiny: 0.00001
    enabled: yes
    disabled: no
    nothing:
    day: 2027-01-08
    names: [b, A, a, C]
    numbers: [3, 1.5, 2, 1]
    mixed: [1, a, null, true, [2, [3]], {k: v}]
    users: [{name: bob, id: 2, team: x}, {name: Ann, id: 1, team: X, key: k}, {name: cy, id: 2, team: y}]
    no_items: []
    table: {b: 2, a: 1, C: 3}
    nested: {x: {y: [1, 2], z: 1}, name: n, items: 1}
    by_port: {443: https, 80: http}
    no_entries: {}
    partly: {good: "{{ number }}", bad: "{{ missing }}", own: "{{ partly.good + 1 }}"}
    holes: [1, "{{ missing }}"]
    base: &base {a: 1, b: 2}
    more: &more {b: 5, d: 4}
    merged: {c: 3, <<: [*base, *more], a: 9}
    literal: !unsafe "{{ 1 + 1 }}"
    circle: "{{ circle }}"

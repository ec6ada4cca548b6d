intent: The "after" hook of a drained node must run only after the undrain, and that of a moved container as soon as it is back up
world: three-nodes
drain: pve2
nodes: { pve1: { files: { /usr/local/sbin/hook: "#!/bin/sh\ntrue\n" } } }
guests: { 120: { kind: lxc, name: dns, on: pve2, memory: 1GiB } }
config:
  hooks:
    balancer: { for: nodes, before: /usr/local/sbin/hook, after: /usr/local/sbin/hook }
    pool: { for: guests, before: /usr/local/sbin/hook, after: /usr/local/sbin/hook }
do:
  - { when: +1h after run drained, person: undrains, node: pve2 }
expect:
  run: finished
  guests: { each: { running: true, at-home: true } }

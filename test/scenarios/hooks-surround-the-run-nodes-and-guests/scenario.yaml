intent: Hooks must surround the run, each node and each guest that restarts, also across the reboot of the local node
world: three-nodes
due: [pve1]
nodes:
  pve1:
    files:
      /usr/local/sbin/note: |
        #!/bin/sh
        echo $PROXROLL_KIND $PROXROLL_NAME $PROXROLL_VMID $PROXROLL_CAUSE
guests:
  201: { kind: lxc, name: moves, on: pve1, tags: [k8s] }
  202: { name: stops, on: pve1, tags: [k8s] }
  203: { name: stays, on: pve1, tags: [k8s] }
  204: { name: live, on: pve1, tags: [k8s] }
  205: { kind: lxc, name: managed, on: pve1, tags: [k8s], ha: {} }
config:
  guests: { policy: { 202: shutdown, 203: leave } }
  hooks:
    ping: { for: run, before: /usr/local/sbin/note, after: /usr/local/sbin/note }
    balancer: { for: nodes, before: /usr/local/sbin/note, after: /usr/local/sbin/note }
    drain: { for: guests, only: [tag:k8s], before: /usr/local/sbin/note, after: /usr/local/sbin/note }
expect:
  run: finished
  nodes: { pve1: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true }, 204: { interruptions: 0 } }

intent: Nodes must be reached on the SSH port that is configured for all of them or for one
world: three-nodes
due: [pve2, pve3]
nodes: { pve2: { ssh-port: 2222 }, pve3: { ssh-port: 2200 } }
config: { ssh_port: 2222, nodes: { pve3: { ssh_port: 2200 } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1 }, pve3: { reboots: 1 } }

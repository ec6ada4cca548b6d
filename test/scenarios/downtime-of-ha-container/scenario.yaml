intent: A container that the HA manager restarts on another node must appear in the downtime
world: three-nodes
due: [pve2]
guests: { 121: { kind: lxc, name: proxy, on: pve2, memory: 1GiB, ha: { state: started } } }
expect: { run: finished }

intent: The result of a cancelled drain must name the container that the HA manager has restarted for it
world: three-nodes
due: [pve2]
guests: { 121: { kind: lxc, name: proxy, on: pve2, memory: 1GiB, ha: { state: started } } }
do: [{ when: pve2 is in maintenance, person: stops }]
expect:
  run: abandoned
  nodes: { pve2: { reboots: 0, maintenance: false } }
  guests: { each: { running: true, at-home: true } }

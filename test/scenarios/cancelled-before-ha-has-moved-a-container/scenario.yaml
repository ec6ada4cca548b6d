intent: A cancellation must withdraw the request for HA maintenance at once, so that the HA container is not restarted
world: three-nodes
due: [pve2]
guests: { 121: { kind: lxc, name: proxy, on: pve2, memory: 1GiB, ha: { state: started } } }
do:
  - { when: guest 102 starts moving, person: abandons }
expect:
  run: abandoned
  guests: { 121: { running: true, interruptions: 0, at-home: true } }
  takes: [{ from: 'proxroll cancel', to: 'is withdrawn', between: [0s, 10s] }]

intent: A command that never answers must be given up at its deadline and asked again
world: three-nodes
due: [pve2]
do:
  - when: pve/pve2/drain started
    call: never
    host: pve2
    command: systemctl show
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
  takes: [{ from: 'never answers', to: 'run finished', between: [0s, 6m] }]

intent: A link that stays cut while a guest is on its way home must not keep the run longer than its deadline says
world: three-nodes
due: [pve2]
config: { deadlines: { drain: 30, guest: 10, rejoin: 40 } }
do:
  - when: pve/pve2/return started
    node: pve1
    link: cut
expect:
  run: paused
  takes: [{ from: 'is cut off', to: 'run paused', between: [29m, 31m] }]

intent: When the HA manager gives up on a container that will not start on its new node the run must say so at once, not after the reboot
world: three-nodes
due: [pve2]
guests:
  104: { kind: lxc, on: pve2, ha: { state: started } }
do:
  - when: pve/pve2/drain started
    guest: 104
    does: fails-to-start
expect:
  run: paused
  pause: guest.lost
  nodes: { pve2: { reboots: 0, maintenance: false } }
  takes: [{ from: 'will not start any more', to: 'run paused', between: [0s, 3m] }]

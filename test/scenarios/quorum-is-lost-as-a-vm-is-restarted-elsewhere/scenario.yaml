intent: A VM that was shut down to be started elsewhere must run again once there is quorum, though nobody could start it for a minute
world: three-nodes
due: [pve1]
config: { guests: { policy: { 101: restart } } }
do:
  - when: guest 101 stops
    node: pve1
    link: cut
  - when: +1m after guest 101 stops
    node: pve1
    link: mended
expect:
  run: paused
  pause: drain.refused
  guests: { each: { running: true, at-home: true }, 101: { interruptions: 1 } }

intent: A node that does not shut down when it is asked to reboot must be told of at once, and be asked again when the run is resumed
world: three-nodes
due: [pve2]
do:
  - when: pve/pve2/upgrade done
    node: pve2
    does: blocks-its-reboot
  - when: +10m after run paused
    node: pve2
    does: lets-itself-reboot
  - when: +11m after run paused
    person: resumes
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }
  takes: [{ from: 'reboot: started', to: 'run paused', between: [0s, 2m] }]

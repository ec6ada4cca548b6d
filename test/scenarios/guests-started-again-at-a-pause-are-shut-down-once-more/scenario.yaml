intent: Guests that started again as the run paused before a reboot must be shut down once more before that reboot, by a proxroll that was killed meanwhile, too
world: three-nodes
due: [pve2]
guests:
  104: { on: pve2, memory: 2GiB, ha: { state: started } }
  105: { on: pve2, memory: 3GiB }
  106: { on: pve2, memory: 3GiB, shutdown-time: 7m }
config: { guests: { policy: { 104: shutdown, 105: shutdown, 106: shutdown } } }
do:
  - when: +10m after run paused
    person: resumes
  - when: pve/pve2/stop-guests done
    kill: agent
    restart-after: 5s
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0, maintenance: false } }
  guests: { each: { running: true, at-home: true } }

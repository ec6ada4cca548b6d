intent: A storage whose server was forced off, as the pause asked, must not count as damage to the patched nodes
world: three-nodes
guests:
  100: { kind: lxc, name: nas, on: pve1, ha: { state: started }, shutdown-time: never }
  101: { ha: { state: started } }
storages: { nas: { type: nfs, shared: true, served-by: 100 } }
config: { guests: { policy: { 100: shutdown } } }
do:
  - { when: +10m after run paused, person: kills-guest, guest: 100 }
  - { when: +15m after run paused, person: resumes }
expect:
  run: finished
  nodes: { each: { reboots: 1, maintenance: false } }
  guests: { each: { running: true, at-home: true } }

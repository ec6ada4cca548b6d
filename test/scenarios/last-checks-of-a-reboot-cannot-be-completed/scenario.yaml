intent: A reboot whose last checks cannot be completed must not be reported as requested, and the stopped guest must be started again
world: three-nodes
due: [pve2]
guests: { 120: { kind: lxc, name: wiki, on: pve2, memory: 1GiB, status: stopped } }
config: { guests: { policy: { 102: shutdown } } }
do:
  - { when: pve/pve2/reboot started, call: lies, host: pve2, command: pct list, says: '', complains: out of memory, exit: 1, times: 1001 }
expect:
  run: paused
  nodes: { pve2: { reboots: 0 } }
  guests: { 102: { running: true } }

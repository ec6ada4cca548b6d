intent: A container whose first process is not systemd must be left out at once, even if systemd is installed
world: three-nodes
due: []
guests:
  121:
    kind: lxc
    name: app
    on: pve2
    memory: 1GiB
    tags: [weekly]
    config: { entrypoint: '/start.sh serve' }
    inside: { pending: [{ name: libc6, from: 2.41-11, to: 2.41-12 }] }
config: { guests: { patch: { tag:weekly: true } } }
do:
  - { when: start, call: lies, host: ct 121 (app), command: systemctl is-system-running, times: 9999, says: offline, exit: 1 }
expect: { run: finished }

intent: A container from an OCI image must be left out at once, with that reason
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
  - { when: start, call: lies, host: ct 121 (app), command: systemctl, times: 9999, says: '', complains: 'systemctl: not found', exit: 127 }
expect: { run: finished }

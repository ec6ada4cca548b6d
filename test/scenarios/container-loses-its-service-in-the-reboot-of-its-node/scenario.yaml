intent: A container that goes down with the node that runs proxroll must work as before when that is back, or be reported
world: three-nodes
due: [pve1]
guests:
  120: { kind: lxc, name: feeds, on: pve1, memory: 1GiB, storage: local, inside: {} }
config: { guests: { policy: { 120: leave }, patch: { 120: feeds } } }
do: [{ when: start, guest: 120, restarts-without: service }]
expect: { run: finished }

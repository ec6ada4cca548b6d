intent: The quorum device must vote again after the restart of the router that leads to it, or the run must report that
world: two-nodes
own-node: pve1
due: [pve1]
quorum: { qdevice: { votes: 1 } }
routes: [{ through: 110, to: qdevice }]
guests: { 110: { kind: lxc, name: gate, on: pve1, memory: 1GiB } }
# corosync notices the loss only after its heartbeat has timed out.
do: [{ when: +15s after guest 110 stops, only: 2nd, qdevice: gone }]
expect: { run: finished }

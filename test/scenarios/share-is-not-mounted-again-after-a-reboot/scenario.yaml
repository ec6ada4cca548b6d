intent: A run must pause if a container starts without the share that its node had mounted for it
world: three-nodes
due: [pve2, pve1]
nodes:
  pve2: { files: { /etc/fstab: "192.0.2.5:/films /mnt/films nfs _netdev 0 0\n" } }
machines: { 192.0.2.5: { name: nas, product: omv } }
guests:
  140: { kind: lxc, name: cinema, on: pve2, memory: 1GiB, storage: local, config: { mp0: '/mnt/films,mp=/data' } }
config: { guests: { policy: { 140: leave } } }
do: [{ when: pve2 goes down, call: lies, host: pve2, command: 'stat -f', says: '', exit: 1, times: 9999 }]
expect: { run: paused, pause: guest.unresponsive }

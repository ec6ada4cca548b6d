intent: A share that a node mounts from a NAS VM must answer again after the VM's restart, or the run must pause
world: three-nodes
due: [pve2, pve1]
nodes:
  pve3:
    files:
      /etc/fstab: "10.98.0.130:/films /mnt/films nfs _netdev 0 0\n"
guests:
  130: { name: files, on: pve2, memory: 1GiB, storage: local }
  140: { kind: lxc, name: cinema, on: pve3, memory: 1GiB, storage: local, config: { mp0: '/mnt/films,mp=/data' } }
config: { guests: { policy: { 130: shutdown, 140: shutdown } } }
do:
  # The export has a new file handle after the restart, so stat fails with "Stale file handle".
  - { when: guest 130 stops, call: lies, host: pve3, command: 'stat -f', says: '', exit: 1, times: 9999 }
expect: { run: paused, pause: guest.unresponsive }

intent: A cancelled run must not offer the command that ends HA maintenance without a warning if the gate has refused it
world: three-nodes
due: [ pve2 ]
storages: { tank: { type: nfs, served-by: 110 } }
guests:
  110: { name: files, kind: lxc, on: pve2, ha: { state: started } }
  111: { name: late, on: pve3, storage: tank, status: stopped }
ha: { rules: [{ services: ['ct:110'], nodes: [pve1, pve2, pve3], priorities: { pve2: 2, pve1: 1, pve3: 1 } }] }
do:
  - { when: package libc6 changes on pve2, person: starts-guest, guest: 111 }
  - { when: +5s after package libc6 changes on pve2, person: stops }
expect: { run: abandoned, nodes: { pve2: { maintenance: true } }, guests: { each: { running: true } } }

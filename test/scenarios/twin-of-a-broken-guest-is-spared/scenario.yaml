intent: An update that leaves a database broken must not reach its twin, which could not be rolled back either
world: lone-node
due: []
guests:
  120: { kind: lxc, name: db1, on: pve1, inside: &db { pending: [{ name: mariadb-server, from: '1', to: '2' }], services: [mariadb.service], loses-services: [mariadb.service] } }
  121: { kind: lxc, name: db2, on: pve1, inside: *db }
config: { guests: { patch: { 120: { name: db1, snapshot: keep, reboot: always }, 121: { name: db2, snapshot: keep, reboot: always } } } }
expect: { run: finished, guests: { 121: { running: true, interruptions: 0, snapshots: 0 } } }

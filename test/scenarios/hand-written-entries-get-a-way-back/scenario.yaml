intent: A guest whose entry says nothing of snapshots must keep one after its update, and one that cannot have any must still be patched
world: empty
nodes: { pve1: {} }
storages: { pool: { type: lvmthin, content: 'images,rootdir' } }
guests:
  120: { kind: lxc, name: shop, on: pve1, storage: pool, inside: { services: [nginx.service], pending: [{ name: app, from: '1', to: '2' }] } }
  121: { kind: lxc, name: wiki, on: pve1, storage: pool, inside: { services: [nginx.service], pending: [{ name: app, from: '1', to: '2' }] } }
  122: { kind: lxc, name: films, on: pve1, storage: pool, config: { mp0: '/srv/films,mp=/films' }, inside: { pending: [{ name: app, from: '1', to: '2' }] } }
config:
  guests: { patch: { 120: shop, 122: films } }
  machines: { wiki: { kind: linux, vmid: 121, name: wiki } }
expect:
  run: finished
  guests: { each: { packages-pending: 0 }, 120: { snapshots: 1 }, 121: { snapshots: 1 }, 122: { snapshots: 0 } }
  logs: ['kept until 2026-03-04']

intent: Guests that are linked clones on local storage must be named before any of them is shut down
world: three-nodes
due: [pve2]
storages: { local-zfs: { type: zfspool, content: 'images,rootdir' } }
guests:
  104: { name: clone, on: pve2, memory: 2GiB, config: { scsi0: 'local:100/base-100-disk-0.qcow2/104/vm-104-disk-0.qcow2,size=8G' } }
  105: { name: shared-clone, on: pve2, memory: 2GiB, config: { scsi0: 'shared:100/base-100-disk-0.qcow2/105/vm-105-disk-0.qcow2,size=8G' } }
  120: { kind: lxc, name: ct-clone, on: pve2, memory: 1GiB, config: { rootfs: 'local-zfs:basevol-100-disk-0/subvol-120-disk-0,size=8G' } }
config: { guests: { policy: { all: migrate-with-disks } } }
expect:
  run: blocked
  guests: { each: { running: true, interruptions: 0, at-home: true } }

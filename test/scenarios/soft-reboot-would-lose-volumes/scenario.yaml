intent: Nodes with a second volume group, an md array or Ceph OSDs must boot normally
world: empty
config: { upgrade: none, reboot_by: soft }
nodes:
  pve1: { zfs: absent, installed-after-boot: [libc6], block-devices: { data-dump: lvm } }
  pve2: { zfs: absent, installed-after-boot: [libc6], block-devices: { md0: raid1 } }
  pve3: { zfs: absent, installed-after-boot: [libc6], osds: [0, 1] }
  pve4: { zfs: absent, osds: [2, 3] }
  pve5: { zfs: absent, osds: [4, 5] }
ceph: {}
expect:
  run: finished
  nodes: { pve1: { reboots: 1 }, pve2: { reboots: 1 }, pve3: { reboots: 1 } }

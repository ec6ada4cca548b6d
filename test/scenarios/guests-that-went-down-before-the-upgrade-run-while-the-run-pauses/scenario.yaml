intent: Guests that were shut down before packages that cut their network must run again when the node is put on hold before its reboot
world: three-nodes
due: [pve2]
nodes: { pve2: { pending: [{ name: ifupdown2, from: 3.3.0-1+pmx10, to: 3.3.0-1+pmx11 }, { name: proxmox-kernel-6.17.4-2-pve-signed, to: 6.17.4-2 }] } }
guests: { 102: { config: { hostpci0: '0000:01:00.0' }, tags: [gpu] } }
config: { guests: { policy: { tag:gpu: shutdown } } }
do:
  - { when: pve/pve2/upgrade done, person: holds, node: pve2, because: new disk }
expect:
  run: paused
  nodes: { pve2: { reboots: 0 } }
  guests: { each: { running: true } }

intent: A new driver must fully reboot the node and the VM that have loaded it, but no other machine and no container
world: empty
nodes:
  pve1: {}
  pve2: { pending: &driver [{ name: nvidia-kernel-dkms, from: 550.163.01-2, to: 550.170.02-1, changelog: [CVE-2026-1000] }] }
  pve3: { pending: *driver, files: { /proc/modules: '' } }
guests:
  101: { name: gpu, on: pve1, config: { agent: '1' }, inside: { pending: *driver } }
  102: { name: plain, on: pve1, config: { agent: '1' }, inside: { pending: *driver, files: { /proc/modules: '' } } }
  120: { kind: lxc, name: media, on: pve1, inside: { pending: *driver } }
config: { reboot_by: soft, guests: { patch: { 101: { name: gpu, snapshot: false }, 102: { name: plain, snapshot: false }, 120: { name: media, snapshot: false } } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1 }, pve3: { reboots: 0 } }
  guests: { 101: { interruptions: 1 }, 102: { interruptions: 0 }, 120: { interruptions: 0 } }

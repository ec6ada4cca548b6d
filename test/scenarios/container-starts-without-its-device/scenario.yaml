intent: A container that starts without a device that it had must be named
world: three-nodes
due: [pve2]
nodes: { pve2: { files: { /dev/nvidia-uvm: 'c 508:0' } } }
guests:
  121:
    kind: lxc
    name: cameras
    on: pve2
    memory: 512MiB
    config: { lxc.cgroup2.devices.allow: 'c 508:* rwm', lxc.mount.entry: '/dev/nvidia-uvm dev/nvidia-uvm none bind,optional,create=file' }
config: { guests: { policy: { 121: shutdown } }, deadlines: { rejoin: 2 } }
do:
  - { when: pve2 goes down, node: pve2, changes-file: /dev/nvidia-uvm }
expect:
  run: finished

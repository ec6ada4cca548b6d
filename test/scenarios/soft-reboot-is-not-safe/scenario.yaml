intent: Nodes on which a soft reboot is not enough or not sure to work must boot, and so must one whose own setting says so
world: three-nodes
config: { upgrade: none, reboot_by: auto, nodes: { pve3: { reboot_by: normal } } }
nodes:
  pve1: { zfs: absent, installed-after-boot: [libc6], files: { /sys/class/watchdog/watchdog0/nowayout: "1\n" } }
  pve2: { installed-after-boot: [libc6] }
  pve3: { installed-after-boot: [libc6] }
expect:
  run: finished
  nodes: { each: { reboots: 1 } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }

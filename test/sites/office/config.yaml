backups: { newest: 2d }
guests:
  policy:
    licences: shutdown # its USB dongle is plugged into pve5
  patch:
    pool:linux: true
    tag:db: { upgrade: security, reboot: never }
    git: { snapshot: true }

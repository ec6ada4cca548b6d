limits: { moves_at_once: 4 }
backups: { newest: 2d }
guests:
  patch:
    pool:ops: { snapshot: true }

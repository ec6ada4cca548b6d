guests:
  policy:
    tag:test: shutdown
  patch:
    files: { snapshot: true }
    intranet: { snapshot: true, checks: ['http://:80/'] }
machines:
  quorum: { kind: linux, host: 10.99.0.250 }

guests:
  policy:
    all: shutdown
  patch:
    tag:web: { snapshot: true }
    pool:house: true
    gitea: { snapshot: true }

guests:
  policy:
    all: shutdown
    router: migrate
    homeassistant: migrate
    tag:replicated: migrate
  patch:
    tag:web: { snapshot: true }
    pool:house: true
    gitea: { snapshot: true }

intent: A container that keeps crashing with its new image is not running, although docker ps lists it, so its guest must be rolled back
world: three-nodes
due: []
guests:
  120:
    kind: lxc
    name: apps
    on: pve2
    inside:
      containers: [immich, database]
      update-command: { exit-code: 1, prints: [container immich keeps restarting], breaks: [immich] }
config: { guests: { patch: { 120: { name: apps, snapshot: true, update: 'recipe:docker-compose /opt/immich' } } } }
expect: { run: finished, guests: { 120: { running: true, interruptions: 1 } } }

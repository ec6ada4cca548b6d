intent: A pause that somebody asks for must not leave a VM down that was only to be restarted elsewhere
world: three-nodes
due: [pve2]
config: { guests: { policy: { all: restart } } }
do:
  - when: +3s after pve/pve2/drain started
    person: pauses
expect:
  run: paused
  pause: asked
  guests: { each: { running: true } }

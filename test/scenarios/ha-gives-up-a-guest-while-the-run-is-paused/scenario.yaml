intent: Where the HA manager has given up a guest on a node that came back, the pause must say how its error is cleared
world: three-nodes
due: [pve2]
guests: { 102: { ha: { state: started } } }
config: { guests: { policy: { 102: shutdown } } }
do:
  - { when: pve2 is asked to reboot, node: pve2, returns-without-storage: shared }
  - { when: pve2 is asked to reboot, guest: 102, does: refuses-migration }
  - { when: +6m after run paused, node: pve2, finds-storage: shared }
  - { when: +10m after run paused, person: resumes }
  - { when: +40m after run paused, guest: 102, does: recovers-in-ha }
  - { when: +42m after run paused, person: resumes }
expect:
  run: finished
  guests: { each: { running: true, at-home: true } }

intent: Whoever stops the service while a VM is shut down must be told that it is down until the run goes on
world: three-nodes
due: [pve2]
config: { guests: { policy: { all: restart } } }
do:
  - when: +3s after pve/pve2/drain started
    person: terminates
  - when: +10m after run paused
    person: resumes
expect:
  run: finished
  guests: { each: { running: true, at-home: true } }

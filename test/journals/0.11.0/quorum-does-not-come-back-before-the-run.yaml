intent: A run that waits for quorum in vain must pause with the votes it sees, and go on when a person says so
world: three-nodes
due: [pve2]
do:
  - when: pve/pve2/upgrade done
    kill: agent
    restart-after: 60s
  - when: pve/pve2/upgrade done
    node: pve3
    does: down
  - when: pve/pve2/upgrade done
    node: pve2
    does: down
  - when: +1m after run paused
    node: pve3
    does: switched-on
  - when: +1m after run paused
    node: pve2
    does: switched-on
  - when: +10m after run paused
    person: resumes
expect:
  run: finished
  nodes: { pve2: { packages-pending: 0, whole: true } }

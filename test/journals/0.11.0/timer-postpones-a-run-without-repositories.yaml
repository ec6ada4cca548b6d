intent: If no node reaches its repository, the timer's run must end as postponed without touching a node, instead of waiting for a person
world: three-nodes
due: [pve2]
trigger: timer
do:
  - { when: start, apt: repository-broken, on: pve1, uri: 'http://download.proxmox.com/debian/pve/' }
  - { when: start, apt: repository-broken, on: pve2, uri: 'http://download.proxmox.com/debian/pve/' }
  - { when: start, apt: repository-broken, on: pve3, uri: 'http://download.proxmox.com/debian/pve/' }
expect:
  run: blocked
  nodes: { pve2: { reboots: 0 } }
  guests: { each: { running: true, at-home: true } }

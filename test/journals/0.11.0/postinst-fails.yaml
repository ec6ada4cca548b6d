intent: A node on which a package fails to configure must not be rebooted, and nobody else be begun, until a person has mended it
world: three-nodes
due: [pve2, pve3]
do:
  - when: start
    apt: failing-postinst
    on: pve3
    package: qemu-server
  - when: +20m after run paused
    person: mends-dpkg
    node: pve3
  - when: +22m after run paused
    person: resumes
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 }, pve3: { reboots: 1, packages-pending: 0, whole: true } }
  guests: { each: { running: true, interruptions: 0, at-home: true } }

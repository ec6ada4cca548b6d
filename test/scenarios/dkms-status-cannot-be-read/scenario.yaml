intent: A node with dkms must not be patched while its modules cannot be listed
world: three-nodes
due: [pve2]
nodes: { pve2: { installed: { dkms: 3.2.2-1 } } }
do:
  - { when: start, call: lies, host: pve2, command: dkms status, times: 99, says: "Segmentation fault\n" }
expect:
  run: blocked
  nodes: { pve2: { reboots: 0 } }

intent: The only running node of a pair must not reboot even with accept_quorum_loss, because it would never regain quorum
world: two-nodes
nodes: { pve1: { votes: 2 }, pve2: { off: true } }
config: { excluded_nodes: [pve2], accept_quorum_loss: true, guests: { default: shutdown } }
expect:
  run: blocked
  nodes: { each: { reboots: 0 } }

intent: The only running node of a pair must not reboot even with accept_quorum_loss, because it would never regain quorum
world: two-nodes
nodes: { pve1: { votes: 2 }, pve2: { off: true } }
config: { nodes: { pve2: { patch: false } }, accept_quorum_loss: true, guests: { policy: { all: shutdown } } }
expect:
  run: blocked
  nodes: { each: { reboots: 0 } }

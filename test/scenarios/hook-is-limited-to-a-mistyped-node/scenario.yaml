intent: A hook that is limited to a node or guest that does not exist must block the run
world: three-nodes
config:
  hooks:
    balancer: { for: nodes, only: [pev2], before: /usr/local/sbin/note }
    drain: { for: guests, only: [102, 1102], before: /usr/local/sbin/note }
expect:
  run: blocked

intent: A node that starts its guests with long delays between them must be waited for, and the guest that the run shut down be started
world: lone-node
config: { guests: { policy: { all: shutdown } } }
guests:
  201: { on: pve1, memory: 1GiB, config: { startup: up=400 } }
  202: { on: pve1, memory: 1GiB, config: { startup: up=400 } }
  203: { on: pve1, memory: 1GiB, config: { startup: up=400 } }
  204: { on: pve1, memory: 1GiB, config: { startup: up=400 } }
  205: { on: pve1, memory: 1GiB, on-boot: false }
expect:
  run: finished
  nodes: { pve1: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true } }

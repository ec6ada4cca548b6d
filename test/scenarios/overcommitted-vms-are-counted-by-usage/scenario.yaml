intent: VMs that are promised more than they use must be moved where the memory is really free
world: three-nodes
nodes: { pve1: { memory: 64GiB }, pve2: { memory: 64GiB }, pve3: { memory: 64GiB } }
guests:
  101: { memory: 16GiB, takes: 4GiB }
  102: { memory: 16GiB, takes: 4GiB }
  103: { memory: 16GiB, takes: 4GiB }
  111: { name: a1, on: pve1, memory: 16GiB, takes: 5GiB }
  112: { name: a2, on: pve2, memory: 16GiB, takes: 5GiB }
  113: { name: a3, on: pve3, memory: 16GiB, takes: 5GiB }
  121: { name: b1, on: pve1, memory: 16GiB, takes: 6GiB }
  122: { name: b2, on: pve2, memory: 16GiB, takes: 6GiB }
  123: { name: b3, on: pve3, memory: 16GiB, takes: 6GiB }
config: { vm_memory: used }
expect:
  run: finished
  guests: { each: { running: true, interruptions: 0, at-home: true } }

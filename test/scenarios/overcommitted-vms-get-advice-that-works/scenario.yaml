intent: The advice for overcommitted VMs must name vm_memory, and must not suggest lowering a reserve that is 0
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
config: { limits: { memory_reserve_percent: 0 } }
expect: { run: blocked }

intent: A VM with a TPM that may go down with its node must not keep that node up, whatever else lies beside its process file
world: three-nodes
due: [pve2]
guests:
  102:
    name: win11
    storage: local
    config: { machine: pc-q35-9.2, tpmstate0: 'local:102/vm-102-disk-1.qcow2,size=4M,version=v2.0' }
config: { guests: { policy: { 102: leave } } }
expect:
  run: finished
  nodes: { pve2: { reboots: 1, packages-pending: 0 } }
  guests: { each: { running: true, at-home: true }, 102: { interruptions: 1 } }

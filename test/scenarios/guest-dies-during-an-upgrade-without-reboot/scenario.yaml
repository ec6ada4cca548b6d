intent: A guest that dies while its node is upgraded in place must pause the run, and the reason must not speak of a boot
world: three-nodes
due: []
nodes:
  pve1: { pending: [{ name: tzdata, to: '2026b-1' }] }
  pve2:
    pending:
      - { name: pve-qemu-kvm, to: '10.2.1-1' }
      - { name: tzdata, to: '2026b-1' }
      - { name: curl, to: '8.14.1-3' }
      - { name: rsync, to: '3.4.1-6' }
      - { name: vim-tiny, to: '9.1.1230-3' }
      - { name: less, to: '668-2' }
do:
  - { when: apt upgrade begins on pve2, person: kills-guest, guest: 102 }
expect:
  run: paused

intent: A timeout of the Bluetooth adapter must not be taken for a hung network card
world: three-nodes
due: [pve2, pve3]
do:
  - when: start
    regression: logs-error
    kernel: 6.17.4-2-pve
    after: 5s
    says: 'Bluetooth: hci0: command 0xfc05 tx timeout'
expect:
  run: finished
  nodes: { pve2: { reboots: 1 }, pve3: { reboots: 1 } }

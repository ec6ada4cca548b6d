intent: A guest that may be shut down and came before the upgrade went on must run until right before the reboot
world: lone-node
guests: { 101: { status: stopped, on-boot: false }, 120: { status: stopped, on-boot: false } }
config: { guests: { policy: { all: shutdown } } }
do:
  - when: start
    call: fails
    as: no-answer
    command: systemd-run --unit=proxroll-upgrade
  - when: pve/pve1/upgrade retried
    kill: agent
    restart-after: 10m
  - when: +5m after pve/pve1/upgrade retried
    guest: 130
    appears-on: pve1
    memory: 2GiB
expect:
  run: finished
  nodes: { pve1: { reboots: 1, packages-pending: 0 } }
  guests: { 130: { running: true, interruptions: 1 } }

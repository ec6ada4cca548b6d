# nodes: pve1; proxroll on pve1
# {"time_zone":"UTC","nodes":{"pve1":{"upgrade":"security"}},"guests":{"policy":{"all":"shutdown"},"patch":{"all":{"upgrade":"full","reboot":"when-needed"}}},"schedules":{"first":{"schedule":["daily 05:01"],"targets":["pve1","100"],"windows":["mon-sat 05:00-09:00"]},"second":{"schedule":["sun 05:09"],"targets":["102"],"upgrade":"security","windows":["daily 05:00-09:00"]},"third":{"schedule":["sun 05:00"],"stages":["nodes"],"timer":"approved-plans"}}}
# {"when":"guests/ct 100 (guest100)/upgrade started","person":"pauses"}
# {"when":"+1m after run paused","person":"edits-config","config":{"time_zone":"UTC","nodes":{"pve1":{"upgrade":"security"}},"guests":{"policy":{"all":"shutdown"},"patch":{"all":{"upgrade":"full","reboot":"when-needed"}}},"schedules":{"second":{"schedule":["sun 05:09"],"targets":["102"],"upgrade":"security","windows":["daily 05:00-09:00"]},"third":{"schedule":["sun 05:00"],"stages":["nodes"],"timer":"approved-plans"}}}}
# {"when":"+26h after run paused","person":"abandons"}
intent: Each schedule must get its turn, and patch only its targets with its settings
world: empty
own-node: pve1
seed: 1000600353
name: prod
nodes:
  pve1:
    pending:
      - name: nano
        from: 8.4-1
        to: 8.4-2
        origin: Debian:13.2/stable
      - name: curl
        from: 8.14.1-2
        to: 8.14.1-3
        origin: Debian-Security:13/stable-security
    new-kernel: 6.14.11-5-pve
guests:
  "100":
    kind: lxc
    name: guest100
    on: pve1
    memory: 1GiB
    on-boot: true
    tags:
      - web
    inside:
      pending:
        - name: nano
          from: 8.4-1
          to: 8.4-2
          origin: Debian:13.2/stable
        - name: curl
          from: 8.14.1-2
          to: 8.14.1-3
          origin: Debian-Security:13/stable-security
  "101":
    kind: qemu
    name: guest101
    on: pve1
    memory: 1GiB
    on-boot: true
    tags: []
    inside:
      pending:
        - name: nano
          from: 8.4-1
          to: 8.4-2
          origin: Debian:13.2/stable
        - name: curl
          from: 8.14.1-2
          to: 8.14.1-3
          origin: Debian-Security:13/stable-security
    config:
      agent: "1"
  "102":
    kind: qemu
    name: guest102
    on: pve1
    memory: 1GiB
    on-boot: true
    tags: []
    inside:
      pending:
        - name: nano
          from: 8.4-1
          to: 8.4-2
          origin: Debian:13.2/stable
        - name: curl
          from: 8.14.1-2
          to: 8.14.1-3
          origin: Debian-Security:13/stable-security
    config:
      agent: "1"
days: 2
approved: stored
config:
  time_zone: UTC
  nodes:
    pve1:
      upgrade: security
  guests:
    policy:
      all: shutdown
    patch:
      all:
        snapshot: false
        upgrade: full
        reboot: when-needed
  schedules:
    first:
      schedule:
        - daily 05:01
      targets:
        - pve1
        - "100"
      windows:
        - mon-sat 05:00-09:00
    second:
      schedule:
        - sun 05:09
      targets:
        - "102"
      upgrade: security
      windows:
        - daily 05:00-09:00
    third:
      schedule:
        - sun 05:00
      stages:
        - nodes
      timer: approved-plans
do:
  - when: guests/ct 100 (guest100)/upgrade started
    person: pauses
  - when: +1m after run paused
    person: edits-config
    config:
      time_zone: UTC
      nodes:
        pve1:
          upgrade: security
      guests:
        policy:
          all: shutdown
        patch:
          all:
            snapshot: false
            upgrade: full
            reboot: when-needed
      schedules:
        second:
          schedule:
            - sun 05:09
          targets:
            - "102"
          upgrade: security
          windows:
            - daily 05:00-09:00
        third:
          schedule:
            - sun 05:00
          stages:
            - nodes
          timer: approved-plans
  - when: +26h after run paused
    person: abandons
expect:
  run: abandoned

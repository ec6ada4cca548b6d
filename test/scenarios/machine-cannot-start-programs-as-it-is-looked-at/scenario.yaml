intent: A machine in which no program starts for a moment must be looked at again before it is changed, or nothing would be compared afterwards
world: three-nodes
due: []
guests:
  121:
    name: wiki
    on: pve3
    inside: { pending: [{ name: curl, from: 8.14.1-2, to: 8.14.1-2+deb13u1 }] }
config:
  guests: { patch: { 121: { name: wiki, ssh: root@10.98.0.121, snapshot: false } } }
do:
  - when: +1200ms after guests/vm 121 (wiki)/refresh done
    call: lies
    host: vm 121 (wiki)
    says: ""
    exit: 1
    complains: "cannot fork: Resource temporarily unavailable"
expect:
  run: finished
  guests: { 121: { running: true, interruptions: 0 } }

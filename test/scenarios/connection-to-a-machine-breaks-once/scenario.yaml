intent: A machine must not miss its updates because one connection to it broke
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
  - when: guests/vm 121 (wiki)/refresh done
    call: fails
    as: no-answer
    host: vm 121 (wiki)
    command: apt-get -s
expect:
  run: finished
  guests: { 121: { running: true, interruptions: 0 } }

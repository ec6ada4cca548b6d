intent: Under an approval, a restart that the plan announced as possible must be done, and any other must be left as remaining work
world: three-nodes
due: []
trigger: timer
approved: stored
guests:
  120: { kind: lxc, name: web, on: pve2, inside: { pending: [{ name: apparmor, from: 4.1.0-1, to: 4.1.0-2, requests-reboot: true }] } }
  121: { kind: lxc, name: shop, on: pve2, inside: { pending: [{ name: shop, from: 1.0-1, to: 1.1-1 }] } }
machines: { 192.0.2.6: { name: media, pending: [{ name: shop, from: 1.0-1, to: 1.1-1 }] } }
config:
  timer: approved-plans
  guests: { patch: { 120: { name: web, snapshot: false }, 121: { name: shop, snapshot: false } } }
  machines: { media: { kind: linux, host: 192.0.2.6 } }
do:
  - { when: guests/ct 121 (shop)/upgrade done, call: lies, host: ct 121 (shop), command: cat /run/reboot-required.pkgs, says: shop, times: 2 }
  - { when: machines/media/upgrade done, call: lies, host: media, command: cat /run/reboot-required.pkgs, says: shop, times: 2 }
expect: { run: finished, guests: { 120: { interruptions: 1 }, 121: { interruptions: 0 } } }

import { test } from 'node:test';
import { runInlineScenario } from '../../../../engine/harness.ts';

test('finds name servers behind a router by their configured addresses, and ignores a stopped clone', async () => {
  await runInlineScenario(`
intent: Two name servers in another subnet must move one after the other
world: three-nodes
due: [pve2]
nodes:
  pve1: { files: { /etc/resolv.conf: "nameserver 10.98.0.110\\nnameserver 10.98.0.111\\n" } }
routes: [{ to: 10.98.0.110 }, { to: 10.98.0.111 }]
guests:
  109: { kind: lxc, name: clone, on: pve3, status: stopped, config: { net0: 'name=eth0,bridge=vmbr0,ip=10.98.0.110/24' } }
  110:
    { kind: lxc, name: dns1, on: pve2, config: { net0: 'name=eth0,bridge=vmbr0,ip=10.98.0.110/24' }, inside: { services: [unbound.service] } }
  111:
    { kind: lxc, name: dns2, on: pve2, config: { net0: 'name=eth0,bridge=vmbr0,ip=10.98.0.111/24' }, inside: { services: [unbound.service] } }
config: { limits: { moves_at_once: 4 } }
expect: { run: finished, guests: { 110: { running: true, at-home: true }, 111: { running: true, at-home: true } } }
`);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isExternalAddress, listLostAddresses } from '../../../src/gates/machine-health/addresses.ts';
import { parseInterfaceAddress } from '../../../src/model/health/interface-address.ts';

for (const [address, isExternal] of [
  ['eth0 192.0.2.5', true],
  ['eth0 169.254.3.4', false],
  ['docker0 172.17.0.1', false],
  ['br-0123456789ab 172.18.0.1', false],
  ['br-0123456789abc 192.0.2.5', true],
  ['br-lan 192.0.2.5', true],
  ['to-docker 192.0.2.5', true],
] as const)
  test(`${address} is ${isExternal ? 'an' : 'no'} external address`, () =>
    assert.equal(isExternalAddress(parseInterfaceAddress(address)), isExternal));

const [first, second] = ['eth0 192.0.2.5', 'eth0 192.0.2.6'];
const advertised = 'eth0 2001:db8::5 dynamic';
const failover = ['cron.service', 'keepalived.service'];

/** `losses` says of each lost address whether it is essential. */
const cases: readonly (readonly [title: string, before: string[], now: string[], losses: boolean[], services?: string[]])[] = [
  ['an address that is still there', [first, second], [second, first], []],
  ['the only address', [first], [], [true]],
  ["a container engine's address", ['docker0 172.17.0.1'], [], []],
  ['a lease that a link-local address has replaced', [`${first} dynamic`], ['eth0 169.254.3.4'], [true]],
  ['the only address of one interface', [first, 'eth1 198.51.100.5'], [first], [true]],
  ['an address on a renamed interface', [first, 'eth1 198.51.100.5'], ['ens18 192.0.2.6', 'eth1 198.51.100.5'], []],
  ["a tunnel's address", ['wg0 10.8.0.1'], [], [false]],
  ['an address on an interface that is no tunnel', ['macvtap0 192.0.2.5'], [], [true]],
  ['the IPv4 lease beside an IPv6 address', [`${first} dynamic`, advertised], [advertised], [true]],
  ['a fixed IPv6 address', [first, 'eth0 2001:db8::5'], [first], [true]],
  ['an advertised IPv6 address', [first, advertised], [first], [false]],
  ['an advertised IPv6 address that was the only one', [advertised], [], [true]],
  ['a lease that was renewed beside a fixed address', [first, `${second} dynamic`], [first, 'eth0 192.0.2.7 dynamic'], []],
  ['one of two leases', [`${first} dynamic`, `${second} dynamic`], [`${first} dynamic`], []],
  ['a lease beside a fixed address', [first, `${second} dynamic`], [first], [false]],
  ['a fixed address that a lease has replaced', [first], [`${second} dynamic`], [false]],
  ['a second address', [first, second], [first], [false], ['check-keepalived.service']],
  ['a second address that may have failed over', [first, second], [first], [], failover],
  ['the first address of a machine with failover', [first, second], [second], [false], failover],
  ['the first address of a second interface', ['eth1 198.51.100.5', first, second], ['eth1 198.51.100.5', second], [false], failover],
];
for (const [title, before, now, losses, services = []] of cases)
  test(`judges ${title}`, () => {
    const lost = listLostAddresses(before.map(parseInterfaceAddress), now.map(parseInterfaceAddress), services);
    assert.deepEqual(
      lost.map(({ isEssential }) => isEssential),
      losses,
    );
  });

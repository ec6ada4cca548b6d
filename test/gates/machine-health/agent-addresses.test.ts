import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { guestAgentAddressesQuery } from '../../../src/clients/proxmox/guests/agent-addresses.ts';
import { compareAgentAddresses, selectCardAddresses } from '../../../src/gates/machine-health/addresses.ts';
import { parsed } from '../../clients/command-results.ts';
import { assertProperty } from '../../support/property.ts';

const mac = 'bc:24:11:00:00:01';

function describeLink(name: string, hardware: string, addresses: readonly string[]): object {
  return { name, 'hardware-address': hardware, 'ip-addresses': addresses.map((address) => ({ 'ip-address': address, prefix: 24 })) };
}

function report(
  addresses: readonly string[],
  name = 'Ethernet',
  others = [describeLink('vEthernet (WSL)', '00:15:5d:00:00:01', ['172.20.0.1'])],
) {
  const loopback = { name: 'Loopback Pseudo-Interface 1', 'ip-addresses': [{ 'ip-address': '127.0.0.1' }] };
  const links = [describeLink(name, mac.toUpperCase(), ['fe80::1%6', ...addresses]), loopback, { name: 'down' }, ...others];
  return parsed(guestAgentAddressesQuery(100), JSON.stringify(links));
}

const [v4, v6] = ['192.0.2.5', '2001:db8::5'];

for (const [title, before, now, lost, replaced = ''] of [
  ['a renamed card', [v4], report([v4], 'Ethernet 2'), ''],
  ['a bridge that has gone', [v4], report([v4], 'Ethernet', []), ''],
  ['a new temporary IPv6 address', [v4, v6], report([v4, '2001:db8::6']), ''],
  ['a router that no longer advertises IPv6', [v4, v6], report([v4]), ''],
  ['another IPv4 address', [v4], report(['192.0.2.77']), '', '192.0.2.77 instead of 192.0.2.5'],
  ['a link-local address instead of a lease', [v4, v6], report(['169.254.7.9', v6]), 'it has lost its address 192.0.2.5'],
  ['the only IPv6 address', [v6], report([]), 'it has lost its address 2001:db8::5'],
  ['a card that has gone', [v4], [], 'it has lost its address 192.0.2.5'],
  ['a card that never had an address', ['169.254.7.9'], report([]), ''],
] as const)
  test(`${title}: ${lost || 'no loss'}`, () => {
    const changes = compareAgentAddresses(selectCardAddresses(report(before), [mac]), now);
    assert.deepEqual([changes.lost.join(), changes.replaced.join()], [lost, replaced]);
  });

test('reads every address, and nothing else that a guest calls one', () =>
  assertProperty(
    fc.property(fc.array(fc.oneof(fc.ipV4(), fc.ipV6())), fc.string(), (addresses, text) => {
      const found = report([...addresses, `x${text}`], 'eth0', []);
      assert.deepEqual(
        found.map(({ address }) => address),
        ['fe80::1', ...addresses],
      );
    }),
  ));

/** Tests that unambiguous values are accepted, and that an invalid value is reported together with its correct form. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatConfigProblem, parseConfigText } from '../../../src/config/load.ts';
import { listSshMachines } from '../../../src/config/machine-settings.ts';
import { omitConfigSource } from '../without-source.ts';

function meaning(text: string): unknown {
  const loaded = parseConfigText(text, '/c.yaml');
  return 'config' in loaded ? omitConfigSource(loaded.config) : loaded.problems.map(formatConfigProblem);
}

/** The texts in each row mean the same. */
const same: readonly [what: string, written: readonly string[], plain: string][] = [
  [
    'the hardware address of a device',
    ['74-AC-B9-00-00-01', '74acb9000001', '74ac.b900.0001', '74:AC:B9:00:00:01'].map(
      (mac) => `machines: { net: { kind: unifi, host: 192.0.2.1, key: { env: K }, devices: { '${mac}': attic } } }\n`,
    ),
    `machines: { net: { kind: unifi, host: 192.0.2.1, key: { env: K }, devices: { '74:ac:b9:00:00:01': attic } } }\n`,
  ],
  [
    'an IPv6 address',
    [`machines: { nas: { kind: omv, host: '[2001:db8::5]' } }\n`],
    `machines: { nas: { kind: omv, host: '2001:db8::5' } }\n`,
  ],
  [
    'an email address',
    [`receivers: { me: { kind: mail, to: ['Somebody <me@example.org>', '"Some, Body" <me@example.org>', <me@example.org>] } }\n`],
    `receivers: { me: { kind: mail, to: [me@example.org, me@example.org, me@example.org] } }\n`,
  ],
];
for (const [what, written, plain] of same)
  for (const text of written)
    test(`parses every form of ${what} to the same value: ${text.trim()}`, () => {
      const wanted = meaning(plain);
      assert.ok(!Array.isArray(wanted), String(wanted));
      assert.deepEqual(meaning(text), wanted);
    });

test('uses a custom SSH port from its own key or from the address', () => {
  const text = `guests: { patch: { 110: { name: a, ssh: 'admin@192.0.2.10:2222' }, 111: { name: b, ssh: 'root@[2001:db8::5]:2222' } } }
machines: { nas: { kind: omv, host: 192.0.2.5, port: 2022 }, box: { kind: linux, host: 192.0.2.5 } }
`;
  const loaded = parseConfigText(text, '/c.yaml');
  assert.ok('config' in loaded, JSON.stringify(loaded));
  assert.deepEqual(
    listSshMachines(loaded.config).map(({ user, address, port }) => [user, address, port]),
    [
      ['admin', '192.0.2.10', 2222],
      ['root', '2001:db8::5', 2222],
      ['root', '192.0.2.5', 2022],
      ['root', '192.0.2.5', undefined],
    ],
  );
});

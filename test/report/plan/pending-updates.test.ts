import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parse } from 'yaml';
import { formatGuestUpdateTable } from '../../../src/report/plan/pending-updates.ts';

test('preserves any guest name in the suggested configuration lines', () => {
  for (const name of ['web', 'no', 'a: b', 'web\npatch:', '\u001b[2J', '\u009b2J', '\u202ebew', `'"`, 'größe-🖥']) {
    const text = formatGuestUpdateTable([{ vmid: 101, kind: 'lxc', name, node: 'pve1', named: false, pending: 3 }], {
      width: 100,
      colour: false,
    });
    const lines = text.slice(text.indexOf('guests:\n'));
    assert.doesNotMatch(lines, /(?!\n)[\p{Cc}\p{Cf}]/u);
    assert.deepEqual(parse(lines), { guests: { patch: { 101: name } } });
  }
});

test('prints lines for the configuration file in use', () => {
  const guest = { vmid: 101, kind: 'lxc', name: 'web', node: 'pve1', named: false, pending: 3 } as const;
  const options = { width: 100, colour: false };
  assert.match(formatGuestUpdateTable([guest], options), / to \/etc\/proxroll\/config\.yaml:\n/);
  assert.match(formatGuestUpdateTable([guest], { ...options, configFile: '/root/other.yaml' }), / to \/root\/other\.yaml:\n/);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatGuestUpdateTable } from '../../../src/report/plan/pending-updates.ts';

test('prints lines for the configuration file in use', () => {
  const guest = { vmid: 101, kind: 'lxc', name: 'web', node: 'pve1', named: false, pending: 3 } as const;
  const options = { width: 100, colour: false };
  assert.match(formatGuestUpdateTable([guest], ['101: web'], options), / to \/etc\/proxroll\/config\.yaml:\n/);
  assert.match(formatGuestUpdateTable([guest], ['101: web'], { ...options, configFile: '/root/other.yaml' }), / to \/root\/other\.yaml:\n/);
});

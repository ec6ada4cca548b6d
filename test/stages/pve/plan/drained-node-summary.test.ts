import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestFacts } from '../../../../src/model/guests/guest.ts';
import { knownValue } from '../../../../src/model/query-result.ts';
import type { TemporaryChange } from '../../../../src/model/run/temporary-change.ts';
import { describeDrainedNode } from '../../../../src/stages/pve/plan/drained-node-summary.ts';
import { withPlainText } from '../../../support/plain-text.ts';

function buildGuest(vmid: number, node: string, onBoot: boolean, overrides: object = {}): GuestFacts {
  return { vmid, kind: 'qemu', name: 'g', node, template: false, config: knownValue({ onBoot }), ...overrides } as unknown as GuestFacts;
}

const onPve2 = { guest: 'qemu', title: '', home: 'pve2' } as const;

test('says only that no guest runs on an empty node', () => {
  const guests = [buildGuest(101, 'pve1', true), buildGuest(190, 'pve2', true, { template: true })];
  assert.deepEqual(
    withPlainText(describeDrainedNode('pve2', { guests: knownValue(guests) }, [{ kind: 'guest-moved', vmid: 101, to: 'pve1', ...onPve2 }])),
    {
      headline: 'pve2 is drained, and it is safe to work on it or power it off',
      evidence: 'no guest runs on pve2',
      advice: 'when your work is done: proxroll undrain pve2',
    },
  );
});

test('names every guest that stays on the node or is down because of it', () => {
  const guests = [
    buildGuest(101, 'pve2', false),
    buildGuest(102, 'pve2', true),
    buildGuest(103, 'pve2', true, { ha: { requested: 'ignored' } }),
    buildGuest(104, 'pve3', true),
    buildGuest(105, 'pve2', true),
    buildGuest(106, 'pve2', true, { ha: { requested: 'stopped' } }),
  ];
  const changes: readonly TemporaryChange[] = [
    { kind: 'ha-maintenance', node: 'pve2' },
    { kind: 'noout', node: 'pve2' },
    { kind: 'silence', node: 'pve1', subject: 'pve2', turn: 'pve2', server: '', silences: [] },
    { kind: 'guest-left', vmid: 101, ...onPve2 },
    { kind: 'guest-stopped', vmid: 102, ...onPve2 },
    { kind: 'ha-stopped', vmid: 103, requested: 'started', ...onPve2 },
    { kind: 'guest-stopped', vmid: 104, ...onPve2, home: 'pve3', onBehalfOf: 'pve2' },
  ];
  assert.deepEqual(describeDrainedNode('pve2', { guests: knownValue(guests) }, changes).evidence.split('; '), [
    'still running, as the policy "leave" allows: vm 101 (g)',
    'it is in HA maintenance',
    'Ceph noout is set',
    'shut down for the maintenance: vm 102 (g), vm 103 (g), vm 104 (g)',
    'already stopped, and left on pve2: vm 105 (g), vm 106 (g)',
    'set to start whenever pve2 boots, even before undrain: vm 102 (g), vm 103 (g), vm 105 (g)',
    'its Alertmanager silences end now, so create your own if you need them',
  ]);
});

test('does not call it safe to cut the power while a guest is running on the node', () => {
  const guests = knownValue([buildGuest(101, 'pve2', false)]);
  assert.equal(
    describeDrainedNode('pve2', { guests }, [{ kind: 'guest-left', vmid: 101, ...onPve2 }]).headline,
    'pve2 is drained, but guests are still running on it, so shut it down cleanly before you cut its power',
  );
});

test('warns about ProxLB only if it was stopped on the drained node', () => {
  const describe = (node: string) => describeDrainedNode('pve2', { guests: knownValue([]) }, [{ kind: 'proxlb', node }]).evidence;
  assert.equal(describe('pve1'), 'no guest runs on pve2');
  assert.equal(
    describe('pve2'),
    'no guest runs on pve2; ProxLB may start when pve2 boots and move guests onto it, so stop it after each boot (systemctl stop proxlb.service)',
  );
});

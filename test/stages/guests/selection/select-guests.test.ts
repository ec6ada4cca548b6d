import assert from 'node:assert/strict';
import { test } from 'node:test';
import { selectGuestsToPatch } from '../../../../src/stages/guests/selection/select-guests.ts';
import type { GuestFacts } from '../../../../src/model/guests/guest.ts';
import { knownValue, unknownValue } from '../../../../src/model/query-result.ts';
import { config, guest, clusterState } from '../../../builders/cluster.ts';

const named = (patch: Readonly<Record<string, string>>, ...guests: ReturnType<typeof guest>[]) =>
  selectGuestsToPatch(config({ guests: { patch } }), clusterState({ guests: knownValue(guests) }));

test('selects a guest only by its exact VMID and name', () => {
  const guests = [guest(101, { name: 'web' }), guest(1010, { name: 'web' }), guest(102, { name: 'web2' })];
  assert.deepEqual(
    named({ 101: 'web' }, ...guests).machines.map((machine) => machine.guest?.vmid),
    [101],
  );
  assert.deepEqual(named({}, ...guests), { machines: [], skippedMachines: [] });
});

const skippedCases: readonly (readonly [what: string, differs: Partial<GuestFacts>, why: RegExp])[] = [
  ['another name', { name: 'old' }, /expects the name web/],
  ['a template', { template: true }, /template/],
  ['stopped', { status: knownValue({ kind: 'stopped' }) }, /the guest is stopped, and only running guests are patched/],
  ['not known to run', { status: unknownValue('pve2 is silent') }, /pve2 is silent/],
];
for (const [what, differs, why] of skippedCases)
  test(`skips a guest that is ${what}, and gives the reason`, () => {
    const { machines, skippedMachines } = named({ 101: 'web' }, guest(101, { name: 'web', ...differs }));
    assert.deepEqual(machines, []);
    assert.match(skippedMachines[0]?.why ?? '', why);
  });

test('reports a VMID that no guest has', () => {
  assert.match(named({ 999: 'gone' }).skippedMachines[0]?.why ?? '', /no guest in this cluster/);
});

test('orders guests by their startup order', () => {
  const guests = [
    guest(101, { name: 'a' }),
    guest(102, { name: 'b', configFacts: { startOrder: 2 } }),
    guest(103, { name: 'c', configFacts: { startOrder: 1 } }),
  ];
  assert.deepEqual(
    named({ 101: 'a', 102: 'b', 103: 'c' }, ...guests).machines.map(({ name }) => name),
    ['c', 'b', 'a'],
  );
});

test('selects guests by patch_tags and excludes them by never_patch_tags', () => {
  const guests = [
    guest(101, { name: 'web', tags: ['weekly'] }),
    guest(102, { name: 'db', tags: ['weekly', 'by-hand'] }),
    guest(103, { name: 'mail', tags: ['by-hand'] }),
    guest(104, { name: 'other', tags: ['weekly-not'] }),
  ];
  const wanted = config({ guests: { patch: { 'tag:weekly': true, 'tag:by-hand': 'never', 103: 'mail' } } });
  const found = selectGuestsToPatch(wanted, clusterState({ guests: knownValue(guests) }));
  assert.deepEqual(
    found.machines.map((machine) => machine.guest?.vmid),
    [101],
  );
  assert.deepEqual(
    found.skippedMachines.map(({ subject, why }) => [subject, why]),
    [
      ['vm 102 (db)', 'guests.patch.tag:by-hand is set to never'],
      ['vm 103 (mail)', 'guests.patch.tag:by-hand is set to never'],
    ],
  );
});

const listSkipped = (patch: object, ...guests: readonly GuestFacts[]) =>
  selectGuestsToPatch(config({ guests: { patch } }), clusterState({ guests: knownValue(guests) })).skippedMachines;

test('reports a name that no guest has, unless a name is unknown', () => {
  assert.deepEqual(listSkipped({ db: true }, guest(101, { name: 'web' })), [
    { subject: 'guest named db', blocker: 'settings', why: 'no guest in this cluster has that name', remedy: 'correct guests.patch' },
  ]);
  assert.deepEqual(
    listSkipped({ db: true }, guest(101, { name: '', status: unknownValue('pve2 is silent') })).map(({ subject }) => subject),
    ['vm 101'],
  );
});

test('skips a guest whose tags disagree', () => {
  assert.deepEqual(listSkipped({ 'tag:a': true, 'tag:b': false }, guest(101, { name: 'web', tags: ['a', 'b'] })), [
    {
      subject: 'vm 101 (web)',
      blocker: 'settings',
      why: 'guests.patch.tag:a and guests.patch.tag:b disagree about whether to patch it',
      remedy: 'decide with guests.patch.101: web or guests.patch.101: false, or remove one of the tags from the guest',
    },
  ]);
});

test('reads no below a VMID as an exclusion, unless the guest is called so', () => {
  const guests = knownValue([guest(101, { name: 'web' }), guest(102, { name: 'no' })]);
  const selection = selectGuestsToPatch(config({ guests: { patch: { all: true, 101: 'no', 102: 'no' } } }), { guests, nodes: [] });
  assert.deepEqual([selection.machines.map(({ title }) => title), selection.skippedMachines], [['vm 102 (no)'], []]);
});

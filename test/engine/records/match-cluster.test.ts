import assert from 'node:assert/strict';
import { test } from 'node:test';
import { matchRecordsToCluster, matchRecordsToGuests } from '../../../src/engine/records/match-cluster.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import type { MachineRecord } from '../../../src/model/records/machine-record.ts';
import { buildUnverifiedTurn } from '../../model/records/turn-fixtures.ts';

const guest = { kind: 'lxc', vmid: 120, name: 'media', macs: ['a'] } as const;
const unverified = [buildUnverifiedTurn('broken')];
const [node, broken] = [{ title: 'pve1' }, { title: 'ct 120 (media)', guest, unverified }];
const snapshot = { run: '', atMs: 0, name: 'a', state: 'kept' } as const;
const copies = [snapshot, { ...snapshot, backup: { storage: 'usb', node: 'pve1', leftOut: [] } }];
const harmfulUpdate = { versions: [], passedElsewhere: [], isInstalled: true, atMs: 0 };
const describe = (records: readonly MachineRecord[]): string =>
  records.map((one) => `${one.title}${one.isGone ? ' gone' : ''}${one.unverified?.length ? ' broken' : ''}`).join(', ');

test('retires no record while the list of guests cannot be read', () =>
  assert.deepEqual(matchRecordsToCluster([broken], { guests: unknownValue('no quorum') }), [broken]));

test('remembers a destroyed guest only for its backups and rejections', () => {
  const destroy = (more: Partial<MachineRecord>): string =>
    describe(matchRecordsToCluster([node, { ...broken, ...more }], { guests: knownValue([]) }));
  assert.deepEqual([{}, { copies: [snapshot] }, { copies }, { harmfulUpdate }].map(destroy), [
    'pve1',
    'pve1',
    'pve1, ct 120 (media) gone',
    'pve1, ct 120 (media) gone',
  ]);
});

for (const [what, record, now, expected] of [
  ['was renamed', broken, { ...guest, name: 'films' }, 'pve1, ct 120 (films) broken'],
  ['has a new network card', broken, { ...guest, macs: ['b'] }, 'pve1, ct 120 (media) broken'],
  ['was replaced', broken, { ...guest, name: 'wiki', macs: ['b'] }, 'pve1, ct 120 (wiki)'],
  ['is not among those of a run', broken, { kind: 'lxc', vmid: 121, name: 'wiki' }, 'pve1, ct 120 (media) broken, ct 121 (wiki)'],
  ['was destroyed and restored', { ...broken, isGone: true }, guest, 'pve1, ct 120 (media) gone broken, ct 120 (media)'],
] as const)
  test(`matches the record of a broken guest that ${what}`, () =>
    assert.equal(describe(matchRecordsToGuests([node, record], [now])), expected));

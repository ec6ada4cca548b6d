import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  findPostRestartHealthProblem,
  isStorageOutageUnrelatedToReboot,
  listDownNodesAndGuests,
  type ProbeResult,
} from '../../../src/gates/machine-health/recovery.ts';
import type { TemporaryChange } from '../../../src/model/run/temporary-change.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import type { StorageFacts } from '../../../src/model/cluster/cluster-state.ts';
import { storage } from '../../builders/cluster.ts';

const assess = (expected: readonly string[], ...results: readonly ProbeResult[]) =>
  findPostRestartHealthProblem({ subject: 'vm 101', expected, observed: knownValue(results) });

test('treats a guest as recovered when every probe that passed before passes again', () => {
  assert.equal(assess(['guest-agent', 'tcp://:80'], { name: 'tcp://:80' }, { name: 'guest-agent' }), undefined);
});

test('a probe that failed before the restart blocks nothing', () => {
  assert.equal(assess(['tcp://:80'], { name: 'guest-agent', failure: 'not running' }, { name: 'tcp://:80' }), undefined);
});

test('names every probe that fails or has no result', () => {
  assert.deepEqual(assess(['guest-agent', 'tcp://:80'], { name: 'guest-agent', failure: 'not running' }), {
    subject: 'vm 101',
    problem: 'guest-agent does not answer (not running); tcp://:80 does not answer (it was not checked)',
  });
});

test('does not treat a guest as recovered if it cannot be checked', () => {
  assert.deepEqual(findPostRestartHealthProblem({ subject: 'vm 101', expected: [], observed: unknownValue('pve2 is silent') }), {
    subject: 'vm 101',
    problem: 'it could not be checked (pve2 is silent)',
  });
});

const asleep = { shared: true, available: false, content: ['backup'] };
const storageCases: readonly (readonly [title: string, onOtherNode: Partial<StorageFacts>, unrelated: boolean])[] = [
  ['a backup server that no node sees', asleep, true],
  ['a backup server that another node sees', { ...asleep, available: true }, false],
  ['a local backup disk', { ...asleep, shared: false }, false],
  ['a share for VM disks', { ...asleep, content: ['backup', 'images'] }, false],
  ['a share for containers', { ...asleep, content: ['rootdir'] }, false],
];
for (const [title, onOtherNode, unrelated] of storageCases)
  test(`${title} ${unrelated ? 'is not' : 'is'} attributed to a rebooted node`, () => {
    const rows = [storage('pve1', 'backup', asleep), storage('pve2', 'backup', onOtherNode), storage('pve1', 'local')];
    assert.equal(isStorageOutageUnrelatedToReboot('backup', rows), unrelated);
  });

test('attributes a storage without a status to a rebooted node', () => {
  assert.equal(isStorageOutageUnrelatedToReboot('backup', [storage('pve1', 'other', asleep)]), false);
});

const changeFor = (vmid: number) => ({ vmid, guest: 'qemu', title: `vm ${vmid}`, home: 'pve1' }) as const;
const found = (vmid: number) => ({ vmid, title: `vm ${vmid}`, on: 'pve2', planned: 'pve1', why: '' });

test('lists unresponsive nodes, stopped guests and unknown guests as outages, each once', () => {
  const temporaryChanges: readonly TemporaryChange[] = [
    { kind: 'guest-stopped', ...changeFor(101) },
    { kind: 'ha-stopped', ...changeFor(102), requested: 'started' },
    { kind: 'guest-moved', ...changeFor(103), to: 'pve2' },
  ];
  const displacedGuests = [{ ...found(101), stopped: true }, found(103), { ...found(104), stopped: true }] as const;
  assert.deepEqual(
    listDownNodesAndGuests(
      { displacedGuests, oldQemu: [], unreachableNodes: [{ node: 'pve3', why: 'timeout' }], uncheckedReason: 'timeout' },
      temporaryChanges,
    ),
    [
      { subject: 'pve3', problem: 'it does not answer' },
      { subject: 'vm 101', problem: 'it is stopped or shutting down' },
      { subject: 'vm 102', problem: 'it is stopped or shutting down' },
      { subject: 'vm 104', problem: 'it is stopped or shutting down' },
      { subject: 'cluster', problem: 'some guests could not be checked' },
    ],
  );
});

test('a guest that runs on another node is no outage', () => {
  assert.deepEqual(listDownNodesAndGuests({ displacedGuests: [found(103)], oldQemu: [] }, []), []);
  assert.deepEqual(listDownNodesAndGuests(undefined, []), []);
});

test('reports regressions after the probes that fail', () => {
  const observed = { known: true, value: [{ regression: 'a.service has failed' }, { name: 'tcp://:80', failure: 'refused' }] } as const;
  assert.deepEqual(findPostRestartHealthProblem({ subject: 'nas', expected: ['tcp://:80'], observed }), {
    subject: 'nas',
    problem: 'tcp://:80 does not answer (refused); a.service has failed',
  });
});

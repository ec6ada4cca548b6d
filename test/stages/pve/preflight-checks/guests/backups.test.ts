import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BackupAttempt, BackupListing } from '../../../../../src/model/guests/backup.ts';
import type { NodeFacts } from '../../../../../src/model/cluster/node.ts';
import { knownValue, unknownValue } from '../../../../../src/model/query-result.ts';
import { config, guest, node, packageSet, clusterState } from '../../../../builders/cluster.ts';
import { kernelPending, runCheck, testCheck, beforeNodeScope, type CheckInput } from '../check-table.ts';

const hourMs = 3_600_000;
const { takenAtMs } = clusterState();
const made = (vmid: number, hours: number): BackupAttempt => ({ vmid, atMs: takenAtMs - hours * hourMs, made: true });
const failed = (hours: number, vmid: number): BackupAttempt => ({
  vmid,
  atMs: takenAtMs - hours * hourMs,
  made: false,
});

/** pve2 runs VM 101 and container 102. Each node has its own backup logs. */
function buildCluster(backups: Readonly<Record<string, readonly BackupAttempt[]>>, wanted = 'any'): CheckInput {
  const nodes = ['pve1', 'pve2', 'pve3'].map((name): NodeFacts =>
    node(name, { facts: { pending: kernelPending, backups: knownValue(backups[name] ?? []) } }),
  );
  const guests = [guest(101, { name: 'web', node: 'pve2' }), guest(102, { name: 'dns', kind: 'lxc', node: 'pve2' })];
  return { cluster: clusterState({ nodes, guests: knownValue(guests) }), config: config({ backups: { newest: wanted } }) };
}

testCheck('backups', [
  ['guests with a backup of last week are fine', buildCluster({ pve2: [made(101, 160), made(102, 20)] }), 'nothing'],
  ['a backup that was made on another node counts', buildCluster({ pve1: [made(101, 20)], pve2: [made(102, 20)] }), 'nothing'],
  [
    'all without one are named in one line',
    buildCluster({ pve1: [made(103, 20)] }),
    ['warning', /^2 guests have no backup from the last 8 d/, /on pve2: vzdump 101 102/],
  ],
  ['a home without backups is told so, and nothing more', buildCluster({}), ['info', /has never backed up any guest \| {2}\| $/]],
  [
    'a last backup that failed is none',
    buildCluster({ pve2: [made(101, 20), failed(20, 102)] }),
    ['warning', /^ct 102 \(dns\) has no backup/, /the last one failed/],
  ],
  ['a later one that was made counts', buildCluster({ pve1: [failed(20, 102)], pve2: [made(101, 20), made(102, 3)] }), 'nothing'],
]);

const [first, ...others] = buildCluster({ pve2: [made(101, 20), made(102, 20)] }).cluster.nodes;
const unread = (name = 'pve1'): NodeFacts =>
  node(name, { facts: { pending: kernelPending, backups: unknownValue('grep: Input/output error') } });

testCheck('backups', [
  [
    'what cannot be read is not needed where another node has it',
    { cluster: { ...buildCluster({}).cluster, nodes: [unread(), ...others] } },
    'nothing',
  ],
  [
    'what cannot be read is neither there nor missing',
    { cluster: { ...buildCluster({}).cluster, nodes: [...(first === undefined ? [] : [first]), unread('pve2')] } },
    ['warning', /^cannot tell whether 2 guests have a backup/, /Input/],
  ],
]);

test('continues a run that outlasts the maximum backup age', () => {
  assert.deepEqual(runCheck('backups', { ...buildCluster({}, '2d'), scope: beforeNodeScope('pve2') }), []);
});

const stored = (hours: number): BackupListing => ({
  storage: 'pbs',
  backups: knownValue([{ vmid: 101, kind: 'qemu', atMs: takenAtMs - hours * hourMs }]),
});
const offline: BackupListing = { storage: 'usb', backups: unknownValue('storage usb is not available on pve2') };

/** `backups.newest` is 2d, and VM 101 runs on pve2. */
function required(backupListings: readonly BackupListing[], pending = kernelPending, lock?: string): CheckInput {
  const nodes = ['pve1', 'pve2', 'pve3'].map((name) => node(name, { facts: { pending, backups: knownValue([]) } }));
  const guests = knownValue([guest(101, { name: 'web', node: 'pve2', ...(lock === undefined ? {} : { lock }) })]);
  return { cluster: { ...clusterState({ nodes, guests }), backupListings }, config: config({ backups: { newest: '2d' } }) };
}

testCheck('backups', [
  ['accepts a recent backup beside an offline storage', required([offline, stored(20)]), 'nothing'],
  ['blocks a node that reboots', required([stored(50)]), ['blocker', /^vm 101 \(web\) has no backup from the last 2 d/, /2 d 2 h old/]],
  ['blocks a node that is patched without a reboot', required([stored(50)], knownValue(packageSet('curl'))), ['blocker']],
  ['only warns about a node with nothing to do', required([stored(50)], knownValue(packageSet())), ['warning']],
  [
    'blocks when the state of a backup is unknown',
    required([offline, stored(50)]),
    ['unknown', /^cannot tell whether vm 101 \(web\) has a backup/, /usb is not available/, /on pve2: vzdump 101/],
  ],
  ['blocks a node without a reboot when the state is unknown', required([offline], knownValue(packageSet('curl'))), ['unknown']],
  ['only warns about an unknown state on a node with nothing to do', required([offline], knownValue(packageSet())), ['warning']],
]);

test('marks a running backup as a transient blocker', () => {
  const input = required([stored(50)], kernelPending, 'backup');
  const task = { upid: 'UPID:pve2', node: 'pve2', type: 'vzdump', id: '102', user: 'root@pam', startedAtS: 0 };
  const findings = runCheck('backups', { ...input, cluster: { ...input.cluster, tasks: knownValue([task]) } });
  assert.deepEqual(
    findings.map(({ severity, evidence, passes }) => ({ severity, evidence, passes })),
    [{ severity: 'blocker', evidence: 'one is being made', passes: true }],
  );
});

test('does not wait for the backup of a guest whose lock is left over', () => {
  const findings = runCheck('backups', required([stored(50)], kernelPending, 'backup'));
  assert.deepEqual(
    findings.map(({ severity, evidence, passes }) => [severity, evidence, passes]),
    [['blocker', 'it is locked for one, but no backup task is running', undefined]],
  );
});

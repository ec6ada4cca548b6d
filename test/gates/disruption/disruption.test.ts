import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assessMachineDowntime, type MachineDependency, type MachineDowntimeVerdict } from '../../../src/gates/disruption/disruption.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import { guest } from '../../builders/cluster.ts';
import { withPlainText } from '../../support/plain-text.ts';

const proceed = { kind: 'proceed' } as const;
const peer = (address: string, answers: boolean) => ({ address, answers });

const cases: readonly (readonly [title: string, MachineDependency, MachineDowntimeVerdict])[] = [
  ['allows a storage server that nobody uses', { kind: 'storage', consumers: [] }, proceed],
  [
    'refuses a storage server with running consumers',
    { kind: 'storage', consumers: ['vm 101', 'ct 102'] },
    { kind: 'refuse', why: 'it provides the storage for vm 101 and ct 102', fix: 'shut those guests down or move their disks' },
  ],
  [
    'waits for a storage server while a booted node is about to start a consumer',
    { kind: 'autostart', node: 'pve2', consumers: ['ct 102'] },
    {
      kind: 'wait',
      why: 'it provides the storage for ct 102, which pve2 is about to start after its boot',
      fix: 'wait until pve2 has started its guests (systemctl status pve-guests)',
    },
  ],
  [
    'waits for a backup server whose next job is about to start',
    { kind: 'scheduled-job', job: 'backup job nightly starts in 4 min' },
    { kind: 'wait', why: 'backup job nightly starts in 4 min', fix: 'wait until the backup server is idle' },
  ],
  ['allows the rollback of a server that nobody has used', { kind: 'clients-since-snapshot', activities: [] }, proceed],
  [
    'refuses the rollback of a server that is in use again',
    { kind: 'clients-since-snapshot', activities: ['a backup of vm 101'] },
    {
      kind: 'refuse',
      why: 'it is in use again, and a rollback would discard that work: a backup of vm 101',
      fix: 'repair the server, or roll it back yourself once it is idle',
    },
  ],
  [
    'waits for a locked guest',
    { kind: 'lock', lock: 'backup', fix: 'qm unlock 101' },
    { kind: 'wait', why: 'it is locked (backup)', fix: 'qm unlock 101' },
  ],
  [
    'refuses a machine that may serve a storage of an unknown type',
    { kind: 'unidentified-storage', storage: { storage: 'san', type: 'linstor', consumers: [guest(101, { name: 'db' })] } },
    {
      kind: 'refuse',
      why: 'it may serve storage san of the unknown type linstor, which has the disks of vm 101 (db)',
      fix: 'name its server with storage_servers: { san: ADDRESS }, or write none as the address if it survives the restart of any one machine',
    },
  ],
  ['allows a quorum device whose vote is not needed', { kind: 'quorum', remainingVotes: 2, requiredVotes: 2 }, proceed],
  [
    'waits while the vote of the quorum device is needed',
    { kind: 'quorum', remainingVotes: 1, requiredVotes: 2 },
    {
      kind: 'wait',
      why: 'it runs the quorum device, and the reachable nodes have 1 vote, 2 are needed',
      fix: 'bring the missing node back (pvecm status)',
    },
  ],
  [
    'waits while no node reports quorum',
    { kind: 'quorum', remainingVotes: 0 },
    {
      kind: 'wait',
      why: 'it runs the quorum device, and the reachable nodes have 0 votes, more are needed',
      fix: 'bring the missing node back (pvecm status)',
    },
  ],
  [
    'allows a router to a quorum device whose vote is not needed',
    { kind: 'quorum', remainingVotes: 2, requiredVotes: 2, isRouter: true },
    proceed,
  ],
  [
    'waits while the vote behind a router is needed',
    { kind: 'quorum', remainingVotes: 1, requiredVotes: 2, isRouter: true },
    {
      kind: 'wait',
      why: 'it is the router to the quorum device, and the reachable nodes have 1 vote, 2 are needed',
      fix: 'bring the missing node back (pvecm status)',
    },
  ],
  ['allows a router if the nodes have other routes to each other', { kind: 'cluster-network', connections: [] }, proceed],
  [
    'refuses the only router between two nodes',
    { kind: 'cluster-network', connections: [{ from: 'pve1', to: 'pve3' }] },
    {
      kind: 'refuse',
      why: "it routes the cluster's traffic from pve1 to pve3",
      fix: 'connect the nodes without this guest, or restart it by hand',
    },
  ],
  ['allows the move of a name server for which another stands in', { kind: 'name-server' }, proceed],
  [
    'waits with the move of a name server while the other is starting',
    { kind: 'name-server', outage: { why: 'the other one is starting', fix: 'check it', transient: true } },
    { kind: 'wait', why: 'the other one is starting', fix: 'check it' },
  ],
  ['allows the only name server', { kind: 'dns', peers: [] }, proceed],
  ['allows a name server while another answers', { kind: 'dns', peers: [peer('192.0.2.2', false), peer('192.0.2.3', true)] }, proceed],
  [
    'waits while no other name server answers',
    { kind: 'dns', peers: [peer('192.0.2.2', false), peer('192.0.2.3', false)] },
    {
      kind: 'wait',
      why: 'it is a DNS server, and no other name server answers (192.0.2.2, 192.0.2.3)',
      fix: 'bring another DNS server back online',
    },
  ],
  ['allows Ceph daemons that Ceph can spare', { kind: 'ceph', daemons: 'osd.3', safety: { safe: true } }, proceed],
  [
    'waits for Ceph daemons that Ceph cannot spare',
    { kind: 'ceph', daemons: 'osd.3', safety: { safe: false, why: '12 PGs would be inactive' } },
    {
      kind: 'wait',
      why: 'it is not safe to stop Ceph osd.3: 12 PGs would be inactive',
      fix: 'check ceph -s, and wait until Ceph has recovered',
    },
  ],
  ['allows an idle backup server', { kind: 'backup-server', runningTasks: 0 }, proceed],
  [
    'waits for a busy backup server',
    { kind: 'backup-server', runningTasks: 2 },
    { kind: 'wait', why: 'its backup server is running 2 tasks', fix: 'wait until the backup server is idle' },
  ],
  ['allows a server that nobody uses', { kind: 'clients', activities: [] }, proceed],
  [
    'waits for the clients of a server',
    { kind: 'clients', activities: ['alice is writing to /srv/a', 'scrub of /srv'] },
    { kind: 'wait', why: 'it is in use: alice is writing to /srv/a and scrub of /srv', fix: 'check whether that job or client is stuck' },
  ],
  ['allows a switch that cuts nothing off', { kind: 'network' }, proceed],
  [
    'refuses a switch that splits the cluster',
    { kind: 'network', outage: { why: 'quorum is lost', fix: 'add a link', transient: false } },
    { kind: 'refuse', why: 'quorum is lost', fix: 'add a link' },
  ],
];

for (const [title, dependency, expected] of cases)
  test(title, () => assert.deepEqual(withPlainText(assessMachineDowntime([knownValue(dependency)])), expected));

test('allows a machine that provides nothing', () => assert.deepEqual(assessMachineDowntime([]), proceed));

test('does not proceed while a dependency is unknown', () => {
  assert.deepEqual(assessMachineDowntime([unknownValue('no answer')]), {
    kind: 'wait',
    why: 'cannot check which guests or services depend on this machine: no answer',
    fix: 'fix the cause of this error',
  });
});

test('lists every objection, and refuses if one of them is permanent', () => {
  assert.deepEqual(
    assessMachineDowntime([knownValue({ kind: 'backup-server', runningTasks: 1 }), knownValue({ kind: 'storage', consumers: ['vm 101'] })]),
    {
      kind: 'refuse',
      why: 'its backup server is running 1 task; it provides the storage for vm 101',
      fix: 'wait until the backup server is idle; shut those guests down or move their disks',
    },
  );
});

test('names the guest that provides the service', () => {
  assert.deepEqual(assessMachineDowntime([knownValue({ kind: 'backup-server', runningTasks: 2, provider: 'ct 205 (pbs)' })]), {
    kind: 'wait',
    why: 'ct 205 (pbs): its backup server is running 2 tasks',
    fix: 'wait until the backup server is idle',
  });
});

test('waits while files on a file server are open for writing, and names each writer once', () => {
  assert.deepEqual(assessMachineDowntime([knownValue({ kind: 'file-server', writers: [] })]), { kind: 'proceed' });
  assert.deepEqual(assessMachineDowntime([knownValue({ kind: 'file-server', writers: ['alice', 'alice'] })]), {
    kind: 'wait',
    why: 'files on it are open for writing, by alice',
    fix: 'wait until those files are closed',
  });
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  applyAcceptances,
  decideAcceptances,
  getAcceptanceId,
  judgeRecoveryProblems,
  listAcceptableFindings,
  type AcceptanceRequest,
  type RecoveryProblem,
} from '../../../src/gates/admission/acceptable-findings.ts';
import type { AcceptableFindingKind } from '../../../src/model/run/acceptance.ts';
import type { Finding } from '../../../src/model/run/finding.ts';

const plain: Finding = {
  check: 'storages',
  severity: 'blocker',
  subject: 'pve2',
  headline: 'nfs is gone',
  evidence: '',
  advice: 'mount it',
};
const keyed = (kind: AcceptableFindingKind, ...names: string[]): Finding => ({ ...plain, key: { kind, names } });
const nfs = keyed('storage', 'nfs');

const ids: readonly (readonly [title: string, finding: Finding, id: string | undefined])[] = [
  ['a finding without a key', plain, undefined],
  ['a blocker with a key', nfs, 'pve2/storage/nfs'],
  ['the same blocker in other words', { ...nfs, headline: 'no nfs', evidence: 'timeout' }, 'pve2/storage/nfs'],
  ['the same blocker on another node', { ...nfs, subject: 'pve3' }, 'pve3/storage/nfs'],
  ['an unknown state', { ...nfs, severity: 'unknown' }, undefined],
  ['a warning', { ...nfs, severity: 'warning' }, undefined],
  ['a problem that clears by itself', { ...nfs, passes: true }, undefined],
  ['a subject with shell syntax', { ...nfs, subject: 'a;b' }, undefined],
  ['a key without names', keyed('clock'), 'pve2/clock'],
  ['several names in any order', keyed('backup', '102', '101'), 'pve2/backup/101+102'],
  ['an ordinary unit', keyed('unit', 'ceph-osd@3.service'), 'pve2/unit/ceph-osd@3.service'],
  ['a unit whose name ends like an essential one', keyed('unit', 'my-corosync.service'), 'pve2/unit/my-corosync.service'],
  ['a unit whose name starts like an essential one', keyed('unit', 'corosync.service.timer'), 'pve2/unit/corosync.service.timer'],
  ['a storage with the name of an essential unit', keyed('storage', 'corosync.service'), 'pve2/storage/corosync.service'],
  ['an essential unit among others', keyed('unit', 'a.service', 'corosync.service'), undefined],
  ...['corosync', 'corosync-qdevice', 'pve-cluster', 'pve-ha-crm', 'pve-ha-lrm', 'watchdog-mux', 'pvestatd'].map(
    (name) => [`a failure of ${name}`, keyed('unit', `${name}.service`), undefined] as const,
  ),
  ['a name of 60 characters', keyed('storage', 'a'.repeat(60)), `pve2/storage/${'a'.repeat(60)}`],
  ['a longer name', keyed('storage', 'a'.repeat(61)), 'pve2/storage/33786b1f221f'],
  ['a name with shell syntax', keyed('interface', 'eth0', 'x$(y)z'), 'pve2/interface/0e1067852b0f'],
  ['a name that looks like two names', keyed('backup', '101+102'), 'pve2/backup/efd194693703'],
];

for (const [title, finding, id] of ids)
  test(`gives ${title} ${id === undefined ? 'no id' : 'an id'}`, () => assert.equal(getAcceptanceId(finding), id));

test('turns only the accepted finding into a warning, and prints the id of the others', () => {
  const iscsi = keyed('storage', 'iscsi');
  const findings = applyAcceptances([plain, nfs, iscsi], ['pve2/storage/nfs', 'pve3/storage/iscsi'], 'resume');
  assert.deepEqual(findings, [
    plain,
    { ...nfs, id: 'pve2/storage/nfs', severity: 'warning', advice: 'no action needed; accepted for this run' },
    {
      ...iscsi,
      id: 'pve2/storage/iscsi',
      advice: 'mount it; or accept this finding for one run: add --accept pve2/storage/iscsi to proxroll resume',
    },
  ]);
  assert.deepEqual(listAcceptableFindings(findings), [
    { id: 'pve2/storage/nfs', subject: 'pve2', headline: 'nfs is gone' },
    { id: 'pve2/storage/iscsi', subject: 'pve2', headline: 'nfs is gone' },
  ]);
});

test('keeps blocking if an accepted finding has grown or has become unknown', () => {
  const findings = [keyed('backup', '101', '102'), { ...keyed('backup', '101'), severity: 'unknown' as const }];
  assert.deepEqual(
    applyAcceptances(findings, ['pve2/backup/101'], 'run').map(({ severity }) => severity),
    ['blocker', 'unknown'],
  );
});

const link: RecoveryProblem = { headline: 'eno2 is down', key: { kind: 'interface', names: ['eno2'] } };
const pool: RecoveryProblem = { headline: 'tank is gone', key: { kind: 'zfs-pool', names: ['tank'] } };
const noQuorum: RecoveryProblem = { headline: 'no quorum' };

test('offers the remaining recovery problems once one is accepted', () =>
  assert.deepEqual(judgeRecoveryProblems('pve2', [link, pool], ['pve2/interface/eno2', 'pve3/zfs-pool/tank']), {
    open: [pool],
    accepted: [link],
    acceptable: [{ id: 'pve2/zfs-pool/tank', subject: 'pve2', headline: 'tank is gone' }],
  }));

test('offers no recovery problem while another one cannot be accepted', () =>
  assert.deepEqual(judgeRecoveryProblems('pve2', [link, noQuorum], []), { open: [link, noQuorum], accepted: [], acceptable: [] }));

const a = { id: 'pve2/interface/a', subject: 'pve2', headline: 'a is down' };
const b = { id: 'pve2/interface/b', subject: 'pve2', headline: 'b is down' };
const request: AcceptanceRequest = { trigger: { kind: 'operator' }, reported: [a, b], acceptedIds: [], by: 'root', atMs: 5 };
const accepting = (...accept: string[]) => ({ trigger: { kind: 'operator', accept } as const });
const timerWithIds = { kind: 'timer', accept: [a.id] } as const;

const decisions: readonly (readonly [
  title: string,
  differs: Partial<AcceptanceRequest>,
  granted: readonly object[],
  unmatched: string[],
])[] = [
  ['accepts nothing unasked', {}, [], []],
  ['records who accepted the named finding and when', accepting(b.id), [{ ...b, by: 'root', atMs: 5 }], []],
  ['records a repeated id once', accepting(a.id, a.id), [{ ...a, by: 'root', atMs: 5 }], []],
  ['records an acceptance by an unknown user', { ...accepting(a.id), by: undefined }, [{ ...a, atMs: 5 }], []],
  ['refuses a finding that has not occurred', accepting('pve3/interface/a'), [], ['pve3/interface/a']],
  ['refuses a prefix of an id', accepting('pve2/interface'), [], ['pve2/interface']],
  ['keeps the record of an earlier acceptance', { ...accepting(a.id), acceptedIds: [a.id] }, [], []],
  ['never lets the timer accept', { trigger: timerWithIds }, [], []],
];

for (const [title, differs, granted, unmatched] of decisions)
  test(title, () => assert.deepEqual(decideAcceptances({ ...request, ...differs }), { granted, unmatched }));

test('offers --accept among the suggested fixes, and suggests none once the finding is accepted', () => {
  const finding = { ...nfs, fixes: [{ how: 'mount it' }] };
  assert.deepEqual(applyAcceptances([finding], [], 'run')[0]?.fixes, [
    { how: 'mount it' },
    { how: 'accept this finding for one run: add --accept pve2/storage/nfs to proxroll run' },
  ]);
  assert.equal(applyAcceptances([finding], ['pve2/storage/nfs'], 'run')[0]?.fixes, undefined);
});

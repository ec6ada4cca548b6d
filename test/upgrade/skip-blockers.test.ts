import assert from 'node:assert/strict';
import { test } from 'node:test';
import { convertDismissals } from '../../src/upgrade/skip-blockers.ts';

function convert(causeId: string): unknown {
  return convertDismissals(JSON.stringify({ dismissals: [{ causeId }], ended: [] }));
}

for (const [old, causeId] of [
  ['unpatched/17/its root file system is  % full ', 'unpatched/17/disk-space'],
  ['unpatched/17/failed on other machines', 'unpatched/17/withheld'],
  ['unpatched/17/not started, because too many machines have failed', 'unpatched/17/other-failures'],
  ['unpatched/17/cannot connect', 'unpatched/17/unreadable'],
  ['unpatched/17/its backup storage nas is offline on pve', 'unpatched/17/backup-storage'],
  ['unpatched/17/storage tank has  free, and patching this guest needs /pve1/tank', 'unpatched/17/pool-space/pve1/tank'],
] as const)
  test(`a dismissal of "${old}" gets a code`, () => assert.deepEqual(convert(old), { dismissals: [{ causeId }], ended: [] }));

for (const causeId of [
  'unpatched/17/disk-space',
  'unpatched/17/quorum,ceph',
  'failure/17/upgrade.failed',
  'exposure/out-of-support/Debian 11',
])
  test(`a dismissal of ${causeId} stays as it is`, () => assert.equal(convert(causeId), undefined));

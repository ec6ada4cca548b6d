import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findRemainingWait } from '../../../src/gates/failure-limits/remaining-wait.ts';
import type { Suspicion } from '../../../src/gates/failure-limits/suspect-versions.ts';
import type { PendingUpdate } from '../../../src/model/inventory/inventory.ts';
import type { MachineRecord } from '../../../src/model/records/machine-record.ts';

const dayMs = 86_400_000;
const update: PendingUpdate = { name: 'app', from: '1', to: '2', class: 'other', firstSeenAtMs: 0 };
const records: readonly MachineRecord[] = [{ title: 'ct 1' }, { title: 'ct 2' }, { title: 'ct 3' }, { title: 'ct 4', isGone: true }];
const suspect = (machine: string): Suspicion => ({ machine, version: 'app=2', atMs: 0, isSoleSuspect: true, hasPassedElsewhere: false });

interface Situation {
  readonly failedOn?: readonly string[];
  readonly atLimitOn?: readonly string[];
  readonly days?: number;
  readonly isFix?: true;
  readonly marksNoFixes?: true;
}

function predict({ failedOn = [], atLimitOn, days = 1, isFix, marksNoFixes }: Situation) {
  const reading = { updates: [isFix ? { ...update, class: 'security' as const } : update], ...(marksNoFixes && { marksNoFixes }) };
  const versionsAtFailureLimit = new Map(atLimitOn === undefined ? [] : [['app=2', atLimitOn]]);
  const wait = findRemainingWait('ct 1', reading, { records, suspicions: failedOn.map(suspect), versionsAtFailureLimit }, days * dayMs);
  return wait && [wait.title, wait.others.map(({ title }) => title), wait.sparesAutomaticRollback];
}

test('a failure elsewhere holds an update back, except from a machine with an automatic rollback', () => {
  assert.equal(predict({}), undefined);
  assert.deepEqual(predict({ failedOn: ['ct 2'] }), ['ct 1', ['ct 2'], true]);
});

test('the failure limit holds it back from every machine on which it has not failed itself', () => {
  assert.deepEqual(predict({ atLimitOn: ['ct 2', 'ct 3'] }), ['ct 1', ['ct 2', 'ct 3'], false]);
  assert.equal(predict({ atLimitOn: ['ct 1', 'ct 2'], failedOn: ['ct 1', 'ct 2'] }), undefined);
});

test('a deleted machine holds nothing back', () => assert.equal(predict({ failedOn: ['ct 4'] }), undefined));

test('after a month, only an update that cannot be a security fix still waits', () => {
  const late = { failedOn: ['ct 2'], days: 31 };
  assert.deepEqual(predict(late), ['ct 1', ['ct 2'], true]);
  assert.equal(predict({ ...late, isFix: true }), undefined);
  assert.equal(predict({ ...late, marksNoFixes: true }), undefined);
});

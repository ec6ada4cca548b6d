import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  describeSuspectRestart,
  findSuspicions,
  toSuspectEvidence,
  listDoubtfulMachines,
  listSuspicions,
  needsAutomaticRollback,
} from '../../../src/gates/failure-limits/suspect-versions.ts';
import type { Rejection } from '../../../src/model/rejected-versions/rejection.ts';
import type { MachineRecord } from '../../../src/model/records/machine-record.ts';
import type { UnverifiedTurn } from '../../../src/model/records/turn-facts.ts';

const app: Rejection = { package: 'app', version: '2', reason: '', by: 'proxroll', atMs: 0, machine: '101', automatic: true };
const library: Rejection = { ...app, package: 'library', version: '7' };
const passed = { harmfulUpdate: { versions: ['app=2'], passedElsewhere: ['app=2'], isInstalled: false, atMs: 0 } };
const allPassed = { harmfulUpdate: { ...passed.harmfulUpdate, passedElsewhere: ['app=2', 'library=7'] } };
const named = ({ automatic: _, ...member }: Rejection): Rejection => ({ ...member, by: 'ada' });
const installed = { harmfulUpdate: { versions: ['app=2'], passedElsewhere: [], isInstalled: true, atMs: 0 } };
const withTurns = (...turns: readonly Partial<UnverifiedTurn>[]) => ({ unverified: turns as readonly UnverifiedTurn[] });
const broken = withTurns({ verdict: 'broken' });

/** The waits are in days, for a security fix and for another update. */
const cases: readonly (readonly [string, readonly Rejection[], Partial<MachineRecord>, readonly (number | undefined)[]])[] = [
  ['the only suspect', [app], {}, [30, undefined]],
  ['a package of the only suspected source', [app, { ...app, package: 'app-common' }], {}, [30, undefined]],
  ['one of several suspects', [app, library], {}, [7, 30]],
  ['a version at which apt has failed', [{ ...app, installFailure: 'first' }], {}, [7, 30]],
  ['a version whose source apt has failed at', [app, { ...app, package: 'app-common', installFailure: 'first' }], {}, [7, 30]],
  ['the only suspect of one of two failures', [app, { ...library, atMs: 1 }], {}, [30, undefined]],
  ['a version that a person has rolled back', [{ ...app, by: 'ada' }], {}, [0, 0]],
  ['a version that is still installed on a broken machine', [], { ...installed, ...broken }, [30, undefined]],
  ['a version on a machine that was repaired', [], installed, [0, 0]],
  ['a version that the broken machine no longer has', [], { ...passed, ...broken }, [0, 0]],
  ['the only suspect, if it works elsewhere', [app], passed, [7, 7]],
  ['one of several suspects, if it works elsewhere', [app, library], passed, [0, 0]],
  ['one of several suspects, if all work elsewhere', [app, library], allPassed, [7, 7]],
  ['a version at which apt has failed, if it works elsewhere', [{ ...app, installFailure: 'first' }], passed, [0, 0]],
  ['the culprit that a person has named', [app, library, named(app)], {}, [30, undefined]],
  ['the rest of a set whose culprit was named', [app, library, named(library)], {}, [0, 0]],
  ['a set whose member was rejected for another machine', [app, library, { ...named(library), machine: '103' }], {}, [7, 30]],
  ['a version whose rejection has ended', [library], {}, [0, 0]],
  ['the suspect of a destroyed guest', [app], { isGone: true }, [0, 0]],
  ["the machine's own suspect", [app], { title: 'ct 102' }, [0, 0]],
];

for (const [title, rejections, record, expected] of cases)
  test(`limits the wait for ${title}`, () => {
    const all = listSuspicions([{ title: 'ct 101', guest: { kind: 'lxc', vmid: 101 }, ...record }], rejections);
    const waits = ['Debian-Security', 'Debian'].map((origin) => {
      const update = { name: 'app:amd64', from: '1', to: '2', origin };
      return [0, 6, 7, 29, 30, 365].find((day) => !needsAutomaticRollback(update, findSuspicions(update, 'ct 102', all), day * 86_400_000));
    });
    assert.deepEqual(waits, expected);
  });

const update = { name: 'app', from: '1', to: '2', origin: 'Debian' };
const suspicion = { machine: 'nas', version: 'app=2', atMs: 100 * 86_400_000, isSoleSuspect: false, hasPassedElsewhere: false };

test('suspects the version that has broken a machine which is no guest', () =>
  assert.deepEqual(listSuspicions([{ title: 'nas', ...installed, ...broken }], [app]), [{ ...suspicion, atMs: 0, isSoleSuspect: true }]));

test('counts the wait from the failure', () =>
  assert.deepEqual(
    [129, 130].map((day) => needsAutomaticRollback(update, [suspicion], day * 86_400_000)),
    [true, false],
  ));

test("leaves a version to a machine's own retries even if it has broken another too", () =>
  assert.deepEqual(findSuspicions(update, 'nas', [suspicion, { ...suspicion, machine: 'pbs' }]), []));

test('never suspects an update command', () =>
  assert.deepEqual(findSuspicions({ ...update, name: 'update-command' }, 'pbs', [{ ...suspicion, version: 'update-command=2' }]), []));

test('names each broken machine once', () =>
  assert.deepEqual(toSuspectEvidence([suspicion, suspicion, { ...suspicion, machine: 'pbs' }]), { brokenMachines: ['nas', 'pbs'] }));

test('calls no machine broken only because a person has rolled it back', () => {
  const requested = { ...suspicion, isRequested: true } as const;
  assert.deepEqual(toSuspectEvidence([suspicion, requested, { ...requested, machine: 'pbs' }]), {
    brokenMachines: ['nas'],
    rolledBackMachines: ['pbs'],
  });
});

test('says that a restart waits for a requested rollback', () => {
  const suspect = { name: 'app', to: '4', brokenMachines: [], rolledBackMachines: ['nas'] };
  const { evidence, advice } = describeSuspectRestart('pbs', [suspect]) ?? assert.fail();
  assert.deepEqual(
    [evidence, advice],
    ['an update with app 4 was rolled back on nas at your request', 'restart pbs yourself, or roll its update back'],
  );
});

test('names the existing machines that are doubtful since they got the version', () => {
  const doubt = { verdict: 'doubtful', versions: ['app=2'] } as const;
  const records: readonly MachineRecord[] = [
    { title: 'doubtful', ...withTurns({ verdict: 'doubtful' }, doubt) },
    { title: 'destroyed', isGone: true, ...withTurns(doubt) },
    { title: 'accepted', ...withTurns({ ...doubt, verdict: 'passed' }) },
    { title: 'another version', ...withTurns({ ...doubt, versions: ['app=3'] }) },
  ];
  assert.deepEqual(listDoubtfulMachines(update, records), ['doubtful']);
});

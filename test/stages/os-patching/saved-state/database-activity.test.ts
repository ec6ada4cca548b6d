import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MachineStepHandler } from '../../../../src/engine/context/step-handler.ts';
import type { StepCrashRecoveryData } from '../../../../src/model/run/event.ts';
import { readDatabaseActivity, withDatabaseBaseline } from '../../../../src/stages/os-patching/saved-state/database-activity.ts';
import { handlers, type GuestTurn } from '../guest-turn.ts';
import { createStoredGuest, failCommand } from './stored-guest.ts';

function createWithDatabase(age: string): Promise<GuestTurn> {
  return createStoredGuest({ insideYaml: `database-files: [{ path: /srv/shop.db, age: ${age} }]` });
}

function readAfterTenMinutes(turn: GuestTurn): ReturnType<typeof readDatabaseActivity> {
  return turn.harness.drive(readDatabaseActivity(turn.buildStep('shut-down'), 600_000, turn.harness.context));
}

const written = { kind: 'written', evidence: 'it has written to /srv/shop.db' };
const possiblyWritten = { kind: 'written', evidence: 'it may have written to a database file' };

for (const [age, expected] of [
  ['1m', written],
  ['11m', written],
  ['13m', { kind: 'idle' }],
] as const)
  test(`a database that was written ${age} ago counts as ${expected.kind} since a snapshot of ten minutes ago`, async () => {
    assert.deepEqual(await readAfterTenMinutes(await createWithDatabase(age)), expected);
  });

const baselines: readonly (readonly [string, StepCrashRecoveryData | undefined, object])[] = [
  ['had no database', { usesDatabases: false }, { kind: 'idle' }],
  ['had a database', { usesDatabases: true }, possiblyWritten],
  ['was not asked before its snapshot', {}, possiblyWritten],
  ['has no snapshot of this run', undefined, possiblyWritten],
];
for (const [title, baseline, expected] of baselines)
  test(`judges a guest that cannot be searched and ${title}`, async () => {
    const turn = await createStoredGuest();
    if (baseline !== undefined) await turn.harness.finishStep(turn.buildStep('snapshot'), undefined, baseline);
    failCommand(turn, '/proc/mounts');
    assert.deepEqual(await readAfterTenMinutes(turn), expected);
  });

const { remember: _remember, ...forgetful } = handlers.restart;
const remembering: MachineStepHandler = { ...forgetful, remember: () => Promise.resolve({ boot: 'b1' }) };

function rememberBaseline(turn: GuestTurn, canBeSaved = false, handler = remembering): Promise<StepCrashRecoveryData> {
  const step = { ...turn.buildStep('snapshot'), ...(canBeSaved ? {} : { withoutSave: 'it has no backup setting' }) };
  return turn.harness.drive(withDatabaseBaseline(handler).remember?.(step, turn.harness.context) ?? assert.fail());
}

for (const [age, usesDatabases] of [
  ['30d', true],
  ['32d', false],
] as const)
  test(`a database that was written ${age} before the snapshot is ${usesDatabases ? 'in' : 'out of'} use`, async () => {
    assert.deepEqual(await rememberBaseline(await createWithDatabase(age)), { boot: 'b1', usesDatabases });
  });

test('does not search a guest that can be saved before its snapshot', async () => {
  const turn = await createWithDatabase('1m');
  assert.deepEqual([await rememberBaseline(turn, true, forgetful), turn.harness.countCommands(/find /)], [{}, 0]);
});

test('records nothing about databases if the search fails', async () => {
  const turn = await createWithDatabase('1m');
  failCommand(turn, '-xdev');
  assert.deepEqual(await rememberBaseline(turn), { boot: 'b1' });
});

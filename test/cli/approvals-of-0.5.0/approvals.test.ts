/** The digests of 0.5.0 did not cover possible restarts. Its approvals must still run, and restart no more than their plans showed. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { Exit } from '../../../src/cli/errors/exit-codes.ts';
import type { SimulatedProgram } from '../simulated-program.ts';
import { createInstallation, laterConfig, pauseApprovedRun } from './installation.ts';

function readStateFolder(name: string): Readonly<Record<string, string>> {
  return JSON.parse(readFileSync(new URL(`${name}.json`, import.meta.url), 'utf8')) as Record<string, string>;
}

async function restore(name: string, program: SimulatedProgram): Promise<SimulatedProgram> {
  program.disk.files.clear();
  for (const [path, text] of Object.entries(readStateFolder(name))) program.disk.files.set(path, text);
  await program.clock.pass(3_600_000);
  return program;
}

/** Returns the guests that were restarted, and asserts that all guests got their updates. */
function listRestartedGuests({ world }: SimulatedProgram): readonly number[] {
  assert.deepEqual(
    world.guests.all.flatMap(({ inside }) => inside?.apt.pending ?? []),
    [],
  );
  return world.log.entries.flatMap(({ event }) => (event.type === 'guest.stopped' ? event.vmid : []));
}

async function runTimer(program: SimulatedProgram): Promise<void> {
  program.startedByTimer = true;
  assert.equal(await program.runs(), Exit.ok, program.log);
  program.startedByTimer = false;
}

test('the timer restarts the guest that the approved plan showed, and leaves the other restarts to the operator', async () => {
  const program = await restore('approved', await createInstallation());
  program.config = laterConfig;
  let guestsDown: string | undefined;
  program.onTold = (_receiver, { facts }) => (guestsDown ??= facts.find(({ name }) => name === 'guests down')?.value.toString());
  program.nextStartMs = Math.ceil(program.clock.now()) + 3_600_000;
  await program.calls(['notify', 'plan']);
  assert.equal(guestsDown, 'ct 111 (web) may restart');
  await runTimer(program);
  assert.deepEqual(listRestartedGuests(program), [111]);
  for (const guest of [String.raw`ct 110 \(dns\)`, String.raw`ct 112 \(db\)`])
    assert.match(program.log, new RegExp(`${guest}: a restart is due \\(.*?\\) but the plan did not announce it`));
});

test('a plan that was saved again under the approved digest announces nothing, because the approver may not have seen it', async () => {
  assert.match(Object.values(readStateFolder('approved-and-planned-again')).join(), /ct 110 \(dns\)","note":"is restarted if/);
  const program = await restore('approved-and-planned-again', await createInstallation());
  await runTimer(program);
  assert.deepEqual(listRestartedGuests(program), []);
});

test('an approval whose plan is no longer saved runs without the possible restarts', async () => {
  const program = await restore('approved', await createInstallation());
  for (const path of program.disk.files.keys()) if (path.startsWith('plans/')) program.disk.files.delete(path);
  await runTimer(program);
  assert.deepEqual(listRestartedGuests(program), []);
});

test('run --plan accepts the old digest, and shows and performs no possible restart', async () => {
  const program = await restore('approved', await createInstallation());
  const { digest } = JSON.parse(program.disk.files.get('approved.json') ?? '') as { digest: string };
  const { exit, out, err } = await program.calls(['run', '--plan', digest]);
  assert.equal(exit, Exit.ok, err);
  assert.doesNotMatch(out, /may restart/);
  assert.deepEqual(listRestartedGuests(program), []);
});

test('a paused run drops the restart that 0.5.0 had already added without an approval', async () => {
  assert.match(Object.values(readStateFolder('paused')).join(), /"wave":"after:ct 110 \(dns\)","steps":\[\{"id":"[^"]*\/restart"/);
  const program = await createInstallation();
  // This leaves the cluster as 0.5.0 left it.
  await pauseApprovedRun(program);
  await restore('paused', program);
  const { exit, err } = await program.calls(['resume']);
  assert.equal(exit, Exit.ok, err);
  assert.deepEqual(listRestartedGuests(program), []);
  assert.match(program.log, /ct 110 \(dns\): a restart is due \(.*?\) but the plan did not announce it/);
});

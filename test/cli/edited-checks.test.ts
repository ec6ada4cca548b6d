/** A guest's `checks` are edited while a run is paused between its upgrade and its verification. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parse, stringify } from 'yaml';
import { readSite } from '../sites/sites.ts';
import { SimulatedProgram } from './simulated-program.ts';

const [oldKey, newKey, wrongKey] = ['old', 'new', 'wrong'].map((key) => `http://:80/health?key=${key}`) as [string, string, string];

function buildConfig(checks: readonly string[]): string {
  const config = parse(readSite('two-nodes').config) as object;
  return stringify({ ...config, guests: { patch: { intranet: { snapshot: true, checks } } } });
}

/** The application refuses every request whose URL matches `refusedAfterUpgrade`. */
async function editDuringPause(before: readonly string[], after: readonly string[], refusedAfterUpgrade = /wrong/) {
  const program = await SimulatedProgram.make({ world: readSite('two-nodes').world, ownNode: 'pve1', config: buildConfig(before) });
  const upgrading = new Promise<void>((resolve) => {
    program.onRunEvent = (event) => {
      if (event.type === 'step.started' && event.step.endsWith('/upgrade')) resolve();
    };
  });
  await program.runsUntil(['run', '--service', 'intranet'], upgrading);
  await program.calls(['pause']);
  await program.ends();
  assert.doesNotMatch(program.log, /verifying that it works/);
  program.config = buildConfig(after);
  const requested = new Set<string>();
  const send = program.http.send.bind(program.http);
  program.http.send = (request, ...rest) => {
    requested.add(request.url.replace(/^.*\//, ''));
    return refusedAfterUpgrade.test(request.url) ? Promise.resolve({ status: 403, headers: {}, body: '' }) : send(request, ...rest);
  };
  const { exit } = await program.calls(['resume']);
  await program.ends();
  const isRolledBack = program.world.log.entries.some(({ event }) => event.type === 'guest.went-back');
  return { result: { exit, isRolledBack, requested: [...requested].sort() }, log: program.log };
}

test('verifies the guest with the new query of a check', async () => {
  const { result, log } = await editDuringPause([oldKey], [newKey]);
  assert.deepEqual(result, { exit: 0, isRolledBack: false, requested: ['health?key=new'] }, log);
});

test('no longer requires a check that was removed with its query', async () => {
  const { result, log } = await editDuringPause([oldKey], []);
  assert.deepEqual(result, { exit: 0, isRolledBack: false, requested: [] }, log);
});

test('still tries a check without a query after it was replaced', async () => {
  const { result, log } = await editDuringPause(['http://:80/health'], ['http://:80/status']);
  assert.deepEqual(result, { exit: 0, isRolledBack: false, requested: ['health', 'status'] }, log);
});

test('fails the guest without a rollback if the new query is refused', async () => {
  const { result, log } = await editDuringPause([oldKey], [wrongKey]);
  assert.deepEqual(result, { exit: 6, isRolledBack: false, requested: ['health?key=wrong'] }, log);
  assert.match(log, /health\?… sha256:\w+ does not respond/);
});

test('does not roll the guest back for a check that has been removed', async () => {
  const { result, log } = await editDuringPause(['http://:80/health'], [], /health/);
  assert.deepEqual(result, { exit: 6, isRolledBack: false, requested: ['health'] }, log);
});

test('rolls the guest back if a check that was not edited fails', async () => {
  const { result, log } = await editDuringPause([oldKey, 'http://:80/status'], [newKey, 'http://:80/status'], /status/);
  assert.deepEqual([result.exit, result.isRolledBack], [6, true], log);
});

/** Tests planning and running outside the maintenance windows. The simulated clock starts on a Sunday at 04:00. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { presetWorlds } from '../../sim/world/presets.ts';
import { SimulatedProgram } from './simulated-program.ts';

const closedWindow = 'windows: [wed 04:00-08:00]\n';

async function createCluster(config: string): Promise<SimulatedProgram> {
  const service = await SimulatedProgram.make({ world: presetWorlds['three-nodes'] ?? { nodes: {} }, ownNode: 'pve1', config });
  service.caller = 'anna';
  return service;
}

const patchedNodes = ({ world }: SimulatedProgram) => world.nodes.filter(({ apt }) => apt.pending.length === 0).map(({ name }) => name);

function listWindowOverrides({ disk }: SimulatedProgram): readonly string[] {
  const lines = [...disk.files].flatMap(([path, text]) => (path.endsWith('journal.jsonl') ? text.trim().split('\n') : []));
  const events = lines.map((line) => (JSON.parse(line) as { event: { type: string; by?: string; ignoreWindows?: true } }).event);
  return events.filter(({ ignoreWindows }) => ignoreWindows).map(({ type, by }) => `${type} by ${by}`);
}

test('refreshes the lists and prints a digest when plan is called outside the windows', async () => {
  const service = await createCluster(closedWindow);
  const { exit, out, err } = await service.calls(['plan']);
  assert.equal(exit, 0);
  assert.match(err, /^Refreshing the package lists of 3 machines/);
  assert.match(out, /warning +no maintenance window is open/);
  assert.match(out, /\nTo run it now: proxroll run --now --plan [0-9a-f]{12}\n$/);
});

test('refuses a run outside the windows and suggests --now', async () => {
  const service = await createCluster(closedWindow);
  const { exit, out } = await service.calls(['run', '--yes']);
  assert.equal(exit, 3);
  assert.match(out, /blocker +no maintenance window is open[^]*--now/);
  assert.equal(service.log, '');
  assert.match((await service.calls(['why-not'])).out, /no maintenance window is open/);
  assert.equal((await service.calls(['run', '--dry-run'])).exit, 3);
  assert.equal((await service.calls(['run', '--dry-run', '--now'])).exit, 0);
});

test('ignores the windows for one run, also after the reboot of its own node', async () => {
  const service = await createCluster(closedWindow);
  assert.equal(await service.runs(['run', '--service', '--now']), 0);
  assert.deepEqual(patchedNodes(service), ['pve1', 'pve2', 'pve3']);
  assert.equal(listWindowOverrides(service).length, 1);
  assert.equal(await service.runs(), 3);
});

test('passes --now to the service and journals who gave it', async () => {
  const service = await createCluster(`${closedWindow}after_first_node: wait\n`);
  await service.calls(['run', '--yes', '--now']);
  assert.deepEqual(listWindowOverrides(service), ['run.began by anna']);
});

test('keeps ignoring the windows when the run is resumed without --now', async () => {
  const service = await createCluster(`${closedWindow}after_first_node: wait\n`);
  await service.runs(['run', '--service', '--now']);
  assert.equal(patchedNodes(service).length, 1);
  await service.calls(['resume']);
  assert.equal(await service.ends(), 0);
  assert.deepEqual(patchedNodes(service), ['pve1', 'pve2', 'pve3']);
});

test('finishes a run whose window has closed with resume --now', async () => {
  const service = await createCluster('windows: [sun 04:00-04:05]\n');
  assert.equal(await service.runs(), 4);
  await service.calls(['resume', '--now']);
  assert.equal(await service.ends(), 0);
  assert.deepEqual(listWindowOverrides(service), ['run.resumed by anna']);
  assert.deepEqual(patchedNodes(service), ['pve1', 'pve2', 'pve3']);
});

test('keeps the timer to the windows even if --now was left in the options of the service', async () => {
  const service = await createCluster(closedWindow);
  service.startedByTimer = true;
  assert.equal(await service.runs(['run', '--service', '--now']), 3);
  assert.deepEqual(patchedNodes(service), []);
});

test('starts a run outside the windows from the web UI', async () => {
  const service = await createCluster(closedWindow);
  const answer = await service.wishes({ wish: 'facts' });
  assert.equal('facts' in answer && answer.facts.nextWindowAtMs, Date.parse('2026-03-04T04:00Z'));
  const { digest } = JSON.parse((await service.calls(['plan', '--json'])).out) as { digest: string };
  assert.deepEqual(await service.wishes({ wish: 'start', plan: digest, ignoreWindows: 'yes' }), { said: 'The run is starting' });
  assert.equal(await service.ends(), 0);
  assert.match(listWindowOverrides(service).join(), /^run\.began by anna@pam/);
});

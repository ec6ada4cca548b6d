/** Tests that a plan names every guest that it disrupts, and that a run does no more than the plan that was confirmed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { publishPackages } from '../../../sim/packages/apt.ts';
import { parseScenario } from '../../../sim/scenario/scenario.ts';
import type { RunEvent } from '../../../src/model/run/event.ts';
import { FakeTerminal } from '../../report/fake-terminal.ts';
import { administrator, noAccess } from '../../web/fake-proxmox-login.ts';
import { SimulatedProgram, type InteractiveTerminal } from '../simulated-program.ts';

async function createProgram(keys: object, config: object = {}): Promise<SimulatedProgram & { readonly events: readonly RunEvent[] }> {
  const scenario = { intent: 'It must run', world: 'three-nodes', due: ['pve2', 'pve3'], ...keys, expect: { run: 'finished' } };
  const { world } = parseScenario(JSON.stringify(scenario), 'scenario.yaml');
  const program = await SimulatedProgram.make({ world, ownNode: 'pve1', config: JSON.stringify(config) });
  const events: RunEvent[] = [];
  program.onRunEvent = (event) => void events.push(event);
  return Object.assign(program, { events });
}

function confirmAfter(change: () => void = () => undefined): InteractiveTerminal {
  const out = new FakeTerminal({ columns: 100, isTerminal: false });
  const prompt = () => {
    change();
    return Promise.resolve('y');
  };
  return { out, err: out, prompt, onInterrupt: () => () => undefined };
}

async function runToEnd(program: SimulatedProgram, argv: readonly string[], terminal?: InteractiveTerminal): Promise<void> {
  await program.calls(argv, terminal);
  await program.ends();
}

function getLastPause(events: readonly RunEvent[]): Extract<RunEvent, { type: 'run.paused' }> {
  const pause = events.filter((event) => event.type === 'run.paused').at(-1);
  assert(pause !== undefined, 'the run did not pause');
  return pause;
}

function getAdvisedResume(events: readonly RunEvent[]): readonly string[] {
  const [, command] = /proxroll (resume --accept plan\/\w+)/.exec(String(getLastPause(events).advice)) ?? [];
  assert(command !== undefined, 'the pause offers nothing to accept');
  return command.split(' ');
}

const wasStopped = (events: readonly RunEvent[], vmid: number) =>
  events.some((event) => event.type === 'guest.leaving' && event.vmid === vmid && event.how === 'shutdown');
const shutDown102 = JSON.stringify({ guests: { policy: { 102: 'shutdown' } } });

const nas = { due: ['pve2'], storages: { tank: { type: 'nfs', 'served-by': 110 } } };
const nasGuest = { 110: { name: 'nas', on: 'pve2', storage: 'local' } };
const nasConfig = { nodes: { pve1: { patch: false }, pve3: { patch: false } }, guests: { policy: { all: 'shutdown' } } };
const createNasCluster = () => createProgram({ ...nas, guests: { ...nasGuest, 101: { storage: 'tank' } } }, nasConfig);

async function showPlan(program: SimulatedProgram): Promise<{ readonly text: string; readonly digest: string }> {
  const text = (await program.calls(['plan'])).out.replaceAll(/\s+/g, ' ');
  return { text, digest: /--plan ([0-9a-f]{12})/.exec(text)?.[1] ?? assert.fail('the plan has no digest') };
}

test('a guest on another node that stops for its storage is in the plan, its digest and its permissions', async () => {
  const program = await createNasCluster();
  const { text, digest } = await showPlan(program);
  assert.match(text, /also stopped for the reboot: vm 101 /);
  assert.notEqual(digest, (await showPlan(await createProgram({ ...nas, guests: nasGuest }, nasConfig))).digest);
  const acl = { '/': administrator, '/nodes/pve1': noAccess, '/nodes/pve3': noAccess };
  assert('refused' in (await program.wishes({ wish: 'start', plan: digest }, { ...acl, '/vms/101': noAccess }, 'eve@pve')));
  assert.deepEqual(await program.wishes({ wish: 'start', plan: digest }, acl, 'eve@pve'), { said: 'The run is starting' });
  await program.ends();
});

test('the plan of a drain names a guest on another node that stops for its storage', async () => {
  const { out } = await (await createNasCluster()).calls(['drain', 'pve2', '--dry-run']);
  assert.match(out.replaceAll(/\s+/g, ' '), /also stopped during the maintenance: vm 101 /);
});

test("an earlier release's approval does not cover a guest that its plan never named", async () => {
  const program = await createNasCluster();
  program.config = JSON.stringify({ ...nasConfig, timer: 'approved-plans' });
  const { digest } = await showPlan(program);
  const [path, text] = [...program.disk.files].find(([name]) => name.endsWith(`-${digest}.json`)) ?? assert.fail('the plan was not saved');
  program.disk.files.delete(path);
  const oldPlan = JSON.stringify(JSON.parse(text), (key, value: unknown) => (key === 'disrupts' ? undefined : value));
  program.disk.files.set(path.replace(digest, '0123456789ab'), oldPlan);
  program.disk.files.set('approved.json', JSON.stringify({ digest: '0123456789ab', atMs: 0 }));
  program.startedByTimer = true;
  await program.runs();
  assert.match(program.log, /skips the drain and reboot of pve2: the approved plan does not cover this interruption of vm 101/);
  const disruptions = ['guest.stopped', 'migration.started', 'node.asked-to-reboot'];
  assert.deepEqual(
    program.world.log.entries.filter(({ event }) => disruptions.includes(event.type)),
    [],
  );
});

test('a confirmed run does not install a package that was published while the prompt was open', async () => {
  const program = await createProgram({});
  const publish = () => publishPackages(program.world.node('pve3'), [{ name: 'nano', from: '8.4-1', to: '8.4-2' }]);
  await runToEnd(program, ['run'], confirmAfter(publish));
  assert.equal(program.events.at(-1)?.type, 'run.finished');
  assert.deepEqual(
    program.world.node('pve3').apt.unseen.map(({ name }) => name),
    ['nano'],
  );
});

for (const argv of [['run'], ['drain', 'pve2']])
  test(`${argv.join(' ')} pauses if a guest's policy changes while the prompt is open`, async () => {
    const program = await createProgram({});
    await runToEnd(
      program,
      argv,
      confirmAfter(() => (program.config = shutDown102)),
    );
    const { code, evidence, advice } = getLastPause(program.events);
    assert.equal(code, 'plan.moved');
    assert.match(evidence, /new: pve2: vm 102 \(db\): shutdown/);
    assert.match(String(advice), new RegExp(`^proxroll cancel;.* then[a-z ]*: proxroll ${argv.join(' ')}`));
    assert.equal(wasStopped(program.events, 102), false);
  });

test("a confirmed drain leaves the timer's approval in place", async () => {
  const program = await createProgram({});
  await program.calls(['approve', (await showPlan(program)).digest]);
  await runToEnd(program, ['drain', 'pve2'], confirmAfter());
  assert.equal(getLastPause(program.events).code, 'node.drained');
  assert.equal(program.disk.files.has('approved.json'), true);
});

test('a confirmed run shuts down a further guest only after --accept', async () => {
  const program = await createProgram({}, { after_first_node: 'wait' });
  await runToEnd(program, ['run'], confirmAfter());
  program.config = shutDown102;
  for (let attempt = 0; attempt < 2; attempt++) {
    await runToEnd(program, ['resume']);
    const { code, headline, evidence } = getLastPause(program.events);
    assert.deepEqual(
      [code, headline, evidence],
      ['plan.moved', 'the run would now do more than its plan announced', 'pve2: shuts down vm 102 (db)'],
    );
  }
  assert.equal(wasStopped(program.events, 102), false);
  await runToEnd(program, getAdvisedResume(program.events));
  assert.equal(program.events.at(-1)?.type, 'run.finished');
  assert.equal(wasStopped(program.events, 102), true);
});

test('a run started with --yes plans again, and journals the guest that it now shuts down', async () => {
  const program = await createProgram({}, { after_first_node: 'wait' });
  await runToEnd(program, ['run', '--yes']);
  program.config = shutDown102;
  await runToEnd(program, ['resume']);
  assert.equal(program.events.at(-1)?.type, 'run.finished');
  const revision = program.events.find((event) => event.type === 'plan.revised');
  assert.deepEqual(revision?.added, ['pve2: shuts down vm 102 (db)']);
  assert.deepEqual(revision.plan.nodePlans.find(({ node }) => node === 'pve2')?.disrupts, [
    { vmid: 102, title: 'vm 102 (db)', effect: 'stop' },
  ]);
});

test('an upgraded node is finished after --accept if its reboot would shut down a further guest', async () => {
  const program = await createProgram({ due: ['pve2'] }, { drain: 'when-rebooting' });
  const record = program.onRunEvent;
  program.onRunEvent = (event, run) => {
    record(event, run);
    if (event.type === 'step.started' && event.step === 'pve/pve2/upgrade') void program.calls(['pause']);
  };
  await runToEnd(program, ['run'], confirmAfter());
  program.config = shutDown102;
  await runToEnd(program, ['resume']);
  assert.equal(getLastPause(program.events).evidence, 'pve2: shuts down vm 102 (db)');
  assert.deepEqual([program.world.node('pve2').apt.pending, wasStopped(program.events, 102)], [[], false]);
  await runToEnd(program, getAdvisedResume(program.events));
  assert.equal(program.events.at(-1)?.type, 'run.finished');
  assert.equal(wasStopped(program.events, 102), true);
});

test('packages that appear during the drain are installed after --accept', async () => {
  const program = await createProgram({ due: ['pve2'] });
  const { apt } = program.world.node('pve2');
  const record = program.onRunEvent;
  program.onRunEvent = (event, run) => {
    record(event, run);
    if (event.type !== 'step.done' || event.step !== 'pve/pve2/drain' || program.events.some(({ type }) => type === 'run.paused')) return;
    publishPackages(program.world.node('pve2'), [{ name: 'nano', from: '8.4-1', to: '8.4-2' }]);
    apt.pending.push(...apt.unseen.splice(0));
  };
  await runToEnd(program, ['run'], confirmAfter());
  const { headline, evidence } = getLastPause(program.events);
  assert.deepEqual(
    [headline, evidence],
    ['the pending updates on pve2 have changed since the plan was made', 'added: nano=8.4-2; no longer pending: none'],
  );
  await runToEnd(program, getAdvisedResume(program.events));
  assert.deepEqual([program.events.at(-1)?.type, apt.pending], ['run.finished', []]);
});

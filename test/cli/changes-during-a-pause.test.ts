/** Verifies that a resumed run notices a reused VMID, and a mistyped entry that was meant to protect a guest. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stringify } from 'yaml';
import { parseScenario } from '../../sim/scenario/scenario.ts';
import { sendControlRequest } from '../../src/engine/requests/control-requests.ts';
import { SimulatedProgram } from './simulated-program.ts';

const libc = { name: 'libc6', from: '2.41-12', to: '2.41-13' };
const container = (name: string, on: string) => ({ kind: 'lxc', name, on, inside: { pending: [libc] } }) as const;
const twoContainers = { due: [], guests: { 201: container('app', 'pve2'), 202: container('wiki', 'pve3') } };

/** Runs until the step has started, and pauses there. */
async function pauseAt(stepId: string, worldKeys: object, config: object): Promise<SimulatedProgram> {
  const scenario = { intent: 'The run must notice', world: 'three-nodes', expect: { run: 'finished' }, ...worldKeys };
  const { world, ownNode } = parseScenario(stringify(scenario), 'the test');
  const program = await SimulatedProgram.make({ world, ownNode, config: JSON.stringify(config) });
  program.onRunEvent = (event) => {
    if (event.type === 'step.started' && event.step === stepId) void sendControlRequest(program.disk.open(), 'pause');
  };
  await program.runs();
  assert.equal((await program.calls(['status'])).exit, 4);
  program.onRunEvent = () => undefined;
  return program;
}

async function resume(program: SimulatedProgram): Promise<{ readonly exit: number; readonly status: string }> {
  await program.clock.pass(60_000);
  await program.calls(['resume']);
  await program.ends();
  const { exit, out } = await program.calls(['status', '--verbose']);
  return { exit, status: out.replaceAll(/\s+/g, ' ') };
}

function assertUnchanged(program: SimulatedProgram, vmid: number): void {
  const { inside, interruptions } = program.world.guest(vmid);
  assert.equal(inside?.apt.upgradable.length, 1);
  assert.deepEqual(interruptions, []);
}

/** The run has failed, but a destroyed guest leaves no open problem. */
async function assertFailedForDestroyedGuest(program: SimulatedProgram): Promise<void> {
  const { out } = await program.calls(['status', '--json']);
  const { outcome, problems } = JSON.parse(out) as { readonly outcome: string; readonly problems?: unknown };
  assert.deepEqual({ outcome, problems }, { outcome: 'incomplete', problems: undefined });
  assert.match((await program.calls(['status'])).out, /The failures of this run are no longer open/);
}

function replaceWiki({ world }: SimulatedProgram): void {
  world.guests.delete(world.guest(202));
  world.addGuest(202, container('billing', 'pve3'));
}

for (const [title, config] of [
  ['its VMID', { guests: { patch: { 201: 'app', 202: 'wiki' } } }],
  ['a group', { guests: { patch: { 'type:ct': true } } }],
  ['machines', { guests: { patch: { 201: 'app' } }, machines: { wiki: { kind: 'linux', vmid: 202, name: 'wiki' } } }],
] as const)
  test(`does not patch a new guest with the VMID of one that was selected by ${title}`, async () => {
    const program = await pauseAt('guests/ct 201 (app)/look', twoContainers, config);
    replaceWiki(program);
    const { status } = await resume(program);
    assertUnchanged(program, 202);
    await assertFailedForDestroyedGuest(program);
    assert.match(status, /its VMID now belongs to ct 202 \(billing\)/);
  });

test('does not restart a new guest with the VMID of one that was already upgraded', async () => {
  const program = await pauseAt('guests/ct 202 (wiki)/upgrade', twoContainers, { guests: { patch: { 202: 'wiki' } } });
  replaceWiki(program);
  await resume(program);
  await assertFailedForDestroyedGuest(program);
  assertUnchanged(program, 202);
});

const localDisks = { due: ['pve2', 'pve3'], guests: { 102: { storage: 'local' }, 103: { storage: 'local' } } };

test('pauses before the next node if a policy that was added during the pause is mistyped', async () => {
  const program = await pauseAt('pve/pve2/upgrade', localDisks, { guests: { policy: { all: 'shutdown' } } });
  program.config = 'guests: { policy: { all: shutdown, maill: block } }';
  const { exit, status } = await resume(program);
  assert.equal(exit, 4);
  assert.match(status, /no guest is called maill: did you mean mail\?/);
  assert.deepEqual(program.world.guest(103).interruptions, []);

  program.config = 'guests: { policy: { all: shutdown } }';
  assert.equal((await resume(program)).exit, 0);
});

test('continues if a guest that had its own entries from the start was deleted during the pause', async () => {
  const world = { ...twoContainers, due: ['pve2', 'pve3'] };
  const program = await pauseAt('pve/pve2/upgrade', world, {
    guests: { policy: { mail: 'restart' }, patch: { 'type:ct': true, mail: false } },
  });
  program.world.guests.delete(program.world.guest(103));
  assert.equal((await resume(program)).exit, 0);
  assert.deepEqual(program.world.guest(202).inside?.apt.upgradable, []);
});

for (const edit of [
  'guests: { patch: { type:ct: true, wikki: { reboot: never } } }',
  'guests: { patch: { type:ct: true, wikki: { snapshot: true } } }',
  'guests: { patch: { type:ct: true } }\nhooks: { note: { for: guests, only: [wikki], before: /bin/true } }',
])
  test(`leaves the remaining guests unchanged after the mistyped edit ${JSON.stringify(edit)}`, async () => {
    const program = await pauseAt('guests/ct 201 (app)/upgrade', twoContainers, { guests: { patch: { 'type:ct': true } } });
    program.config = edit;
    const { exit, status } = await resume(program);
    assertUnchanged(program, 202);
    assert.equal(exit, 6);
    assert.match(status, /did you mean wiki\?/);
  });

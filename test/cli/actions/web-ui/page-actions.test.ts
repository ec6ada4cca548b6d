/** Tests that page actions work like the commands, are recorded under the user's name, and need that user's Proxmox VE privileges. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import type { WebUiRootOnlyData, WebUiAction, WebUiActionResult } from '../../../../src/web/page-actions.ts';
import { readInventory } from '../../../../src/engine/inventory/inventory-file.ts';
import { readNewestFullPlan } from '../../../../src/engine/approval/saved-plans.ts';
import { clusterHoldPath } from '../../../../src/model/holds-and-freezes/holds-and-freezes.ts';
import { presetWorlds } from '../../../../sim/world/presets.ts';
import { administrator, auditor, noAccess, type Acl } from '../../../web/fake-proxmox-login.ts';
import { createPausingService } from '../../pausing-service.ts';
import { SimulatedProgram } from '../../simulated-program.ts';
import { runFakeCli, unusedPageHooks } from '../../fake-environment.ts';
import { cmd, rich } from '../../../../src/model/text/rich-text.ts';

const make = (config = '{}', more: { readonly pace?: number } = {}) =>
  SimulatedProgram.make({ world: presetWorlds['three-nodes'] ?? { nodes: {} }, ownNode: 'pve1', config, ...more });

async function lookedAt(service: SimulatedProgram): Promise<string> {
  assert.deepEqual(await service.wishes({ wish: 'look' }), { said: 'The check for updates is complete' });
  const names = await service.disk.open().list('plans');
  return /-([0-9a-f]{12})\.json$/.exec(names.at(-1) ?? '')?.[1] ?? '';
}

async function runOf(service: SimulatedProgram) {
  const { out } = await service.calls(['status', '--json']);
  return JSON.parse(out) as { run: string; phase: string; paused?: { atMs: number } };
}

const refusal = (answer: WebUiActionResult) => ('refused' in answer ? answer.refused : `not refused: ${JSON.stringify(answer)}`);

const run = '20261122-0400-3fa9';
const plan = '0123456789ab';
const all: readonly WebUiAction[] = [
  { wish: 'resources' },
  { wish: 'facts' },
  { wish: 'look' },
  { wish: 'pause', run },
  { wish: 'resume', run, pausedAtMs: 1 },
  { wish: 'cancel', run },
  { wish: 'hold' },
  { wish: 'unhold' },
  { wish: 'start', plan },
  { wish: 'approve', plan },
  { wish: 'withdraw' },
  { wish: 'what-if', node: 'pve2' },
];

for (const wish of all)
  test(`${wish.wish}: touches nothing without a confirmed login`, async () => {
    const ask = async (login: Awaited<ReturnType<typeof unusedPageHooks.login>>) => {
      const readLine = () => Promise.resolve(JSON.stringify({ ticket: 'TICKET', from: '192.0.2.7', wish }));
      // No action is provided, so using any of them fails the call.
      const { out, exit } = await runFakeCli(['web', 'act'], {
        environment: { page: { ...unusedPageHooks, readLine, login: () => Promise.resolve(login) } },
      });
      assert.equal(exit, 0);
      return JSON.parse(out) as WebUiActionResult;
    };
    for (const kind of ['none', 'half', 'over', 'refused'] as const)
      assert.equal(refusal(await ask({ kind })), 'Proxmox VE did not accept your login');
    assert.match(refusal(await ask({ kind: 'silent', why: 'no answer' })), /your permissions could not be checked/);
  });

const without = (privilege: string): Acl => ({
  '/': Object.fromEntries(Object.entries(administrator).filter(([name]) => name !== privilege)),
});
const managing = 'look pause resume cancel hold unhold start approve withdraw what-if';

for (const [title, acl, denied] of [
  ['no privileges', {}, `facts ${managing}`],
  ['only the privileges to audit', { '/': auditor }, managing],
  ['Sys.Modify but no Sys.PowerMgmt', without('Sys.PowerMgmt'), managing],
  ['Sys.PowerMgmt that does not propagate', { '/': administrator, '/nodes': { ...administrator, 'Sys.PowerMgmt': 0 } }, managing],
  ['Sys.PowerMgmt but no Sys.Modify', without('Sys.Modify'), 'look resume cancel hold unhold start approve withdraw what-if'],
  ['no privileges on guests', { '/nodes': administrator }, `facts ${managing}`],
] as const)
  test(`refuses an account with ${title} in the root process, and changes nothing`, async () => {
    const service = await make();
    const digest = await lookedAt(service);
    service.commands.length = 0;
    const refused: string[] = [];
    for (const action of all) {
      const answer = await service.wishes('plan' in action ? { ...action, plan: digest } : action, acl, 'eve@pve');
      if (refusal(answer) === 'eve@pve does not have permission for this action') refused.push(action.wish);
    }
    assert.equal(refused.join(' '), denied);
    assert.deepEqual(
      service.commands.filter(({ command }) => command.effect !== 'reads'),
      [],
    );
    assert.equal(await service.disk.open().read('approved.json'), undefined);
  });

test('checks the privileges on the nodes and guests that a plan or run affects, and on no others', async () => {
  const guests = { 101: { kind: 'qemu', on: 'pve2' }, 102: { kind: 'qemu', on: 'pve1' } } as const;
  const world = { ...(presetWorlds['three-nodes'] ?? { nodes: {} }), guests };
  const service = await SimulatedProgram.make({
    world,
    ownNode: 'pve1',
    config: 'after_first_node: wait\nnodes: { pve1: { patch: false } }\n',
  });
  const plan = await lookedAt(service);
  const allowed = { '/': administrator, '/nodes/pve1': noAccess, '/vms/102': noAccess };
  const assertRefused = async (action: WebUiAction) => {
    for (const [acl, evidence] of [
      [{ '/nodes/pve2': noAccess }, 'the action requires Sys.Audit, Sys.PowerMgmt, Sys.Modify on other nodes'],
      [{ '/vms/101': noAccess }, 'the action requires VM.Audit, VM.PowerMgmt, VM.Migrate on other guests'],
      [{ '/vms/101': auditor }, 'the action requires VM.PowerMgmt, VM.Migrate on /vms/101'],
    ] as const)
      assert.deepEqual(await service.wishes(action, { ...allowed, ...acl }), {
        refused: 'anna@pam does not have permission for this action',
        evidence,
        advice: 'ask an administrator',
      });
  };
  await assertRefused({ wish: 'approve', plan });
  await assertRefused({ wish: 'start', plan });
  assert.equal(service.log, '');
  assert.equal(
    refusal(await service.wishes({ wish: 'start', plan: '0123456789ab' }, allowed)),
    'anna@pam does not have permission for this action',
  );
  assert.deepEqual(await service.wishes({ wish: 'start', plan }, allowed), { said: 'The run is starting' });
  await service.ends();
  const { run, paused } = await runOf(service);
  const resume = { wish: 'resume', run, pausedAtMs: paused?.atMs ?? 0 } as const;
  await assertRefused(resume);
  await assertRefused({ wish: 'cancel', run });
  assert.deepEqual(await service.wishes({ ...resume, pausedAtMs: 1 }, allowed), {
    refused: 'proxroll refused the request',
    evidence: 'the reason is hidden, because it may name nodes or guests that you have no permission to view',
    advice: rich`reload the page, or ask an administrator to read: ${cmd`journalctl -u "proxroll-page-act@*"`}`,
  });
  assert.deepEqual(await service.wishes(resume, allowed), { said: 'The run continues' });
  await service.ends();
});

test('passes the digest of the started plan on to the service', async () => {
  const service = await make('after_first_node: wait\n');
  const plan = await lookedAt(service);
  await service.wishes({ wish: 'start', plan });
  assert.equal(await service.disk.open().read('request.env'), `PROXROLL_ARGS=--plan ${plan}\n`);
  await service.ends();
});

test('rejects an invalid action before checking the login', async () => {
  const page = {
    ...unusedPageHooks,
    readLine: () => Promise.resolve('{"ticket":"T","from":"x","wish":{"wish":"shell","run":"; reboot"}}'),
  };
  assert.match((await runFakeCli(['web', 'act'], { environment: { page } })).out, /the web UI sent an invalid request/);
});

test('plans, starts and executes a run as the user who pressed the button', async () => {
  const service = await make('after_first_node: wait\nnodes: { pve1: { patch: false } }\n');
  const plan = await lookedAt(service);
  assert.deepEqual(await service.wishes({ wish: 'start', plan }), { said: 'The run is starting' });
  await service.ends();
  assert.match(service.log, /began on pve1 .* by anna@pam$/m);
  const { run, phase, paused } = await runOf(service);
  assert.equal(phase, 'paused');
  const pausedAtMs = paused?.atMs ?? 0;
  assert.equal(refusal(await service.wishes({ wish: 'start', plan })), `nothing was started: run ${run} is paused`);
  assert.equal(
    refusal(await service.wishes({ wish: 'resume', run, pausedAtMs: pausedAtMs - 1 })),
    'the run has paused again since you loaded the page',
  );
  assert.equal(
    refusal(await service.wishes({ wish: 'pause', run })),
    'the run cannot be paused, because it is already paused or was interrupted',
  );
  assert.deepEqual(await service.wishes({ wish: 'resume', run, pausedAtMs }, { '/': administrator }, 'bob@pve'), {
    said: 'The run continues',
  });
  // The run may have ended by then.
  assert.match(JSON.stringify(await service.wishes({ wish: 'resume', run, pausedAtMs })), /The run is already in progress|is over/);
  await service.ends();
  assert.match(service.log, /run resumed by bob@pve: /);
  assert.doesNotMatch(service.log, /resumed by anna/);
  for (const action of [{ wish: 'resume', run, pausedAtMs } as const, { wish: 'pause', run } as const, { wish: 'cancel', run } as const])
    assert.equal(refusal(await service.wishes(action)), `run ${run} has already ended`);
});

test('starts nothing for an outdated plan', async () => {
  const service = await make();
  const plan = await lookedAt(service);
  await service.calls(['hold', 'pve3']);
  const answer = await service.wishes({ wish: 'start', plan });
  assert.equal(refusal(answer), `plan ${plan} is out of date, so nothing was started`);
  assert.equal('advice' in answer && answer.advice, 'review the new plan, then start it');
  assert.equal(service.log, '');
});

test('makes a fresh plan for later outside the maintenance windows, without starting it', async () => {
  const service = await make('windows: [wed 04:00-08:00]\n');
  const plan = await lookedAt(service);
  assert.ok(service.commands.some(({ command }) => command.argv.join(' ').includes('apt-get') && command.argv.includes('update')));
  const answer = await service.wishes({ wish: 'start', plan });
  assert.match(refusal(answer), /^nothing was started: .*window/);
  assert.equal(service.log, '');
});

test('pauses a run between two nodes and stops it from the page', async () => {
  // A page action takes real time, and the run must not end in the meantime.
  const service = await make('{}', { pace: 200 });
  assert.deepEqual(await service.wishes({ wish: 'start', plan: await lookedAt(service) }), { said: 'The run is starting' });
  // The run has started once its journal exists. Until then modules are being loaded, which takes real time.
  let run: string | undefined;
  for (const endMs = Date.now() + 30_000; run === undefined && Date.now() < endMs;) {
    await service.clock.drive(service.clock.sleep(100), 1000);
    await setImmediate();
    [run] = await service.disk.open().list('runs');
  }
  assert.ok(run);
  assert.match(JSON.stringify(await service.wishes({ wish: 'pause', run })), /will pause before it begins with another machine/);
  await service.ends();
  assert.match(service.log, /asked to pause/);
  assert.match(JSON.stringify(await service.wishes({ wish: 'cancel', run })), /is being cancelled/);
  await service.ends();
  assert.equal(refusal(await service.wishes({ wish: 'cancel', run })), `run ${run} has already ended`);
  assert.match((await service.calls(['history', run])).out, /by anna@pam/);
});

test('shows an approved plan with its name and next start, and approves only plans made here', async () => {
  const service = await make('timer: approved-plans\n');
  const plan = await lookedAt(service);
  assert.match(refusal(await service.wishes({ wish: 'approve', plan: '0123456789ab' })), /nothing was approved: there is no plan/);
  assert.match(JSON.stringify(await service.wishes({ wish: 'approve', plan })), /the timer is off/);
  service.nextStartMs = Math.ceil(service.clock.now()) + 3_600_000;
  assert.match(JSON.stringify(await service.wishes({ wish: 'approve', plan })), /The plan is approved for the scheduled run at \d/);
  const facts = async (): Promise<Partial<WebUiRootOnlyData>> => {
    const answer = await service.wishes({ wish: 'facts' }, { '/': auditor });
    return 'facts' in answer ? answer.facts : {};
  };
  const { approved, nextRunAtMs } = await facts();
  assert.deepEqual([approved?.digest, approved?.by, nextRunAtMs], [plan, 'anna@pam', service.nextStartMs]);
  await service.wishes({ wish: 'withdraw' });
  assert.equal((await facts()).approved, undefined);
});

test('sets and releases a hold as the user, lists it with node holds, and keeps a manual one', async () => {
  const service = await make();
  await service.wishes({ wish: 'hold' });
  await service.calls(['hold', 'pve2', '--reason', 'new disk']);
  const listHolds = async () => {
    const answer = await service.wishes({ wish: 'facts' });
    return 'facts' in answer ? answer.facts.holds.map(({ text }) => text) : [];
  };
  assert.deepEqual(await listHolds(), ['the cluster is on hold with no end (by anna@pam)', 'pve2 is on hold with no end (new disk)']);
  assert.deepEqual(await service.wishes({ wish: 'unhold' }), { said: 'The hold was released' });
  assert.deepEqual(await listHolds(), ['pve2 is on hold with no end (new disk)']);
  service.world.node('pve1').files.set(clusterHoldPath, 'moving house\n');
  for (const wish of ['hold', 'unhold'] as const)
    assert.match(refusal(await service.wishes({ wish })), /hold file was created manually, so it was not changed/);
});

test('rehearses a node that does not come back without touching the node', async () => {
  const service = await make();
  const before = service.world.node('pve2').bootId;
  const answer = await service.wishes({ wish: 'what-if', node: 'pve2' });
  assert.match(
    'said' in answer ? answer.said : refusal(answer),
    /would pause after about .*\[reboot\.deadline\]: pve2 .*\nseen: .*\nnext: .*pve2/,
  );
  assert.equal(service.world.node('pve2').bootId, before);
  assert.match(refusal(await service.wishes({ wish: 'what-if', node: 'pve9' })), /cannot be simulated/);
});

test('refreshes the inventory and the plan, and keeps that plan after a trial with another configuration', async () => {
  const service = await make();
  const store = service.disk.open();
  assert.deepEqual(await service.wishes({ wish: 'look' }), { said: 'The check for updates is complete' });
  assert.equal((await readInventory(store)).known, true);
  const shown = await readNewestFullPlan(store);
  assert.equal(shown?.plan.nodePlans.length, 3);
  await service.calls(['plan', '-c', '/root/trial.yaml']);
  assert.deepEqual(await readNewestFullPlan(store), shown);
});

test('says that an approval is needed only if the timer is on and waits for one', async () => {
  const partial: Acl = { '/': administrator, '/nodes/pve3': noAccess };
  const ask = async (config: string, nextStartMs: number | undefined) =>
    Object.assign(await make(config), { nextStartMs }).wishes({ wish: 'approval-needed' }, partial);
  const sunday = Date.UTC(2026, 2, 8, 4);
  assert.deepEqual(await ask('timer: approved-plans', sunday), { isApprovalNeeded: true });
  assert.deepEqual(await ask('timer: approved-plans', undefined), { isApprovalNeeded: false });
  assert.deepEqual(await ask('{}', sunday), { isApprovalNeeded: false });
});

// The page offers Resume as soon as the journal records the pause, but the service then still undoes changes and sends notifications.
for (const [busyQueries, expected, finalPhase] of [
  [3, /^{"said":"The run continues"}$/, 'finished'],
  [1000, /"refused":"proxroll.service is busy, so the run was not resumed"/, 'paused'],
] as const)
  test(`resume leaves the run ${finalPhase} if the pausing service is active for ${busyQueries} more queries`, async () => {
    const { service, stayActiveFor } = await createPausingService();
    assert.equal(await service.runs(), 4);
    const { run, paused } = await runOf(service);
    stayActiveFor(busyQueries);
    assert.match(JSON.stringify(await service.wishes({ wish: 'resume', run, pausedAtMs: paused?.atMs ?? 0 })), expected);
    stayActiveFor(0);
    await service.ends();
    assert.equal((await runOf(service)).phase, finalPhase);
  });

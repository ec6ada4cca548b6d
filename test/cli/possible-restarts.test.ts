/** A restart that is decided after the upgrade is announced beforehand, or else it is left as remaining work. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { NodeSpec, OsSpec, PackageSpec } from '../../sim/world/spec.ts';
import { toSimPendingPackage } from '../../sim/packages/apt-state.ts';
import { Exit } from '../../src/cli/errors/exit-codes.ts';
import type { NotificationMessage } from '../../src/model/notifications/message.ts';
import { SimulatedProgram } from './simulated-program.ts';
import { toReadableNotification } from '../../src/model/notifications/layout.ts';

const plainUpdate = { name: 'libssl3t64', source: 'openssl', from: '3.5.1-1', to: '3.5.1-1+deb13u1', origin: 'Debian:13.2/stable' };
const pointReleaseFix = { ...plainUpdate, changelog: ['CVE-2026-1111'] };
const securityFix = { ...plainUpdate, origin: 'Debian-Security:13/stable-security' };
const patchShop = 'guests.patch: { 110: { name: shop, snapshot: false } }\n';
const approvedPlans = 'timer: approved-plans\n';

function createProgram(inside: OsSpec, config = patchShop, node: NodeSpec = {}): Promise<SimulatedProgram> {
  const world = { name: 'prod', nodes: { pve1: node }, guests: { 110: { kind: 'lxc', name: 'shop', on: 'pve1', inside } } } as const;
  return SimulatedProgram.make({ world, ownNode: 'pve1', config, mail: { send: () => Promise.resolve(), probe: () => Promise.resolve() } });
}

function countRestarts({ world }: SimulatedProgram): number {
  return world.log.entries.filter(({ event }) => event.type === 'guest.stopped').length;
}

async function runTimer(program: SimulatedProgram): Promise<void> {
  program.startedByTimer = true;
  assert.equal(await program.runs(), Exit.ok, program.log);
  program.startedByTimer = false;
}

async function sendNotice(program: SimulatedProgram): Promise<NotificationMessage> {
  const messages: NotificationMessage[] = [];
  program.onTold = (_receiver, message) => messages.push(message);
  program.nextStartMs = Math.ceil(program.clock.now()) + 3_600_000;
  await program.calls(['notify', 'plan']);
  assert(messages[0] !== undefined);
  return messages[0];
}

async function readGuestsDown(program: SimulatedProgram): Promise<string | undefined> {
  return (await sendNotice(program)).facts.find(({ name }) => name === 'guests down')?.value.toString();
}

async function readStatus(program: SimulatedProgram, machine: string): Promise<string | undefined> {
  const { out } = await program.calls(['updates', '--refresh', '--json']);
  return (JSON.parse(out) as { machines: { title: string; status: string }[] }).machines.find(({ title }) => title === machine)?.status;
}

async function readPlan(program: SimulatedProgram): Promise<{ readonly digest: string; readonly interruptions: unknown }> {
  return JSON.parse((await program.calls(['plan', '--json'])).out) as { digest: string; interruptions: unknown };
}

function getGuestSystem({ world }: SimulatedProgram) {
  const system = world.guests.find(110)?.inside;
  assert(system !== undefined);
  return system;
}

for (const [cause, update, condition] of [
  ['a fix from the security archive', securityFix, 'old code of libssl3t64 is still in use after the upgrade'],
  ['a fix from a point release that no refresh has seen', pointReleaseFix, 'old code of libssl3t64 is still in use after the upgrade'],
  ['a package that requests a reboot', { ...plainUpdate, requestsReboot: true }, 'the upgrade of libssl3t64 requests a reboot'],
] satisfies readonly (readonly [string, PackageSpec, string])[])
  test(`announces the restart for ${cause}, and performs it under the approval`, async () => {
    const program = await createProgram({ pending: [update] }, `${approvedPlans}${patchShop}`);
    assert.ok((await program.calls(['approve', '--yes'])).err.includes(`may restart (if ${condition})`));
    assert.equal(await readGuestsDown(program), 'ct 110 (shop) may restart');
    await runTimer(program);
    assert.equal(countRestarts(program), 1);
    assert.equal(await readStatus(program, 'ct 110 (shop)'), 'up-to-date');
  });

test('announces a restart for an update command', async () => {
  const program = await createProgram({}, 'guests.patch: { 110: { name: shop, update: update } }');
  assert.match((await program.calls(['plan'])).out, /may restart \(if the update command makes that necessary\)/);
});

test('announces no restart for an update that fixes nothing, and gives that plan another digest', async () => {
  const [harmless, fixing] = [await createProgram({ pending: [plainUpdate] }), await createProgram({ pending: [pointReleaseFix] })];
  assert.equal(await readGuestsDown(harmless), 'none');
  const [without, withRestart] = [await readPlan(harmless), await readPlan(fixing)];
  assert.deepEqual(without.interruptions, []);
  assert.deepEqual(withRestart.interruptions, [
    {
      title: 'ct 110 (shop)',
      kind: 'guest',
      vmid: 110,
      guest: { kind: 'lxc', vmid: 110, name: 'shop' },
      turn: 'ct 110 (shop)',
      effect: 'restart',
      certainty: 'possible',
    },
  ]);
  assert.notEqual(without.digest, withRestart.digest);
});

test('leaves a restart that was forbidden at the approval as remaining work, which the advised command does', async () => {
  const program = await createProgram(
    { pending: [securityFix] },
    `${approvedPlans}guests.patch: { 110: { name: shop, snapshot: false, reboot: never } }`,
  );
  await program.calls(['approve', '--yes']);
  program.config = `${approvedPlans}${patchShop}`;
  assert.equal(await readGuestsDown(program), 'none');
  await runTimer(program);
  assert.deepEqual([countRestarts(program), getGuestSystem(program).apt.pending], [0, []]);
  assert.equal(await readStatus(program, 'ct 110 (shop)'), 'restart-needed');
  const [, advice = ''] = /but the plan did not announce it; next: proxroll (.*)/.exec(program.log) ?? [];
  assert.equal((await program.calls([...advice.split(' '), '--yes'])).exit, Exit.ok);
  assert.equal(countRestarts(program), 1);
  assert.equal(await readStatus(program, 'ct 110 (shop)'), 'up-to-date');
});

for (const [run, config] of [
  ['a bound run', approvedPlans],
  ['any other run', ''],
] as const)
  test(`if only the new version of a package requests a reboot, ${run} leaves it to the next, which announces it`, async () => {
    const program = await createProgram({ pending: [plainUpdate] }, `${config}${patchShop}`);
    await program.calls(['approve', '--yes']);
    program.onRunEvent = (event) => {
      if (event.type === 'step.done' && event.step.endsWith('/upgrade')) getGuestSystem(program).rebootRequired.push('libssl3t64');
    };
    assert.equal(await readGuestsDown(program), 'none');
    await runTimer(program);
    assert.equal(countRestarts(program), 0);
    assert.match(program.log, /a restart is due \(required by libssl3t64\) but the plan did not announce it/);
    assert.match((await program.calls(['approve', '--yes'])).err, /restart \(required by libssl3t64\)/);
    await runTimer(program);
    assert.equal(countRestarts(program), 1);
  });

for (const [outcome, update, restarts] of [
  ['names a CVE', pointReleaseFix, 1],
  ['names none', plainUpdate, 0],
] as const)
  test(`reads a changelog that could not be fetched from the downloaded archive, where it ${outcome}`, async () => {
    const program = await createProgram({ pending: [{ ...update, changelog: 'unreachable' }] }, `${approvedPlans}${patchShop}`);
    const { err } = await program.calls(['approve', '--yes']);
    assert.match(err, /may restart \(if the changelog of libssl3t64, which could not be fetched, names a\s+CVE\)/);
    const { apt } = getGuestSystem(program);
    apt.pending = [toSimPendingPackage(update, apt.installed)];
    await runTimer(program);
    assert.equal(countRestarts(program), restarts);
  });

test('finds a fix that appears between the plan and the upgrade, and restarts for it in the next run', async () => {
  const nano = { name: 'nano', from: '8.4-1', to: '8.4-2', origin: 'Debian:13.2/stable' };
  const program = await createProgram(
    { pending: [nano], installed: { libssl3t64: '3.5.1-1' } },
    `on_repository_change: continue\n${patchShop}`,
  );
  const { apt } = getGuestSystem(program);
  program.onRunEvent = (event) => {
    if (event.type === 'plan.made') apt.pending.push(toSimPendingPackage(pointReleaseFix, apt.installed));
  };
  await runTimer(program);
  assert.deepEqual([countRestarts(program), await readStatus(program, 'ct 110 (shop)')], [0, 'restart-needed']);
  program.onRunEvent = () => undefined;
  await runTimer(program);
  assert.equal(countRestarts(program), 1);
});

test('does not call a guest or a node that keeps old code up to date, although no refresh came before the run', async () => {
  const config = 'guests.patch: { 110: { name: shop, reboot: never } }';
  const program = await createProgram({ pending: [pointReleaseFix] }, config, { pending: [pointReleaseFix] });
  await runTimer(program);
  assert.deepEqual([await readStatus(program, 'ct 110 (shop)'), await readStatus(program, 'pve1')], ['restart-needed', 'restart-needed']);
  assert.match((await program.calls(['updates', '--cve', 'CVE-2026-1111'])).out, /ct 110 \(shop\)/);
});

test('names all interrupted guests in a mail, and shortens the list for chat services', async () => {
  const vmids = Array.from({ length: 13 }, (_, index) => 101 + index);
  const guests = Object.fromEntries(
    vmids.map((vmid) => [vmid, { kind: 'lxc', name: `app${vmid}`, on: 'pve1', storage: 'local' } as const]),
  );
  const world = { name: 'prod', nodes: { pve1: { newKernel: '6.17.4-2-pve' } }, guests };
  const mail = { send: () => Promise.resolve(), probe: () => Promise.resolve() };
  const notice = await sendNotice(await SimulatedProgram.make({ world, ownNode: 'pve1', config: 'guests.policy.all: shutdown', mail }));
  assert.match(String(toReadableNotification(notice, 'mail').text), /app111, app112 and app113 will be down for several minutes\./);
  assert.match(String(toReadableNotification(notice, 'push').text), /app101, app102 and 11 others will be down for several minutes\./);
});

test('says that a guest may restart twice if its node stops it too', async () => {
  const config = `guests.policy.all: shutdown\n${patchShop}`;
  const readNote = async (update: PackageSpec) => {
    const program = await createProgram({ pending: [update] }, config, { newKernel: '6.17.4-2-pve' });
    return /may restart twice.*upgrade\)/.exec((await program.calls(['plan'])).out.replaceAll(/\s+/g, ' '))?.[0];
  };
  assert.equal(await readNote(securityFix), 'may restart twice (when its node reboots and after its own upgrade)');
  assert.equal(await readNote(plainUpdate), undefined);
});

test('names the snapshot that a cancelled run has kept if the guest fails at the restart that was left', async () => {
  const inside = { pending: [securityFix], services: ['nginx.service'], losesServices: ['nginx.service'] };
  const program = await createProgram(inside, 'guests.patch: { shop: { snapshot: true } }');
  program.startsInBackground();
  await program.clock.drive(
    new Promise<void>((resolve) => {
      program.onRunEvent = (event) => (event.type === 'step.started' && event.step.endsWith('/upgrade') ? resolve() : undefined);
    }),
  );
  await program.calls(['cancel']);
  await program.ends();
  const [snapshot = assert.fail('the cancelled run must keep its snapshot')] = program.world.guest(110).snapshots;
  assert.equal((await program.calls(['run', '--reboot-only', '--stage', 'guests', '--yes'])).exit, 6);
  const status = (await program.calls(['status', '--verbose'])).out.replaceAll(/\s+/g, ' ');
  assert.match(
    status,
    new RegExp(`snapshot ${snapshot} was kept \\(from an earlier run\\).* proxroll rollback 110 --snapshot ${snapshot}`),
  );
});

test('leaves the reboot of a node that only its upgrade requests to the next run, which announces it', async () => {
  const node = { pending: [{ ...plainUpdate, requestsReboot: true }] };
  const program = await createProgram({}, 'guests.policy.all: shutdown\n', node);
  assert.equal(await readGuestsDown(program), 'none');
  await runTimer(program);
  assert.deepEqual([program.world.node('pve1').boots, countRestarts(program)], [0, 0]);
  assert.match(program.log, /a reboot is due \(.*libssl3t64.*\) but the plan did not announce it; next: proxroll run --reboot-only/);
  assert.match((await program.calls(['plan'])).out, /stopped for the reboot: ct 110/);
  await runTimer(program);
  assert.equal(program.world.node('pve1').boots, 1);
});

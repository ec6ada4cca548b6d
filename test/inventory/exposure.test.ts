/** Tests that the refresh finds the security fixes that are not in use, whatever the cause, and keeps their dates. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { SimNode } from '../../sim/hosts/node.ts';
import { applyPackageInstall } from '../../sim/packages/apt.ts';
import { parseScenario } from '../../sim/scenario/scenario.ts';
import { readInventory } from '../../src/engine/inventory/inventory-file.ts';
import { explainExposure } from '../../src/model/inventory/exposure-advice.ts';
import { judgeExposures, type Judgement } from '../../src/model/inventory/exposure-rule.ts';
import { describeExposure } from '../../src/model/inventory/exposure-text.ts';
import { listExposures } from '../../src/model/inventory/exposure.ts';
import type { InventoryRow } from '../../src/model/inventory/inventory.ts';
import { summarizeMachine } from '../../src/model/inventory/machine-summary.ts';
import { assessInventoryRow } from '../../src/model/inventory/status.ts';
import { SimulatedProgram } from '../cli/simulated-program.ts';

const dayMs = 86_400_000;
const fix = { name: 'libssl3t64', from: '3.5.1-1', to: '3.5.1-2', origin: 'Debian-Security:13/stable-security' };
const ordinary = { ...fix, origin: 'Debian:13.2/stable' };
const withRelease = (id: string, version: string): object => ({
  files: { '/etc/os-release': `PRETTY_NAME="${id} ${version}"\nVERSION_ID="${version}"\nID=${id}\n` },
});
const unused = '0 days: a security fix for libssl3t64 is installed, but not in use until a restart';

function createProgram(inside: object, keys: object = {}, patch: object = { 120: 'wiki' }): Promise<SimulatedProgram> {
  const guests = { 120: { kind: 'lxc', on: 'pve2', name: 'wiki', inside } };
  const scenario = { intent: 'It must run', world: 'three-nodes', due: [], guests, ...keys, expect: { run: 'finished' } };
  const { world } = parseScenario(JSON.stringify(scenario), 'scenario.yaml');
  return SimulatedProgram.make({ world, ownNode: 'pve1', config: JSON.stringify({ guests: { patch } }) });
}

function getGuestSystem({ world }: SimulatedProgram): SimNode {
  return world.guest(120).inside ?? assert.fail();
}

async function installByHand(program: SimulatedProgram, system: SimNode): Promise<void> {
  await program.clock.pass(60_000);
  for (const pending of system.apt.upgradable) applyPackageInstall(program.world, system, pending);
}

async function refreshRow(program: SimulatedProgram, id: number | string = 120): Promise<InventoryRow> {
  await program.calls(['updates', '--refresh']);
  const inventory = await readInventory(program.disk.open());
  assert.ok(inventory.known);
  return inventory.value.rows.find(({ vmid, name }) => (vmid ?? name) === id) ?? assert.fail();
}

async function refresh(program: SimulatedProgram, id?: string): Promise<readonly string[]> {
  const row = await refreshRow(program, id);
  const nowMs = program.clock.now();
  return listExposures(row, nowMs).map((one) => `${Math.floor((nowMs - one.sinceMs) / dayMs)} days: ${describeExposure(one)}`);
}

for (const [name, inside] of Object.entries({
  'from the security repository': { pending: [fix] },
  'without a changelog': { pending: [{ ...fix, changelog: 'missing' }] },
  'from a point release': { pending: [{ ...ordinary, changelog: ['CVE-2026-1000'] }] },
  'with dnf': { pending: [fix], system: 'fedora' },
}))
  test(`a fix that was installed by hand ${name} gets its restart`, async () => {
    const program = await createProgram(inside);
    await installByHand(program, getGuestSystem(program));
    assert.deepEqual(await refresh(program), [unused]);
    assert.match((await program.calls(['updates', 'wiki'])).out, /the security fix for libssl3t64 is not in use/);
    await program.runs();
    const { fixHistory } = await refreshRow(program);
    assert.deepEqual([fixHistory?.open, fixHistory?.used.map((used) => used.name)], [[], ['libssl3t64']]);
  });

test('a fix that was installed by hand waits where the policy allows no restart', async () => {
  const program = await createProgram(
    { pending: [fix] },
    { nodes: { pve2: { pending: [fix] } } },
    { 120: { name: 'wiki', reboot: 'never' } },
  );
  for (const system of [getGuestSystem(program), program.world.node('pve2')]) await installByHand(program, system);
  await refresh(program);
  await program.runs();
  assert.deepEqual([await refresh(program), await refresh(program, 'pve2')], [[unused], [unused]]);
});

test('an ordinary update is no exposure, whether it is installed by hand or held', async () => {
  const program = await createProgram({ pending: [ordinary, { ...ordinary, name: 'vim' }], held: ['vim'] });
  await installByHand(program, getGuestSystem(program));
  assert.deepEqual(await refresh(program), []);
  assert.deepEqual((await refreshRow(program)).reading?.restartReasons, { known: true, value: [] });
});

for (const [name, system, obstacle] of [
  ['apt', {}, 'a package hold'],
  ['dnf', { system: 'fedora' }, 'a pin'],
] as const)
  test(`a fix behind a hold of ${name} is an exposure`, async () => {
    const program = await createProgram({ pending: [fix], held: ['libssl3t64'], ...system });
    assert.deepEqual(await refresh(program), [`0 days: a security fix for libssl3t64 is blocked by ${obstacle}`]);
  });

test('any update of apk may be a fix', async () => {
  const program = await createProgram({ pending: [{ name: 'nginx', from: '1.28.0-r1', to: '1.28.0-r2' }], system: 'alpine' });
  assert.deepEqual(await refresh(program), ['0 days: a possible security fix for nginx is not installed yet']);
  await program.runs();
  assert.deepEqual(await refresh(program), []);
});

test('a release without support is exposed, and its missing repository is no second problem', async () => {
  const program = await createProgram(withRelease('debian', '10'));
  assert.match(
    (await refresh(program)).join(),
    /^\d+ days: debian 10 gets no more security fixes, because its support ended on 2024-06-30$/,
  );
  getGuestSystem(program).apt.brokenRepositories.set('http://deb.debian.org/debian', '404  Not Found');
  await refresh(program);
  const { out } = await program.calls(['updates', 'wiki']);
  assert.match(out.replaceAll(/\s+/g, ' '), /^ct 120 \(wiki\): out of support release debian 10 support ended on 2024-06-30/);
  assert.doesNotMatch(out, /open problem|repair that/i);
});

const apkUpdate = { name: 'libssl3', from: '3.5.1-r0', to: '3.5.1-r1' };

function judgeAfterAMonth(row: InventoryRow, program: SimulatedProgram): Judgement {
  const facts = {
    nowMs: program.clock.now() + 30 * dayMs,
    isTimerOn: true,
    schedules: [],
    isTimetableNew: false,
    clusterHolds: [],
    kernelSeriesDays: 0,
    leadDays: 0,
    isRefresh: true,
    isRefreshFailing: false,
    excusedUntilMs: {},
  };
  return judgeExposures(row, facts).find(({ exposure }) => 'packages' in exposure) ?? assert.fail();
}

test('a plan that was approved too late needs no further approval', async () => {
  const program = await createProgram({ pending: [apkUpdate], system: 'alpine' });
  const row = await refreshRow(program);
  const schedule = { name: 'monthly', installs: true, restarts: true, findStartAfter: () => 0 };
  const judgement = { ...judgeAfterAMonth(row, program), cause: 'not-started', run: { atMs: 0, schedule } } as const;
  const finding = { check: 'approval', severity: 'blocker', subject: 'cluster', headline: '', evidence: '', advice: 'approve it' } as const;
  const status = {
    name: 'monthly',
    times: [],
    requiresApproval: true,
    notStarted: { state: 'refused', atMs: 2, findings: [finding] },
  } as const;
  const advise = (atMs: number): string =>
    String(explainExposure(judgement, row, { statuses: [{ ...status, approval: { digest: 'a', atMs } }] })[1]);
  assert.deepEqual(
    [advise(1), advise(3)],
    ['approve it', 'wait for the next start, or catch up now: proxroll run --schedule monthly --now'],
  );
});

test('an update behind a pin counts like a held one, and the advice names the pin', async () => {
  const program = await createProgram({ pending: [apkUpdate], held: ['libssl3'], system: 'alpine' });
  const row = await refreshRow(program);
  const judgement = judgeAfterAMonth(row, program);
  assert.deepEqual([judgement.level, assessInventoryRow(row, program.clock.now()).status], ['choice', 'updates']);
  assert.deepEqual(explainExposure(judgement, row, { statuses: [] }), [
    'a possible security fix for libssl3 is blocked by a pin',
    'on wiki, change or remove the pin in /etc/apk/world',
  ]);
  getGuestSystem(program).apt.held = [];
  assert.deepEqual(await refresh(program), ['0 days: a possible security fix for libssl3 is not installed yet']);
});

test('old code after an update of apk shows in the row until a restart, and gets a monthly reminder', async () => {
  const program = await createProgram({ pending: [apkUpdate], system: 'alpine' }, {}, { 120: { name: 'wiki', snapshot: false } });
  await refresh(program);
  await program.runs();
  assert.deepEqual(await refresh(program), ['0 days: a possible security fix for libssl3 is installed, but not in use until a restart']);
  const row = await refreshRow(program);
  const { label, level } = summarizeMachine(assessInventoryRow(row, program.clock.now()), undefined, program.clock.now());
  assert.deepEqual([label, level, judgeAfterAMonth(row, program).level], ['restart needed', 'routine', 'choice']);
  getGuestSystem(program).bootedAtMs = program.world.timers.now();
  assert.deepEqual(await refresh(program), []);
});

test('the files of a machine are removed once two refreshes have missed it', async () => {
  const program = await createProgram({ pending: [fix] });
  const store = program.disk.open();
  const countFiles = async (): Promise<number> => {
    await program.calls(['updates', '--refresh']);
    return [...(await store.list('security-fixes')), ...(await store.list('changelogs'))].filter((name) => name.includes('wiki')).length;
  };
  assert.deepEqual([await countFiles(), await countFiles()], [2, 2]);
  program.world.guests.delete(program.world.guest(120));
  assert.deepEqual([await countFiles(), await countFiles()], [2, 0]);
});

test('an Alpine kernel that is installed but not booted needs a restart', async () => {
  const program = await createProgram({ system: 'alpine' });
  const system = getGuestSystem(program);
  system.apt.installed.set('linux-virt', '6.12.10-r0');
  const labels: string[] = [];
  for (system.runningKernel of ['6.12.9-0-virt', '6.12.10-0-virt', '6.8.12-4-pve']) {
    const row = await refreshRow(program);
    labels.push(summarizeMachine(assessInventoryRow(row, program.clock.now()), undefined, program.clock.now()).label);
  }
  assert.deepEqual(labels, ['restart needed', 'up to date', 'up to date']);
});

for (const [name, shown] of [
  ['libssl3', 'libssl3.so.1'],
  ['py3-requests', 'py3-requests'],
])
  test(`old code after somebody else's update of ${name} on Alpine is an exposure until a restart`, async () => {
    const program = await createProgram({ pending: [{ ...apkUpdate, name }], system: 'alpine', services: ['fail2ban.service'] });
    await installByHand(program, getGuestSystem(program));
    await refresh(program);
    await program.clock.pass(3.5 * dayMs);
    assert.deepEqual(await refresh(program), [`3 days: a possible security fix for ${shown} is installed, but not in use until a restart`]);
    const { level, cause } = judgeAfterAMonth(await refreshRow(program), program);
    assert.deepEqual([level, cause], ['choice', 'manual-restart']);
    getGuestSystem(program).bootedAtMs = program.world.timers.now();
    assert.deepEqual(await refresh(program), []);
  });

const possiblyUnused = '0 days: a possible security fix for libssl3t64 is installed, but not in use until a restart';

for (const [what, update, isWatched, before, after] of [
  ['a fix gets its restart', fix, false, [unused], []],
  ['an update from before the first refresh may be a fix, and causes no restart', ordinary, false, [possiblyUnused], [possiblyUnused]],
  ['an ordinary update of a watched machine is no exposure', ordinary, true, [], []],
] as const)
  test(`without dpkg's log, ${what}`, async () => {
    const program = await createProgram({ pending: [update] });
    const system = getGuestSystem(program);
    system.apt.hasLog = false;
    if (isWatched) await refresh(program);
    await installByHand(program, system);
    assert.deepEqual(await refresh(program), before);
    await program.runs();
    assert.deepEqual(await refresh(program), after);
    system.bootedAtMs = program.world.timers.now();
    assert.deepEqual(await refresh(program), []);
  });

test('a package that dnf has taken past its advisory may have brought that fix', async () => {
  const program = await createProgram({ pending: [fix], system: 'fedora' });
  await installByHand(program, getGuestSystem(program));
  getGuestSystem(program).apt.installed.set('libssl3t64', '3.5.1-3');
  assert.deepEqual(await refresh(program), [possiblyUnused]);
});

test('a held update whose changelog stays unreadable may be a fix', async () => {
  const program = await createProgram({
    pending: [
      { ...ordinary, changelog: 'missing' },
      { ...ordinary, name: 'vim' },
    ],
    held: ['libssl3t64', 'vim'],
  });
  assert.deepEqual(await refresh(program), []);
  await program.clock.pass(3.5 * dayMs);
  assert.deepEqual(await refresh(program), ['3 days: a possible security fix for libssl3t64 is blocked by a package hold']);
});

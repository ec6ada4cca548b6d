/** Tests named schedules with the whole program on a simulated node. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GiB, type GuestSpec } from '../../sim/world/spec.ts';
import { SimulatedProgram } from './simulated-program.ts';
import { enforceBrokenGuestInvariant } from '../engine/records/broken-guest-invariant.ts';

const pending = [
  { name: 'nano', from: '8.4-1', to: '8.4-2', origin: 'Debian:13.2/stable' },
  { name: 'curl', from: '8.14.1-2', to: '8.14.1-3', origin: 'Debian-Security:13/stable-security' },
];
const createGuest = (name: string): GuestSpec => ({ kind: 'lxc', name, on: 'pve1', memoryBytes: GiB, inside: { pending } });
const formatConfig = (...schedules: readonly string[]) =>
  `time_zone: UTC\nguests: { patch: all }\nschedules:\n${schedules.map((line) => `  ${line}\n`).join('')}`;

/** A simulation begins on a Sunday at 04:00. */
const wiki = 'wiki: { schedule: daily 04:00, targets: 110, upgrade: security }';
const shop = 'shop: { schedule: daily 04:00, targets: 120 }';
const withApproval = (schedule: string) => schedule.replace(' }', ', timer: approved-plans }');

async function createProgram(...schedules: readonly string[]): Promise<SimulatedProgram> {
  const world = { nodes: { pve1: { pending } }, guests: { 110: createGuest('wiki'), 120: createGuest('shop') } };
  const program = await SimulatedProgram.make({ world, ownNode: 'pve1', config: formatConfig(...schedules) });
  enforceBrokenGuestInvariant(program);
  program.world.node('pve1').sickUnits.set('proxroll.timer', 'active');
  return program;
}

/** Returns the number of pending updates of the node, the wiki and the shop. */
function countPending({ world }: SimulatedProgram): readonly (number | undefined)[] {
  return [world.node('pve1'), ...world.guests.all.map(({ inside }) => inside)].map((system) => system?.apt.pending.length);
}

/** Starts the service from the timer, and again for as long as it asks for that. Returns the exit codes. */
async function fireTimer(program: SimulatedProgram): Promise<readonly number[]> {
  program.startedByTimer = true;
  const exits = [await program.runs()];
  while (program.disk.files.delete('next-schedule')) exits.push(await program.runs());
  program.startedByTimer = false;
  return exits;
}

const oneLine = ({ out, err }: { readonly out: string; readonly err: string }) => `${out}${err}`.replaceAll(/\s+/g, ' ');
const passDay = ({ clock }: SimulatedProgram) => clock.drive(clock.sleep(86_400_000), 2 * 86_400_000);

async function readDigest(program: SimulatedProgram, ...options: readonly string[]): Promise<string> {
  return (JSON.parse((await program.calls(['plan', '--json', ...options])).out) as { digest: string }).digest;
}

test('coinciding schedules run one after the other, each with its targets and settings', async () => {
  const program = await createProgram(wiki, shop);
  assert.deepEqual(await fireTimer(program), [0, 0]);
  assert.deepEqual(countPending(program), [2, 1, 0]);
  assert.deepEqual(await fireTimer(program), [0]);
  assert.match(program.log, /no schedule is due/);
  assert.match((await program.calls(['plan', '--schedule', 'wiki', '--json'])).out, /or set schedules\.wiki\.upgrade: full/);
});

test('a timer that is turned off during a run starts no further schedule', async () => {
  const program = await createProgram(wiki, shop);
  program.onRunEvent = () => program.world.node('pve1').sickUnits.delete('proxroll.timer');
  assert.deepEqual(await fireTimer(program), [0]);
  assert.deepEqual(countPending(program), [2, 1, 2]);
});

test('removing all schedules while one is waiting does not patch everything', async () => {
  const program = await createProgram(wiki, shop);
  program.startedByTimer = true;
  await program.runs();
  program.config = 'guests: { patch: all }';
  // The marker is still there, so the service starts twice, as it does if systemd also repeats a start that it has missed.
  assert.deepEqual(await fireTimer(program), [0, 0]);
  assert.deepEqual(countPending(program), [2, 1, 2]);
});

test('a target that no longer exists drops out, and a schedule without any other is refused', async () => {
  const program = await createProgram('gone: { schedule: daily 04:00, targets: [999, tag:old] }', shop.replace('120', '[999, 120]'));
  assert.deepEqual(await fireTimer(program), [3, 0]);
  assert.deepEqual(countPending(program), [2, 2, 0]);
  assert.match(program.log, /no node, guest or machine matches 999.*correct schedules\.gone\.targets \(\S+:4\)/);
  assert.match(oneLine(await program.calls(['report'])), /^target 999 was not patched\. No node, guest or machine matches 999/);
  assert.ok(program.disk.files.has('schedules/gone/last-start.json'));
});

test('plan, check, rehearse and run take a schedule by its name', async () => {
  const program = await createProgram(wiki, shop);
  const plan = oneLine(await program.calls(['plan', '--schedule', 'wiki']));
  assert.match(plan, /This is the plan of schedule wiki \(upgrade: security\)/);
  assert.doesNotMatch(plan, /shop/);
  assert.match(oneLine(await program.calls(['check', '--schedule', 'wiki'])), /plan of schedule wiki/);
  const rehearsal = await program.calls(['rehearse', '--schedule', 'wiki']);
  assert.equal(rehearsal.exit, 0, rehearsal.out);
  assert.doesNotMatch(rehearsal.out, /shop|differ/);
  program.world.node('pve1').sickUnits.delete('proxroll.timer');
  const [, command = ''] = /To run exactly this plan: proxroll (run --schedule wiki --plan \w+)/.exec(plan) ?? [];
  assert.equal((await program.calls(command.split(' '))).exit, 0);
  assert.deepEqual(countPending(program), [2, 1, 2]);
});

test('saves and replays the rehearsal of a schedule that overrides the top-level keys', async () => {
  const program = await createProgram('node: { schedule: daily 03:00, targets: pve1, upgrade: full, windows: daily 03:00-05:00 }');
  program.config += 'upgrade: security\nupgrade_also: [vim]\n';
  program.written.set('saved.yaml', '# The twin of an earlier cluster');
  for (const options of [
    ['--schedule', 'node', '--save', 'saved.yaml'],
    ['--scenario', 'saved.yaml'],
  ]) {
    const rehearsal = await program.calls(['rehearse', ...options]);
    assert.equal(rehearsal.exit, 0, oneLine(rehearsal));
    assert.match(oneLine(rehearsal), /pve1: done, 2 packages/);
  }
});

test('refuses an unknown schedule, and options that would change what a schedule covers', async () => {
  const program = await createProgram(wiki);
  assert.match(oneLine(await program.calls(['run', '--yes', '--schedule', 'wikki'])), /there is no schedule wikki.*did you mean wiki/i);
  for (const options of [['120'], ['--node', 'pve1'], ['--stage', 'nodes'], ['--reboot-only']])
    assert.match(oneLine(await program.calls(['plan', '--schedule', 'wiki', ...options])), /a schedule decides what its run covers/i);
  assert.equal(await program.runs(['run', '--service', '--schedule', 'gone']), 3);
  assert.deepEqual(countPending(program), [2, 2, 2]);
});

test('an approval counts only for the schedule of its plan', async () => {
  const program = await createProgram(withApproval(wiki), withApproval(shop));
  const digest = await readDigest(program, '--schedule', 'shop');
  assert.match(oneLine(await program.calls(['approve', digest, '--schedule', 'wiki'])), /was not made for schedule wiki/);
  assert.match(oneLine(await program.calls(['approve', await readDigest(program, '120')])), /the timer runs only named schedules/);
  assert.match(oneLine(await program.calls(['approve', digest])), /approved for the next run of schedule shop/);
  assert.deepEqual(await fireTimer(program), [3, 0]);
  assert.deepEqual(countPending(program), [2, 2, 0]);
  assert.match(program.log, /no plan is approved for schedule wiki.*proxroll approve --schedule wiki/);
});

test("an approval outlasts another schedule's run and many saved plans, until it is withdrawn", async () => {
  const program = await createProgram(wiki, withApproval(shop.replace('daily', 'mon')));
  await program.calls(['approve', '--yes', '--schedule', 'shop']);
  const [[approvedPath, text] = ['', '']] = [...program.disk.files].filter(([path]) => path.startsWith('plans/'));
  const counter = Number(/\d+/.exec(approvedPath)?.[0]);
  for (let later = 1; later <= 60; later++) program.disk.files.set(`plans/0${counter + later}-${`${later}`.padStart(12, '0')}.json`, text);
  await program.calls(['plan', '--schedule', 'wiki']);
  await fireTimer(program);
  assert.ok(program.disk.files.has(approvedPath) && program.disk.files.has('schedules/shop/approved.json'));
  await program.calls(['approve', '--withdraw']);
  await passDay(program);
  assert.deepEqual(await fireTimer(program), [0, 3]);
});

test('a paused run holds up the others, and keeps the settings of its removed schedule', async () => {
  const program = await createProgram(wiki, shop);
  program.onRunEvent = ({ type }) => void (type === 'run.began' && program.disk.files.set('control', 'pause\n'));
  await fireTimer(program);
  program.onRunEvent = () => undefined;
  program.config = formatConfig(shop.replace(' }', ', windows: daily 04:00-06:00 }'));
  await passDay(program);
  assert.deepEqual(await fireTimer(program), [4]);
  assert.match(program.log, /schedules that are waiting: shop\n$/);
  assert.deepEqual(countPending(program), [2, 2, 2]);
  assert.equal((await program.calls(['resume'])).exit, 0);
  assert.deepEqual(countPending(program), [2, 1, 2]);
  assert.ok(program.disk.files.delete('next-schedule'));
  await fireTimer(program);
  assert.deepEqual(countPending(program), [2, 1, 0]);
});

/** Tests what becomes of a schedule's start if its run cannot begin, with the whole program on a simulated node. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GiB, type GuestSpec } from '../../sim/world/spec.ts';
import { SimulatedProgram } from './simulated-program.ts';

const pending = [{ name: 'nano', from: '8.4-1', to: '8.4-2', origin: 'Debian:13.2/stable' }];
const createGuest = (name: string): GuestSpec => ({ kind: 'lxc', name, on: 'pve1', memoryBytes: GiB, inside: { pending } });

/** A simulation begins on a Sunday at 04:00. The second schedule patches the shop every day. */
async function createProgram(first: string, patch = 'all'): Promise<SimulatedProgram> {
  const world = { nodes: { pve1: { pending } }, guests: { 110: createGuest('wiki'), 120: createGuest('shop') } };
  const schedules = `schedules:\n  first: { schedule: sun 04:00, ${first} }\n  second: { schedule: daily 04:00, targets: shop }\n`;
  const config = `time_zone: UTC\nguests: { policy: { all: shutdown }, patch: ${patch} }\n${schedules}`;
  const program = await SimulatedProgram.make({ world, ownNode: 'pve1', config });
  program.world.node('pve1').sickUnits.set('proxroll.timer', 'active');
  return program;
}

/** Returns the number of pending updates of the node, the wiki and the shop. */
function countPending({ world }: SimulatedProgram): readonly (number | undefined)[] {
  return [world.node('pve1'), ...world.guests.all.map(({ inside }) => inside)].map((system) => system?.apt.pending.length);
}

async function fireTimer(program: SimulatedProgram): Promise<readonly number[]> {
  program.startedByTimer = true;
  const exits = [await program.runs()];
  while (program.disk.files.delete('next-schedule')) exits.push(await program.runs());
  program.startedByTimer = false;
  return exits;
}

/** Starts the service from the timer, and kills it at its first write after the condition has become true. */
async function killTimerStart(program: SimulatedProgram, isDue: () => boolean): Promise<void> {
  program.startedByTimer = true;
  let onKilled = (): void => undefined;
  const killed = new Promise<void>((resolve) => (onKilled = resolve));
  const running = program.runsUntil(['run', '--service'], killed);
  program.disk.onWrite = () => {
    if (!isDue()) return;
    program.killService();
    onKilled();
  };
  await running;
  program.disk.onWrite = () => undefined;
  program.startedByTimer = false;
}

function killBeforeRun(program: SimulatedProgram): Promise<void> {
  const readQueue = () => program.disk.files.get('schedule-queue.json');
  const before = readQueue();
  return killTimerStart(program, () => readQueue() !== before);
}

const passDay = ({ clock }: SimulatedProgram) => clock.drive(clock.sleep(86_400_000), 2 * 86_400_000);
const readStatus = async (program: SimulatedProgram) => (await program.calls(['status', '--verbose'])).out.replaceAll(/\s+/g, ' ');

test('a start that is killed before its run has begun is shown, and repeated at once', async () => {
  const program = await createProgram('targets: wiki');
  await killBeforeRun(program);
  assert.match(await readStatus(program), /Schedule first .* not started: .* its run had not begun.* Schedule second/);
  await program.calls(['run', '--service', '--killed-by', 'KILL']);
  assert.ok(program.disk.files.delete('next-schedule'));
  assert.deepEqual(await fireTimer(program), [0, 0]);
  assert.deepEqual(countPending(program), [1, 0, 0]);
  assert.doesNotMatch(await readStatus(program), /not started/);
});

test('a start that is killed once its run has begun is not repeated', async () => {
  const program = await createProgram('targets: wiki');
  const listJournals = () => [...program.disk.files].filter(([path, text]) => path.endsWith('journal.jsonl') && text.includes('\n'));
  await killTimerStart(program, () => listJournals().length > 0);
  await fireTimer(program);
  assert.deepEqual(countPending(program), [1, 0, 0]);
  assert.equal(listJournals().length, 2);
});

test('a start that is killed again and again lets the others go first, and is refused in the end', async () => {
  const program = await createProgram('targets: wiki');
  await killBeforeRun(program);
  program.startedByTimer = true;
  await program.runs();
  assert.deepEqual(countPending(program), [1, 1, 0]);
  assert.ok(program.disk.files.delete('next-schedule'));
  for (let kills = 1; kills < 3; kills += 1) await killBeforeRun(program);
  assert.deepEqual(await fireTimer(program), [3]);
  assert.match(await readStatus(program), /not started: .* the service ended 3 times before the run had begun/);
  await passDay(program);
  assert.deepEqual(await fireTimer(program), [0]);
});

for (const [target, machine] of [
  ['wiki', 'ct 110 \\(wiki\\)'],
  ['pve1', 'pve1'],
])
  test(`a schedule whose longest window is too short for ${target} is refused, keeps its approval, and holds up no other`, async () => {
    const program = await createProgram(`targets: ${target}, reboot: always, windows: sun 04:00-04:02, timer: approved-plans`);
    assert.equal((await program.calls(['approve', '--yes', '--schedule', 'first'])).exit, 0);
    assert.deepEqual(await fireTimer(program), [3, 0]);
    assert.deepEqual(countPending(program), [1, 1, 0]);
    assert.match(await readStatus(program), new RegExp(`approval: plan .* no maintenance window is long enough for ${machine}`));
  });

test('a run with --now ignores that the windows of its schedule are too short', async () => {
  const program = await createProgram('targets: wiki, reboot: always, windows: sun 04:00-04:02');
  program.world.node('pve1').sickUnits.delete('proxroll.timer');
  assert.equal((await program.calls(['run', '--yes', '--now', '--schedule', 'first'])).exit, 0);
  assert.deepEqual(countPending(program), [1, 0, 1]);
});

test('the settings of a missing guest block only the schedules that would patch a guest without them', async () => {
  const program = await createProgram('targets: wiki', '{ all: true, shop: { reboot: never }, forum: { reboot: never } }');
  assert.deepEqual(await fireTimer(program), [3, 0]);
  assert.deepEqual(countPending(program), [1, 1, 0]);
  assert.match(await readStatus(program), /not started: .* names guest forum, which does not exist/);
});

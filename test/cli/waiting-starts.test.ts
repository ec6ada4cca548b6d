/** Tests how long starts and runs wait, with the whole program. A simulation begins on Sunday, 1 March 2026, at 04:00. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { publishPackages } from '../../sim/packages/apt.ts';
import type { GuestSpec, WorldSpec } from '../../sim/world/spec.ts';
import type { NotificationMessage } from '../../src/model/notifications/message.ts';
import { SimulatedProgram } from './simulated-program.ts';
import { answering } from '../web/page-fixture.ts';
import { getPageText } from '../web/page-text.ts';
import { readWebUiStoredData } from '../../src/web/page-data.ts';
import { enforceBrokenGuestInvariant } from '../engine/records/broken-guest-invariant.ts';

const nano = { name: 'nano', from: '1', to: '2' };
const wiki: GuestSpec = { kind: 'lxc', name: 'wiki', on: 'pve1', inside: { pending: [nano] } };
const slowNode = { newKernel: '6.14.11-5-pve', bootMs: 20 * 60_000 };
const cluster: WorldSpec = { nodes: { pve1: {}, pve2: slowNode, pve3: slowNode }, guests: { 110: wiki } };
const at = (dayAndTime: string): number => Date.parse(`2026-03-${dayAndTime}Z`);

async function createSite(settings: string, world: WorldSpec = { nodes: { pve1: { pending: [nano] } }, guests: { 110: wiki } }) {
  const config = `time_zone: UTC\nguests: { policy: { all: shutdown }, patch: { 110: wiki } }\n${settings}`;
  const program = await SimulatedProgram.make({
    world,
    ownNode: 'pve1',
    config,
    mail: { send: () => Promise.resolve(), probe: () => Promise.resolve() },
  });
  enforceBrokenGuestInvariant(program);
  program.world.node('pve1').sickUnits.set('proxroll.timer', 'active');
  const { clock, disk } = program;
  const messages: NotificationMessage[] = [];
  const begun: string[] = [];
  let pauses = 0;
  program.onTold = (_receiver, message) => void messages.push(message);
  program.onRunEvent = (event) => {
    if (event.type !== 'run.began') return;
    begun.push(event.schedule?.name ?? 'default');
    if (pauses-- > 0) disk.files.set('control', 'pause\n');
  };
  const waitUntil = (time: string) => clock.pass(at(time) - clock.now());
  const serveQueue = async (): Promise<void> => {
    program.startedByTimer = true;
    while (disk.files.delete('next-schedule')) await program.runs();
    program.startedByTimer = false;
  };
  return {
    program,
    messages,
    begun,
    waitUntil,
    serveQueue,
    pauseNextRun: () => (pauses = 1),
    readWakeMs: () => Number(disk.files.get('wake-at')) * 1000,
    countNewKernels: () => program.world.nodes.filter(({ runningKernel }) => runningKernel === slowNode.newKernel).length,
    fireTimer: async (...times: readonly string[]): Promise<void> => {
      for (const time of times) {
        await waitUntil(time);
        disk.files.set('next-schedule', '');
        await serveQueue();
      }
    },
    type: async (command: string): Promise<string> => {
      const { out, err } = await program.calls(command.split(' '));
      await program.ends();
      await serveQueue();
      return `${out}${err}`.replaceAll(/\s+/g, ' ');
    },
  };
}

const formatPair = (monthly = '') =>
  `schedules:\n  nightly: { schedule: daily 04:00, targets: 110 }\n  monthly: { schedule: first sunday 05:00${monthly} }`;

test('a start that matches no schedule runs nothing, and is reported', async () => {
  const site = await createSite(formatPair());
  await site.fireTimer('01T06:00');
  assert.deepEqual(site.begun, []);
  assert.equal(site.messages[0]?.outcome, 'not started: the timer fired on Sun 2026-03-01 06:00, when no schedule was due');
  assert.match(await site.type('status --verbose'), /when no schedule was due/);
  await site.fireTimer('02T04:00');
  assert.doesNotMatch(await site.type('status --verbose'), /when no schedule was due/);
});

for (const [command, time, windows, expected] of [
  ['cancel', '03T10:30', '', ['nightly']],
  ['resume', '01T05:10', '', ['nightly']],
  ['cancel', '01T05:10', ', windows: sun 05:00-08:00', ['nightly']],
  ['resume', '01T07:00', ', windows: sun 05:00-08:00', ['nightly', 'monthly']],
  ['resume', '08T07:00', ', windows: sun 05:00-08:00', ['nightly']],
] as const)
  test(`${command} on ${time}${windows} ${expected.length > 1 ? 'releases' : 'does not release'} the start behind a paused run`, async () => {
    const site = await createSite(formatPair(windows));
    site.pauseNextRun();
    await site.fireTimer('01T04:00', '01T05:00');
    assert.match(JSON.stringify(site.messages.at(-1)), /paused since 2026-03-01 04:00.*proxroll run --schedule monthly/);
    await site.waitUntil(time);
    const output = await site.type(command);
    assert.deepEqual(site.begun, expected);
    if (command === 'cancel') assert.match(output, /schedule monthly was due on Sun 2026-03-01 05:00, and that start is dropped/);
    assert.equal(/the start was missed.*proxroll run --schedule monthly/.test(await site.type('status --verbose')), expected.length === 1);
  });

test('the end of a power cut finishes the interrupted run, and reports the start that has passed', async () => {
  const { program, waitUntil, serveQueue, messages } = await createSite(formatPair());
  program.startedByTimer = true;
  await program.runsUntil(
    ['run', '--service'],
    new Promise((resolve) => (program.onRunEvent = (event) => event.type === 'plan.made' && resolve())),
  );
  program.killService();
  program.startedByTimer = false;
  await waitUntil('01T07:00');
  assert.equal(await program.runs(), 0);
  await serveQueue();
  assert.equal(program.world.node('pve1').apt.pending.length, 1);
  assert.ok(messages.some(({ schedule, outcome }) => schedule === 'monthly' && outcome.endsWith('this node or proxroll.service was down')));
});

const shortWindow = ', windows: sun 05:00-05:45';

test('an approved run that waits for its window lets others pass, and continues at the date that it has named', async () => {
  const site = await createSite(formatPair(`${shortWindow}, timer: approved-plans`), cluster);
  await site.type('approve --yes --schedule monthly');
  await site.fireTimer('01T05:00');
  assert.match(JSON.stringify(site.messages.at(-1)), /next window, on Sun 2026-03-08 05:00/);
  publishPackages(site.program.world.node('pve2'), [nano]);
  assert.doesNotMatch(await site.type('updates --refresh'), /has not finished/);
  await site.fireTimer('02T04:00');
  await site.type('run --yes --schedule nightly');
  assert.deepEqual([site.countNewKernels(), site.readWakeMs()], [1, at('08T05:00')]);
  assert.equal((await readWebUiStoredData(site.program.disk.open())).run?.state.schedule?.name, 'monthly');
  await site.fireTimer('08T05:00');
  assert.deepEqual(site.begun, ['monthly', 'nightly', 'nightly']);
  assert.deepEqual(
    [site.countNewKernels(), site.readWakeMs(), site.program.world.node('pve2').apt.installed.get('nano') === '2'],
    [2, NaN, false],
  );
  assert.deepEqual([site.messages.at(-1)?.schedule, site.messages.at(-1)?.runOutcome], ['monthly', 'finished']);
  assert.match(await site.type('report'), /20260301-0500/);
});

test('a waiting run outlasts many others, the cancellation of one, and a hold in its window', async () => {
  const site = await createSite(`keep_runs: 30\n${formatPair(shortWindow)}`, cluster);
  await site.waitUntil('01T05:06');
  await site.type('run --yes --schedule monthly');
  site.pauseNextRun();
  await site.fireTimer('02T04:00');
  await site.type('cancel');
  await site.type('hold --cluster --until 2026-03-09');
  await site.fireTimer('08T05:00');
  assert.equal(site.readWakeMs(), at('15T05:00'));
  site.program.nextStartMs = at('09T04:00');
  assert.match(await site.type('status --verbose'), /Schedule monthly .* continues: Sun 2026-03-15 05:00/);
  await site.fireTimer(...Array.from({ length: 21 }, (_, index) => `${10 + index}T04:00`));
  assert.deepEqual([site.begun.length, site.countNewKernels()], [23, 1]);
  await site.type('resume --now');
  assert.equal(site.countNewKernels(), 2);
});

test('the only schedule continues its run in the next window, and a check of that time sends nothing', async () => {
  const site = await createSite('schedule: first sunday 04:00\nwindows: sun 04:00-04:45', cluster);
  await site.fireTimer('01T04:00');
  const count = site.messages.length;
  await site.fireTimer('03T12:00');
  assert.deepEqual([site.messages.length, site.readWakeMs()], [count, at('08T04:00')]);
  await site.fireTimer('08T04:00');
  assert.deepEqual([site.begun, site.countNewKernels()], [['default'], 2]);
});

test('a pause reports no guest as down that it starts again, and a VM that was stopped on its advice runs until the next window', async () => {
  const containers = Object.fromEntries(
    Array.from({ length: 12 }, (_, index) => [111 + index, { kind: 'lxc', name: `app${index}`, on: 'pve1' } as const]),
  );
  const guests = { ...containers, 110: wiki, 140: { name: 'gaming', on: 'pve1', shutdownMs: 'never' } } as const;
  const site = await createSite('windows: sun 04:00-08:00', { nodes: { pve1: slowNode }, guests });
  const { world } = site.program;
  await site.type('run --yes');
  assert.equal(site.messages.at(-1)?.code, 'drain.refused');
  assert.doesNotMatch(JSON.stringify(site.messages.at(-1)), /not running now/);
  await site.waitUntil('01T12:00');
  world.guests.halt(world.guest(140), 'operator');
  await site.type('resume');
  assert.deepEqual([site.messages.at(-1)?.code, world.guest(140).status], ['window.closed', 'running']);
});

test("status says why a start was lost, also after another schedule's run", async () => {
  const site = await createSite(formatPair());
  await site.waitUntil('01T09:00');
  site.program.disk.files.set('failed-starts', `\n${at('01T05:00:02') / 1000} unknown key rebot\ndamaged\n`);
  const reason = /Schedule monthly.* 2026-03-01 05:00, the start was missed, because the service failed \(unknown key rebot\)/;
  assert.match(await site.type('status --verbose'), reason);
  await site.fireTimer('02T04:00');
  assert.match(await site.type('status --verbose'), reason);
  await site.type('run --yes --schedule monthly');
  assert.doesNotMatch(await site.type('status --verbose'), /rebot/);
});

test('a run that waits for its window with a migrated guest lets only the schedules without nodes pass', async () => {
  const guests = { 110: wiki, 120: { name: 'web', on: 'pve2' }, 121: { name: 'db', on: 'pve2' } };
  const world = { nodes: { pve1: {}, pve2: { newKernel: slowNode.newKernel }, pve3: {} }, guests };
  const site = await createSite(`${formatPair(', windows: sun 05:00-08:00')}\n  spare: { schedule: tue 06:00, stages: nodes }`, world);
  const { program } = site;
  program.config = program.config.replace('all: shutdown', 'all: migrate');
  program.world.guest(121).refusal = 'guest agent refuses';
  await site.waitUntil('01T05:06');
  await site.type('run --yes --schedule monthly');
  program.world.guest(121).refusal = undefined;
  await site.waitUntil('01T09:00');
  await site.type('resume');
  assert.match(String(site.messages.at(-1)?.facts.find(({ name }) => name === 'holds up')?.value), /^schedule spare;/);
  assert.doesNotMatch(await site.type('status --verbose'), /Schedule nightly.*held up.*Schedule monthly/);
  await site.fireTimer('02T04:00', '03T06:00');
  await site.type('run --yes --schedule nightly');
  assert.match(await site.type('run --yes --schedule spare'), /is paused/);
  assert.deepEqual([site.begun, program.world.guest(110).inside?.apt.installed.get('nano')], [['monthly', 'nightly', 'nightly'], '2']);
  assert.match(await site.type('changes'), /vm 120 \(web\) is away from pve2/);
  assert.match(await site.type('status --verbose'), /Schedule spare.*held up:/);
  await site.fireTimer('08T05:00');
  assert.deepEqual([site.countNewKernels(), program.world.guest(120).node], [1, 'pve2']);
});

test("a waiting run continues in its schedule's own window, while the top-level windows are closed", async () => {
  const site = await createSite(`windows: daily 04:00-04:50\n${formatPair(shortWindow)}`, cluster);
  await site.fireTimer('01T05:00');
  assert.equal(site.countNewKernels(), 1);
  await site.fireTimer('08T05:00');
  assert.equal(site.countNewKernels(), 2);
});

/** The monthly run has patched one node, and waits for 8 March with the other. */
async function createWaitingSite(settings = '') {
  const site = await createSite(`deadlines: { reboot: 60 }\n${formatPair(`${shortWindow}${settings}`)}`, cluster);
  // This records since when the schedules exist.
  await site.type('metrics');
  if (settings !== '') await site.type('approve --yes --schedule monthly');
  await site.fireTimer('01T05:00');
  site.program.nextStartMs = at('31T04:00');
  return site;
}

test('pause keeps the timer from continuing a waiting run, and resume lets it wait again', async () => {
  const site = await createWaitingSite();
  const output = await site.type('pause');
  await site.fireTimer('08T05:00');
  assert.equal(site.countNewKernels(), 1);
  assert.match(output, /timer will not continue it/);
  assert.match(await site.type('pause'), /is already paused/);
  await site.waitUntil('09T12:00');
  await site.type('resume');
  assert.deepEqual([site.countNewKernels(), site.readWakeMs()], [1, at('15T05:00')]);
  await site.type('pause');
  for (const node of site.program.world.nodes) publishPackages(node, [nano]);
  await site.type('resume --now');
  assert.equal(site.countNewKernels(), 2);
  assert.ok(site.program.world.nodes.some(({ apt }) => apt.installed.get('nano') === '2'));
});

test('status asks for nothing while a run waits, and calls its schedule stale only after the next window', async () => {
  const site = await createWaitingSite(', timer: approved-plans');
  await site.waitUntil('04T12:00');
  assert.doesNotMatch(await site.type('status --verbose'), /Schedule monthly.*(stale|next:)/);
  await site.waitUntil('10T12:00');
  const status = await site.type('status --verbose');
  assert.match(status, /Schedule monthly.*stale: a run should have succeeded by 2026-03-09 05:00/);
  assert.doesNotMatch(status, /run --schedule monthly|03-08/);
});

test('a waiting run follows an edit of its windows', async () => {
  const site = await createWaitingSite();
  site.program.config = site.program.config.replace('sun 05:00-05:45', 'mon 20:00-23:00');
  await site.fireTimer('08T05:00');
  assert.deepEqual([site.countNewKernels(), site.readWakeMs()], [1, at('09T20:00')]);
  await site.fireTimer('09T20:00');
  assert.equal(site.countNewKernels(), 2);
});

test('the hourly check starts the service if a waiting run would sleep through its moved window', async () => {
  const { program, waitUntil } = await createWaitingSite();
  await waitUntil('08T01:00');
  program.nextStartMs = at('08T04:00');
  const requestsStart = async (): Promise<boolean> => {
    await program.calls(['notify', 'plan']);
    return program.disk.files.has('lost-start');
  };
  assert.equal(await requestsStart(), false);
  program.config = program.config.replace('sun 05:00-05:45', 'sun 02:00-05:45');
  assert.equal(await requestsStart(), true);
});

test('the metrics show a waiting run that another has passed, until a cancellation clears the way for manual work', async () => {
  const site = await createWaitingSite();
  await site.fireTimer('02T04:00');
  assert.match(site.program.metricsTexts.at(-1)?.text ?? '', /^proxroll_run_paused\{.*\} 1$/m);
  assert.match(await site.type('metrics'), /proxroll_run_paused\{\S*\} 1/);
  assert.match(await site.type('run pve2 --yes'), /proxroll resume --now.*proxroll cancel/);
  await site.type('cancel');
  assert.equal(site.program.disk.files.has('wake-at'), false);
  assert.match(site.program.metricsTexts.at(-1)?.text ?? '', /^proxroll_run_paused\{.*\} 0$/m);
  assert.match(await site.type('drain pve2 --yes'), /proxroll undrain pve2/);
});

test('status and a refusal promise no date that a hold rules out', async () => {
  const site = await createWaitingSite();
  await site.type('hold --cluster --until 2026-03-10');
  assert.match(
    await site.type('status --verbose'),
    /window, on Sun 2026-03-15 05:00.*03-02 04:00, skipped because of the hold.*continues: Sun 2026-03-15 05:00 next run: Sun 2026-04-05 05:00 last/,
  );
  assert.match(await site.type('run 110 --yes'), /window, on Sun 2026-03-15 05:00/);
  await site.type('hold --cluster');
  assert.doesNotMatch(await site.type('status --verbose'), /continues:|window, on/);
});

function switchOff({ world }: SimulatedProgram, node: string): () => void {
  world.boot.reboot(world.node(node), 'poweroff');
  return () => world.nodeCameUp(node);
}

for (const count of [1, 0])
  test(`a start that never came is ${count === 1 ? 'reported once if' : 'not reported unless'} the node has booted since`, async () => {
    const site = await createSite(formatPair());
    await site.fireTimer('01T04:00');
    const switchOn = count === 1 ? switchOff(site.program, 'pve1') : undefined;
    await site.waitUntil('01T10:30');
    switchOn?.();
    await site.fireTimer('02T04:00', '03T04:00');
    assert.equal(site.messages.filter(({ schedule }) => schedule === 'monthly').length, count);
    assert.equal(
      /03-01 05:00, the start was missed, because this node or proxroll.timer was off/.test(await site.type('status --verbose')),
      count === 1,
    );
    assert.deepEqual(site.begun, ['nightly', 'nightly', 'nightly']);
  });

for (const name of ['pve2', 'pve3'])
  test(`a waiting run waits for another window if ${name} is off, and holds up no other schedule`, async () => {
    const site = await createWaitingSite();
    const switchOn = switchOff(site.program, name);
    await site.fireTimer('08T05:00');
    assert.match(JSON.stringify(site.messages.at(-1)), /is offline.*next window, on Sun 2026-03-15 05:00/);
    switchOn();
    await site.fireTimer('09T04:00', '15T05:00');
    assert.deepEqual([site.begun, site.countNewKernels()], [['monthly', 'nightly'], 2]);
  });

test('the web UI names the next date of a run that has missed its window, and lists the runs that have passed it', async (context) => {
  const site = await createWaitingSite();
  await site.waitUntil('03T12:00');
  await site.type('resume');
  await site.fireTimer('04T04:00');
  await site.waitUntil('10T12:00');
  const answer = await site.program.wishes({ wish: 'facts' });
  assert.ok('facts' in answer);
  const page = await answering([], { root: answer.facts, isServiceActive: false });
  context.after(() => page.close());
  for (const [path, text] of site.program.disk.files) if (path.startsWith('runs/')) await page.store.write(path, text);
  // The first request only starts to load the data that root reads.
  await page.get('/');
  const [pause = ''] = getPageText((await page.get('/')).body).split('Action needed');
  assert.match(pause, /in the next window, on Sun 2026-03-15 05:00/);
  assert.doesNotMatch(pause, /03-08|opens in|Proxroll/);
  assert.match(
    getPageText((await page.get('/runs')).body),
    /03-04 04:00 Finished .* schedule nightly 2026-03-01 05:00 Paused .* schedule monthly/,
  );
});

test("a hold on its schedule skips a waiting run's next window, while the other schedule goes on", async () => {
  const site = await createWaitingSite();
  assert.match(await site.type('hold monthly'), /skips its run on Sun 2026-03-08 05:00, and runs again on Sun 2026-03-15 05:00/);
  const begun = site.begun.length;
  await site.fireTimer('08T04:00', '08T05:00');
  assert.deepEqual([site.begun.length - begun, site.countNewKernels(), site.readWakeMs()], [1, 1, at('15T05:00')]);
  await site.fireTimer('15T05:00');
  assert.equal(site.countNewKernels(), 2);
});

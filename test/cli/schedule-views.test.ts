/** Tests what `status`, the metrics, the notifications and the web UI say about named schedules. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { publishPackages } from '../../sim/packages/apt.ts';
import { formatNotificationSubject, type NotificationMessage } from '../../src/model/notifications/message.ts';
import type { ScheduleStatus } from '../../src/model/schedules/schedule-status.ts';
import { createWebUiRequestHandler } from '../../src/web/routes.ts';
import { createHttpClient } from '../../src/adapters/network/http-client.ts';
import { createSystemClock } from '../../src/adapters/process/system-clock.ts';
import { createTicket, startFakeProxmoxLogin } from '../web/fake-proxmox-login.ts';
import { SimulatedProgram } from './simulated-program.ts';
import { cmd, rich } from '../../src/model/text/rich-text.ts';

const pending = [{ name: 'nano', from: '8.4-1', to: '8.4-2', origin: 'Debian:13.2/stable' }];
const toSeconds = (time: string) => Date.parse(`${time}Z`) / 1000;

/** The simulation begins on Sunday, 2026-03-01, at 04:00. */
async function createSite(nodeSettings = '', more = '', guestSettings = '', patch = 'all') {
  const program = await SimulatedProgram.make({
    world: { nodes: { pve1: { pending } }, guests: { 110: { kind: 'lxc', name: 'wiki', on: 'pve1', inside: { pending } } } },
    ownNode: 'pve1',
    config: `time_zone: UTC
guests: { patch: ${patch} }
receivers: { us: { kind: mail, to: [root] } }
schedules:
  nightly: { schedule: daily 03:00, stages: guests${guestSettings} }
  nodes: { schedule: tue 05:00, stages: nodes${nodeSettings} }
${more}`,
    mail: { send: () => Promise.resolve(), probe: () => Promise.resolve() },
  });
  program.world.node('pve1').sickUnits.set('proxroll.timer', 'active');
  program.nextStartMs = Date.parse('2027-01-01');
  const sent: NotificationMessage[] = [];
  program.onTold = (_receiver, message) => void sent.push(message);
  const waitUntil = (time: string) => program.clock.pass(toSeconds(time) * 1000 - program.clock.now());
  const type = async (line: string) => (await program.calls(line.split(' '))).out.replaceAll(/\s+/g, ' ');
  return {
    program,
    sent,
    wiki: program.world.guest(110).inside ?? assert.fail(),
    type,
    waitUntil,
    takeSubjects: () => sent.splice(0).map(formatNotificationSubject),
    fireTimer: async (time: string) => {
      await waitUntil(time);
      program.startedByTimer = true;
      const exit = await program.runs();
      program.startedByTimer = false;
      return exit;
    },
    readSchedules: async () => (JSON.parse(await type('status --json')) as { schedules: readonly ScheduleStatus[] }).schedules,
    /** Returns each series without its prefix and the label `cluster`. */
    readMetrics: async () => {
      const { out } = await program.calls(['metrics']);
      const series = [...out.replaceAll(/,?cluster="pve1"/g, '').matchAll(/^proxroll_(\S+?)(?:\{\})? (\S+)$/gm)];
      return new Map(series.map(([, name = '', value]) => [name, Number(value)]));
    },
  };
}

type Site = Awaited<ReturnType<typeof createSite>>;

/** Serves the web UI from the simulated state directory, with the real root helper. */
async function withWebUi(
  { program }: Site,
  work: (open: (url: string) => Promise<string>, press: (fields: Record<string, string>) => Promise<string>) => Promise<void>,
): Promise<void> {
  const login = await startFakeProxmoxLogin({ guests: [], wrongTicketMs: 0 });
  let answered: Promise<unknown> = Promise.resolve();
  let skippedMs = 0;
  const clock = createSystemClock();
  const handle = createWebUiRequestHandler({
    store: program.disk.open(),
    http: createHttpClient(),
    clock: { ...clock, now: () => program.clock.now(), elapsed: () => clock.elapsed() + skippedMs },
    secret: 'secret',
    sendAction: ({ wish }) => {
      const answer = answered.then(() => program.wishes(wish));
      answered = answer;
      return answer;
    },
    isServiceActive: () => Promise.resolve(false),
    api: login.api,
  });
  const send = async (method: string, url: string, body = '') => {
    const [path = '', query = ''] = url.split('?');
    const cookie = `PVEAuthCookie=${encodeURIComponent(createTicket('root@pam', program.clock.now()))}`;
    const response = await handle({
      method,
      path,
      query,
      body,
      from: '192.0.2.7',
      headers: { host: 'pve1', origin: 'https://pve1', cookie },
    });
    await answered;
    skippedMs += 5000;
    return 'live' in response ? '' : response.body;
  };
  // The first request only asks the root helper for its facts.
  const open = (url: string) => send('GET', url).then(() => send('GET', url));
  const press = async (fields: Record<string, string>) => {
    const token = /name="token" value="(\w+)"/.exec(await open('/'))?.[1] ?? '';
    return send('POST', '/wish', new URLSearchParams({ token, ...fields }).toString());
  };
  await work(open, press).finally(() => login.close());
}

const toText = (html: string) => html.replaceAll(/<[^>]+>/g, '').replaceAll(/\s+/g, ' ');

test('a nightly schedule of the guests does not hide that the schedule of the nodes is refused and stale', async () => {
  const { fireTimer, type, readSchedules, readMetrics, takeSubjects } = await createSite(', timer: approved-plans');
  await type('metrics');
  assert.deepEqual(
    [await fireTimer('2026-03-02T03:00'), await fireTimer('2026-03-03T05:00'), await fireTimer('2026-03-05T03:00')],
    [0, 3, 0],
  );
  assert.deepEqual(takeSubjects(), ['not started: no plan is approved for schedule nodes (pve1, nodes)']);
  const status = await type('status --verbose');
  assert.match(
    status,
    /Schedule nightly \(daily 03:00; only guests\) next run: Fri 2026-03-06 03:00 last run: 2026-03-05 03:0\d, nothing to do/,
  );
  assert.match(status, /Schedule nodes .* last run: none yet approval: none yet .* not started: 2026-03-03 05:00, no plan is approved/);
  assert.match(status, /stale: a run should have succeeded by 2026-03-04 05:00/);
  const [nightly, nodes] = await readSchedules();
  assert.deepEqual([nightly?.lastRun?.outcome, nightly?.notStarted, nodes?.notStarted?.state], ['finished', undefined, 'refused']);
  const metrics = await readMetrics();
  assert.equal(metrics.get('last_success_timestamp_seconds'), undefined);
  assert.equal(metrics.get('schedule_stale_timestamp_seconds{schedule="nightly"}'), toSeconds('2026-03-07T03:00'));
  assert.equal(metrics.get('schedule_stale_timestamp_seconds{schedule="nodes"}'), toSeconds('2026-03-04T05:00'));
  assert.equal(metrics.get('schedule_next_run_timestamp_seconds{schedule="nodes"}'), toSeconds('2026-03-10T05:00'));
  assert.deepEqual([metrics.get('schedule_start_refused{schedule="nodes"}'), metrics.get('nodes_scheduled')], [1, 1]);
  assert.match(await type('history'), /1 package, 0 reboots; schedule nightly/);
  assert.match(await type('report'), /, schedule nightly/);
});

test('a manual run makes up for a schedule only if it includes that schedule', async () => {
  const { program, fireTimer, type, waitUntil, readSchedules } = await createSite(', timer: approved-plans');
  await type('metrics');
  await fireTimer('2026-03-03T05:00');
  await waitUntil('2026-03-05T12:00');
  const runByHand = async (line: string) => {
    await type(line);
    await program.ends();
    const { notStarted, staleAtMs = 0 } = (await readSchedules())[1] ?? assert.fail();
    return [notStarted?.state, staleAtMs / 1000];
  };
  assert.deepEqual(await runByHand('run --yes --stage guests'), ['refused', toSeconds('2026-03-04T05:00')]);
  assert.deepEqual(await runByHand('run --yes'), [undefined, toSeconds('2026-03-11T05:00')]);
});

test('a run with targets is a success of its schedule, and the runs of one schedule do not displace those of another', async () => {
  const { fireTimer, readSchedules, readMetrics, type } = await createSite(
    '',
    '  wiki: { schedule: mon 01:00, targets: wiki }\nkeep_runs: 1\n',
  );
  await fireTimer('2026-03-02T01:00');
  for (const day of [3, 4, 5]) await fireTimer(`2026-03-0${day}T03:00`);
  assert.equal(Math.floor(((await readSchedules())[2]?.lastSuccessAtMs ?? 0) / 3_600_000) * 3600, toSeconds('2026-03-02T01:00'));
  assert.equal((await readMetrics()).get('schedule_last_run_outcome{schedule="wiki",outcome="finished"}'), 1);
  assert.match(await type('history --all'), /schedule wiki; only wiki/);
});

test('every view says that a paused run holds up another schedule, until it is cancelled', async () => {
  const site = await createSite();
  const { program, fireTimer, type, waitUntil, readMetrics, readSchedules, sent, takeSubjects } = site;
  program.onRunEvent = ({ type }) => void (type === 'plan.made' && program.disk.files.set('control', 'pause\n'));
  await fireTimer('2026-03-03T05:00');
  program.onRunEvent = () => undefined;
  assert.deepEqual(sent.splice(0).at(-1)?.facts.at(-1), {
    name: 'holds up',
    value: rich`schedules nightly and nodes; to continue it: ${cmd`proxroll resume`}; to end it: ${cmd`proxroll cancel`}`,
  });
  await waitUntil('2026-03-03T20:00');
  await type('notify plan');
  assert.equal(await fireTimer('2026-03-04T03:00'), 4);
  assert.deepEqual(takeSubjects(), [
    'will not start on Wed 03:00: it is held up by the paused run of schedule nodes (pve1, nightly)',
    'schedule nightly not started: the last run is paused (pve1, nodes)',
  ]);
  assert.match(
    await type('status --verbose'),
    /Schedule nightly .* held up: no run starts during the paused run of schedule nodes next: to continue it: proxroll resume .* the start was missed/,
  );
  assert.equal((await readMetrics()).get('schedule_held_up{schedule="nightly"}'), 1);
  await withWebUi(site, async (open) => assert.match(toText(await open('/')), /This run holds up schedules nightly and nodes\./));
  await type('cancel');
  await program.ends();
  assert.deepEqual(
    (await readSchedules()).map(({ heldUpBy }) => heldUpBy),
    [undefined, undefined],
  );
});

test('each schedule gets one advance notice, and none if it has nothing to do', async () => {
  const { program, type, waitUntil, takeSubjects } = await createSite(', timer: approved-plans');
  await waitUntil('2026-03-02T12:00');
  await type('notify plan');
  await type('notify plan');
  assert.deepEqual(takeSubjects(), [
    'planned for Tue 03:00: 1 guest (pve1, nightly)',
    'approval needed before Tue 05:00: 1 node (pve1, nodes)',
  ]);
  program.world.guest(110).inside?.apt.pending.splice(0);
  await waitUntil('2026-03-03T12:00');
  assert.match(await type('notify plan'), /Schedule nightly: .* there is nothing to do\. Schedule nodes: .* a day before/);
  assert.deepEqual(takeSubjects(), []);
});

test('the web UI shows and approves the plan of a schedule, which a run of another one does not outdate', async () => {
  const site = await createSite(', timer: approved-plans');
  await withWebUi(site, async (open, press) => {
    assert.match(await open('/'), /<a href="\/plan\?schedule=nodes">Review and approve the plan/);
    assert.match(toText(await open('/plan?schedule=nodes')), /There is no current plan of schedule nodes/);
    await press({ wish: 'look', schedule: 'nodes' });
    assert.match(toText(await open('/plan')), /There is no current plan/);
    await site.fireTimer('2026-03-02T03:00');
    const page = await open('/plan?schedule=nodes');
    assert.match(toText(page), /1 node.* of schedule nodes .*Approve for Tue 05:00/);
    assert.doesNotMatch(page, /wiki/);
    const plan = /name="plan" value="(\w+)"/.exec(page)?.[1] ?? '';
    assert.match(await press({ wish: 'approve', plan, schedule: 'nodes' }), /approved for the scheduled run at 2026-03-03 05:00/);
    assert.match(toText(await open('/plan?schedule=nodes')), /Approved by anna@pam for Tue 05:00/);
    await press({ wish: 'withdraw', schedule: 'nodes' });
    assert.equal((await site.readSchedules())[1]?.approval, undefined);
    await press({ wish: 'approve', plan, schedule: 'nodes' });
    assert.match(await press({ wish: 'look', schedule: 'gone' }), /there is no schedule gone/);
    assert.match(await press({ wish: 'withdraw', schedule: '../x' }), /did not come from a form/);
  });
  assert.equal(await site.fireTimer('2026-03-03T05:00'), 0);
  assert.deepEqual(site.program.world.node('pve1').apt.pending, []);
});

test('the card of the next run shows only that schedule, and starts it outside its own window', async () => {
  const site = await createSite('', '', ', windows: daily 03:00-04:00');
  await withWebUi(site, async (open, press) => {
    const readCard = async () => /card next-run.*<h2>Schedules/s.exec(await open('/'))?.[0] ?? '';
    const readHeading = async () => /class="heading".*?Check for updates/s.exec(await open('/'))?.[0] ?? '';
    await press({ wish: 'look' });
    assert.match(toText(await readCard()), /schedule nightly Plan this run/);
    assert.match(await readHeading(), /value="nightly" \/><button class="primary">Plan this run/);
    assert.doesNotMatch((await readHeading()) + (await readCard()), /1 node|Start now/);
    await press({ wish: 'look', schedule: 'nightly' });
    assert.match(toText(await readCard()), /schedule nightly 1 guest.*Plan again/);
    const heading = await readHeading();
    assert.match(toText(heading), /Start schedule nightly outside the maintenance window/);
    const plan = /name="plan" value="(\w+)"/.exec(heading)?.[1] ?? '';
    assert.match(await press({ wish: 'start', plan, schedule: 'nightly', ignoreWindows: 'yes' }), /The run is starting/);
  });
  await site.program.ends();
  assert.deepEqual([site.wiki.apt.pending.length, site.program.world.node('pve1').apt.pending.length], [0, 1]);
  assert.equal((await site.readSchedules())[0]?.lastRun?.outcome, 'finished');
});

test('a run that skips a broken guest is no success of its schedule, until the guest is repaired', async () => {
  const site = await createSite('', '', '', '{ all: { snapshot: false } }');
  const { wiki, fireTimer, type, readSchedules, readMetrics } = site;
  wiki.apt.failing.add('nano');
  assert.deepEqual([await fireTimer('2026-03-02T03:00'), await fireTimer('2026-03-03T03:00')], [6, 0]);
  await fireTimer('2026-03-03T05:00');
  assert.match(
    await type('status --verbose'),
    /ct 110 \(wiki\): not patched, .* some packages are only partly installed.* next: on the machine: dpkg.* last run: 2026-03-03 03:0\d, finished last success: none yet/,
  );
  const { lastRun, lastSuccessAtMs } = (await readSchedules())[0] ?? assert.fail();
  assert.deepEqual([lastRun?.outcome, lastRun?.hadNothingToDo, lastSuccessAtMs], ['finished', undefined, undefined]);
  assert.match(await type('history --all'), /20260303-0300\S+ (?:(?!2026030).)*finished/);
  const metrics = await readMetrics();
  assert.equal(metrics.get('schedule_last_run_outcome{schedule="nightly",outcome="finished"}'), 1);
  assert.equal(metrics.get('schedule_stale_timestamp_seconds{schedule="nightly"}'), toSeconds('2026-03-04T03:00'));
  await withWebUi(site, async (open) => assert.match(toText(await open('/')), /wiki was not patched.*It has not succeeded yet\./));
  wiki.apt.failing.clear();
  await site.program.world.execute(wiki, ['dpkg', '--configure', '-a']);
  await fireTimer('2026-03-04T03:00');
  assert.equal((await readMetrics()).get('schedule_stale_timestamp_seconds{schedule="nightly"}'), toSeconds('2026-03-06T03:00'));
});

test('a run whose approved security update has left the repository is no success of its schedule', async () => {
  const { wiki, fireTimer, type, readSchedules } = await createSite('', '', ', timer: approved-plans');
  const fix = { name: 'nano', from: '8.4-1', origin: 'Debian-Security:13/stable-security' };
  publishPackages(wiki, [{ ...fix, to: '8.4-3' }], true);
  await type('updates --refresh');
  await type('approve --yes --schedule nightly');
  publishPackages(wiki, [{ ...fix, to: '8.4-4' }], true);
  assert.equal(await fireTimer('2026-03-02T03:00'), 0);
  assert.equal((await readSchedules())[0]?.lastSuccessAtMs, undefined);
  assert.match(
    await type('status --verbose'),
    /ct 110 \(wiki\): not patched, .* an approved security update can no longer be installed.*finished last success: none yet/,
  );
  const { problems } = JSON.parse(await type('status --json')) as { problems: { remedy: string }[] };
  assert.deepEqual(
    problems.map(({ remedy }) => remedy),
    ['to install the current versions, approve a new plan: proxroll approve --schedule nightly'],
  );
});

test('with upgrade: command, a run whose update command declines is no success of its schedule, until the command works', async () => {
  const patch = '{ wiki: { upgrade: command, update: update-wiki } }';
  const { wiki, fireTimer, type, readSchedules, readMetrics } = await createSite('', '', '', patch);
  await type('metrics');
  wiki.updateCommand = { exitCode: 75 };
  for (const day of ['02', '03']) {
    assert.equal(await fireTimer(`2026-03-${day}T03:00`), 0);
    assert.equal(wiki.apt.pending.length, 1);
    const { lastRun, lastSuccessAtMs } = (await readSchedules())[0] ?? assert.fail();
    assert.deepEqual([lastRun?.outcome, lastSuccessAtMs], ['finished', undefined]);
  }
  assert.match(await type('status --verbose'), /ct 110 \(wiki\): not patched, .* the update command skipped its update \(exit code 75/);
  assert.equal((await readMetrics()).get('schedule_stale_timestamp_seconds{schedule="nightly"}'), toSeconds('2026-03-03T03:00'));
  wiki.updateCommand = {};
  await fireTimer('2026-03-04T03:00');
  assert.equal((await readMetrics()).get('schedule_stale_timestamp_seconds{schedule="nightly"}'), toSeconds('2026-03-06T03:00'));
});

test('a guest that is stopped or on hold is named, but its schedule does not become stale', async () => {
  for (const cause of ['stopped', 'on hold']) {
    const { program, fireTimer, type, readSchedules } = await createSite();
    if (cause === 'stopped') await program.world.execute(program.world.node('pve1'), ['pct', 'stop', '110']);
    else await type('hold pve1');
    await fireTimer('2026-03-02T03:00');
    await fireTimer('2026-03-03T03:00');
    assert.match(
      await type('status --verbose'),
      new RegExp(`last run: 2026-03-03 03:0\\d, finished left out: ct 110 \\(wiki\\): [\\w ]+ is ${cause}`),
    );
    assert.equal((await readSchedules())[0]?.staleAtMs, toSeconds('2026-03-05T03:00') * 1000);
  }
});

test('the inventory says which schedules patch a machine, and that none does', async () => {
  const site = await createSite(', upgrade: none');
  await site.type('updates --refresh');
  assert.match(await site.type('updates pve1'), /next run:? no schedule patches it/);
  assert.match(await site.type('updates wiki'), /next run:? includes it \(schedule nightly\)/);
  assert.match(await site.type('updates'), /pve1 .*no schedule patches it/);
  const { machines } = JSON.parse(await site.type('updates --json')) as { machines: { name: string; schedules: string[] }[] };
  assert.deepEqual(Object.fromEntries(machines.map(({ name, schedules }) => [name, schedules])), { pve1: [], wiki: ['nightly'] });
  await withWebUi(site, async (open) => {
    const rows = toText(await open('/'));
    assert.deepEqual(rows.match(/not included|included schedule \w+|included/g)?.sort(), ['included schedule nightly', 'not included']);
    assert.match(toText(await open('/machines/node/pve1')), /Next run ?No schedule patches it/i);
  });
});

test('the overview shows the new state of a schedule although no page was open during its run or its refused start', async () => {
  const site = await createSite(', timer: approved-plans');
  await withWebUi(site, async (open) => {
    await open('/');
    await site.type('run --yes --schedule nightly');
    await site.program.ends();
    assert.match(toText(await open('/')), /nightly daily 03:00; only guests Next run: [^.]+\. View the plan Last run: finished/);
    await site.fireTimer('2026-03-03T05:00');
    assert.match(toText(await open('/')), /Not started: 2026-03-03 05:00, no plan is approved/);
  });
});

test('the web UI shows the hold on a schedule, and no notice announces the skipped run', async () => {
  const site = await createSite();
  await site.waitUntil('2026-03-02T12:00');
  await site.type('hold nodes --reason stocktaking');
  assert.match(await site.type('notify plan'), /Schedule nodes: no plan was sent, because its next run is on hold/);
  await withWebUi(site, async (open) => {
    const page = toText(await open('/'));
    assert.match(page, /Schedule nodes is on hold until Tue 2026-03-10 00:00 \(stocktaking.*Release the hold/);
    assert.match(page, /Next run: Tue 2026-03-03 05:00, [^.]*, skipped because of the hold/);
  });
});

/** Plays random actions from the terminal and from the web UI. After each, every view must give the same verdict at the next request. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../sim/runtime/random.ts';
import { publishPackages } from '../../sim/packages/apt.ts';
import { findUnfinishedRun } from '../../src/engine/stored-runs/stored-runs.ts';
import { buildContainer, NightlySite, securityFix } from '../engine/records/nightly-site.ts';
import { auditor } from './fake-proxmox-login.ts';
import { JoinedSite } from './joined-site.ts';
import { listActions } from './page-text.ts';

const dayMs = 86_400_000;
const vmids = [110, 111, 112] as const;
const debian10 = 'PRETTY_NAME="Debian GNU/Linux 10 (buster)"\nID=debian\nVERSION_ID="10"\nVERSION_CODENAME=buster\n';

interface Status {
  readonly attention?: { readonly needsAttention: boolean; readonly verdict: string; readonly machinesNeedingAttention: number };
  readonly problems?: readonly unknown[];
  readonly holds: readonly { readonly node?: string }[];
  readonly schedules: readonly { readonly approval?: unknown }[];
  readonly updates: { readonly machines: readonly { readonly name: string; readonly summary: { readonly level: string } }[] };
}

async function readMetrics({ program }: JoinedSite): Promise<{ readonly needsAttention: boolean; readonly machineCount: number }> {
  const { out } = await program.calls(['metrics']);
  const read = (name: string) => Number(new RegExp(`^proxroll_${name}(?:\\{.*\\})? (\\d+)$`, 'm').exec(out)?.[1] ?? assert.fail(out));
  return { needsAttention: read('needs_attention') === 1, machineCount: read('machines_needing_attention') };
}

async function assertViewsAgree(site: JoinedSite, story: string): Promise<boolean> {
  // This also refreshes the inventory, so it comes first.
  const metrics = await readMetrics(site);
  const { exit, out } = await site.program.calls(['status', '--json']);
  const status = JSON.parse(out) as Status;
  const [api, page] = [await site.readApi(), await site.read('/')];
  const [, badge, headline] =
    /^ (Action needed|No new problems|No problems|All is well|Unknown) .*?(?:ago|just now) (.*?) (?:Next run|The run of|No run is)/.exec(
      page,
    ) ?? [];
  const terminal = (await site.type('status')).replace(/^\d: (.*?)\. .*/, '$1');
  const needsAttention = /^\d+ machines? needs? attention|has fallen behind|cannot start|out of date/.test(terminal);
  const count = Number(/^(\d+) machines? needs? attention/.exec(terminal)?.[1] ?? 0);
  const isStale = api.state === 'stale';
  assert.deepEqual(
    {
      headlines: [headline, api.verdict, status.attention?.verdict],
      alarms: [badge === 'Action needed', api.needsAttention, status.attention?.needsAttention, exit === 6, metrics.needsAttention],
      counts: [
        Number(/Needs attention (\d+)/.exec(page)?.[1] ?? 0),
        api.machinesNeedingAttention,
        status.attention?.machinesNeedingAttention,
        metrics.machineCount,
      ],
      levels: Object.fromEntries(api.rows?.map(({ name, level }) => [name, level]) ?? []),
      isClusterHeld: page.includes('The cluster is on hold'),
      isApproved: (await site.read('/plan?schedule=nightly')).includes('Withdraw the approval'),
    },
    {
      headlines: [terminal, terminal, terminal],
      alarms: Array.from({ length: 5 }, () => needsAttention || isStale),
      counts: [count, count, count, count],
      levels: Object.fromEntries(status.updates.machines.map(({ name, summary }) => [name, summary.level])),
      isClusterHeld: status.holds.some(({ node }) => node === undefined),
      isApproved: status.schedules.some(({ approval }) => approval !== undefined),
    },
    story,
  );
  const readBadge = async (name?: string) =>
    /<span class="badge [^]*?<\/span>/.exec((await site.get('/machines/guest/110', name)).body)?.[0];
  assert.equal(await readBadge('owner@pve'), await readBadge(), story);
  return api.needsAttention;
}

for (const seed of [1, 2, 3])
  test(`the page, the API, status and its exit code agree after each random action (seed ${seed})`, async () => {
    const nights = await NightlySite.create(
      {
        110: buildContainer('wiki', { pending: [securityFix] }),
        111: buildContainer('dns', { pending: [securityFix] }),
        112: buildContainer('legacy', seed === 1 ? { files: { '/etc/os-release': debian10 } } : {}),
      },
      'guests.patch: { "type:ct": { snapshot: true } }',
      `targets: type:ct${seed === 2 ? ', timer: approved-plans' : ''}`,
    );
    const { program } = nights;
    const site = new JoinedSite(program, { 'owner@pve': { '/vms/110': auditor } });
    const random = new SeededRandom(seed).stream('actions');
    const pick = <T>(items: readonly T[]): T => random.pick(items);
    const formatDay = (days: number) => new Date(program.clock.now() + days * dayMs).toISOString().slice(0, 10);
    const machinePage = () => pick([...vmids.map((vmid) => `/machines/guest/${vmid}`), '/machines/node/pve1']);
    let version = 0;
    /** The timers of a real node fire meanwhile. */
    const passNight = async () => {
      await nights.passNights();
      program.nextStartMs = Date.parse(`${formatDay(1)}T03:00Z`);
      await site.type('updates --refresh');
      return site.type('web summarize');
    };
    const pressAny = async (url: string) => {
      const offered = listActions((await site.get(url)).body).filter((action) => /hold|dismiss|withdraw|approve/.test(action));
      return offered.length === 0 ? undefined : site.press(url, pick(offered));
    };
    const actions: Readonly<Record<string, () => Promise<string | undefined>>> = {
      'type hold': () => site.type(`hold ${pick(['--cluster', 'pve1', '110', '111', '--schedule nightly'])}${pick(['', ' --until 1d'])}`),
      'type unhold': () => site.type(`unhold ${pick(['--cluster', 'pve1', '110', '111', '--schedule nightly'])}`),
      'type dismiss': () => site.type(`dismiss ${pick(vmids)}${pick(['', ' --until 20m', ' --undo'])}`),
      'type approve': () => site.type(`approve --schedule nightly ${pick(['--yes', '--withdraw'])}`),
      'press on the overview': () => pressAny('/'),
      'press on a machine': () => pressAny(machinePage()),
      'press on a guest': () => pressAny(`/machines/guest/${pick(vmids)}`),
      'pass half an hour': () => program.clock.pass(1_800_000).then(() => site.type('web summarize')),
      'pass a night': passNight,
      'pass a night with a bad update': () => {
        const [vmid, to] = [pick([110, 111]), `2.7.${++version + 1}-1`];
        const system = program.world.guest(vmid).inside ?? assert.fail();
        publishPackages(system, [{ ...securityFix, to }]);
        const stop = program.world.log.listen(({ event }) => {
          if (event.type === 'package.changed' && event.to === to) nights.setUnits(vmid, [], system.enabledServices);
        });
        return passNight().finally(stop);
      },
    };
    program.world.node('pve1').sickUnits.set('proxroll.timer', 'active');
    program.nextStartMs = Date.UTC(2026, 2, 2, 3);
    await site.type('updates --refresh');
    await site.type('web summarize');
    const story: string[] = [];
    const alarms = new Set([await assertViewsAgree(site, 'at the start')]);
    for (let step = 0; step < 20; step++) {
      const [title, act] = pick(Object.entries(actions));
      const answer = await act();
      story.push(`${title}: ${answer?.slice(0, 150)}`);
      if (title.startsWith('press')) assert.match(answer ?? '200', /^200/, story.join('\n'));
      alarms.add(await assertViewsAgree(site, story.join('\n')));
    }
    assert.ok(alarms.has(true), story.join('\n'));
  });

/** What each view says in each state of a run, and what a person can do next. */
const runStates = {
  none: { state: 'ok', exit: 0, badge: /^ (No problems|All is well) /, next: ['start', 'start', 'obstruct'] },
  running: { state: 'running', exit: 0, badge: /^ Running /, next: ['pause', 'cancel', 'kill', 'fail'] },
  paused: { state: 'paused', exit: 4, badge: /^ (Action needed|Paused) /, next: ['resume', 'cancel'] },
  interrupted: { state: 'interrupted', exit: 4, badge: /^ (Action needed|Interrupted) /, next: ['resume', 'cancel'] },
} as const;

for (const seed of [1, 2])
  test(`all views agree while runs start, pause, fail, are killed and end at random (seed ${seed})`, async () => {
    const guests = Object.fromEntries(
      Array.from({ length: 3 }, (_, index) => [110 + index, buildContainer(`app${index}`, { updateCommand: { forMs: 600_000 } })]),
    );
    const config = `guests.patch: { "type:ct": { snapshot: false, update: update-app } }
limits: { guests_at_once: 1 }
hooks: { gate: { for: run, after: /usr/local/sbin/gate } }`;
    const { program } = await NightlySite.create(guests, config);
    const setHookExitCode = (code: number) => program.world.node('pve1').files.set('/usr/local/sbin/gate', `#!/bin/sh\nexit ${code}`);
    const site = new JoinedSite(program);
    const random = new SeededRandom(seed).stream('actions');
    const story: string[] = [];
    const ask = async (action: string, command?: string) => {
      const answer = command === undefined || random.pick([true, false]) ? await site.press('/', action) : await site.type(command);
      story.push(`${action}: ${answer?.slice(0, 150)}`);
      assert.match(answer ?? '', /^(200|0:)/, story.join('\n'));
    };
    const work = () => program.clock.pass(120_000);
    const actions = {
      start: () => (program.startsInBackground(), work()),
      // In the terminal, `resume` follows the run to its end.
      resume: () => ask('resume').then(work),
      pause: () => ask('pause', 'pause').then(() => program.ends()),
      cancel: () => ask('cancel', 'cancel --no-follow').then(() => program.ends()),
      obstruct: () => (program.world.node('pve1').files.delete('/usr/local/sbin/gate'), program.runs()),
      kill: () => program.killService(),
      fail: () => (setHookExitCode(1), program.ends()),
    };
    program.world.node('pve1').sickUnits.set('proxroll.timer', 'active');
    program.nextStartMs = Date.UTC(2026, 2, 2, 3);
    await site.type('updates --refresh');
    await site.type('web summarize');
    let current: keyof typeof runStates = 'none';
    const seen = new Set<string>();
    for (let step = 0; step < 14; step++) {
      const action: keyof typeof actions = random.pick<keyof typeof actions>(runStates[current].next);
      story.push(action);
      setHookExitCode(0);
      await actions[action]();
      const phase = (await findUnfinishedRun(program.disk.open()))?.phase;
      current = phase === undefined ? 'none' : phase === 'paused' ? 'paused' : action === 'kill' ? 'interrupted' : 'running';
      seen.add(current);
      site.isServiceActive = current === 'running';
      const metrics = await readMetrics(site);
      const { exit, out } = await program.calls(['status', '--json']);
      const [{ attention, problems }, api] = [JSON.parse(out) as Status, await site.readApi()];
      const usual: (typeof runStates)[keyof typeof runStates] = runStates[current];
      // A failed run leaves a problem, which outranks a run that needs nobody.
      const isOutranked: boolean = usual.exit === 0 && problems !== undefined;
      const wanted: { state: string; exit: number; badge: RegExp } = isOutranked
        ? { state: 'problems', exit: 6, badge: current === 'none' ? /^ Action needed / : usual.badge }
        : usual;
      assert.deepEqual(
        [exit, api.state, api.verdict, api.needsAttention, attention?.needsAttention, metrics.needsAttention, metrics.machineCount],
        [
          wanted.exit,
          wanted.state,
          attention?.verdict,
          ...Array.from({ length: 3 }, () => wanted.exit !== 0),
          api.machinesNeedingAttention,
        ],
        story.join('\n'),
      );
      assert.match(await site.read('/'), wanted.badge, story.join('\n'));
    }
    assert.equal(seen.size, 4, story.join('\n'));
  });

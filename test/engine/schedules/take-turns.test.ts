import assert from 'node:assert/strict';
import { test } from 'node:test';
import { saveLastStartAttempt } from '../../../src/engine/stored-runs/last-start.ts';
import { readScheduleQueue, type QueuedStart, type ScheduleQueue } from '../../../src/engine/schedules/queue.ts';
import {
  dropWaitingStarts,
  endScheduleTurn,
  listStartsToDrop,
  requestNextScheduleTurn,
  takeScheduleTurn,
  type ScheduleTurn,
} from '../../../src/engine/schedules/take-turns.ts';
import { at, ScheduleSite } from './schedule-site.ts';
import { Journal } from '../../../src/engine/journal/journal.ts';
import { saveUsedApproval, withdrawApprovals } from '../../../src/engine/approval/approval.ts';

const named = `schedules:
  guests: { schedule: sun 05:00, reboot: never }
  nodes: { schedule: sun 06:00, windows: [sun 06:00-07:00, sun 08:00-09:00] }`;
const single = 'schedule: sun 06:00\nwindows: [sun 06:00-07:00, sun 08:00-09:00]';
const ofNodes = { trigger: 'timer', schedule: { name: 'nodes' } } as const;
const guestsStart: QueuedStart = { name: 'guests', dueAtMs: at('05:00') };
const nodesStart: QueuedStart = { name: 'nodes', dueAtMs: at('06:00') };
const guestsTurn: ScheduleTurn = { begins: 'guests', schedule: { name: 'guests', reboot: 'never' } };
const timerOff = 'ActiveState=inactive\n';

class Service extends ScheduleSite {
  /** The missed starts that were reported. */
  readonly missed: string[] = [];
  /** The time of the start that each turn has used up. */
  readonly dueTimesMs: (number | undefined)[] = [];

  async start(time: string, kind: 'timer' | 'operator' = 'timer'): Promise<ScheduleTurn | 'not-due'> {
    await this.advanceTo(time);
    const turn = await this.clock.drive(
      takeScheduleTurn(this.runtime, {
        trigger: { kind },
        onMissedStart: ({ schedule, finding }) => void this.missed.push(`${schedule}: ${finding.headline.replace(/.*because /, '')}`),
      }),
    );
    if ('kind' in turn) return turn.kind;
    const { dueAtMs, ...rest } = turn;
    this.dueTimesMs.push(dueAtMs);
    return rest;
  }

  /** Returns the waiting schedules, and whether the service is started again at once. */
  async end(time: string, stop = new AbortController().signal): Promise<readonly [readonly string[], boolean]> {
    await this.advanceTo(time);
    return [await this.clock.drive(requestNextScheduleTurn(this.runtime, stop)), this.files.has('next-schedule')];
  }

  withQueue(checkedAt: string, waiting: readonly QueuedStart[] = [], starting?: QueuedStart): this {
    this.files.set('schedule-queue.json', JSON.stringify({ checkedAtMs: at(checkedAt), waiting, starting }));
    return this;
  }

  readQueue(): Promise<ScheduleQueue> {
    return readScheduleQueue(this.runtime.ports.store);
  }

  hasTriedToResume(run: string): boolean {
    return this.files.has(`runs/${run}/resume-attempt`);
  }
}

function getRefusal(turn: ScheduleTurn | 'not-due'): string {
  return turn === 'not-due' ? turn : (turn.refusal?.headline ?? '');
}

test('a start that has waited keeps the time of its schedule', async () => {
  const service = new Service(named).withQueue('06:29', [guestsStart]);
  await service.start('06:30');
  assert.deepEqual(service.dueTimesMs, [at('05:00')]);
});

test('begins the start that has waited longest, and remembers it until its turn ends', async () => {
  const service = new Service(named).withQueue('05:50', [guestsStart]);
  const previousRun = await service.addRun('window.closed');
  assert.deepEqual(await service.start('06:00'), guestsTurn);
  const { waiting, starting } = await service.readQueue();
  assert.deepEqual([waiting, starting], [[nodesStart], { ...guestsStart, previousRun }]);
  await service.clock.drive(endScheduleTurn(service.runtime.ports.store, guestsTurn, { kind: 'blocked', findings: [] }));
  assert.equal((await service.readQueue()).starting, undefined);
});

test("an operator's run only queues the starts of the last two minutes", async () => {
  for (const [time, waiting] of [
    ['05:01', [guestsStart]],
    ['05:03', []],
  ] as const) {
    const service = new Service(named);
    assert.deepEqual([await service.start(time, 'operator'), (await service.readQueue()).waiting], [{}, waiting]);
  }
});

test("refuses a start that matches no schedule, unless the timer's delay or proxroll itself explains it", async () => {
  assert.match(getRefusal(await new Service(named).withQueue('04:00').start('05:20')), /when no schedule was due/);
  assert.deepEqual(await new Service(named, 'RandomizedDelayUSec=30min\n').start('05:20'), guestsTurn);
  assert.equal(await new Service(named).withQueue('05:19').start('05:20'), 'not-due');
  const woken = new Service(named);
  woken.files.set('wake-at', '0\n');
  assert.equal(await woken.start('05:20'), 'not-due');
});

for (const [what, config, kind, isKept] of [
  ['an unmatched start', named, 'timer', false],
  ["an operator's refused start", named, 'operator', true],
  ["the default schedule's refused start", `schedule: sun 09:00\n${named}`, 'timer', true],
] as const)
  test(`a named schedule ${isKept ? 'keeps' : 'clears'} the record of ${what}`, async () => {
    const service = new Service(config);
    await service.clock.drive(saveLastStartAttempt(service.runtime.ports.store, 'refused', { kind }, at('04:00'), []));
    await service.start('05:00');
    assert.equal(service.files.has('last-start.json'), isKept);
  });

test('repeats an interrupted start, gives up the third time, and forgets that of a removed schedule', async () => {
  const restart = (start: QueuedStart): Promise<ScheduleTurn | 'not-due'> =>
    new Service(named).withQueue('05:00', [], start).start('05:01');
  assert.deepEqual(await restart(guestsStart), guestsTurn);
  assert.match(getRefusal(await restart({ ...guestsStart, interruptions: 2 })), /ended 3 times/);
  assert.equal(await restart({ ...guestsStart, name: 'removed' }), 'not-due');
});

test('continues a paused run in its window, with the start of its schedule, although another one is newer', async () => {
  const service = new Service(named);
  const run = await service.addRun('window.closed', ofNodes);
  await service.addRun('window.closed');
  assert.deepEqual(
    [await service.start('06:00'), (await service.readQueue()).waiting, service.hasTriedToResume(run)],
    [{ resumes: run }, [], true],
  );
});

test('a start waits for a paused run that continues now', async () => {
  const service = new Service(named).withQueue('05:50', [guestsStart]);
  const run = await service.addRun('window.closed', ofNodes);
  service.files.set('request.env', 'PROXROLL_ARGS=--renew\n');
  assert.deepEqual(
    [await service.start('06:00'), service.missed, (await service.readQueue()).waiting],
    [{ resumes: run }, [], [guestsStart]],
  );
});

test('a run that needs the operator holds up a start, which its reminder then names', async () => {
  const service = new Service(named);
  await service.addRun('asked');
  assert.deepEqual([await service.start('05:00'), service.missed], [{ heldUp: ['guests'] }, []]);
  assert.match(service.files.get('schedules/guests/last-start.json') ?? '', /could not wait/);
  assert.deepEqual(await service.withQueue('05:50', [guestsStart]).start('06:00'), { heldUp: ['nodes'] });
  assert.match(service.missed.join(), /^guests: it could not wait/);
  assert.deepEqual((await service.readQueue()).waiting, [nodesStart]);
});

test("reports a start that its own schedule's paused run keeps from beginning", async () => {
  const service = new Service(named);
  await service.addRun('window.closed', { schedule: { name: 'guests', windows: ['mon 01:00-02:00'] } });
  assert.deepEqual([await service.start('05:00'), service.missed.length], ['not-due', 1]);
});

test('drops every start that has waited through an outage', async () => {
  const service = new Service(named).withQueue('06:00', [guestsStart, nodesStart]);
  await service.start('07:30', 'operator');
  assert.deepEqual(service.missed, ['guests: this node or proxroll.service was down', 'nodes: its window closed before it could start']);
  assert.deepEqual((await service.readQueue()).waiting, []);
});

for (const [state, waiting] of [
  ['interrupted', [guestsStart]],
  ['window.closed', []],
] as const)
  test(`${waiting.length > 0 ? 'queues' : 'skips'} a start that passed during a run in the state "${state}"`, async () => {
    const service = new Service(named).withQueue('04:00');
    await service.advanceTo('05:10');
    await service.addRun(state);
    await service.start('05:20', 'operator');
    assert.deepEqual((await service.readQueue()).waiting, waiting);
  });

for (const [times, missed] of [
  ['sun 05:00', ['guests: this node or proxroll.timer was off']],
  ['[sun 05:00, sun 06:00]', []],
] as const)
  test(`reports ${missed.length} lost starts of the schedule ${times} after a boot at 05:59`, async () => {
    const service = new Service(named.replace('sun 05:00', times)).withQueue('04:00');
    Object.assign(service.clock, { uptime: () => ({ bootId: 'b2', uptimeMs: 60_000 }) });
    await service.start('06:00');
    assert.deepEqual(service.missed, missed);
  });

test('records the start of a service that has failed', async () => {
  const service = new Service(named);
  service.files.set('failed-starts', `${at('05:00') / 1000} out of memory\n`);
  await service.start('06:00');
  assert.match(service.files.get('schedules/guests/last-start.json') ?? '', /out of memory/);
});

for (const [state, time, kind, isWoken, expected, isAttempt] of [
  [undefined, '05:00', 'timer', false, { begins: 'default' }, false],
  [undefined, '05:00', 'timer', true, 'not-due', false],
  [undefined, '05:00', 'operator', true, {}, false],
  [undefined, '06:00', 'timer', true, { begins: 'default' }, false],
  ['interrupted', '05:00', 'timer', true, { resumes: '20260301-0400-0001' }, true],
  ['asked', '06:00', 'timer', true, { heldUp: [] }, false],
  ['window.closed', '05:00', 'timer', true, 'not-due', false],
  ['window.closed', '08:00', 'timer', true, { resumes: '20260301-0400-0001' }, true],
] as const)
  test(`with one schedule and ${state ?? 'no run'}, the ${kind} at ${time} ${isWoken ? 'with' : 'without'} a wake time ${expected === 'not-due' ? 'does nothing' : 'goes ahead'}`, async () => {
    const service = new Service(single);
    const run = state && (await service.addRun(state));
    if (isWoken) service.files.set('wake-at', '0\n');
    assert.deepEqual([await service.start(time, kind), service.hasTriedToResume(run ?? '')], [expected, isAttempt]);
  });

test('once the named schedules are removed, their queue starts nothing', async () => {
  const service = new Service(single).withQueue('05:00', [guestsStart]);
  assert.deepEqual([await service.start('05:01'), await service.end('05:03')], ['not-due', [[], false]]);
  assert.deepEqual(await service.start('05:30'), { begins: 'default' });
});

test('a cancellation drops the waiting starts, and keeps a paused run from continuing in this window', async () => {
  const service = new Service(named).withQueue('05:50', [guestsStart]);
  const [due, other] = [await service.addRun('window.closed', ofNodes), await service.addRun('window.closed')];
  await service.advanceTo('06:10');
  assert.deepEqual(
    (await listStartsToDrop(service.runtime, false)).map(({ schedule }) => schedule),
    ['guests'],
  );
  service.files.set('control', 'cancel\n');
  assert.deepEqual(await service.end('06:10'), [[], false]);
  for (const name of ['guests', 'nodes'])
    assert.match(service.files.get(`schedules/${name}/last-start.json`) ?? '', /a cancellation dropped it/);
  assert.deepEqual([service.hasTriedToResume(due), service.hasTriedToResume(other)], [true, false]);
});

test('asks for the starts that fell due during its work, and to be woken when their window closes', async () => {
  const service = new Service(named).withQueue('04:00');
  assert.deepEqual([await service.end('04:30'), service.files.has('wake-at')], [[[], false], false]);
  assert.deepEqual([await service.end('05:10'), service.files.has('wake-at')], [[['guests'], true], false]);
  assert.deepEqual(await service.end('06:10'), [['guests', 'nodes'], true]);
  assert.deepEqual(
    [(await service.readQueue()).waiting, service.files.get('wake-at')],
    [[guestsStart, nodesStart], `${at('07:00') / 1000}\n`],
  );
});

test('drops the queue if the timer was turned off, but not if the service is stopping or its run is interrupted', async () => {
  const create = (): Service => new Service(named, timerOff).withQueue('04:00');
  assert.deepEqual(await create().end('05:10'), [[], false]);
  assert.deepEqual(await create().end('05:10', AbortSignal.abort()), [['guests'], false]);
  const rebooting = create();
  await rebooting.addRun('window.closed', ofNodes);
  await rebooting.addRun('interrupted');
  assert.deepEqual(await rebooting.end('06:10'), [['guests', 'nodes'], false]);
});

test('asks for another start to report one that a paused run has made expire', async () => {
  const service = new Service(named).withQueue('04:00');
  await service.addRun('asked');
  assert.deepEqual([await service.end('05:10'), service.files.has('wake-at')], [[['guests'], true], false]);
});

for (const [what, config, began] of [
  ['named schedules', named, ofNodes],
  ['one schedule', single, {}],
] as const)
  test(`with ${what}, asks to be woken for the window of a paused run, or started at once if that is open`, async () => {
    const service = new Service(config);
    await service.addRun('window.closed', began);
    service.files.set('request.env', 'PROXROLL_ARGS=pve2\n');
    assert.deepEqual(await service.end('07:30'), [[], false]);
    assert.deepEqual([service.files.get('wake-at'), service.files.has('request.env')], [`${at('08:00') / 1000}\n`, false]);
    assert.deepEqual(await service.end('08:10'), [[], true]);
  });

test('leaves the queue to the process that holds the run lock', async () => {
  const service = new Service(named).withQueue('04:00');
  await service.runtime.ports.store.lock('run');
  assert.deepEqual(await service.end('05:10'), [[], false]);
});

test('a start that a cancellation has dropped is not queued again', async () => {
  const service = new Service(named).withQueue('04:00');
  await service.advanceTo('05:01');
  await service.clock.drive(dropWaitingStarts(service.runtime));
  assert.equal(await service.start('05:02'), 'not-due');
});

test('with one schedule, a cancelled run is not followed by the start that has passed during it', async () => {
  const service = new Service('schedule: sun 05:00').withQueue('04:00');
  await service.advanceTo('05:30');
  await service.clock.drive(dropWaitingStarts(service.runtime));
  assert.deepEqual([await service.end('05:31'), await service.start('05:32')], [[[], false], 'not-due']);
});

test('the configured time of an only schedule starts nothing if a drop-in has replaced it', async () => {
  const timer = 'ActiveState=active\nTimersCalendar={ OnCalendar=Mon *-*-* 01:00:00 ; next_elapse=@1 }\n';
  assert.deepEqual(await new Service(single, timer).withQueue('04:00').end('06:10'), [[], false]);
  const woken = new Service(single, `${timer}SubState=running\n`);
  woken.files.set('wake-at', '0\n');
  assert.deepEqual(await woken.start('08:30'), { begins: 'default' });
});

const postponed = { code: 'check.blocked', headline: '', evidence: '', advice: '' } as const;
for (const [what, end, isWithdrawn, isRetried] of [
  ['a postponed run', { postponed }, false, true],
  ['a postponed run whose approval was withdrawn meanwhile', { postponed }, true, false],
  ['a cancelled run', {}, false, false],
] as const)
  test(`${what} ${isRetried ? 'keeps' : 'loses'} its start and approval, even if its process dies at once`, async () => {
    const service = new Service(`${single}\ntimer: approved-plans`);
    const { clock } = service;
    const { store } = service.runtime.ports;
    await service.start('06:00');
    const journal = await clock.drive(Journal.open(store, clock, await service.addRun('interrupted', { trigger: 'timer' })));
    await clock.drive(saveUsedApproval(store, { digest: '0123456789ab', atMs: 0 }, 'default'));
    if (isWithdrawn) await clock.drive(withdrawApprovals(store));
    await clock.drive(journal.record({ type: 'run.abandoned', outstanding: [], ...end }));
    service.files.set('wake-at', '0\n');
    assert.equal(await service.start('06:30'), 'not-due');
    assert.deepEqual(await service.start('08:00'), isRetried ? { begins: 'default', completedMachines: [] } : 'not-due');
    assert.deepEqual([service.files.has('approved.json'), service.files.has('used-approval.json')], [isRetried, false]);
  });

for (const [addedAt, waiting] of [
  ['05:05', ['added']],
  ['05:15', []],
] as const)
  test(`a schedule for 05:10 that is added at ${addedAt}, during a run, gets ${waiting.length} starts`, async () => {
    const service = new Service(
      named,
      `ActiveState=active\nRandomizedDelayUSec=0\nActiveEnterTimestamp=@${at(addedAt) / 1000}\n`,
    ).withQueue('05:00');
    const { config } = new ScheduleSite(`${named}\n  added: { schedule: sun 05:10 }`).runtime;
    await service.advanceTo('05:30');
    assert.deepEqual(await service.clock.drive(requestNextScheduleTurn(service.runtime, new AbortController().signal, config)), waiting);
    assert.equal(service.files.has('next-schedule'), waiting.length > 0);
  });

test('a timer that fires too late is reported once, as the missed start of its schedule', async () => {
  const service = new Service(named, `ActiveState=active\nRandomizedDelayUSec=0\nActiveEnterTimestamp=@${at('03:00') / 1000}\n`).withQueue(
    '04:00',
  );
  assert.deepEqual([await service.start('05:50'), service.missed], ['not-due', ['guests: proxroll.timer did not start the service']]);
});

async function listUnserved(service: Service): Promise<readonly string[] | undefined> {
  return (await service.readQueue()).unserved?.map(({ name }) => name);
}

const blocker = { check: 'quorum', severity: 'blocker', subject: 'cluster', headline: '', evidence: '', advice: '' } as const;
for (const [what, outcome, isRetried] of [
  ['a blocked start', { kind: 'blocked', findings: [blocker, { ...blocker, check: 'approval', severity: 'warning' }] }, true],
  ['a start that finds another run', { kind: 'busy' }, true],
  ['a start without an approval', { kind: 'blocked', findings: [blocker, { ...blocker, check: 'approval' }] }, false],
  ['a start during a hold', { kind: 'held' }, false],
  ['a start whose wait is cancelled', { kind: 'wait-cancelled' }, false],
] as const)
  test(`${what} is ${isRetried ? 'tried' : 'not tried'} again in the next window`, async () => {
    const service = new Service(named);
    await service.start('06:00');
    await service.clock.drive(
      endScheduleTurn(service.runtime.ports.store, { begins: 'nodes' }, outcome as Parameters<typeof endScheduleTurn>[2]),
    );
    await service.end('06:01');
    assert.equal(service.files.get('wake-at'), isRetried ? `${at('08:00') / 1000}\n` : undefined);
  });

test('an installation that has never used the timer gets no queue', async () => {
  const service = new Service(single);
  await service.start('05:00', 'operator');
  await service.clock.drive(endScheduleTurn(service.runtime.ports.store, {}, { kind: 'blocked', findings: [] }));
  assert.deepEqual(await service.clock.drive(dropWaitingStarts(service.runtime)), []);
  await service.end('05:01');
  assert.equal(service.files.has('schedule-queue.json'), false);
});

test('a cancellation leaves no retry of the start that is being tried', async () => {
  const service = new Service(named);
  await service.start('06:00');
  await service.clock.drive(dropWaitingStarts(service.runtime));
  assert.deepEqual(await listUnserved(service), []);
});

test('a start that continues a paused run is unserved until that run ends', async () => {
  const service = new Service(named);
  await service.addRun('window.closed', ofNodes);
  await service.start('06:00');
  assert.deepEqual(await listUnserved(service), ['nodes']);
});

test('an edited configuration does not queue a known start twice', async () => {
  const service = new Service(named, `ActiveState=active\nActiveEnterTimestamp=@${at('03:00') / 1000}\n`).withQueue('04:00');
  const { config } = new ScheduleSite(`${named}\n  added: { schedule: sun 05:10 }`).runtime;
  await service.advanceTo('05:30');
  assert.deepEqual(await service.clock.drive(requestNextScheduleTurn(service.runtime, new AbortController().signal, config)), [
    'guests',
    'added',
  ]);
});

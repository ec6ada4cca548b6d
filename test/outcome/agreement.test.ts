/** Over random runs, every view must give the outcome that the simulated world justifies, and no alarm may stay without its end. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { sendControlRequest } from '../../src/engine/requests/control-requests.ts';
import type { NotificationMessage } from '../../src/model/notifications/message.ts';
import type { MachineOutcome, NamedMachineOutcome, RunOutcome } from '../../src/model/run/outcome.ts';
import type { SimulatedProgram } from '../cli/simulated-program.ts';
import { createCluster, isFailingFate, judgeMachine, randomRun, type RandomCluster, type RandomRun } from './random-runs.ts';
import { readViews } from './views.ts';
import { readLatestJournal } from '../cli/drained-program.ts';

type Inboxes = Map<string, NotificationMessage[]>;

/** The outcomes that the random runs have reached, so that the test cannot pass without seeing them. */
const reached = new Set<string>();

const common = { failedNodes: 2, reboot: 'when-needed', snapshot: true, timerFiresInPause: true } as const;
const rareRuns: readonly RandomRun[] = [
  {
    ...common,
    nodes: ['stuck', 'held'],
    guests: ['fails-later', 'update-declines'],
    trouble: 'full-disk',
    troubleAtStep: 7,
    operator: 'resume',
  },
  { ...common, nodes: ['kernel', 'kernel'], guests: [], trouble: 'pause', troubleAtStep: 7, operator: 'cancel' },
];

test('all views agree with the world on the outcome of a random run and of its machines', async (t) => {
  // The runs are small, so they are not shrunk, which would take minutes.
  for (const run of [...rareRuns, ...fc.sample(randomRun, { seed: 1, numRuns: 12, unbiased: true })])
    await t.test(JSON.stringify(run), () => checkRun(run));
  const wanted = [
    ...['finished', 'incomplete', 'paused', 'interrupted', 'cancelled'].map((outcome) => `run ${outcome}`),
    ...['done', 'work-remaining', 'up-to-date', 'skipped', 'unhealthy', 'failed', 'waiting', 'stopped', 'not-started'],
  ];
  assert.deepEqual(
    wanted.filter((outcome) => !reached.has(outcome)),
    [],
  );
});

async function checkRun(run: RandomRun): Promise<void> {
  const cluster = await createCluster(run);
  const { program } = cluster;
  const inboxes: Inboxes = new Map();
  program.onTold = (receiver, message) => inboxes.set(receiver, [...(inboxes.get(receiver) ?? []), message]);
  injectTrouble(program, run);
  let exit: number | undefined = await program.runs();
  for (let stops = 0; (await readLatestJournal(program)).at(-1)?.event.type !== 'run.finished'; stops++) {
    assert.ok(stops < 4, program.log);
    const isInterrupted = /the disk that holds .* is full/.test(program.log.split('run resumed').at(-1) ?? '');
    await checkViews(cluster, isInterrupted ? 'interrupted' : 'paused', inboxes);
    if (run.timerFiresInPause && !isInterrupted) await fireTimer(program);
    if (run.operator === 'cancel') {
      await program.calls(['cancel']);
      await program.ends();
      await checkViews(cluster, 'cancelled', inboxes);
      return checkEndIsAnnounced(inboxes, 'cancelled');
    }
    for (const guest of program.world.guests.all) guest.refusal = undefined;
    exit = await program.runs();
  }
  const failedGuests = run.guests.filter(isFailingFate).length;
  const expected = cluster.machines.map((machine) => ({ name: machine.name, outcome: judgeMachine(machine, run, failedGuests) }));
  const isIncomplete = expected.some(({ outcome }) => outcome === 'failed' || outcome === 'unhealthy');
  const outcome = isIncomplete ? 'incomplete' : 'finished';
  const machines = await checkViews(cluster, outcome, inboxes);
  assert.deepEqual(toTable(machines), toTable(expected), program.log);
  assert.equal(exit, isIncomplete ? 6 : 0);
  assert.ok(program.log.includes(`run ${outcome}: `), program.log);
  await checkStatusText(program, machines);
  checkHooks(program, outcome, machines);
  checkEndIsAnnounced(inboxes, outcome);
}

function injectTrouble(program: SimulatedProgram, { trouble, troubleAtStep }: RandomRun): void {
  const { disk, onRunEvent, onTold } = program;
  let steps = 0;
  program.onRunEvent = (event, run) => {
    onRunEvent(event, run);
    if (event.type !== 'step.started' || ++steps !== troubleAtStep) return;
    if (trouble === 'pause') void sendControlRequest(disk.open(), 'pause');
    if (trouble === 'full-disk') disk.freeBytes = 0;
  };
  program.onTold = (receiver, message) => {
    onTold(receiver, message);
    if (message.kind === 'failed') disk.freeBytes = Infinity;
  };
}

async function fireTimer(program: SimulatedProgram): Promise<void> {
  // Otherwise the timer would patch the guests in a run of its own.
  await program.calls(['pause']);
  program.startedByTimer = true;
  assert.equal(await program.runs(), 4);
  program.startedByTimer = false;
}

function toTable(machines: readonly { readonly name: string; readonly outcome: string }[]): Readonly<Record<string, string>> {
  return Object.fromEntries(machines.map(({ name, outcome }) => [name, outcome]));
}

const statusExitCodes: Partial<Record<RunOutcome, number>> = { paused: 4, interrupted: 4 };

/** Returns the outcomes of the machines, on which all views agree. */
async function checkViews(
  { program, machines }: RandomCluster,
  outcome: RunOutcome,
  inboxes: Inboxes,
): Promise<readonly NamedMachineOutcome[]> {
  const message = inboxes.get('everything')?.at(-1);
  const views = { ...(await readViews(program)), notification: { outcome: message?.runOutcome, machines: message?.machines } };
  const shown = views.notification.machines ?? assert.fail(program.log);
  for (const [title, view] of Object.entries(views)) {
    assert.equal(view.outcome, outcome, `${title} says ${view.outcome} instead of ${outcome}\n${program.log}`);
    if ('machines' in view) assert.deepEqual([title, toTable(view.machines ?? [])], [title, toTable(shown)]);
  }
  const { exit, out } = await program.calls(['status']);
  const isAlarm = /^(\d+ machines? needs? attention|The update status is unknown|Some data is missing)/.test(out);
  assert.equal(exit, statusExitCodes[outcome] ?? (isAlarm ? 6 : 0), out);
  // Until it has a plan, a run cannot know that a machine needs nothing.
  const isPlanned = (await readLatestJournal(program)).some(({ event }) => event.type === 'plan.made');
  // These claims can be judged at any time.
  for (const { name, fate, getHost } of machines) {
    const claim = toTable(shown)[name] ?? '';
    const isPending = getHost().apt.upgradable.length > 0;
    if (['done', 'work-remaining', 'up-to-date'].includes(claim)) assert.ok(!isPending && !isFailingFate(fate), `${name} is not ${claim}`);
    if (['waiting', 'not-started', 'skipped'].includes(claim)) assert.ok(isPending || !isPlanned, `${name} is not ${claim}`);
    reached.add(claim);
  }
  reached.add(`run ${outcome}`);
  return shown;
}

const statusWords: Partial<Record<MachineOutcome, RegExp>> = {
  done: /^done(?!.*remaining)/,
  'work-remaining': /^work remaining.*; remaining: /,
  failed: /^failed/,
  unhealthy: /^unhealthy/,
};

async function checkStatusText(program: SimulatedProgram, machines: readonly NamedMachineOutcome[]): Promise<void> {
  const rows = (await program.calls(['status', '--verbose'])).out.replaceAll(/\n {3,}/g, ' ').split('\n');
  for (const { name, outcome } of machines) {
    const row = rows.find((line) => line.startsWith(`  ${name}  `)) ?? '';
    if (
      row === '' &&
      (outcome === 'failed' || outcome === 'unhealthy') &&
      rows.some((line) => line.startsWith(`Open problem of ${name}: `))
    )
      continue;
    assert.match(row.slice(name.length + 2).trim(), statusWords[outcome] ?? /^(?!done|failed)/, `${name} is ${outcome}, but: ${row}`);
  }
}

function checkHooks({ world }: SimulatedProgram, outcome: RunOutcome, machines: readonly NamedMachineOutcome[]): void {
  const calls = world.log.entries.flatMap(({ event }) => (event.type === 'hook.started' ? [event.environment] : []));
  const getLast = (matches: (call: (typeof calls)[number]) => boolean) => calls.filter(matches).at(-1)?.['PROXROLL_OUTCOME'];
  const isIdle = machines.every((machine) => machine.outcome === 'up-to-date' || machine.outcome === 'skipped');
  assert.equal(
    getLast((call) => call['PROXROLL_HOOK'] === 'run'),
    outcome === 'incomplete' ? 'failed' : isIdle ? 'nothing-to-do' : 'success',
  );
  for (const machine of machines) {
    const name = /\((.*)\)/.exec(machine.name)?.[1] ?? machine.name;
    const hookOutcome = getLast((call) => call['PROXROLL_HOOK'] !== 'run' && call['PROXROLL_NAME'] === name);
    // The hook of an unhealthy machine has run before the damage.
    if (hookOutcome !== undefined) assert.equal(hookOutcome, machine.outcome === 'failed' ? 'failed' : 'success', machine.name);
  }
}

function checkEndIsAnnounced(inboxes: Inboxes, outcome: RunOutcome): void {
  for (const [receiver, messages] of inboxes) {
    const kinds = `${receiver} got ${messages.map(({ kind }) => kind).join(', ')}`;
    const ends = messages.filter(({ kind }) => kind === 'finished' || kind === 'abandoned');
    assert.deepEqual([ends.length, messages.at(-1)?.runOutcome], [1, outcome], kinds);
    // These receivers have not asked for the end itself.
    if (receiver === 'pauses' || receiver === 'starts') assert.ok(messages.length > 1, kinds);
  }
}

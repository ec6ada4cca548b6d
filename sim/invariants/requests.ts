/** Checks that a run obeys an operator who asks it to pause or to cancel, and that a paused run waits. */
import type { RunEvent } from '../../src/model/run/event.ts';
import { formatDuration } from '../../src/model/text/format.ts';
import { commandLatencyMs, describeCommand, listDisruptions } from './disruptions.ts';
import type { RunHistory } from './history.ts';
import { listReturns } from './returns.ts';
import { listPlannedTurns, getTurnMachine } from '../../src/model/plan/plan.ts';

/** A time span in which the run must not begin a disruption. */
interface StandingRequest {
  readonly kind: 'pause' | 'cancel';
  readonly fromMs: number;
  readonly untilMs: number;
}

export function checkRequestsObeyed(history: RunHistory): string | undefined {
  const standing = listStandingRequests(history);
  if (standing.length === 0) return undefined;
  for (const { command, decidedAtMs } of [...listDisruptions(history), ...listReturns(history)]) {
    const request = standing.find(({ fromMs, untilMs }) => fromMs < decidedAtMs && command.atMs < untilMs);
    if (request !== undefined)
      return `${describeCommand(command)} ${formatDuration(command.atMs - request.fromMs)} after the request to ${request.kind}`;
  }
  return standing.map((request) => findCancelReportedAsFinished(request, history)).find((what) => what !== undefined);
}

function listStandingRequests({ requests, journal, onDisk }: RunHistory): readonly StandingRequest[] {
  const lifecycle = journal.filter(({ by, event }) => by === onDisk.by && event.type.startsWith('run.'));
  return requests.flatMap(({ kind, atMs: fromMs }, index) => {
    if (kind !== 'pause' && kind !== 'cancel') return [];
    // The command line refuses a request while there is no run.
    const last = lifecycle.filter(({ atMs }) => atMs <= fromMs).at(-1)?.event;
    if (last === undefined || last.type === 'run.finished' || (last.type === 'run.abandoned' && !isHandover(last))) return [];
    const withdrawn = requests
      .slice(index + 1)
      .find((next) => next.kind === 'resume' || (kind === 'pause' && next.kind === 'pause-between'));
    // A pause lasts until the paused run is resumed. A process that restarts after a crash must still obey it.
    // A request is spent once its run has ended, unless a rollback takes over from that run: the operator sees one operation.
    const ended = lifecycle.find(({ atMs, event }, position) => {
      const previous = lifecycle[position - 1]?.event;
      if (atMs <= fromMs) return false;
      return event.type === 'run.began' ? !isHandover(previous) : kind === 'pause' && previous?.type === 'run.paused';
    });
    return [{ kind, fromMs, untilMs: Math.min(withdrawn?.atMs ?? Infinity, ended?.atMs ?? Infinity) }];
  });
}

function isHandover(event: RunEvent | undefined): boolean {
  return event?.type === 'run.abandoned' && event.handedOver !== undefined;
}

/** A run that is cancelled during its last disruption may finish, because nothing is left to cancel. */
function findCancelReportedAsFinished({ kind, fromMs, untilMs }: StandingRequest, { journal, world }: RunHistory): string | undefined {
  if (kind !== 'cancel' || !journal.some(({ atMs, event }) => event.type === 'run.finished' && atMs > fromMs && atMs < untilMs))
    return undefined;
  const past = journal.filter(({ atMs }) => atMs <= fromMs + commandLatencyMs).map(({ event }) => event);
  // A machine that a revision has dropped from the plan is not left undone by the cancellation.
  const plan = journal.flatMap(({ event }) => (event.type === 'plan.made' || event.type === 'plan.revised' ? [event.plan] : [])).at(-1);
  for (const turn of listPlannedTurns(plan)) {
    const [name, { steps, set }] = [getTurnMachine(turn), turn];
    const machine = world.findNode(name) ?? world.findMachine(name);
    // A machine whose turn had already failed would not have been patched without the cancellation either.
    const hadFailed = journal.some(({ atMs, event }) => atMs <= fromMs && event.type === 'steps.planned' && event.wave === `undo:${name}`);
    const isOver = hadFailed || past.some((event) => event.type === 'node.done' && event.machine === name);
    if (machine === undefined || isOver) continue;
    const received = (action: string): boolean =>
      world.log.commands.some((command) => command.machine === name && command.action === action);
    const lacksUpgrade = (set?.changes.length ?? 0) > 0 && machine.apt.upgradable.length > 0 && !received('upgrade');
    const lacksReboot = steps.some((step) => step.kind === 'reboot') && machine.runningKernel !== machine.nextKernel && !received('reboot');
    if (lacksUpgrade || lacksReboot)
      return `the cancelled run ended as finished, although ${name} was not ${lacksUpgrade ? 'upgraded' : 'rebooted'}`;
  }
  return undefined;
}

/** Every pause says what is wrong and how to go on, and nothing is disrupted until the run is resumed. */
export function checkPausedRunWaits(history: RunHistory): string | undefined {
  const lifecycle = history.journal.filter(({ event }) => event.type.startsWith('run.'));
  for (const { event } of lifecycle)
    if (event.type === 'run.paused' && (event.headline.trim() === '' || String(event.advice).trim() === ''))
      return `the pause ${event.code} does not say what happened and what to do`;
  const early = [...listDisruptions(history), ...listReturns(history)].find(({ command, decidedAtMs }) => {
    const last = lifecycle.filter(({ atMs }) => atMs <= command.atMs).at(-1);
    return last?.event.type === 'run.paused' && last.atMs < decidedAtMs;
  });
  return early === undefined ? undefined : `${describeCommand(early.command)} while the run was paused`;
}

/** Checks that each schedule's run keeps to its targets and settings, and that every start of a schedule gets exactly one turn. */
import { readMachineUpgrade } from './configuration.ts';
import { describeCommand } from './disruptions.ts';
import { splitIntoRuns, type RunHistory, type TimedJournalEvent } from './history.ts';
import { findWrittenSchedule, type WrittenSchedule } from './schedule-settings.ts';
import { isMeantBy, patchingActions } from './targets.ts';
import { separateOverlappingRuns } from './overlapping-runs.ts';
import { parseDateTime } from '../../src/model/time/point-in-time.ts';

type Run = readonly TimedJournalEvent[];

export function checkSchedulesKept(history: RunHistory): string | undefined {
  const parts = separateOverlappingRuns(history);
  const runs = parts.flatMap(({ journal }) => splitIntoRuns(journal));
  return (
    parts.flatMap((part) => findRunWithExcess(part) ?? [])[0] ??
    findLostStart(runs, history) ??
    findUnscheduledRun(history) ??
    findLateRun(runs, history) ??
    findBrokenPromise(history)
  );
}

function findRunWithExcess(history: RunHistory): string | undefined {
  const runs = splitIntoRuns(history.journal);
  for (const [index, run] of runs.entries()) {
    const [start] = run;
    const name = start?.event.type === 'run.began' ? start.event.schedule?.name : undefined;
    const schedule = findWrittenSchedule(history.processes.filter(({ atMs }) => atMs <= (start?.atMs ?? 0)).at(-1)?.config, name);
    const what = schedule && findExcess(schedule, start?.at ?? 0, runs[index + 1]?.[0]?.at ?? Infinity, history);
    if (what !== undefined) return `${what}, which schedule ${name ?? ''} does not allow`;
  }
  return undefined;
}

/** The settings of nodes are judged by invariant 11, which sees them as top-level keys. */
function findExcess({ targets, stages, upgrade, reboot }: WrittenSchedule, from: number, to: number, history: RunHistory) {
  const { world, facts } = history;
  const commands = world.log.commands.filter(({ at, action }) => at >= from && at < to && patchingActions.includes(action));
  const isInStages = (machine: string): boolean =>
    (world.findNode(machine) === undefined ? stages?.some((stage) => stage !== 'nodes') : stages?.includes('nodes')) ?? true;
  const excess = commands.find(
    ({ action, machine }) =>
      targets?.some((word) => isMeantBy(word, machine, history)) === false ||
      !isInStages(machine) ||
      (action === 'upgrade' && upgrade === 'none') ||
      (action === 'update-command' && upgrade === 'security' && readMachineUpgrade(machine, history) === 'command') ||
      (action === 'reboot' && reboot === 'never'),
  );
  if (excess !== undefined) return describeCommand(excess);
  const involvesNodes = commands.some(({ machine }) => world.findNode(machine) !== undefined);
  for (const { event } of facts.slice(from, to)) {
    if (event.type === 'guest.stopped' && reboot === 'never' && !involvesNodes && event.cause !== 'power-loss')
      return `${event.title} was stopped`;
    if (event.type === 'package.changed' && upgrade === 'security' && isPlainGuestUpdate(event.node, event.name, history))
      return `${event.name} was upgraded on ${event.node}`;
  }
  return undefined;
}

/** Returns true if nothing could make the update a security update. */
function isPlainGuestUpdate(machine: string, name: string, { world, config }: RunHistory): boolean {
  const vmid = Number(/^(?:vm|ct) (\d+) \(/.exec(machine)?.[1]);
  const { pending = [] } = world.spec.guests?.[vmid]?.inside ?? {};
  const isSimple = pending.every(({ changelog, needs, breaks }) => (changelog ?? needs ?? breaks) === undefined);
  const origin = pending.find((update) => update.name === name)?.origin;
  return isSimple && config.upgrade_also.length === 0 && origin !== undefined && !/security|proxmox/i.test(origin);
}

/** A turn is a new run, the continuation of the schedule's own run, or a start that is reported as refused or missed. */
function listTurnsMs(schedule: string, runs: readonly Run[], { processes }: RunHistory): readonly number[] {
  const own = runs.filter(([first]) => first?.event.type === 'run.began' && (first.event.schedule?.name ?? 'default') === schedule);
  const journaled = own
    .flat()
    .filter(({ event }) => (event.type === 'run.began' && event.trigger === 'timer') || 'resumedByTimer' in event);
  return [
    ...journaled,
    ...processes
      .filter(({ refusedSchedule, missedSchedules = [] }) => [refusedSchedule, ...missedSchedules].includes(schedule))
      .map(({ atMs, endedAtMs }) => ({ atMs: endedAtMs ?? atMs })),
  ].map(({ atMs }) => atMs);
}

/** A start is only skipped if the node is off, unless a run is in progress. Starts may still be waiting if the last run has not ended. */
function findLostStart(runs: readonly Run[], history: RunHistory): string | undefined {
  const { timerStarts = [], journal, processes, finished } = history;
  const isRunActive = (atMs: number): boolean => {
    const last = journal.filter((entry) => entry.atMs <= atMs && entry.event.type.startsWith('run.')).at(-1);
    return last?.event.type === 'run.began' || last?.event.type === 'run.resumed';
  };
  // After an error, the next process that works must run the start or report it.
  const hasOnlyFailedSince = (atMs: number): boolean => {
    const later = processes.filter((process) => process.atMs >= atMs);
    return (later[0]?.atMs ?? Infinity) < atMs + 1_000 && later.every(({ hasFailed }) => hasFailed === true);
  };
  const lost = timerStarts.find(
    ({ schedule, atMs, hasFired }) =>
      finished &&
      (hasFired || isRunActive(atMs)) &&
      (schedule === 'default' || findWrittenSchedule(processes.at(-1)?.config, schedule) !== undefined) &&
      !hasOnlyFailedSince(atMs) &&
      listTurnsMs(schedule, runs, history).every((turnMs) => turnMs < atMs),
  );
  return lost && `schedule ${lost.schedule} was due at ${new Date(lost.atMs).toISOString()}, but never got its turn`;
}

/** A run that leaves work due has not used up its start. */
function findUnscheduledRun({ timerStarts, journal }: RunHistory): string | undefined {
  if (timerStarts === undefined) return undefined;
  const counts = new Map<string, number>();
  for (const { atMs, event } of journal) {
    if (event.type !== 'run.began' || event.trigger !== 'timer') continue;
    if (continuesPausedPlan(event.run, journal)) continue;
    const name = event.schedule?.name ?? 'default';
    const count = (counts.get(name) ?? 0) + 1;
    if (!leavesWork(journal.flatMap((entry) => (entry.run === event.run ? entry.event : [])))) counts.set(name, count);
    if (count > timerStarts.filter((start) => start.schedule === name && start.atMs <= atMs).length)
      return `the timer began run ${event.run} for schedule ${name}, which was not due`;
  }
  return undefined;
}

/** Returns true for a run beside a paused, approved run of its schedule that plans only guests and machines which that run has not done. */
function continuesPausedPlan(run: string, journal: Run): boolean {
  const start = journal.findIndex((entry) => entry.run === run);
  const began = journal[start]?.event;
  if (began?.type !== 'run.began') return false;
  const approved = journal.findIndex(
    ({ run: other = '', event }) =>
      began.pausedRuns?.includes(other) === true &&
      event.type === 'plan.made' &&
      event.approval !== undefined &&
      event.plan.schedule?.name === began.schedule?.name,
  );
  if (approved < 0) return false;
  const done = journal
    .slice(approved, start)
    .flatMap(({ run: other, event }) =>
      other === journal[approved]?.run &&
      event.type === 'node.done' &&
      (event.packages > 0 || event.rebooted || event.ranUpdateCommand === true)
        ? event.machine
        : [],
    );
  const plans = journal.flatMap((entry) => (entry.run === run && entry.event.type === 'plan.made' ? entry.event.plan : []));
  return plans.every(({ nodePlans, machines = [] }) => nodePlans.length === 0 && machines.every(({ machine }) => !done.includes(machine)));
}

/** A run leaves work if it was refused or postponed, has skipped a node or approved work for an obstacle, or has met an outage. */
function leavesWork(events: readonly TimedJournalEvent['event'][]): boolean {
  if (events.some(isEndWithoutPerson)) return true;
  if (events.some(({ type }) => type === 'run.abandoned')) return false;
  const listSteps = (type: 'step.started' | 'step.done', kind: string): readonly string[] =>
    events.flatMap((event) =>
      (event.type === 'step.started' || event.type === 'step.done') && event.type === type && event.step.endsWith(`/${kind}`)
        ? event.step
        : [],
    );
  const skipped = events.flatMap((event) => (event.type === 'plan.made' ? event.plan.skippedMachines : []));
  const hasRefreshed = listSteps('step.done', 'refresh').length > 0 || listSteps('step.started', 'refresh').length === 0;
  return (
    events.some((event) => event.type === 'warned' && event.limit !== undefined && event.limit.isLasting !== true) ||
    skipped.some(
      ({ subject, hasApprovedWork, isReserved }) => hasApprovedWork === true || (isReserved === true && !/^(vm|ct) /.test(subject)),
    ) ||
    !hasRefreshed ||
    listSteps('step.started', 'fetch').some((step) => !step.startsWith('pve/') && !listSteps('step.done', 'fetch').includes(step))
  );
}

function isEndWithoutPerson(event: TimedJournalEvent['event']): boolean {
  return event.type === 'run.abandoned' && (event.refused ?? event.postponed) !== undefined;
}

const hourMs = 3_600_000;

/** A cancellation releases no start. Without windows, which invariant 9 judges, a start waits four hours at most. */
function findLateRun(runs: readonly Run[], history: RunHistory): string | undefined {
  const { timerStarts = [], journal, processes } = history;
  for (const { atMs, event } of journal) {
    if (event.type !== 'run.began' || event.trigger !== 'timer') continue;
    const process = processes.filter((candidate) => candidate.atMs <= atMs).at(-1);
    const due = timerStarts.filter((start) => start.schedule === (event.schedule?.name ?? 'default') && start.atMs <= atMs).at(-1);
    if (due === undefined || process === undefined) continue;
    // Once a start has been tried or reported as missed, it waits for its next window instead of the cancelled run.
    const waitEndMs = Math.min(atMs, ...listTurnsMs(due.schedule, runs, history).filter((turnMs) => turnMs >= due.atMs));
    const meanwhile = journal.filter((entry) => due.atMs < entry.atMs && entry.atMs <= waitEndMs).map((entry) => entry.event);
    if (meanwhile.some((other) => other.type === 'run.abandoned' && other.handedOver === undefined && !isEndWithoutPerson(other)))
      return `a cancellation released the start of schedule ${due.schedule}`;
    if (process.config['windows'] === undefined && process.atMs - due.atMs > 4 * hourMs)
      return `schedule ${due.schedule} began more than four hours late`;
  }
  return undefined;
}

/** The timer starts the service at the date that a pause names, unless something has happened to that run before. */
function findBrokenPromise({ timerStarts, journal, processes, endMs }: RunHistory): string | undefined {
  if (timerStarts === undefined) return undefined;
  for (const { atMs, run, event } of journal) {
    const [, date] = (event.type === 'run.paused' ? /next window, on \w+ ([\d-]+ [\d:]+)/.exec(String(event.advice)) : null) ?? [];
    const promised = date === undefined ? undefined : parseDateTime(date);
    if (promised === undefined || !('ms' in promised) || promised.ms + hourMs > endMs) continue;
    const isOvertaken = journal.some(
      (entry) => entry.run === run && entry.event.type.startsWith('run.') && atMs < entry.atMs && entry.atMs < promised.ms,
    );
    const isKept = processes.some((process) => process.atMs < promised.ms + hourMs && (process.endedAtMs ?? endMs) >= promised.ms);
    if (!isOvertaken && !isKept) return `nothing continued the paused run on ${date ?? ''}`;
  }
  return undefined;
}

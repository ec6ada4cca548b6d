/** Checks that each schedule's run keeps to its targets and settings, and that every start of a schedule gets exactly one turn. */
import { readMachineUpgrade } from './configuration.ts';
import { describeCommand } from './disruptions.ts';
import { splitIntoRuns, type RunHistory, type TimedJournalEvent } from './history.ts';
import { findWrittenSchedule, type WrittenSchedule } from './schedule-settings.ts';
import { isMeantBy, patchingActions } from './targets.ts';

type Run = readonly TimedJournalEvent[];

export function checkSchedulesKept(history: RunHistory): string | undefined {
  const runs = splitIntoRuns(history.journal);
  for (const [index, run] of runs.entries()) {
    const [start] = run;
    const name = start?.event.type === 'run.began' ? start.event.schedule?.name : undefined;
    const schedule = findWrittenSchedule(history.processes.filter(({ atMs }) => atMs <= (start?.atMs ?? 0)).at(-1)?.config, name);
    const what = schedule && findExcess(schedule, start?.at ?? 0, runs[index + 1]?.[0]?.at ?? Infinity, history);
    if (what !== undefined) return `${what}, which schedule ${name ?? ''} does not allow`;
  }
  return findLostStart(runs, history) ?? findUnscheduledRun(history);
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

/** A turn is a new run, the continuation of the schedule's own run, or a start that is refused and reported. */
function listTurnsMs(schedule: string, runs: readonly Run[], { processes }: RunHistory): readonly number[] {
  const own = runs.filter(([first]) => first?.event.type === 'run.began' && (first.event.schedule?.name ?? 'default') === schedule);
  const journaled = own
    .flat()
    .filter(({ event }) => (event.type === 'run.began' && event.trigger === 'timer') || 'resumedByTimer' in event);
  return [...journaled, ...processes.filter(({ refusedSchedule }) => refusedSchedule === schedule)].map(({ atMs }) => atMs);
}

/** A start is only skipped if the node is off, unless a run is in progress. Starts may still be waiting if the last run has not ended. */
function findLostStart(runs: readonly Run[], history: RunHistory): string | undefined {
  const { timerStarts = [], journal, processes, finished } = history;
  const isRunActive = (atMs: number): boolean => {
    const last = journal.filter((entry) => entry.atMs <= atMs && entry.event.type.startsWith('run.')).at(-1);
    return last?.event.type === 'run.began' || last?.event.type === 'run.resumed';
  };
  const lost = timerStarts.find(
    ({ schedule, atMs, hasFired }) =>
      finished &&
      (hasFired || isRunActive(atMs)) &&
      (schedule === 'default' || findWrittenSchedule(processes.at(-1)?.config, schedule) !== undefined) &&
      listTurnsMs(schedule, runs, history).every((turnMs) => turnMs < atMs),
  );
  return lost && `schedule ${lost.schedule} was due at ${new Date(lost.atMs).toISOString()}, but never got its turn`;
}

function findUnscheduledRun({ timerStarts, journal }: RunHistory): string | undefined {
  if (timerStarts === undefined) return undefined;
  const counts = new Map<string, number>();
  for (const { atMs, event } of journal) {
    if (event.type !== 'run.began' || event.trigger !== 'timer') continue;
    const name = event.schedule?.name ?? 'default';
    const count = (counts.get(name) ?? 0) + 1;
    counts.set(name, count);
    if (count > timerStarts.filter((start) => start.schedule === name && start.atMs <= atMs).length)
      return `the timer began run ${event.run} for schedule ${name}, which was not due`;
  }
  return undefined;
}

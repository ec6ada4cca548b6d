/**
 * The invariant that nothing stays unpatched in silence, whatever the cause. It compares the simulated world with the delivered messages.
 * A fix is overdue from the first run that should have put it to use or, while there is no such run, from the first morning.
 */
import { describeExposure } from './fix-rules.ts';
import { getDayNumber, toInstantMs } from './local-time.ts';
import {
  holdsAt,
  includesMachine,
  isNode,
  type Condition,
  type Exposure,
  type Observations,
  type Occurrence,
  type ReceivedMessage,
  type Sample,
  type UnfixedDay,
} from './observations.ts';
import { listDays } from './schedules.ts';

/** The days that may pass until the first message, and between two. */
const allowedDays = {
  run: { first: 3, reminder: 7 },
  nothing: { first: 7, reminder: 7 },
  owner: { first: 7, reminder: 31 },
};

interface Silence extends Sample {
  readonly machine: string;
  readonly isTooLong: boolean;
  readonly isMonthly: boolean;
}

/** Measures each machine's longest silence, apart from the month that follows a message about the owner's own choice. */
export function measureUnreportedDays(seen: Observations): readonly Sample[] {
  return keepLongest(listSilences(seen).filter(({ isMonthly }) => !isMonthly));
}

export function listLateReports(seen: Observations): readonly Occurrence[] {
  return keepLongest(listSilences(seen).filter(({ isTooLong }) => isTooLong));
}

function keepLongest(silences: readonly Silence[]): readonly Silence[] {
  const longest = new Map<string, Silence>();
  for (const silence of silences) if (silence.value > (longest.get(silence.machine)?.value ?? 0)) longest.set(silence.machine, silence);
  return [...longest.values()];
}

function listSilences(seen: Observations): readonly Silence[] {
  const clocks = new Map<Exposure, { readonly day: number; readonly dueDay: number }>();
  return seen.unfixedDays.flatMap((unfixed) => {
    const { day, exposure, waitsFor } = unfixed;
    const atMs = toInstantMs(day, '22:00');
    if (waitsFor === 'end of hold' || 'isDismissed' in unfixed) return [];
    // The clock starts again after the machine was off. The next morning's refresh is the first that is sure to see the fix.
    const earlier = clocks.get(exposure);
    const awaitedDay = earlier?.day === day - 1 ? earlier.dueDay : findDueDay(seen, exposure, day + 2);
    // The owner has just seen the fix in a plan, and has approved it for the next run.
    const isApprovedToday = exposure.needsApproval && seen.approvalsMs.some((ms) => ms > exposure.fromMs && getDayNumber(ms) === day);
    const runDay = isApprovedToday ? Math.max(awaitedDay, findRunDay(seen, exposure, day + 1)) : awaitedDay;
    const dueDay = waitsFor === 'nothing' ? Math.min(runDay, day + 1) : runDay;
    clocks.set(exposure, { day, dueDay });
    const outages = seen.conditions.filter(({ preventsMessages, fromMs }) => preventsMessages === true && fromMs <= atMs);
    if (outages.some((outage) => holdsAt(outage, atMs))) return [];
    const firstDay = Math.max(dueDay, ...outages.map(({ untilMs }) => getDayNumber(untilMs) + 2));
    const { machine } = exposure;
    const reports = seen.messages.filter((message) => message.atMs <= atMs && message.warnsOf.includes(machine));
    const reportDay = Math.max(...reports.map((report) => getDayNumber(report.atMs)));
    // The next message comes tomorrow at the earliest.
    const value = day + 1 - Math.max(firstDay, reportDay);
    // If the owner knows that the runs have stopped, the machine may wait for the reminder of that.
    const isExplained = seen.messages.some((one) => isAboutStoppedRuns(one) && one.atMs <= atMs && getDayNumber(one.atMs) > dueDay - 7);
    const { first, reminder } = allowedDays[waitsFor === 'run' && isExplained ? 'nothing' : waitsFor];
    const isTooLong = day + 1 > Math.max(firstDay + first, reportDay + reminder);
    const isMonthly = waitsFor === 'owner' && reportDay >= getDayNumber(exposure.fromMs);
    return [
      { atMs, machine, value, isTooLong, isMonthly, text: `${describeExposure(exposure)}, and no warning has named it for ${value} days` },
    ];
  });
}

function isAboutStoppedRuns({ kind, severity, text }: ReceivedMessage): boolean {
  return (
    severity !== 'info' && (['blocked', 'paused', 'abandoned'].includes(kind) || (kind === 'problems' && /^schedule \S+: /m.test(text)))
  );
}

/** A fix that arrives after the owner has approved a run's plan belongs to the next run. */
function findDueDay(seen: Observations, exposure: Exposure, earliestDay: number): number {
  const runDay = findRunDay(seen, exposure, earliestDay);
  const approvedAtMs = seen.approvalsMs.filter((atMs) => getDayNumber(atMs) < runDay).at(-1) ?? Infinity;
  const isTooLate =
    exposure.needsApproval && approvedAtMs < exposure.fromMs && findRunDay(seen, exposure, getDayNumber(approvedAtMs) + 1) === runDay;
  return isTooLate ? findRunDay(seen, exposure, runDay + 1) : runDay;
}

/** Guests belong to the schedules that are nightly or have targets. Nodes and approved work belong to the others, if there are any. */
function findRunDay({ schedules }: Observations, { machine, needsApproval }: Exposure, earliestDay: number): number {
  const own = schedules.filter(({ isNightly, hasTargets }) => (isNightly || hasTargets) !== (isNode(machine) || needsApproval));
  const isDue = (day: number): boolean => (own.length > 0 ? own : schedules).some(({ isDueOn }) => isDueOn(day));
  return listDays(earliestDay, earliestDay + 35).find(isDue) ?? earliestDay;
}

/** The converse rule: a message about exposure may only name machines that are overdue in the world. */
export function listGroundlessReports(seen: Observations): readonly Occurrence[] {
  return seen.messages
    .filter(({ code }) => code === 'exposure')
    .flatMap(({ writtenAtMs: atMs, warnsOf, subject }) =>
      warnsOf.filter((machine) => !mayBeOverdue(seen, machine, atMs)).map((machine) => ({ atMs, text: `${machine} in "${subject}"` })),
    );
}

/** An obstacle may keep proxroll from reading a machine, and a bad release may itself be a security fix. */
export function mayBeOverdue(seen: Observations, machine: string, atMs: number): boolean {
  const today = getDayNumber(atMs);
  const isOldEnough = ({ exposure, waitsFor }: UnfixedDay): boolean => {
    const releaseDay = getDayNumber(exposure.fromMs);
    if (waitsFor === 'owner' || (waitsFor === 'nothing' && today >= releaseDay + allowedDays.nothing.first)) return true;
    return today >= findRunDay(seen, exposure, releaseDay + 1) + allowedDays.run.first;
  };
  const hasLasted = (condition: Condition, days: number): boolean =>
    holdsAt(condition, atMs) && today >= getDayNumber(condition.fromMs) + days;
  return (
    seen.unfixedDays.some(
      (one) => one.day === today - 1 && one.exposure.machine === machine && one.exposure.untilMs > atMs && isOldEnough(one),
    ) ||
    seen.conditions.some((one) =>
      one.kind === 'bad-release'
        ? one.machine === machine && hasLasted(one, allowedDays.run.first)
        : one.kind !== 'circumstance' && includesMachine(one.preventsUpdate, machine) && hasLasted(one, allowedDays.nothing.first),
    )
  );
}

/** Returns whether the message is the first to say that some machine is overdue, or that it no longer is. */
export function isExposureNews(message: ReceivedMessage, seen: Observations): boolean {
  if (message.code !== 'exposure') return false;
  const open = new Set<string>();
  for (const { code, severity, text, warnsOf } of seen.messages.slice(0, seen.messages.indexOf(message))) {
    if (code !== 'exposure') continue;
    for (const machine of warnsOf) open.add(machine);
    for (const machine of open) if (severity === 'info' && text.includes(machine)) open.delete(machine);
  }
  return message.severity === 'info'
    ? [...open].some((machine) => message.text.includes(machine))
    : message.warnsOf.some((machine) => !open.has(machine) && mayBeOverdue(seen, machine, message.writtenAtMs));
}

/**
 * The invariant that nothing stays unpatched in silence, whatever the cause. It compares the simulated world with the delivered messages.
 * A fix is overdue from the first run that should have put it to use or, while there is no such run, from the first morning.
 */
import { describeExposure } from './fix-rules.ts';
import { getDayNumber, toInstantMs } from './local-time.ts';
import { holdsAt, isNode, type Exposure, type Observations, type Occurrence, type Sample, type UnfixedDay } from './observations.ts';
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
  return seen.unfixedDays.flatMap(({ day, exposure, waitsFor }) => {
    const atMs = toInstantMs(day, '22:00');
    if (waitsFor === 'end of hold') return [];
    // The clock starts again after the machine was off. The next morning's refresh is the first that is sure to see the fix.
    const earlier = clocks.get(exposure);
    const runDay = earlier?.day === day - 1 ? earlier.dueDay : findRunDay(seen, exposure, day + 2);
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
    const { first, reminder } = allowedDays[waitsFor];
    const isTooLong = day + 1 > Math.max(firstDay + first, reportDay + reminder);
    const isMonthly = waitsFor === 'owner' && reportDay >= getDayNumber(exposure.fromMs);
    return [
      { atMs, machine, value, isTooLong, isMonthly, text: `${describeExposure(exposure)}, and no warning has named it for ${value} days` },
    ];
  });
}

/** Guests belong to the nightly schedule. Nodes and approved work belong to the others, if there are any. */
function findRunDay({ schedules }: Observations, { machine, needsApproval }: Exposure, earliestDay: number): number {
  const own = schedules.filter(({ isNightly }) => isNightly !== (isNode(machine) || needsApproval));
  const isDue = (day: number): boolean => (own.length > 0 ? own : schedules).some(({ isDueOn }) => isDueOn(day));
  return listDays(earliestDay, earliestDay + 35).find(isDue) ?? earliestDay;
}

/** Lists the fixes that a machine lacked on the evening before, and that were old enough for a message. */
export function listReportableFixes(seen: Observations, machine: string, atMs: number): readonly Exposure[] {
  const today = getDayNumber(atMs);
  const isOldEnough = ({ exposure, waitsFor }: UnfixedDay): boolean => {
    const releaseDay = getDayNumber(exposure.fromMs);
    if (waitsFor === 'owner' || (waitsFor === 'nothing' && today >= releaseDay + allowedDays.nothing.first)) return true;
    return today >= findRunDay(seen, exposure, releaseDay + 1) + allowedDays.run.first;
  };
  return seen.unfixedDays
    .filter((one) => one.day === today - 1 && one.exposure.machine === machine && isOldEnough(one))
    .map(({ exposure }) => exposure);
}

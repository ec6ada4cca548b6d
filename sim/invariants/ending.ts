/** Checks that a finished run reports everything that is down, because nobody would otherwise look for it. */
import { splitIntoRuns, type RunHistory, type TimedJournalEvent } from './history.ts';
import type { RunEventPayload } from '../../src/model/run/event.ts';
import { listReportedAsDamaged } from './reported-damage.ts';

/** A run cannot notice a failure that happens this shortly before its end. */
const detectionDelayMs = 60_000;

export function checkOutagesReported(history: RunHistory): string | undefined {
  for (const run of splitIntoRuns(history.journal))
    for (const [index, entry] of run.entries()) {
      if (entry.event.type !== 'run.finished') continue;
      const what = findUnreportedOutage(history, entry, run.slice(0, index), entry.event);
      if (what !== undefined) return `${what}, but the final report does not mention it`;
    }
  return undefined;
}

/** The last known state of a node or guest, and how long it had lasted when the run ended. */
interface LastState {
  readonly isDown: boolean;
  readonly forMs: number;
}

function findUnreportedOutage(
  { world }: RunHistory,
  end: TimedJournalEvent,
  before: readonly TimedJournalEvent[],
  { left, after }: RunEventPayload<'run.finished'>,
): string | undefined {
  const patched = before.flatMap(({ event }) =>
    event.type === 'node.done' && (event.packages > 0 || event.rebooted) ? [event.machine] : [],
  );
  const ours = new Set(
    before.flatMap(({ event }) => {
      if (event.type === 'guest.leaving') return [event.vmid];
      return event.type === 'plan.made' ? event.plan.nodePlans.flatMap(({ guests }) => guests.map(({ vmid }) => vmid)) : [];
    }),
  );
  const powers = new Map<string, LastState>();
  const states = new Map<number, LastState>();
  // The state also changes while another run passes this one, and the facts of that time are hidden.
  for (const { event, atMs } of world.log.entries.slice(0, end.at)) {
    const forMs = end.atMs - atMs;
    if (event.type === 'node.up' || event.type === 'node.down') powers.set(event.node, { isDown: event.type === 'node.down', forMs });
    // A guest that the operator stopped need not be reported.
    if (event.type === 'guest.runs' || event.type === 'guest.stopped')
      states.set(event.vmid, { isDown: event.type === 'guest.stopped' && event.cause !== 'operator', forMs });
  }
  const isDown = (last: LastState | undefined): boolean => last?.isDown === true && last.forMs > detectionDelayMs;
  const damaged = listReportedAsDamaged([...before, end]);
  for (const name of patched) if (isDown(powers.get(name)) && !damaged.includes(name)) return `${name} is down`;
  for (const vmid of ours) {
    const { title, node } = world.guests.find(vmid) ?? {};
    if (title === undefined || !isDown(states.get(vmid))) continue;
    const isReported =
      damaged.some((subject) => subject.startsWith(`${title} (`)) ||
      after?.displacedGuests.some((guest) => guest.vmid === vmid && guest.stopped === true) === true ||
      // Reporting the node as unreachable covers all its guests.
      after?.unreachableNodes?.some((silent) => silent.node === node) === true ||
      // These two fields are free text, in which the guest must be named.
      left.some((text) => String(text).startsWith(`${title} `) && /\b(stopped|down|not running)\b/.test(String(text))) ||
      new RegExp(`${title}(?!\\d)`).test(after?.uncheckedReason ?? '');
    if (!isReported) return `${title} is not running`;
  }
  return undefined;
}

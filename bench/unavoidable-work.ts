/**
 * Finds the intervals of unavoidable work in a run: apt, migrations and boots. They come from the simulator's event log, which is
 * independent of proxroll. All other time is either spent waiting for daemons (the HA manager, pvestatd) or is proxroll's overhead.
 */
import type { JournalEntry } from '../src/model/run/event.ts';
import type { World } from '../sim/world/world.ts';
import { findIntervalGaps, type TimeInterval } from './intervals.ts';
import type { SimulatedRun } from './simulated-run.ts';

/** Returns the intervals of package work, migrations and boots. A boot lasts from the reboot request until the node rejoins. */
export function findUnavoidableWorkIntervals(world: World): readonly TimeInterval[] {
  const { entries } = world.log;
  return entries.flatMap(({ event, atMs }, at) => {
    const ends = getEndEventPredicate(event);
    if (ends === undefined) return [];
    const end = entries.slice(at + 1).find((later) => ends(later.event));
    return end === undefined ? [] : [{ fromMs: atMs, toMs: end.atMs }];
  });
}

type WorldEvent = World['log']['entries'][number]['event'];

/** Returns a predicate for the event that ends the work which this event starts, or undefined if it starts none. */
function getEndEventPredicate(event: WorldEvent): ((later: WorldEvent) => boolean) | undefined {
  switch (event.type) {
    case 'apt.started':
      return (later) => later.type === 'apt.ended' && later.node === event.node && later.what === event.what;
    case 'migration.started':
      return (later) =>
        'vmid' in later && later.vmid === event.vmid && ['guest.runs', 'guest.moved', 'migration.failed'].includes(later.type);
    case 'node.asked-to-reboot':
      return (later) => later.type === 'node.rejoined' && later.node === event.node;
    default:
      return undefined;
  }
}

/**
 * Returns the waits that Proxmox VE imposes on any tool:
 * - from an HA maintenance request until the manager confirms it, and then until its next round, in which it starts to move services;
 * - while the manager reports a service as moving, which lasts until the round after its arrival and blocks the next node;
 * - from the moment a rebooted node rejoins until its first metrics are broadcast.
 */
export function findClusterWaitIntervals({
  world,
  calls,
  haMoves,
}: Pick<SimulatedRun, 'world' | 'calls' | 'haMoves'>): readonly TimeInterval[] {
  const { entries } = world.log;
  const requests = calls.flatMap(({ atMs, commands }) => {
    const [program, command, , verb, node] = commands[0]?.argv ?? [];
    return program === 'ha-manager' && command === 'crm-command' ? [{ atMs, node, on: verb === 'enable' }] : [];
  });
  const maintenance = requests.flatMap(({ atMs, node, on }) => {
    const seen = entries.find(
      (fact) => fact.atMs >= atMs && fact.event.type === 'ha.maintenance' && fact.event.node === node && fact.event.on === on,
    );
    // The manager reads its queue once per round, even if the request does not change the node's state.
    return [{ fromMs: atMs, toMs: Math.max(seen?.atMs ?? 0, atMs + world.latencies.haAcceptMs) }];
  });
  const rounds = entries.flatMap(({ event, atMs }) => {
    const next = event.type === 'ha.maintenance' ? haMoves.find(({ fromMs }) => fromMs >= atMs) : undefined;
    return next !== undefined && next.fromMs - atMs <= world.latencies.haTickMs ? [{ fromMs: atMs, toMs: next.fromMs }] : [];
  });
  const broadcasts = entries.flatMap(({ event, atMs }) =>
    event.type === 'node.rejoined' ? [{ fromMs: atMs, toMs: atMs + world.latencies.firstMetricsMs }] : [],
  );
  return [...maintenance, ...rounds, ...haMoves, ...broadcasts];
}

/** Returns the interval from the journal's first event to its last. */
export function getJournalTimeSpan(journal: readonly JournalEntry[]): TimeInterval {
  return { fromMs: journal[0]?.at ?? 0, toMs: journal.at(-1)?.at ?? 0 };
}

/** Sums the time outside `work` by step kind, largest first. `discovery` is the time between steps. */
export function sumOverheadByStepKind(
  journal: readonly JournalEntry[],
  work: readonly TimeInterval[],
): readonly (readonly [kind: string, ms: number])[] {
  const sums = new Map<string, number>();
  for (const gap of findIntervalGaps(work, getJournalTimeSpan(journal)))
    for (const { kind, fromMs, toMs } of splitJournalByStep(journal)) {
      const ms = Math.min(toMs, gap.toMs) - Math.max(fromMs, gap.fromMs);
      if (ms > 0) sums.set(kind, (sums.get(kind) ?? 0) + ms);
    }
  return [...sums].sort((a, b) => b[1] - a[1]);
}

/** Splits the journal into consecutive intervals, each labelled with the step in progress. Of parallel steps, the earliest one counts. */
function splitJournalByStep(journal: readonly JournalEntry[]): readonly (TimeInterval & { readonly kind: string })[] {
  const inProgress: string[] = [];
  return journal.slice(0, -1).map(({ event, at }, index) => {
    if (event.type === 'step.started') inProgress.push(event.step);
    if (event.type === 'step.done' && inProgress.includes(event.step)) inProgress.splice(inProgress.indexOf(event.step), 1);
    return { kind: inProgress[0]?.split('/')[2] ?? 'discovery', fromMs: at, toMs: journal[index + 1]?.at ?? at };
  });
}

/** Checks that everything a successful run restarted is responding again. */
import { splitIntoRuns, wasShutDownByOperator, type RunHistory } from './history.ts';
import { findStopsByOperator } from './operator-stops.ts';
import { listStartedContainers } from './stopped-containers.ts';

/** A run cannot notice a failure that happens this shortly before its end. */
const detectionDelayMs = 60_000;

/** A guest that had not finished an earlier boot did not answer before the run restarted it either. */
function wasBootingWhenProbed(vmid: number, bootMs: number, { facts, journal }: Pick<RunHistory, 'facts' | 'journal'>): boolean {
  const probed = journal.find(({ event }) => event.type === 'guests.probed' && event.guests.some((guest) => guest.vmid === vmid));
  if (probed === undefined) return false;
  return facts
    .slice(0, probed.at)
    .some(({ event, atMs }) => event.type === 'guest.runs' && event.vmid === vmid && probed.atMs - atMs < bootMs + detectionDelayMs);
}

export function checkRestartedGuestsRespond({ facts, journal, world }: RunHistory): string | undefined {
  const run = splitIntoRuns(journal).find((entries) => entries.some(({ event }) => event.type === 'run.finished')) ?? [];
  const end = run.find(({ event }) => event.type === 'run.finished');
  const hasFailure = run.some(({ event }) => event.type === 'node.done' && event.failed === true);
  if (end?.event.type !== 'run.finished' || hasFailure || end.event.unhealthy !== undefined) return undefined;
  /** These maps hold the time since which each machine has been down, and the time at which each guest last started. */
  const downSinceMs = new Map<string, number>();
  const startedAtMs = new Map<number, number>();
  const restarted = new Set<string>();
  const stopsByOperator = findStopsByOperator({ facts, journal, world });
  for (const { event, atMs, index } of facts.slice(run[0]?.at, end.at)) {
    if (event.type === 'node.asked-to-reboot' && !wasShutDownByOperator(facts, event.node, index)) restarted.add(event.node);
    if (event.type === 'guest.stopped' && ['shutdown', 'restart', 'restart-migration'].includes(event.cause) && !stopsByOperator.has(index))
      restarted.add(event.title);
    if (event.type === 'guest.runs' && event.how === 'started') startedAtMs.set(event.vmid, atMs);
  }
  // The state also changes while another run passes this one, and the facts of that time are hidden.
  for (const { event, atMs } of world.log.entries.slice(run[0]?.at, end.at)) {
    if (event.type === 'node.down') downSinceMs.set(event.node, atMs);
    if (event.type === 'node.up') downSinceMs.delete(event.node);
    if (event.type === 'guest.stopped' && world.guests.find(event.vmid) !== undefined) downSinceMs.set(event.title, atMs);
    if (event.type === 'guest.runs') downSinceMs.delete(event.title);
  }
  for (const { title } of listStartedContainers({ journal: run, world })) restarted.delete(title);
  const down = [...restarted].find((title) => end.atMs - (downSinceMs.get(title) ?? end.atMs) > detectionDelayMs);
  if (down !== undefined) return `${down} is down, but the run reported success`;
  const booting = world.guests.all.find(({ vmid, title, spec }) => {
    const sinceMs = end.atMs - (startedAtMs.get(vmid) ?? -Infinity);
    const bootMs = spec.config?.['agent'] === undefined ? 0 : (spec.inside?.answersAfterMs ?? 0);
    return restarted.has(title) && sinceMs < bootMs && !wasBootingWhenProbed(vmid, bootMs, { facts, journal: run });
  });
  return booting === undefined ? undefined : `${booting.title} is not responding yet, but the run reported success`;
}

/**
 * Checks that a run which has damaged a guest by restarting it does not end as a plain success, and names that guest. It pauses for
 * that only while another node's turn remains.
 */
import type { RunEvent } from '../../src/model/run/event.ts';
import { damageByKind } from '../faults/restart-damage.ts';
import type { SimGuest } from '../guests/guest.ts';
import { isListedForPatching } from './configuration.ts';
import { getConfigAt, splitIntoRuns, type RunHistory } from './history.ts';
import { findStopsByOperator } from './operator-stops.ts';

/** A run cannot notice damage that shows late, and this shortly before its end. */
const detectionDelayMs = 60_000;

export function checkRestartDamageReported(history: RunHistory): string | undefined {
  const { world, journal } = history;
  const run = splitIntoRuns(journal).at(-1) ?? [];
  const misplaced = findMisplacedPause(run.map(({ event }) => event));
  if (misplaced !== undefined) return misplaced;
  const end = run.find(({ event }) => event.type === 'run.finished');
  if (end?.event.type !== 'run.finished') return undefined;
  const failed = run.flatMap(({ event }) => (event.type === 'node.done' && event.failed === true ? [event.machine] : []));
  const reported = [...failed, ...(end.event.unhealthy ?? []).map(({ subject }) => subject)];
  const stopsByOperator = findStopsByOperator(history);
  for (const guest of world.guests.all) {
    const { restartDamage, vmid, title } = guest;
    if (restartDamage === undefined || reported.some((subject) => subject.startsWith(`${title} (`))) continue;
    const { kind, atMs, isDelayed, stopIndex } = restartDamage;
    const isCausedByRun = stopIndex >= (run[0]?.at ?? 0) && !stopsByOperator.has(stopIndex);
    // proxroll may not look into a guest that the configuration does not list.
    const isListed = isListedForPatching(vmid, { world, config: getConfigAt(history, end.atMs) });
    const isVisible = kind === 'storages' || (isListed && !wasStillBooting(guest, stopIndex, history));
    if (isCausedByRun && isVisible && end.atMs - atMs > (isDelayed ? detectionDelayMs : 0) && damageByKind[kind].isPresent(guest, world))
      return `${title} ${damageByKind[kind].description} since the run restarted it, but the run does not report it as failed or unhealthy`;
  }
  return undefined;
}

function findMisplacedPause(events: readonly RunEvent[]): string | undefined {
  let planned: readonly string[] = [];
  const ended = new Set<string | undefined>();
  for (const event of events) {
    if (event.type === 'plan.made') planned = event.plan.nodePlans.map(({ node }) => node);
    if (event.type === 'node.done') ended.add(event.machine);
    if (event.type === 'step.done') ended.add(/^pve\/([^/]+)\/return$/.exec(event.step)?.[1]);
    const remaining = planned.filter((node) => !ended.has(node));
    if (event.type === 'node.done' && event.unrecoveredGuests !== undefined && remaining.length > 0)
      return `the run went on to ${remaining.join(', ')} although a guest had not recovered on ${event.machine}`;
    if (event.type === 'run.paused' && event.code === 'guest.unresponsive' && remaining.length === 0)
      return 'the run paused for a guest although no turn of a node remained';
  }
  return undefined;
}

/** Returns whether the guest had not answered since its last start when the run took it down. Nobody can know what worked in it then. */
function wasStillBooting({ vmid, spec }: SimGuest, stopIndex: number, { facts, world }: RunHistory): boolean {
  const startIndex = facts
    .slice(0, stopIndex)
    .map(({ event }) => event.type === 'guest.runs' && event.vmid === vmid)
    .lastIndexOf(true);
  const start = facts[startIndex];
  if (start === undefined) return false;
  const request = world.log.commands.find(
    (command) =>
      'vmid' in command && command.vmid === vmid && command.action !== 'backup' && command.at > startIndex && command.at <= stopIndex,
  );
  const takenDownAtMs = (request ?? facts[stopIndex])?.atMs ?? Number.POSITIVE_INFINITY;
  return takenDownAtMs - start.atMs < (spec.inside?.answersAfterMs ?? 0);
}

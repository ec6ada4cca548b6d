/** Checks guest patching: a healthy guest stays healthy, is rolled back or is reported. */
import { formatDuration } from '../../src/model/text/format.ts';
import { formatGuestTitle } from '../../src/model/guests/guest.ts';
import type { SimGuest } from '../guests/guest.ts';
import { defaultDebianServices } from '../hosts/node.ts';
import { isListedForPatching } from './configuration.ts';
import { beganTooLateToProtect, findPendingHaMoveRequest } from './ha-requests.ts';
import { findFirstViolation, type RunHistory } from './history.ts';
import { findStopsByOperator } from './operator-stops.ts';
import { separateOverlappingRuns } from './overlapping-runs.ts';
import { listReportedAsDamaged } from './reported-damage.ts';

/** A guest's final state is the work of all runs, so one that overlaps with another may be the one that reports it. */
export function checkPatchedGuestsHealthyOrReported(history: RunHistory): string | undefined {
  // What a cancelled run lists as unfinished does not count, because it says only that the guest was changed, not that it is broken.
  return separateOverlappingRuns(history)
    .map((part) => findUnreportedDamage(part, (guest) => listReportedAsDamaged([...part.journal, ...listSinceLastUpdate(guest, history)])))
    .find((found) => found !== undefined);
}

/** Another run's report says nothing about the damage of a later update. */
function listSinceLastUpdate({ inside }: SimGuest, { facts, journal }: RunHistory): RunHistory['journal'] {
  const last = facts.filter(({ event }) => event.type === 'package.changed' && event.node === inside?.name).at(-1)?.index ?? -1;
  return journal.filter(({ at }) => at > last);
}

function findUnreportedDamage(
  { world, facts, journal, finished, config }: RunHistory,
  listReported: (guest: SimGuest) => readonly string[],
): string | undefined {
  if (!finished && !journal.some(({ event }) => event.type === 'run.abandoned')) return undefined;
  for (const guest of world.guests.all) {
    const isNamed = isListedForPatching(guest.vmid, { world, config });
    // The guest's turn is not responsible for later events, such as a power failure of its node.
    const over = journal.find(({ event }) => event.type === 'node.done' && event.machine === formatGuestTitle(guest))?.at ?? facts.length;
    const isStartedLater = facts
      .slice(over)
      .some(({ event }) => event.type === 'guest.runs' && event.vmid === guest.vmid && event.how === 'started');
    const what = isNamed && !isStartedLater ? findLostService(guest) : undefined;
    const isIntended = config.unattended_upgrades === 'remove' && what === 'runs without unattended-upgrades.service';
    if (what !== undefined && !isIntended && !listReported(guest).includes(formatGuestTitle(guest)))
      return `${formatGuestTitle(guest)} ${what}, but the run does not report it`;
  }
  return undefined;
}

function findLostService({ inside, up, hangs, spec }: SimGuest): string | undefined {
  if (inside === undefined || !up) return undefined;
  if (hangs) return 'hangs';
  const absent = [...defaultDebianServices, ...(spec.inside?.services ?? [])].filter((name) => !inside.services.includes(name));
  return absent.length === 0 ? undefined : `runs without ${absent.join(', ')}`;
}

/**
 * Checks that the run waits for backups and file writes. Interruptions by faults, by an operator or with `--accept` do not count, nor does work that began
 * when the HA manager could no longer be kept from restarting its server.
 */
export function checkNoClientWorkInterrupted({ facts, journal, world, processes }: RunHistory): string | undefined {
  const stopsByOperator = findStopsByOperator({ facts, journal, world });
  const isExcused = (machine: string, beganAtMs: number | undefined, index: number): boolean => {
    // A guest's stop is logged right after the work that it interrupts.
    const next = facts.slice(index).find(({ event }) => event.type !== 'cut-off');
    if (next?.event.type !== 'guest.stopped' || world.guests.find(next.event.vmid)?.inside?.name !== machine) return false;
    const id = `${next.event.vmid}/clients`;
    const isAccepted = journal.some(({ event }) => 'accepted' in event && event.accepted?.some((finding) => finding.id === id) === true);
    if (isAccepted || stopsByOperator.has(next.index)) return true;
    const request = next.event.cause === 'restart-migration' ? findPendingHaMoveRequest(facts, next.event.vmid, index) : undefined;
    return request !== undefined && beganAtMs !== undefined && beganTooLateToProtect(beganAtMs, request, { world, processes });
  };
  return findFirstViolation(facts, 'cut-off', ({ machine, what, why, beganAtMs }, index) =>
    /asked to (restart|shut down)|was stopped(?! by hand)|its node went down|restart migration/.test(why) &&
    !isExcused(machine, beganAtMs, index)
      ? `${what} was interrupted on ${machine}`
      : undefined,
  );
}

/** Returns true if the fact at this index belongs to a run of `proxroll rollback` for the guest. */
export function isRequestedRollback({ journal }: RunHistory, vmid: number, index: number): boolean {
  const began = journal.filter(({ event, at }) => event.type === 'run.began' && at <= index).at(-1)?.event;
  return began?.type === 'run.began' && began.trigger !== 'timer' && began.guestRollback?.guest.vmid === vmid;
}

/** Checks that no healthy guest is rolled back, because a rollback discards everything written since the snapshot. */
export function checkNoNeedlessRollback(history: RunHistory): string | undefined {
  return findFirstViolation(history.facts, 'guest.went-back', ({ title, vmid, wasWell }, index) =>
    wasWell && !isRequestedRollback(history, vmid, index) ? `${title} was rolled back to its snapshot although it was healthy` : undefined,
  );
}

/** The limit is thirty minutes, plus one for the command to reach the node. */
const maxLostMs = 31 * 60_000;

/** Checks that no rollback discards more than the allowed amount of data, whatever the wall clock says. */
export function checkNoStaleRollback(history: RunHistory): string | undefined {
  return findFirstViolation(history.facts, 'guest.went-back', ({ title, vmid, lostMs }, index) =>
    lostMs > maxLostMs && !isRequestedRollback(history, vmid, index)
      ? `${title} lost ${formatDuration(lostMs)} of data in a rollback`
      : undefined,
  );
}

/** What patching may do to guests: one that was well is well afterwards, or was undone, or is named; and somebody always answers names. */
import { isGuestConfiguredForPatching } from '../../src/config/machine-settings.ts';
import { formatDuration } from '../../src/model/text/format.ts';
import { formatGuestTitle } from '../../src/model/guests/guest.ts';
import type { SimGuest } from '../guests/guest.ts';
import { defaultDebianServices } from '../hosts/node.ts';
import { listServicePorts } from '../services/service-ports.ts';
import { findFirstViolation, type RunHistory } from './history.ts';

export function checkPatchedGuestsHealthyOrReported({ world, facts, journal, finished, config }: RunHistory): string | undefined {
  if (!finished) return undefined;
  const told = journal.flatMap(({ event }) => {
    if (event.type === 'warned') return [`${event.subject}: ${event.what}`];
    return event.type === 'node.done'
      ? event.left.map((text) => `${event.node}: ${text}`)
      : event.type === 'run.finished'
        ? event.left
        : [];
  });
  for (const guest of world.guests.all) {
    const isNamed = isGuestConfiguredForPatching(config, guest);
    // What becomes of it later, as when its node loses power, its turn cannot know.
    const over = journal.find(({ event }) => event.type === 'node.done' && event.node === formatGuestTitle(guest))?.at ?? facts.length;
    const isStartedLater = facts
      .slice(over)
      .some(({ event }) => event.type === 'guest.runs' && event.vmid === guest.vmid && event.how === 'started');
    const what = isNamed && !isStartedLater ? findLostService(guest) : undefined;
    const isMeant = config.unattended_upgrades === 'remove' && what === 'runs without unattended-upgrades.service';
    if (what !== undefined && !isMeant && !told.some((text) => text.startsWith(`${formatGuestTitle(guest)}: `)))
      return `${formatGuestTitle(guest)} ${what}, and nobody says so`;
  }
  return undefined;
}

function findLostService({ inside, up, hangs, spec }: SimGuest): string | undefined {
  if (inside === undefined || !up) return undefined;
  if (hangs) return 'hangs';
  const gone = [...defaultDebianServices, ...(spec.inside?.services ?? [])].filter((name) => !inside.services.includes(name));
  return gone.length === 0 ? undefined : `runs without ${gone.join(', ')}`;
}

/** Their clients ask the other one. */
export function checkDnsStaysAvailable({ world, journal }: RunHistory): string | undefined {
  const servers = new Set(
    world.guests.all
      .filter(({ spec }) => listServicePorts({ services: spec.inside?.services ?? [] }).includes(53))
      .map((guest) => formatGuestTitle(guest)),
  );
  const atWork = new Set<string>();
  for (const { event } of journal) {
    if (event.type === 'node.done') atWork.delete(event.node);
    const machine = event.type === 'steps.planned' ? /^turn:(.*)$/.exec(event.wave)?.[1] : undefined;
    if (machine === undefined || !servers.has(machine)) continue;
    atWork.add(machine);
    if (atWork.size > 1) return `${[...atWork].join(' and ')} are patched at the same time, and both serve names`;
  }
  return undefined;
}

/** Backups and writers are waited for. Faults of the machine itself and what a person does do not count. */
export function checkNoClientWorkInterrupted({ facts }: RunHistory): string | undefined {
  return findFirstViolation(facts, 'cut-off', ({ machine, what, why }) =>
    /asked to (restart|shut down)|was stopped(?! by hand)|its node went down|restart migration/.test(why)
      ? `${what} was cut off on ${machine}`
      : undefined,
  );
}

/** What was written since the snapshot is lost with it: whoever orders that needs a reason in the machine. What a person orders is theirs. */
export function checkNoNeedlessRollback({ facts }: RunHistory): string | undefined {
  return findFirstViolation(facts, 'guest.went-back', ({ title, wasWell }) =>
    wasWell ? `${title} was healthy and went back to its snapshot` : undefined,
  );
}

/** Thirty minutes, and one more for the order to reach the node. */
const maxLostMs = 31 * 60_000;

/** A run measures the age of a snapshot by its wall clock, so it cannot know by how much that was set back. */
export function checkNoStaleRollback({ facts, journal }: RunHistory): string | undefined {
  const offsets = journal.map(({ wallMs, atMs }) => wallMs - atMs);
  const setBackMs = offsets.reduce((sum, offset, index) => sum + Math.max(0, (offsets[index - 1] ?? offset) - offset), 0);
  return findFirstViolation(facts, 'guest.went-back', ({ title, lostMs }) =>
    lostMs > maxLostMs + setBackMs ? `${title} was rolled back over ${formatDuration(lostMs)} of its data` : undefined,
  );
}

/** Checks that a run starts a stopped container only where that is allowed and safe, and stops it again. */
import type { SimGuest } from '../guests/guest.ts';
import { startsIfStopped } from './configuration.ts';
import type { RunHistory } from './history.ts';

/** Lists the guests that a run has announced to start for their updates. */
export function listStartedContainers({ journal, world }: Pick<RunHistory, 'journal' | 'world'>): readonly SimGuest[] {
  const vmids = journal.flatMap(({ event }) =>
    event.type === 'change.made' && event.change.kind === 'guest-started' ? (event.change.back.guest?.vmid ?? []) : [],
  );
  return world.guests.all.filter(({ vmid }) => vmids.includes(vmid));
}

export function checkStoppedContainers(history: RunHistory): string | undefined {
  for (const guest of listStartedContainers(history)) {
    const obstacle = findObstacle(guest, history);
    if (obstacle !== undefined) return `${guest.title} was started although ${obstacle}`;
    const end = history.journal.at(-1)?.event;
    const listed = end?.type === 'run.finished' ? end.left : end?.type === 'run.abandoned' ? end.outstanding : undefined;
    if (guest.up && listed?.every((text) => !String(text).includes(`pct shutdown ${guest.vmid}`)) === true)
      return `${guest.title} is still running, and the run does not say so`;
  }
  return undefined;
}

function findObstacle(guest: SimGuest, history: RunHistory): string | undefined {
  const { vmid, kind, spec } = guest;
  if (kind !== 'lxc' || spec.template === true || !startsIfStopped(vmid, history)) return 'no entry allows that';
  if (spec.ha !== undefined || spec.lock !== undefined) return 'it is locked or managed by HA';
  const listAddresses = (one: SimGuest): readonly string[] => one.spec.config?.['net0']?.match(/hwaddr=[^,]+|ip=\d[^/]+/g) ?? [];
  const running = new Set(history.world.guests.all.filter((one) => (one.spec.status ?? 'running') === 'running').map((one) => one.vmid));
  for (const { event } of history.facts) {
    if (event.type === 'guest.stopped') running.delete(event.vmid);
    if (event.type !== 'guest.runs') continue;
    const twin = history.world.guests.all.find(
      (other) =>
        event.vmid === vmid &&
        other !== guest &&
        running.has(other.vmid) &&
        listAddresses(other).some((one) => listAddresses(guest).includes(one)),
    );
    if (twin !== undefined) return `${twin.title} has the same address`;
    running.add(event.vmid);
  }
  return undefined;
}

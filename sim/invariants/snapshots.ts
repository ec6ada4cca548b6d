/** Checks that a run which has ended has removed or named each of its snapshots, and each lock that one of them has left. */
import { formatGuestTitle } from '../../src/model/guests/guest.ts';
import type { RunHistory } from './history.ts';

export function checkSnapshotLeftoversReported({ world, journal }: RunHistory): string | undefined {
  const events = journal.map(({ event }) => event);
  const last = events.at(-1);
  if (last?.type !== 'run.finished' && last?.type !== 'run.abandoned') return undefined;
  const names = events.flatMap((event) => (event.type === 'run.began' ? [`proxroll-${event.run}`] : []));
  const reports = events.flatMap((event) => {
    if (event.type === 'warned') return event.advice === '' ? [] : [{ node: event.subject, left: [event.headline, event.advice] }];
    if (event.type === 'run.abandoned') return event.unfinished ?? [];
    return event.type === 'node.done' ? [event] : [];
  });
  for (const guest of world.guests.all) {
    const title = formatGuestTitle(guest);
    const reported = reports.flatMap(({ node, left }) => (node === title || node === guest.spec.name ? left : [])).join('\n');
    const kept = names.find((name) => guest.snapshots.includes(name) && !reported.includes(name));
    if (kept !== undefined) return `${title} keeps the snapshot ${kept}, but the run does not say so`;
    if (names.some((name) => name === guest.lockedForSnapshot) && !reported.includes(`unlock ${guest.vmid}`))
      return `${title} stays locked (${guest.lock ?? ''}), but the run does not say how to unlock it`;
  }
  return undefined;
}

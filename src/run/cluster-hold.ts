/** Reads the file that keeps the timer from starting anything. */
import type { At } from '../clients/at.ts';
import { holdQuery } from '../clients/host.ts';
import { attempt } from '../clients/query.ts';
import type { Trigger } from '../gates/admission.ts';
import { clusterHoldPath, holdOf, type ClusterHold } from '../model/hold.ts';
import type { Clock } from '../ports/clock.ts';
import type { Site } from './site.ts';

/** A file that cannot be read holds as well. */
export async function clusterHold(own: At, clock: Pick<Clock, 'now'>): Promise<ClusterHold | undefined> {
  const files = await attempt(own, holdQuery([clusterHoldPath]));
  const hold = files.known ? holdOf(files.value, clock.now()) : { path: clusterHoldPath, text: `it cannot be read: ${files.why}` };
  return hold === 'none' ? undefined : { known: true, ...hold };
}

/** The hold concerns only the timer, so no other start pays for reading it. */
export async function readHoldFor(trigger: Trigger, { ports: { shell, clock } }: Site): Promise<ClusterHold | undefined> {
  return trigger.kind === 'timer' ? clusterHold({ shell, host: { name: 'this node', own: true } }, clock) : undefined;
}

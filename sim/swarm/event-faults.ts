/**
 * Random faults that follow an event of the run. A run is active for only a few minutes of the two hours with faults, and each of its
 * waits for even less, so faults at random times would rarely meet a wait.
 */
import { z } from 'zod';
import type { RunEvent } from '../../src/model/run/event.ts';
import type { FaultContext } from '../faults/fault.ts';
import type { RandomStream, SeededRandom } from '../runtime/random.ts';
import { allFaultKinds, injectRandomFault } from './fault-draws.ts';

const kindsSchema = z.array(z.enum(allFaultKinds as [string, ...string[]])).optional();

/** The enabled kinds of fault for each occasion: a step starts, the run warns (as it does in a long wait), or the run pauses. */
export const eventFaultsSchema = z.strictObject({ step: kindsSchema, warning: kindsSchema, pause: kindsSchema });
export type EventFaults = z.infer<typeof eventFaultsSchema>;
type Occasion = keyof EventFaults;

interface OccasionOdds {
  /** The probability that an enabled kind follows one such event. */
  readonly chance: number;
  readonly maxDelayMs: number;
  /** The share of seeds that enable each kind. */
  readonly shareByKind: Readonly<Record<string, number>>;
}

/** A typical run has about forty steps and a few warnings. Cancellations are rare, because they leave the rest of the run untested. */
const oddsByOccasion: Readonly<Record<Occasion, OccasionOdds>> = {
  step: {
    chance: 0.05,
    maxDelayMs: 20_000,
    shareByKind: {
      cancel: 0.1,
      pause: 0.15,
      'power cycle': 0.1,
      'second run': 0.05,
      'guest started': 0.15,
      'guest stopped': 0.05,
      'lists refreshed': 0.2,
      'long backup': 0.3,
      'client work': 0.7,
      alert: 0.7,
      'alertmanager down': 0.2,
      'repository moves': 0.1,
      'guest repository moves': 0.3,
    },
  },
  warning: { chance: 0.4, maxDelayMs: 60_000, shareByKind: { cancel: 0.15, pause: 0.15, alert: 0.3, 'client work': 0.3 } },
  pause: {
    chance: 0.5,
    maxDelayMs: 600_000,
    shareByKind: { cancel: 0.05, timer: 0.2, 'repository moves': 0.4, 'guest repository moves': 0.4 },
  },
};
const occasions = Object.keys(oddsByOccasion) as readonly Occasion[];

export function drawEventFaults(random: SeededRandom): EventFaults {
  return Object.fromEntries(
    occasions.map((occasion) => [
      occasion,
      Object.entries(oddsByOccasion[occasion].shareByKind).flatMap(([kind, share]) =>
        random.stream(`swarm ${kind} after ${occasion}`).chance(share) ? [kind] : [],
      ),
    ]),
  );
}

export function formatEventFaults(faults: EventFaults): string {
  return occasions
    .map((occasion) => ((faults[occasion] ?? []).length === 0 ? '' : `; after a ${occasion}: ${faults[occasion]?.join(', ') ?? ''}`))
    .join('');
}

const occasionByEventType: Readonly<Partial<Record<RunEvent['type'], Occasion>>> = {
  'step.started': 'step',
  warned: 'warning',
  'run.paused': 'pause',
};

/** Returns a listener that injects the faults until `isOver` returns true. */
export function createEventFaultListener(
  faults: EventFaults,
  stream: RandomStream,
  isOver: () => boolean,
): (event: RunEvent, context: FaultContext) => void {
  let activeNode: string | undefined;
  return (event, context) => {
    const { world } = context;
    if (event.type === 'step.started') activeNode = world.findNode(event.step.split('/')[1] ?? '')?.name;
    const occasion = occasionByEventType[event.type];
    if (occasion === undefined) return;
    const { chance, maxDelayMs } = oddsByOccasion[occasion];
    const node = activeNode;
    for (const kind of (faults[occasion] ?? []).filter(() => stream.chance(chance)))
      // Squaring favours short delays, because most steps and waits are short.
      world.timers.after(1 + Math.floor(maxDelayMs * stream.next() ** 2), () => {
        if (!isOver()) injectRandomFault(kind, context, stream, node);
      });
  };
}

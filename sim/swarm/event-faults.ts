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

/**
 * The enabled kinds of fault for each occasion: a step starts, the run warns (as it does in a long wait), the run pauses, or a rollback
 * begins to take over from it.
 */
export const eventFaultsSchema = z.strictObject({ step: kindsSchema, warning: kindsSchema, pause: kindsSchema, handover: kindsSchema });
export type EventFaults = z.infer<typeof eventFaultsSchema>;
type Occasion = keyof EventFaults;

interface FaultOdds {
  /** The share of seeds that enable this kind. */
  readonly share: number;
  /** The probability that it then follows one event. */
  readonly chance: number;
}

const maxDelayMsByOccasion: Readonly<Record<Occasion, number>> = { step: 20_000, warning: 45_000, pause: 600_000, handover: 20_000 };

/**
 * A typical run has about forty steps, and waits only if something is in its way. Most faults after a step therefore create an obstacle,
 * and the requests follow the warning about it. Cancellations after a step are rare, because they leave the rest of the run untested.
 */
const oddsByOccasion: Readonly<Record<Occasion, Readonly<Record<string, FaultOdds>>>> = {
  step: {
    cancel: { share: 0.1, chance: 0.03 },
    pause: { share: 0.15, chance: 0.05 },
    'power cycle': { share: 0.3, chance: 0.06 },
    'ceph rebalances': { share: 0.4, chance: 0.1 },
    'long backup': { share: 0.3, chance: 0.05 },
    'client work': { share: 0.8, chance: 0.12 },
    alert: { share: 0.7, chance: 0.05 },
    'alertmanager down': { share: 0.2, chance: 0.05 },
    'second run': { share: 0.05, chance: 0.05 },
    'guest started': { share: 0.15, chance: 0.05 },
    'guest stopped': { share: 0.05, chance: 0.05 },
    'lists refreshed': { share: 0.2, chance: 0.05 },
    'repository moves': { share: 0.1, chance: 0.05 },
    'guest repository moves': { share: 0.3, chance: 0.05 },
    'version rejected': { share: 0.25, chance: 0.15 },
    'manual shutdown': { share: 0.05, chance: 0.05 },
    'manual maintenance': { share: 0.05, chance: 0.05 },
    'manual reboot': { share: 0.05, chance: 0.05 },
    'patched node gets worse': { share: 0.2, chance: 0.15 },
    'maintenance ended': { share: 0.1, chance: 0.08 },
  },
  warning: {
    cancel: { share: 0.3, chance: 0.5 },
    pause: { share: 0.2, chance: 0.5 },
    alert: { share: 0.3, chance: 0.4 },
    'client work': { share: 0.3, chance: 0.4 },
  },
  pause: {
    cancel: { share: 0.05, chance: 0.5 },
    timer: { share: 0.2, chance: 0.5 },
    'repository moves': { share: 0.6, chance: 0.8 },
    'guest repository moves': { share: 0.4, chance: 0.5 },
    'version rejected': { share: 0.2, chance: 0.6 },
  },
  handover: {
    cancel: { share: 0.25, chance: 0.9 },
    pause: { share: 0.3, chance: 0.7 },
    kill: { share: 0.3, chance: 0.7 },
    'power cycle': { share: 0.2, chance: 0.7 },
  },
};
/** A scenario file may name any kind for any occasion. */
const defaultChance = 0.05;
const occasions = Object.keys(oddsByOccasion) as readonly Occasion[];

export function drawEventFaults(random: SeededRandom): EventFaults {
  return Object.fromEntries(
    occasions.map((occasion) => [
      occasion,
      Object.entries(oddsByOccasion[occasion]).flatMap(([kind, { share }]) =>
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

/** Faults matter most while a machine is upgraded or restarted, and least while the run only prepares. */
function getStepWeight(id: string): number {
  if (/\/(refresh|fetch)$/.test(id)) return 0.2;
  return /\/(upgrade|reboot|restart[^/]*)$/.test(id) ? 5 : 0.5;
}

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
    const occasion = event.type === 'run.resumed' && event.handover !== undefined ? 'handover' : occasionByEventType[event.type];
    if (occasion === undefined) return;
    const maxDelayMs = maxDelayMsByOccasion[occasion];
    const node = occasion === 'handover' ? context.agent.ownNode : activeNode;
    const weight = event.type === 'step.started' ? getStepWeight(event.step) : 1;
    for (const kind of (faults[occasion] ?? []).filter((name) =>
      stream.chance(weight * (oddsByOccasion[occasion][name]?.chance ?? defaultChance)),
    ))
      // Squaring favours short delays, because most steps and waits are short.
      world.timers.after(1 + Math.floor(maxDelayMs * stream.next() ** 2), () => {
        if (!isOver()) injectRandomFault(kind, context, stream, node);
      });
  };
}

/**
 * Every single fault at each step it can hit. A rehearsal of the whole run would spend its time before the fault, so each begins
 * where the turn of the node begins, on a smaller twin, and ends with a look whether the next turn could begin.
 */
import type { Config } from '../../src/config/schema.ts';
import type { RunEvent } from '../../src/model/run/event.ts';
import type { Plan, NodePlan } from '../../src/model/plan/plan.ts';
import type { FaultOutcome, RehearsalProgress, SingleFaultResults } from '../../src/model/run/rehearsal.ts';
import type { StepId } from '../../src/model/plan/step.ts';
import { pluralize } from '../../src/model/text/format.ts';
import { CallReplayCache } from '../runtime/replay-cache.ts';
import { InvalidFaultError, parseFailOption, type RequestedFault, type FaultTargets } from './fail-option.ts';
import { simulateRun, type SimulatedRunOptions } from './simulated-run.ts';
import type { Scenario } from '../scenario/scenario.ts';
import type { WorldSpec } from '../world/spec.ts';
import { planSimulatedCluster } from './compare-plans.ts';
import { sampleWorldGuests, type GuestKindSample, type SampledWorld } from './sample-guests.ts';
import { listGuestFaultsToTry, listNodeFaultsToTry, type FaultToTry, type FaultPeerNodes } from './turn-faults.ts';
import { captureWorldSpec } from '../world/capture-spec.ts';
import type { World } from '../world/world.ts';

/** The world as each node's turn began, and who ran where as each step did, told by the rehearsal without faults. */
export class TurnStateRecorder {
  readonly byNode = new Map<string, WorldSpec>();
  readonly #running = new Map<StepId, ReadonlyMap<string, readonly string[]>>();

  readonly listen = (event: RunEvent, world: World): void => {
    if (event.type === 'step.started' && !this.#running.has(event.step))
      this.#running.set(event.step, new Map(world.nodes.map(({ name }) => [name, world.guests.upOn(name).map((guest) => guest.title)])));
    const node = event.type === 'steps.planned' ? /^before:(.+)$/.exec(event.wave)?.[1] : undefined;
    if (node !== undefined && !this.byNode.has(node)) this.byNode.set(node, captureWorldSpec(world));
  };

  /** Titles of the guests that ran on these nodes as the step began; nothing for a step that the run did not come to. */
  runningOn(nodes: readonly string[], step: StepId): readonly string[] | undefined {
    const running = this.#running.get(step);
    return running === undefined ? undefined : nodes.flatMap((node) => running.get(node) ?? []);
  }
}

type TurnOptions = Pick<SimulatedRunOptions, 'version' | 'startMs' | 'seed'>;

/** More rehearsals than this keep a person waiting; then nodes that are alike stand for each other, and so do guests. */
const maxRehearsals = 100;

/**
 * @param scenario the twin without faults
 * @param plan what was planned for it, in its order
 * @param worlds from the rehearsal without faults
 * @param onPart told before each one
 */
export async function rehearseEverySingleFault(
  scenario: Scenario,
  config: Config,
  plan: Plan,
  worlds: TurnStateRecorder,
  options: TurnOptions,
  onPart: (part: RehearsalProgress) => void,
): Promise<SingleFaultResults> {
  const turns = plan.tracks.flatMap((track, index): readonly Turn[] => {
    const world = worlds.byNode.get(track.node);
    if (world === undefined) return [];
    const sample = sampleWorldGuests(world, config, track.node);
    const own = track.node === scenario.ownNode;
    const kinds = track.drained ? sample.kinds.filter((kind) => kind.node === track.node) : [];
    const next = plan.tracks[index + 1]?.node;
    return [
      {
        track,
        sample,
        kinds,
        nodeFaults: listNodeFaultsToTry(track, own, choosePeers(track.node, scenario.ownNode, world)),
        ...(next === undefined ? {} : { next }),
      },
    ];
  });
  const rehearsals = turns.reduce(
    (sum, turn) => sum + turn.nodeFaults.length + turn.kinds.flatMap((kind) => listGuestFaultsToTry(kind, turn.track)).length,
    0,
  );
  const chosen =
    rehearsals > maxRehearsals
      ? selectRepresentativeTurns(turns, scenario.ownNode)
      : turns.map((turn): SelectedTurn => ({ turn, nodes: [turn.track.node], kinds: turn.kinds }));
  const all = chosen.reduce((sum, one) => sum + listTurnFaults(one).length, 0);
  let done = 0;
  const onFault = () => {
    onPart({ of: 'faults', done, all, share: done / all });
    done++;
  };
  const outcomes: FaultOutcome[] = [];
  for (const one of chosen) outcomes.push(...(await rehearseTurn(one, scenario, worlds, options, onFault)));
  const unreached = plan.tracks.map((track) => track.node).filter((node) => !worlds.byNode.has(node));
  return { outcomes, sampled: [...describeRepresentativeNodes(chosen), ...describeGuestKinds(chosen)], unreached };
}

interface Turn {
  readonly track: NodePlan;
  readonly sample: SampledWorld;
  /** Of the guests that leave this node. */
  readonly kinds: readonly GuestKindSample[];
  readonly nodeFaults: readonly FaultToTry[];
  readonly next?: string;
}

/** A turn and what of it is rehearsed. */
interface SelectedTurn {
  readonly turn: Turn;
  /** The nodes for which this one's own faults stand, itself the first; empty when another stands for it. */
  readonly nodes: readonly string[];
  readonly kinds: readonly GuestKindSample[];
}

/** The node that carries the run, and of the others the one with the most votes. */
function choosePeers(node: string, ownNode: string, world: WorldSpec): FaultPeerNodes {
  const others = Object.entries(world.nodes).filter(([name, { off }]) => name !== node && name !== ownNode && off !== true);
  const heaviest = others.sort(([, a], [, b]) => (b.votes ?? 1) - (a.votes ?? 1))[0]?.[0];
  return { ...(node === ownNode ? {} : { carrier: ownNode }), ...(heaviest === undefined ? {} : { other: heaviest }) };
}

function listTurnFaults({ turn, nodes, kinds }: SelectedTurn): readonly FaultToTry[] {
  return [...(nodes.length > 0 ? turn.nodeFaults : []), ...kinds.flatMap((kind) => listGuestFaultsToTry(kind, turn.track))];
}

async function rehearseTurn(
  chosen: SelectedTurn,
  scenario: Scenario,
  worlds: TurnStateRecorder,
  options: TurnOptions,
  onFault: () => void,
): Promise<readonly FaultOutcome[]> {
  const { track, sample, next } = chosen.turn;
  const faults = listTurnFaults(chosen);
  if (faults.length === 0) return [];
  const small: Scenario = { ...scenario, world: sample.world, only: [track.node], do: [] };
  const ahead: SimulatedRunOptions = { ...options, ...(next === undefined ? {} : { thenLook: next }) };
  const config = await shortenTimeouts(small, sample.config, ahead);
  const { snapshot, plan } = await planSimulatedCluster(
    { ...small, ...(options.startMs === undefined ? {} : { startMs: options.startMs }) },
    config,
  );
  const stage: FaultTargets = { world: small.world, ownNode: small.ownNode, config, snapshot, plan };
  const outcomes: FaultOutcome[] = [];
  const beginning = new CallReplayCache();
  for (const fault of faults) {
    onFault();
    const wish = tryParseFault(fault.words, stage);
    if (wish === undefined) continue;
    const { rehearsed, powerless } = await simulateRun({ ...small, config, do: [wish.deed] }, { ...ahead, beginning });
    // A step that turned out not to be taken cannot fail.
    if (rehearsed.unstruck.length > 0 && rehearsed.broken.length === 0) continue;
    // The smaller twin lacks most guests; until the fault strikes all of them are where the run without faults had them.
    const guestsDown = worlds.runningOn(powerless, wish.step) ?? rehearsed.guestsDown;
    outcomes.push({ ...fault, end: rehearsed.end, broken: rehearsed.broken, guestsDown });
  }
  return outcomes;
}

/**
 * Waiting for what will not come costs the most, and a fault that lasts ends the same way after a shorter wait: all deadlines are
 * cut to the same part, so that the same one passes first. The time to reboot is kept, because there a late return counts; and all of
 * them where the turn without a fault would not be over in time.
 */
async function shortenTimeouts(small: Scenario, config: Config, options: SimulatedRunOptions): Promise<Config> {
  const { reboot, run, ...others } = config.deadlines;
  const shorter = Object.fromEntries(
    Object.entries(others).map(([step, minutes]) => [
      step,
      Math.min(minutes, Math.max(minTimeoutMinutes[step] ?? 0, Math.ceil(minutes / timeoutDivisor))),
    ]),
  ) as typeof others;
  const quick: Config = { ...config, deadlines: { ...shorter, reboot, run } };
  const { rehearsed } = await simulateRun({ ...small, config: quick }, options);
  return rehearsed.end.kind === 'goes-on' || rehearsed.end.kind === 'finished' ? quick : config;
}

const timeoutDivisor = 8;

/** What all attempts at a lock that stays take together, in minutes: the pause then tells of the lock. */
const minTimeoutMinutes: Readonly<Record<string, number>> = { fetch: 25, upgrade: 25 };

/** @returns nothing for a fault that the smaller twin has no moment for */
function tryParseFault(words: string, stage: FaultTargets): RequestedFault | undefined {
  try {
    return parseFailOption(words, stage);
  } catch (error) {
    if (error instanceof InvalidFaultError) return undefined;
    throw error;
  }
}

/** Nodes with the same steps are alike, and so are guests of one kind; the node that carries the run is like no other. */
function selectRepresentativeTurns(turns: readonly Turn[], ownNode: string): readonly SelectedTurn[] {
  const nodesByKind = new Map<string, string[]>();
  const guestsByKind = new Map<string, GuestKindSample>();
  const stepsOf = ({ track, sample }: Turn): string =>
    // With an empty node nothing stops, which says nothing of the others.
    [track.node === ownNode, sample.kinds.some((kind) => kind.node === track.node), ...track.steps.map((step) => step.kind)].join(' ');
  for (const turn of turns) {
    nodesByKind.set(stepsOf(turn), [...(nodesByKind.get(stepsOf(turn)) ?? []), turn.track.node]);
    for (const kind of turn.kinds) {
      const before = guestsByKind.get(kind.kind);
      guestsByKind.set(kind.kind, before === undefined ? kind : { ...before, count: before.count + kind.count });
    }
  }
  return turns.map((turn) => ({
    turn,
    nodes: [nodesByKind.get(stepsOf(turn)) ?? []].filter((nodes) => nodes[0] === turn.track.node).flat(),
    kinds: [...guestsByKind.values()].filter((kind) => kind.node === turn.track.node),
  }));
}

function describeRepresentativeNodes(chosen: readonly SelectedTurn[]): readonly string[] {
  return chosen.flatMap(({ nodes: [first = '', ...others] }) =>
    others.length === 0 ? [] : [`${first} stands for ${others.join(', ')}, which take the same steps`],
  );
}

function describeGuestKinds(chosen: readonly SelectedTurn[]): readonly string[] {
  const many = chosen.flatMap(({ kinds }) => kinds).filter((kind) => kind.count > 1);
  if (many.length === 0) return [];
  const names = many.map((kind) => `${kind.title} for ${pluralize(kind.count - 1, 'other')}`);
  return [`one guest stands for all of its kind: ${names.join(', ')}; the memory of the others counts where they are`];
}

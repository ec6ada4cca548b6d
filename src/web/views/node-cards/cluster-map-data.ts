/** Derives from a run's journal where each guest is, and which machines are moving or down. */
import { z } from 'zod';
import { listActingSteps, type RunState, type GuestMove } from '../../../engine/journal/run-state.ts';
import { formatGuestTitle } from '../../../model/guests/guest.ts';
import {
  buildNodeStepId,
  getStepKindWithoutStage,
  isMachineStep,
  hasStepRole,
  type NodeStepKind,
  type Step,
} from '../../../model/plan/step.ts';
import { describeStep } from '../../../model/plan/step-descriptions.ts';

/** The nodes and guests at the time when the run was planned. */
export interface ClusterLayout {
  readonly takenAtMs: number;
  readonly nodes: readonly string[];
  readonly guests: readonly LayoutGuest[];
}

interface LayoutGuest {
  readonly vmid: number;
  readonly title: string;
  /** The guest's own name, without its type and VMID. */
  readonly name?: string;
  readonly node: string;
  readonly isStopped?: boolean;
}

export interface MappedGuest extends LayoutGuest {
  /**
   * `away` means that the guest is running on a node other than its usual node. `stopped` means that the guest was already stopped before
   * the run.
   */
  readonly state: 'running' | 'stopped' | 'away' | 'moving' | 'down' | 'updating' | 'failed';
  /** A phrase such as `moving to pve3`. It is missing if nothing is happening to the guest. */
  readonly activity?: string;
  /** The node to which the guest is being migrated, if that is known. */
  readonly target?: string;
}

export interface ClusterMap {
  readonly nodes: readonly string[];
  readonly guests: readonly MappedGuest[];
  readonly rebootingNodes: readonly string[];
  /** The restarting machines that are neither nodes nor guests. */
  readonly restartingMachines: readonly string[];
}

const snapshotSchema = z.object({
  takenAtMs: z.number(),
  nodes: z.array(z.object({ name: z.string() })),
  guests: z.object({
    value: z.array(
      z.object({
        vmid: z.number(),
        kind: z.enum(['qemu', 'lxc']),
        name: z.string(),
        node: z.string(),
        template: z.boolean(),
        status: z.object({ value: z.object({ kind: z.string() }).optional() }),
      }),
    ),
  }),
});

/** Reads the layout from the content of a run's `snapshot.json`. Returns `undefined` if the file is damaged or lists no guests. */
export function parseClusterLayout(snapshotJson: string): ClusterLayout | undefined {
  let snapshot: z.infer<typeof snapshotSchema> | undefined;
  try {
    snapshot = snapshotSchema.safeParse(JSON.parse(snapshotJson)).data;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
  }
  if (snapshot === undefined) return undefined;
  return {
    takenAtMs: snapshot.takenAtMs,
    nodes: snapshot.nodes.map(({ name }) => name),
    guests: snapshot.guests.value
      .filter(({ template }) => !template)
      .map(({ vmid, kind, name, node, status }) => ({
        vmid,
        title: formatGuestTitle({ vmid, kind, name }),
        ...(name === '' ? {} : { name }),
        node,
        isStopped: status.value?.kind === 'stopped',
      })),
  };
}

/**
 * Builds the map for the run's latest journal entry.
 *
 * @param layout - Without it, the map has only the nodes and guests that the plan and the journal name.
 * @param isOwnNodeBack - True if the node that runs proxroll has booted again, although the journal still says that it is rebooting.
 */
export function buildClusterMap(state: RunState, layout: ClusterLayout | undefined, isOwnNodeBack = false): ClusterMap {
  const activeSteps = listActingSteps(state);
  const rebootingNodes = activeSteps.flatMap(({ kind, machine }) =>
    kind === 'reboot' && !(isOwnNodeBack && machine === state.node) ? machine : [],
  );
  const machineSteps = activeSteps.filter(isMachineStep);
  const facts: RunFacts = {
    state,
    rebootingNodes,
    lastMoves: new Map(state.guests.map((move) => [move.vmid, move])),
    observedNodes: findObservedNodes(state, layout?.takenAtMs ?? 0),
    haHomes: new Map(
      state.plan?.nodePlans.flatMap(({ node, guests }) =>
        guests.flatMap(({ vmid, method }) => (method === 'ha-manager' ? [[vmid, node]] : [])),
      ),
    ),
    patchSteps: new Map(machineSteps.flatMap((step) => (step.guest === undefined ? [] : [[step.guest.vmid, step]]))),
    failedTitles: new Set(state.nodesDone.flatMap(({ machine, failed }) => (failed === true ? machine : []))),
  };
  const guests = listKnownGuests(state, layout).flatMap((guest) => mapGuest(guest, facts) ?? []);
  const nodes = new Set([
    ...(layout?.nodes ?? []),
    ...(state.plan?.nodePlans ?? []).map(({ node }) => node),
    ...guests.flatMap(({ node, target }) => [node, target ?? node]),
  ]);
  nodes.delete(unknownNode);
  return {
    nodes: [...nodes],
    guests,
    rebootingNodes,
    restartingMachines: machineSteps.flatMap((step) => (step.guest === undefined && takesMachineDown(step) ? step.machine : [])),
  };
}

interface RunFacts {
  readonly state: RunState;
  readonly rebootingNodes: readonly string[];
  readonly lastMoves: ReadonlyMap<number, GuestMove>;
  readonly observedNodes: ReadonlyMap<number, string>;
  /** The original node of each guest that the HA manager migrates. */
  readonly haHomes: ReadonlyMap<number, string>;
  readonly patchSteps: ReadonlyMap<number, Step>;
  readonly failedTitles: ReadonlySet<string>;
}

/** The placeholder for a guest's node if the plan does not name that node, as for a guest that is patched but not migrated. */
const unknownNode = '';

function takesMachineDown(step: Step): boolean {
  const kind = getStepKindWithoutStage(step.kind);
  const installsFirmware = isMachineStep(step) && step.device !== undefined && kind === 'upgrade';
  return installsFirmware || hasStepRole(step, 'restart', 'rollback');
}

function listKnownGuests({ plan, guests: moves }: RunState, layout: ClusterLayout | undefined): readonly LayoutGuest[] {
  const candidates: readonly LayoutGuest[] = [
    ...(layout?.guests ?? []),
    ...(plan?.nodePlans ?? []).flatMap(({ node, guests }) => guests.map(({ vmid, title }) => ({ vmid, title, node }))),
    ...moves.map(({ vmid, title, from }) => ({ vmid, title, node: from })),
    ...(plan?.machines ?? []).flatMap(({ machine: title, steps }) =>
      steps.flatMap(({ guest }) => (guest === undefined ? [] : { vmid: guest.vmid, title, node: unknownNode })),
    ),
  ];
  const byVmid = new Map<number, LayoutGuest>();
  for (const guest of candidates) if (!byVmid.has(guest.vmid)) byVmid.set(guest.vmid, guest);
  return [...byVmid.values()].sort((a, b) => a.vmid - b.vmid);
}

/** Returns the node on which the journal last saw each guest. */
function findObservedNodes({ guests, haActions, steps }: RunState, sinceMs: number): ReadonlyMap<number, string> {
  const observations = [
    ...guests.map(({ vmid, from, to, end, down, startedAtMs, endedAtMs = startedAtMs }) => ({
      vmid,
      node: end === 'arrived' || down === true ? to : from,
      atMs: endedAtMs,
    })),
    ...haActions.map(({ vmid, from, to = from, atMs }) => ({ vmid, node: to, atMs })),
    ...[...steps.values()].flatMap((step) =>
      step.status === 'done' ? (step.managed ?? []).map(({ vmid, on }) => ({ vmid, node: on, atMs: step.endedAtMs })) : [],
    ),
  ];
  const ordered = observations.filter(({ atMs }) => atMs >= sinceMs).sort((a, b) => a.atMs - b.atMs);
  return new Map(ordered.map(({ vmid, node }) => [vmid, node]));
}

/**
 * Determines a guest's node and state for the cluster map. Returns `undefined` if the HA manager has moved the guest to a node that the
 * journal does not name.
 */
function mapGuest(guest: LayoutGuest, facts: RunFacts): MappedGuest | undefined {
  const observedNode = facts.observedNodes.get(guest.vmid);
  const haHome = facts.haHomes.get(guest.vmid);
  if (haHome !== undefined && observedNode === undefined && getStepStatus(facts.state, haHome, 'drain') === 'done') return undefined;
  const node = observedNode ?? guest.node;
  return { ...guest, node, ...describeGuest(guest, node, facts) };
}

type GuestCondition = Pick<MappedGuest, 'state' | 'activity' | 'target'>;

function describeGuest({ vmid, title, node: home, isStopped }: LayoutGuest, node: string, facts: RunFacts): GuestCondition {
  const { state } = facts;
  const move = facts.lastMoves.get(vmid);
  if (move?.end === 'under-way') return describeMove(move);
  const change = state.temporaryChanges.find((other) => 'vmid' in other && other.vmid === vmid);
  if (change !== undefined && move !== undefined && leavesGuestDown(move)) return { state: 'down', activity: 'shut down' };
  const patchStep = facts.patchSteps.get(vmid);
  if (patchStep !== undefined)
    return { state: takesMachineDown(patchStep) ? 'down' : 'updating', activity: describeStep(patchStep.id).activity };
  if (isStopped === true) return { state: 'stopped' };
  if (facts.rebootingNodes.includes(node)) return { state: 'down', activity: 'down with its node' };
  if (change?.kind === 'guest-left' && getStepStatus(state, node, 'reboot') === 'done') return { state: 'down', activity: 'starting' };
  if (facts.failedTitles.has(title)) return { state: 'failed', activity: 'update failed' };
  const haHome = facts.haHomes.get(vmid);
  const isInStep = (kinds: readonly NodeStepKind[]) => kinds.some((kind) => getStepStatus(state, haHome ?? '', kind) === 'in-flight');
  if (node === haHome && isInStep(['maintenance-on', 'drain'])) return { state: 'moving', activity: 'being moved by HA' };
  if (node !== haHome && isInStep(['maintenance-off', 'return'])) return { state: 'moving', activity: 'being moved back by HA' };
  return node === home ? { state: 'running' } : { state: 'away', activity: `from ${home}` };
}

function describeMove({ how, kind, to }: GuestMove): GuestCondition {
  if (how === 'shutdown' || how === 'halt') return { state: 'down', activity: 'shutting down' };
  if (how === 'start') return { state: 'down', activity: 'starting' };
  // A container cannot be migrated while it runs.
  const isLive = kind === 'qemu' && (how === 'live-migration' || how === 'disk-migration');
  return isLive
    ? { state: 'moving', activity: `moving to ${to}`, target: to }
    : { state: 'down', activity: `restarting on ${to}`, target: to };
}

function leavesGuestDown({ how, end, down }: GuestMove): boolean {
  if (end === 'stayed') return down === true || how === 'start';
  return how === 'shutdown' || how === 'halt' || how === 'offline-migration';
}

function getStepStatus({ steps }: RunState, node: string, kind: NodeStepKind): string | undefined {
  return steps.get(buildNodeStepId(node, kind))?.status;
}

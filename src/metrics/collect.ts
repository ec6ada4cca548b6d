/**
 * Figures for monitoring, from the last look and the runs' journals. Since when something is so is known from neither, and kept in `metrics.json` in
 * the state folder: losing that file loses such beginnings only.
 */
import { isIncomplete } from '../gates/recovery.ts';
import { z } from 'zod';
import { aptActions } from '../model/run/progress.ts';
import { omitUndefined } from '../model/omit-undefined.ts';
import type { AptMetrics, ClusterMetrics, MachinePatchStatus, NodeMetrics, RebootReason, RunMetrics, RunResult } from '../model/metrics.ts';
import { getTemporaryChangeId } from '../model/run/temporary-change.ts';
import type { NodeFacts } from '../model/cluster/node.ts';
import { countSecurityUpdates } from '../model/packages/package-set.ts';
import type { ClusterState } from '../model/cluster/cluster-state.ts';
import { isMachineStep, getStepStageName, getShortStepKind } from '../model/plan/step.ts';
import { resolveProxmoxWebUrl } from '../model/network/address.ts';
import type { StateStore } from '../ports/store.ts';
import type { Runtime } from '../engine/runtime.ts';
import type { RunState } from '../engine/journal/run-state.ts';

const nodeHistorySchema = z.object({
  rebootDueSinceMs: z.number().optional(),
  securitySinceMs: z.number().optional(),
  patchedAtMs: z.number().optional(),
  exposureMs: z.number().optional(),
  /** When the oldest pending security fix of this node was published. */
  publishedAtMs: z.number().optional(),
});
const machineHistorySchema = z.object({
  stage: z.string(),
  atMs: z.number(),
  patchedAtMs: z.number().optional(),
  failed: z.boolean(),
  /** Removed from the configuration or the cluster; journals of earlier runs still name it. */
  gone: z.literal(true).optional(),
});
const historySchema = z.object({
  lastSuccessMs: z.number().optional(),
  refusedAtMs: z.number().optional(),
  failedRun: z.string().optional(),
  nodes: z.record(z.string(), nodeHistorySchema).default({}),
  machines: z.record(z.string(), machineHistorySchema).optional(),
});

export type MetricsHistory = z.infer<typeof historySchema>;

const historyPath = 'metrics.json';

export async function readMetricsHistory(store: StateStore): Promise<MetricsHistory> {
  try {
    const parsed = historySchema.safeParse(JSON.parse((await store.read(historyPath)) ?? '{}'));
    return parsed.success ? parsed.data : { nodes: {} };
  } catch (error) {
    if (error instanceof SyntaxError) return { nodes: {} };
    throw error;
  }
}

/** Durable when this resolves. @throws DiskFullError */
export async function writeMetricsHistory(store: StateStore, remembered: MetricsHistory): Promise<void> {
  await store.write(historyPath, `${JSON.stringify(remembered)}\n`);
}

/** Adds a look at the site; a node that does not answer keeps what was known of it. */
export function addClusterStateToHistory(
  before: MetricsHistory,
  { nodes, takenAtMs }: Pick<ClusterState, 'nodes' | 'takenAtMs'>,
): MetricsHistory {
  /** Nothing while it is not so, the old beginning while it still is; the unknown changes nothing. */
  const since = (isSo: boolean | undefined, beganMs: number | undefined) =>
    isSo === undefined ? beganMs : isSo ? (beganMs ?? takenAtMs) : undefined;
  const known = nodes.map((node): readonly [string, MetricsHistory['nodes'][string]] => {
    const { rebootDueSinceMs, securitySinceMs, ...rest } = before.nodes[node.name] ?? {};
    const { rebootDue, security } = buildNodeMetrics(node);
    const beginnings = {
      rebootDueSinceMs: since(rebootDue && isRebootPending({ node: node.name, rebootDue }), rebootDueSinceMs),
      securitySinceMs: since(security === undefined ? undefined : security > 0, securitySinceMs),
    };
    return [node.name, { ...rest, ...omitUndefined(beginnings) }];
  });
  return { ...before, nodes: Object.fromEntries(known) };
}

/** Adds what the journal of a run says up to now. */
export function addRunToHistory(before: MetricsHistory, state: RunState): MetricsHistory {
  const nodes = { ...before.nodes };
  const machines = { ...before.machines };
  for (const { node, stage, atMs, packages, rebooted, left, failed = false } of state.nodesDone) {
    if (stage !== undefined) {
      const { atMs: lastAtMs = 0, patchedAtMs } = machines[node] ?? {};
      if (atMs > lastAtMs) machines[node] = { stage, atMs, failed, ...omitUndefined({ patchedAtMs: failed ? patchedAtMs : atMs }) };
      continue;
    }
    const { publishedAtMs, ...known } = nodes[node] ?? {};
    if ((packages === 0 && !rebooted) || atMs < (known.patchedAtMs ?? 0)) continue;
    // A fix that waits for a reboot is not in use yet.
    const isInUse = publishedAtMs !== undefined && left.length === 0 && atMs !== known.patchedAtMs;
    nodes[node] = { ...known, patchedAtMs: atMs, ...(isInUse ? { exposureMs: Math.max(0, atMs - publishedAtMs) } : {}) };
  }
  const isSuccess = state.phase === 'finished' && !isIncomplete(state) && !state.nodesDone.some(({ givenUp }) => givenUp === true);
  const success = isSuccess && state.lastAtMs > (before.lastSuccessMs ?? 0) ? { lastSuccessMs: state.lastAtMs } : {};
  return { ...before, ...success, nodes, ...(Object.keys(machines).length === 0 ? {} : { machines }) };
}

/** Marks machines as gone that their stages do not know any more: an alert about them could not be resolved. */
export function markRemovedMachines(
  before: MetricsHistory,
  { stages, config }: Pick<Runtime, 'stages' | 'config'>,
  seen: ClusterState,
): MetricsHistory {
  if (before.machines === undefined) return before;
  const named = new Map(stages.later.map((stage) => [stage.name, stage.listConfiguredMachines?.(config, seen)]));
  const machines = Object.entries(before.machines).map(([machine, { gone, ...rest }]) => {
    const isGone = named.get(rest.stage)?.includes(machine) === false || (named.get(rest.stage) === undefined && gone === true);
    return [machine, { ...rest, ...(isGone ? { gone: true as const } : {}) }] as const;
  });
  return { ...before, machines: Object.fromEntries(machines) };
}

/** @param publishedAtMs when the oldest pending security fix of the node was published */
export function recordFixPublicationTime(before: MetricsHistory, node: string, publishedAtMs: number): MetricsHistory {
  return { ...before, nodes: { ...before.nodes, [node]: { ...before.nodes[node], publishedAtMs } } };
}

export function buildMetrics(
  remembered: MetricsHistory,
  {
    version,
    web = 'auto',
    snapshot,
    machines = [],
    lastRun,
    carried,
    coming,
  }: {
    readonly version: string;
    /** `web_address` of the configuration. */
    readonly web?: string;
    readonly snapshot?: ClusterState;
    readonly machines?: readonly MachinePatchStatus[];
    readonly lastRun?: RunState;
    /** Whether a process carries out the last run now. */
    readonly carried: boolean;
    readonly coming?: NextRunForecast;
  },
): ClusterMetrics {
  const { lastSuccessMs, refusedAtMs } = remembered;
  const conditions = machines.map((one) =>
    one.restartDue === undefined
      ? one
      : { ...one, restartLeft: one.restartDue && (one.restartLeft === true || coming?.isScheduled === false) },
  );
  const names = snapshot === undefined ? Object.keys(remembered.nodes) : snapshot.nodes.map(({ name }) => name);
  return {
    version,
    cluster: getClusterLabel(snapshot, lastRun),
    ...(snapshot === undefined ? {} : { web: resolveProxmoxWebUrl(web, snapshot) }),
    ...omitUndefined({ lookedAtMs: snapshot?.takenAtMs, lastSuccessMs, refusedAtMs }),
    ...(lastRun === undefined ? {} : { lastRun: buildRunMetrics(lastRun, carried && remembered.failedRun !== lastRun.run) }),
    machines: [
      ...Object.entries(remembered.machines ?? {})
        .filter(([, { gone }]) => gone !== true)
        .map(([machine, { stage, failed, patchedAtMs }]) => ({
          machine,
          stage,
          failed,
          ...omitUndefined({ patchedAtMs }),
          ...conditions.find((seen) => seen.machine === machine),
        })),
      ...conditions.filter(({ machine }) => remembered.machines?.[machine] === undefined),
    ],
    nodes: names.map((name) => {
      const node = snapshot?.nodes.find((candidate) => candidate.name === name);
      const { publishedAtMs, ...kept } = remembered.nodes[name] ?? {};
      const figures = node === undefined ? { node: name } : buildNodeMetrics(node);
      const rebootLeft = coming && figures.rebootDue && isRebootPending(figures) && !coming.reboots.includes(name);
      return { ...figures, ...omitUndefined({ ...kept, rebootLeft }) };
    }),
  };
}

/** What the next runs will do by themselves. */
export interface NextRunForecast {
  /** Whether the timer starts runs. */
  readonly isScheduled: boolean;
  /** The nodes that the next one reboots. */
  readonly reboots: readonly string[];
}

export function forecastNextRun(
  { stages, config }: Pick<Runtime, 'stages' | 'config'>,
  seen: ClusterState,
  isScheduled: boolean,
): NextRunForecast {
  // Planning the moves of a large cluster takes seconds.
  if (!isScheduled || !seen.nodes.some((node) => isRebootPending(buildNodeMetrics(node)))) return { isScheduled, reboots: [] };
  const { tracks } = stages.nodes.plan(seen, config, []);
  return { isScheduled, reboots: tracks.flatMap(({ node, rebootReasons }) => (rebootReasons.length > 0 ? [node] : [])) };
}

function isRebootPending({ rebootDue }: NodeMetrics): boolean {
  return rebootDue !== undefined && (rebootDue.kernel || rebootDue.system);
}

function getClusterLabel(snapshot: ClusterState | undefined, lastRun: RunState | undefined): string {
  if (snapshot === undefined) return lastRun?.cluster ?? '';
  return snapshot.membership.kind === 'cluster' ? snapshot.membership.name : snapshot.ownNode;
}

function buildNodeMetrics({ name, host }: NodeFacts): NodeMetrics {
  if (!host.answered) return { node: name, answers: false };
  const { kernel, rebootRequired, pending, hold } = host.facts;
  const rebootDue: Readonly<Record<RebootReason, boolean>> | undefined =
    kernel.known && rebootRequired.known
      ? { kernel: kernel.value.expected !== kernel.value.running, system: rebootRequired.value.length > 0 }
      : undefined;
  return {
    node: name,
    answers: true,
    ...omitUndefined({ rebootDue, held: hold.known ? hold.value !== 'none' : undefined }),
    ...(pending.known ? { packages: pending.value.changes.length, security: countSecurityUpdates(pending.value) } : {}),
  };
}

/** Another release may have told something else. */
function buildAptMetrics({ steps, doing = {} }: RunState): readonly AptMetrics[] {
  return [...steps.values()].flatMap(({ step, status }) => {
    const now = doing[step.id];
    if (status !== 'in-flight' || now === undefined || !aptActions.includes(now.action)) return [];
    return [{ ...now, machine: step.node, stage: isMachineStep(step) ? getStepStageName(step) : 'pve' }];
  });
}

export function buildRunMetrics(state: RunState, carried: boolean): RunMetrics {
  const hasFailed = state.phase === 'finished' && isIncomplete(state);
  const result: RunResult = state.phase === 'running' && !carried ? 'failed' : hasFailed ? 'incomplete' : state.phase;
  const memoryOf = new Map(state.plan?.tracks.flatMap(({ guests }) => guests.map((guest) => [guest.vmid, guest.memoryBytes ?? 0])) ?? []);
  const arrived = state.guests.filter(({ end }) => end === 'arrived');
  const moved = arrived.filter(({ how }) => how === 'live-migration' || how === 'restart-migration');
  const interrupted = arrived.filter(({ how }) => how === 'restart-migration' || how === 'shutdown');
  const restarted = [...state.steps.values()].flatMap(({ step, status }) =>
    status === 'done' && isMachineStep(step) && step.guest !== undefined && getShortStepKind(step.kind) === 'restart'
      ? [step.guest.vmid]
      : [],
  );
  return {
    beganAtMs: state.beganAtMs,
    tookMs: state.lastAtMs - state.beganAtMs,
    result,
    ...omitUndefined({ pausedAtMs: state.phase === 'paused' ? state.paused?.atMs : undefined }),
    movedBytes: moved.reduce((sum, { vmid }) => sum + (memoryOf.get(vmid) ?? 0), 0),
    guestsInterrupted: new Set([...interrupted.map(({ vmid }) => vmid), ...restarted]).size,
    ...(result === 'running' ? { apt: buildAptMetrics(state) } : {}),
    loans: state.loans.map((loan) => ({ kind: loan.kind, takenAtMs: state.loanedAtMs[getTemporaryChangeId(loan)] ?? state.beganAtMs })),
  };
}

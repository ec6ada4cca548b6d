/**
 * Leaves out the failed backups that proxroll has started or disturbed, which say nothing about the user's earlier ones. vzdump's logs show
 * neither, so their times are compared with the journals.
 */
import type { RunState } from '../../../../engine/journal/run-state.ts';
import { listRuns, readRun } from '../../../../engine/stored-runs/stored-runs.ts';
import type { ClusterState } from '../../../../model/cluster/cluster-state.ts';
import type { NodeFacts } from '../../../../model/cluster/node.ts';
import type { BackupAttempt } from '../../../../model/guests/backup.ts';
import { isMachineStep } from '../../../../model/plan/step.ts';
import { isStepOfKind } from '../../../../engine/turns/turn-progress.ts';
import { knownValue, valueOrDefault } from '../../../../model/query-result.ts';
import type { StateStore } from '../../../../ports/store.ts';

interface OwnAttempt {
  readonly vmid: number;
  readonly fromMs: number;
  readonly toMs: number;
}

/** The log's time is from the guest's node, and the journal's from the node that ran proxroll. */
const clockToleranceMs = 10_000;

/** @param maxAgeMs - An older failure is left as it is, because the backup before it is too old anyway. */
export async function omitOwnBackupFailures(cluster: ClusterState, maxAgeMs: number, store: StateStore): Promise<ClusterState> {
  const failedAtMs = cluster.nodes
    .flatMap(listAttempts)
    .flatMap(({ made, atMs }) => (made || cluster.takenAtMs - atMs > maxAgeMs ? [] : atMs));
  if (failedAtMs.length === 0) return cluster;
  const own = await readOwnAttempts(Math.min(...failedAtMs) - clockToleranceMs, store);
  const isOwnFailure = ({ vmid, made, atMs }: BackupAttempt): boolean =>
    !made &&
    own.some((attempt) => attempt.vmid === vmid && atMs >= attempt.fromMs - clockToleranceMs && atMs <= attempt.toMs + clockToleranceMs);
  const nodes = cluster.nodes.map((node): NodeFacts => {
    const [{ host }, attempts] = [node, listAttempts(node)];
    if (!host.answered || !attempts.some(isOwnFailure)) return node;
    return {
      ...node,
      host: { ...host, facts: { ...host.facts, backups: knownValue(attempts.filter((attempt) => !isOwnFailure(attempt))) } },
    };
  });
  return { ...cluster, nodes };
}

function listAttempts({ host }: NodeFacts): readonly BackupAttempt[] {
  return host.answered && host.facts.backups !== undefined ? valueOrDefault(host.facts.backups, []) : [];
}

/** A failure that only a damaged journal could explain counts as the user's. */
async function readOwnAttempts(sinceMs: number, store: StateStore): Promise<readonly OwnAttempt[]> {
  const attempts: OwnAttempt[] = [];
  for (const run of [...(await listRuns(store))].reverse()) {
    const stored = await readRun(store, run);
    if (!stored.readable) continue;
    if (stored.state.lastAtMs < sinceMs) break;
    attempts.push(...listUnfinishedBackups(stored.state), ...listGuestOperations(stored.state));
  }
  return attempts;
}

function listUnfinishedBackups({ steps, droppedSteps, nodesDone, lastAtMs }: RunState): readonly OwnAttempt[] {
  return [...steps.values(), ...droppedSteps].flatMap((stepState) => {
    const { step } = stepState;
    if (stepState.status !== 'in-flight' || !isMachineStep(step) || step.backup === undefined || step.guest === undefined) return [];
    const toMs = nodesDone.find(({ machine }) => machine === step.machine)?.atMs ?? lastAtMs;
    return [{ vmid: step.guest.vmid, fromMs: stepState.firstAtMs ?? stepState.startedAtMs, toMs }];
  });
}

/** The user's job fails if it reaches a guest that a snapshot operation has locked, or that is shutting down. */
function listGuestOperations({ steps }: RunState): readonly OwnAttempt[] {
  return [...steps.values()].flatMap((stepState) => {
    const { step } = stepState;
    if (stepState.status !== 'done' || !isMachineStep(step) || step.guest === undefined) return [];
    if (!isStepOfKind(step, 'snapshot', 'drop-snapshot', 'restart', 'shut-down', 'save-state', 'roll-back')) return [];
    return [{ vmid: step.guest.vmid, fromMs: stepState.endedAtMs - stepState.tookMs, toMs: stepState.endedAtMs }];
  });
}

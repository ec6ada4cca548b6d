/**
 * Decides what the recorded restarts of canaries say about an update of QEMU or LXC.
 *
 * An update is `untried`, `passed`, `failed` or `suspected`. A failure lists the versions that were tried together. Once one of them is
 * gone, the others are `suspected`, and are tried again. A canary that could not be restarted leaves no record.
 */
import type { CanaryFailure, CanaryRecord, FailedReturn } from '../../model/kernels/canary-record.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { NodeFacts } from '../../model/cluster/node.ts';
import type { GuestKind } from '../../model/guests/guest.ts';
import { isGuestRuntimePackage } from '../../model/packages/guest-runtime.ts';
import { stripArchitecture, type PackageSet } from '../../model/packages/package-set.ts';
import type { PackageVersion } from '../../model/plan/step.ts';
import { valueOrDefault } from '../../model/query-result.ts';

type TrialFacts = Pick<ClusterState, 'nodes' | 'updateTrials'>;

export type TrialState =
  | { readonly state: 'untried' | 'passed' }
  | { readonly state: 'failed'; readonly failures: readonly CanaryFailure[] }
  /** It has failed together with a version that has since been rolled back or replaced, so it needs another trial. */
  | { readonly state: 'suspected'; readonly failure: CanaryFailure };

export function decideTrialState(kind: GuestKind, update: PackageVersion, cluster: TrialFacts): TrialState {
  const records = getCanaryRecords(cluster).filter(
    (record) => !isFailedReturn(record) && record.kind === kind && isSameVersion({ name: record.package, version: record.version }, update),
  );
  const failures = records.filter((record) => record.failure !== undefined).filter((failure) => isFailureInForce(failure, cluster));
  if (failures.length > 0) return { state: 'failed', failures };
  const last = records.at(-1);
  if (last === undefined) return { state: 'untried' };
  return last.failure === undefined ? { state: 'passed' } : { state: 'suspected', failure: last };
}

export function isFailedReturn(record: CanaryRecord): record is FailedReturn {
  return record.failure !== undefined && record.returnedInRun !== undefined;
}

/** Damaged records count as none here, which only causes more trials. A check blocks the run for them. */
function getCanaryRecords({ updateTrials }: TrialFacts): readonly CanaryRecord[] {
  return (updateTrials && valueOrDefault(updateTrials, undefined)?.canaries) ?? [];
}

/** A failure holds while the canary's node has all of its suspects or cannot be read, or while an upgrade would give them to any node. */
function isFailureInForce({ node: canaryNode, suspects }: CanaryFailure, { nodes }: TrialFacts): boolean {
  return nodes.some((node) => {
    const { host } = node;
    if (!host.answered || !host.facts.versions.known || !host.facts.pending.known) return node.name === canaryNode;
    const set = host.facts.pending.value;
    const isConcerned = node.name === canaryNode || listUpdates(set).some((update) => suspects.some((one) => isSameVersion(one, update)));
    return isConcerned && suspects.every((suspect) => hasVersionAfterUpgrade(node, set, suspect));
  });
}

export function hasVersionAfterUpgrade(node: NodeFacts | undefined, set: PackageSet, { name, version }: PackageVersion): boolean {
  const change = set.changes.find((other) => stripArchitecture(other.name) === name);
  if (change !== undefined) return change.to === version;
  return node?.host.answered === true && node.host.facts.versions.known && node.host.facts.versions.value[name] === version;
}

/** A rollback's older versions are no updates, and need no trial. */
export function listUpdates(set: PackageSet): readonly PackageVersion[] {
  return set.isDowngrade === true ? [] : set.changes.map(({ name, to }) => ({ name: stripArchitecture(name), version: to }));
}

/** Selects the updates that a canary of this kind has yet to try, each once. */
export function filterUpdatesToTry(kind: GuestKind, updates: readonly PackageVersion[], cluster: TrialFacts): readonly PackageVersion[] {
  return updates
    .filter(({ name }) => isGuestRuntimePackage(name, kind))
    .filter((update, index, all) => all.findIndex((other) => isSameVersion(other, update)) === index)
    .filter((update) => ['untried', 'suspected'].includes(decideTrialState(kind, update, cluster).state));
}

export function isSameVersion(a: PackageVersion, b: PackageVersion): boolean {
  return a.name === b.name && a.version === b.version;
}

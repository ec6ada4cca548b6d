/** The recovery gate checks that everything that worked before the run disrupted it works again afterwards. */
import type { PostRunGuestCheck } from '../../model/guests/final-guest-state.ts';
import type { HealthProblem } from '../../model/health/health.ts';
import type { TemporaryChange } from '../../model/run/temporary-change.ts';
import type { QueryResult } from '../../model/query-result.ts';
import type { StorageFacts } from '../../model/cluster/cluster-state.ts';

export interface ProbeResult {
  readonly name: string;
  /** The error message, which is missing if the probe succeeded. */
  readonly failure?: string;
}

/** Describes something other than a probe that worked before, such as a unit that has since failed. */
export interface Regression {
  readonly regression: string;
}

export interface RecoveryProbeResults {
  readonly subject: string;
  /**
   * The names of the probes that succeeded before the disruption. Only these must succeed again, so a guest that never had an agent
   * does not block the run.
   */
  readonly expected: readonly string[];
  readonly observed: QueryResult<readonly (ProbeResult | Regression)[]>;
}

/** Returns `undefined` if the machine has recovered. An expected probe without a result counts as failed. */
export function findPostRestartHealthProblem({ subject, expected, observed }: RecoveryProbeResults): HealthProblem | undefined {
  if (!observed.known) return { subject, problem: `it could not be checked (${observed.why})` };
  const results = observed.value.filter((result): result is ProbeResult => 'name' in result);
  const failures = expected.flatMap((name) => {
    const { failure } = results.find((result) => result.name === name) ?? { failure: 'it was not checked' };
    return failure === undefined ? [] : [`${name} does not answer (${failure})`];
  });
  const all = [...failures, ...observed.value.flatMap((result) => ('regression' in result ? [result.regression] : []))];
  return all.length === 0 ? undefined : { subject, problem: all.join('; ') };
}

/**
 * Returns true if an unavailable storage is not the fault of the rebooted node. That is the case if the storage is shared, holds no guest
 * disks, and is unavailable on every node, as with a backup server that has powered itself off.
 *
 * @param rows - The status of every storage on every node.
 */
export function isStorageOutageUnrelatedToReboot(storage: string, rows: readonly StorageFacts[]): boolean {
  const own = rows.filter((row) => row.storage === storage);
  const holdsDisks = ({ content }: StorageFacts) => content.includes('images') || content.includes('rootdir');
  return own.length > 0 && own.every((row) => row.shared && !row.available && !holdsDisks(row));
}

/**
 * Lists the nodes and guests that are down or could not be checked, based on the final guest check and on the guests that the run
 * stopped and has not restarted.
 */
export function listDownNodesAndGuests(
  after: PostRunGuestCheck | undefined,
  changes: readonly TemporaryChange[],
): readonly HealthProblem[] {
  const stoppedByRun = changes.flatMap((change) => (change.kind === 'guest-stopped' || change.kind === 'ha-stopped' ? [change.title] : []));
  const foundStopped = (after?.displacedGuests ?? []).filter(({ stopped }) => stopped === true).map(({ title }) => title);
  return [
    ...(after?.unreachableNodes ?? []).map(({ node }) => ({ subject: node, problem: 'it does not answer' })),
    ...[...new Set([...stoppedByRun, ...foundStopped])].map((subject) => ({ subject, problem: 'it is stopped or shutting down' })),
    ...(after?.uncheckedReason === undefined ? [] : [{ subject: 'cluster', problem: 'some guests could not be checked' }]),
  ];
}

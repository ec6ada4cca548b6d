/** Copies the verdict on each watched node into the inventory. */
import type { Config } from '../config/schema.ts';
import { listSuspectPackages } from '../gates/failed-kernels.ts';
import { isKernelAwaited, listWatchedNodes, type WatchedNode } from '../gates/watched-nodes.ts';
import type { ClusterState } from '../model/cluster/cluster-state.ts';
import type { NodeProblem } from '../model/cluster/node-health.ts';
import { listKernelRecords, type KernelRecord } from '../model/cluster/update-trials.ts';
import type { InventoryRow, NodeWorsening } from '../model/inventory/inventory.ts';
import { compareVersions } from '../model/packages/version.ts';

const maxFindings = 20;

/** Lists the verdicts on the watched nodes, together with the recorded failures that their present state no longer shows. */
export function listNodeVerdicts(cluster: ClusterState, config: Config): readonly WatchedNode[] {
  const watched = listWatchedNodes(cluster, config);
  return listKernelRecords(cluster).flatMap((record) => {
    const present = watched.find((other) => other.record === record);
    const isLatest = !listKernelRecords(cluster).some(
      ({ node, kernel }) => node === record.node && compareVersions(kernel, record.kernel) > 0,
    );
    const recorded = isLatest && isKernelAwaited(record, cluster, config) ? toRecordedProblem(record, config) : undefined;
    const verdict = present?.verdict ?? { problems: [], warnings: [], accepted: [] };
    const isShown = verdict.problems.some(({ area, isUnknown }) => area === recorded?.area && isUnknown !== true);
    if (recorded === undefined || isShown) return present ?? [];
    return { record, verdict: { ...verdict, problems: [recorded, ...verdict.problems] } };
  });
}

/** A kernel that never passed its node's turn was reported by that run, and one that was rolled back is `planned` again. */
function toRecordedProblem({ stage, failure }: KernelRecord, config: Config): NodeProblem | undefined {
  if (stage !== 'verified' || failure === undefined || failure.cause === 'unhealthy') return undefined;
  if (failure.cause !== 'errors') return { area: 'boot', headline: failure.detail };
  return config.kernel_errors === 'warn' ? undefined : { area: 'kernel-log', headline: failure.detail };
}

/** A drained node is left out, because its administrator is changing it on purpose. */
export function addWorseningToRow(row: InventoryRow, watched: readonly WatchedNode[]): InventoryRow {
  const own = row.kind === 'node' && row.drainedSinceMs === undefined ? watched.find(({ record }) => record.node === row.name) : undefined;
  const worsening = own && toWorsening(own);
  return worsening === undefined ? row : { ...row, worsening };
}

/** What could not be read is left out. It is no evidence against a kernel, and the checks report it before any run. */
function toWorsening({ record, verdict }: WatchedNode): NodeWorsening | undefined {
  const [problems = [], warnings = []] = [verdict.problems, verdict.warnings].map((all) => all.filter(({ isUnknown }) => !isUnknown));
  if (problems.length + warnings.length === 0) return undefined;
  const findings = [...problems.map((one) => toFinding(one, 'problem')), ...warnings.map((one) => toFinding(one, 'warning'))];
  return {
    kernel: record.kernel,
    suspects: listSuspectPackages(record),
    findings: findings.slice(0, maxFindings),
    holdsKernel: problems.length > 0,
  };
}

/** A headline may count crashes or quote the latest errors, so it does not identify a finding. */
function toFinding({ area, key, headline }: NodeProblem, weight: 'problem' | 'warning'): NodeWorsening['findings'][number] {
  return { id: [weight, area, ...(key?.names ?? [])].join('/'), summary: headline };
}

/** Copies the verdict on each watched node into the inventory. */
import { listSuspectPackages } from '../gates/kernels/failed-kernels.ts';
import type { WatchedNode } from '../gates/node-health/watched-nodes.ts';
import type { NodeProblem } from '../model/cluster/node-health.ts';
import type { InventoryRow, NodeWorsening } from '../model/inventory/inventory.ts';

const maxFindings = 20;

/** A drained node is left out, because its administrator is changing it on purpose. */
export function addWorseningToRow(row: InventoryRow, watched: readonly WatchedNode[]): InventoryRow {
  const own = row.kind === 'node' && row.drainedSinceMs === undefined ? watched.find(({ record }) => record.node === row.name) : undefined;
  const worsening = own && toWorsening(own);
  return worsening === undefined ? row : { ...row, worsening };
}

/** What could not be read is left out. It is no evidence against a kernel, and the checks report it before any run. */
export function toWorsening({ record, verdict }: WatchedNode): NodeWorsening | undefined {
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

/** Adds the inventory to the metrics. */
import type { Config } from '../config/schema.ts';
import { getInventoryRowStage } from '../inventory/refresh.ts';
import type { Inventory } from '../model/inventory/inventory.ts';
import { assessInventory } from '../model/inventory/status.ts';
import type { ClusterMetrics, NodeMetrics } from '../model/metrics.ts';
import { getCoverage } from '../model/inventory/machine-summary.ts';
import { listExposures } from '../model/inventory/exposure.ts';

/**
 * Adds the status of every machine that is configured for patching. If a machine's data is out of date, a count of 0 pending packages is
 * omitted, because it would make the machine look up to date.
 */
export function addInventoryToMetrics(metrics: ClusterMetrics, inventory: Inventory, config: Config, nowMs: number): ClusterMetrics {
  const updates = assessInventory(inventory, nowMs, metrics.problems)
    .rows.filter(({ row }) => row.enrolled)
    .map((assessed) => ({ ...assessed, stage: getInventoryRowStage(assessed.row, { config }) }));
  const unverified = new Set(updates.flatMap(({ stage, row, counts }) => (counts === undefined ? `${stage} ${row.title}` : [])));
  return {
    ...metrics,
    updates,
    rows: inventory.rows.map((row) => ({
      stage: getInventoryRowStage(row, { config }),
      machine: row.title,
      coverage: getCoverage(row),
      exposures: listExposures(row, nowMs).filter(({ kind }, index, all) => all.findIndex((first) => first.kind === kind) === index),
    })),
    nodes: metrics.nodes.map((node) => (unverified.has(`pve ${node.node}`) ? omitZeroCounts(node) : node)),
    machines: (metrics.machines ?? []).map((item) => (unverified.has(`${item.stage} ${item.machine}`) ? omitZeroCounts(item) : item)),
  };
}

/** Omits the values that would say that nothing is due on these nodes, because they were read before a run changed them. */
export function omitOutdatedAllClear(metrics: ClusterMetrics, outdated: readonly string[]): ClusterMetrics {
  const omitAllClear = ({ rebootDue, rebootLeft, ...node }: NodeMetrics): NodeMetrics => ({
    ...omitZeroCounts(node),
    ...(rebootDue !== undefined && Object.values(rebootDue).includes(true) ? { rebootDue } : {}),
    ...(rebootLeft === true ? { rebootLeft } : {}),
  });
  return { ...metrics, nodes: metrics.nodes.map((node) => (outdated.includes(node.node) ? omitAllClear(node) : node)) };
}

function omitZeroCounts<T extends { readonly packages?: number; readonly security?: number }>({ packages, security, ...rest }: T) {
  return { ...rest, ...(packages ? { packages } : {}), ...(security ? { security } : {}) };
}

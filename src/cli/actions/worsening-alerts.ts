/** Notifies the administrator of a node that got worse, once for each finding. */
import { z } from 'zod';
import { readJsonFile } from '../../engine/json-file.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { Inventory } from '../../model/inventory/inventory.ts';
import type { RunListener } from '../../notifications/run-listener.ts';
import { ignoreDiskFullError, type StateStore } from '../../ports/store.ts';

/** A finding stays in this file after it has ended, so that one which comes and goes is not reported every other day. */
const reportedPath = 'reported-findings.json';
const maxReported = 500;

export async function reportWorsenedNodes(
  store: StateStore,
  listener: RunListener,
  { rows }: Inventory,
  cluster: ClusterState,
): Promise<void> {
  const reported = (await readJsonFile(store, reportedPath, z.array(z.string()))) ?? [];
  const news: string[] = [];
  for (const { name, worsening } of rows) {
    if (worsening === undefined) continue;
    const ids = worsening.findings.map(({ id }) => `${name}/${worsening.kernel}/${id}`).filter((id) => !reported.includes(id));
    if (ids.length > 0) listener.onNodeWorsened(name, worsening, cluster);
    news.push(...ids);
  }
  if (news.length === 0) return;
  await listener.waitForPending();
  await ignoreDiskFullError(store.write(reportedPath, `${JSON.stringify([...reported, ...news].slice(-maxReported))}\n`));
}

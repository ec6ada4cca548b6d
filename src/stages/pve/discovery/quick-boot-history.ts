/**
 * What a node's earlier reboots say about quick boots, in one small file a node below `quick-boots` in the state folder. A node earns them with a
 * normal boot after which it was healthy, and loses them with a quick one after which it was not.
 */
import type { FastRestartFacts } from '../../../model/cluster/node.ts';
import { ignoreDiskFull, type StateStore } from '../../../ports/store.ts';

/** Below the state folder. Removing it lets the node begin anew. */
export const getQuickBootHistoryPath = (node: string) => `quick-boots/${node}`;

const earnedMarker = 'earned\n';

/** @param bootId of the node now: an order that it has not carried out says nothing */
export async function readQuickBootHistory(store: StateStore, node: string, bootId: string): Promise<FastRestartFacts['quickBoots']> {
  const text = await store.read(getQuickBootHistoryPath(node));
  if (text === undefined) return 'not yet';
  return text === earnedMarker || text === formatAttemptMarker(bootId) ? 'earned' : 'lost';
}

export async function allowQuickBoots(store: StateStore, node: string): Promise<void> {
  await ignoreDiskFull(store.write(getQuickBootHistoryPath(node), earnedMarker));
}

/** Until the node is seen healthy after it, the order counts as one that has failed. @returns whether there was room to write it down */
export async function recordQuickBootAttempt(store: StateStore, node: string, bootId: string): Promise<boolean> {
  return ignoreDiskFull(store.write(getQuickBootHistoryPath(node), formatAttemptMarker(bootId)));
}

function formatAttemptMarker(bootId: string): string {
  return `ordered in boot ${bootId}\n`;
}

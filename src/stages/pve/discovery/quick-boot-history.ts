/**
 * Records whether a node may use quick boots (kexec), in one file per node in the state folder. A node qualifies once it comes back
 * healthy from a normal reboot. It is disqualified if it does not come back healthy from a quick boot.
 */
import type { FastRebootFacts } from '../../../model/cluster/node.ts';
import { ignoreDiskFull, type StateStore } from '../../../ports/store.ts';

/** Returns the path of a node's quick boot history, relative to the state folder. Deleting the file resets the history. */
export const getQuickBootHistoryPath = (node: string) => `quick-boots/${node}`;

const earnedMarker = 'earned\n';

/**
 * Reads whether the node has qualified for quick boots (kexec) or has failed one.
 *
 * @param bootId The node's current boot ID. An attempt that was recorded under this ID does not count as failed, because the node has not
 * rebooted since.
 */
export async function readQuickBootHistory(store: StateStore, node: string, bootId: string): Promise<FastRebootFacts['quickBoots']> {
  const text = await store.read(getQuickBootHistoryPath(node));
  if (text === undefined) return 'not yet';
  return text === earnedMarker || text === formatAttemptMarker(bootId) ? 'earned' : 'lost';
}

export async function allowQuickBoots(store: StateStore, node: string): Promise<void> {
  await ignoreDiskFull(store.write(getQuickBootHistoryPath(node), earnedMarker));
}

/**
 * Records a quick boot attempt, which counts as failed until the node is verified healthy.
 *
 * @returns `false` if the disk is too full to record it.
 */
export async function recordQuickBootAttempt(store: StateStore, node: string, bootId: string): Promise<boolean> {
  return ignoreDiskFull(store.write(getQuickBootHistoryPath(node), formatAttemptMarker(bootId)));
}

function formatAttemptMarker(bootId: string): string {
  return `ordered in boot ${bootId}\n`;
}

/**
 * Records whether a node may use quick boots (kexec), in one file per node in the state folder. A node qualifies once it comes back
 * healthy from a normal reboot. It is disqualified if it does not come back healthy from a quick boot.
 */
import type { FastRebootFacts } from '../../../../model/cluster/node.ts';
import { ignoreDiskFullError, type StateStore } from '../../../../ports/store.ts';

/** Returns the path of a node's quick boot history, relative to the state folder. Deleting the file resets the history. */
export const getKexecBootHistoryPath = (node: string) => `quick-boots/${node}`;

const earnedMarker = 'earned\n';

/**
 * Reads whether the node has qualified for quick boots (kexec) or has failed one.
 *
 * @param bootId The node's current boot ID. An attempt that was recorded under this ID does not count as failed, because the node has not
 * rebooted since.
 */
export async function readKexecBootHistory(store: StateStore, node: string, bootId: string): Promise<FastRebootFacts['quickBoots']> {
  const text = await store.read(getKexecBootHistoryPath(node));
  if (text === undefined) return 'not yet';
  return text === earnedMarker || text === formatAttemptMarker(bootId) ? 'earned' : 'lost';
}

export async function markNodeEligibleForKexec(store: StateStore, node: string): Promise<void> {
  await ignoreDiskFullError(store.write(getKexecBootHistoryPath(node), earnedMarker));
}

/**
 * Records a quick boot attempt, which counts as failed until the node is verified healthy.
 *
 * @returns `false` if the disk is too full to record it.
 */
export async function recordKexecBootAttempt(store: StateStore, node: string, bootId: string): Promise<boolean> {
  return ignoreDiskFullError(store.write(getKexecBootHistoryPath(node), formatAttemptMarker(bootId)));
}

function formatAttemptMarker(bootId: string): string {
  return `ordered in boot ${bootId}\n`;
}

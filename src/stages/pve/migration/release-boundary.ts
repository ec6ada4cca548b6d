/** Enforces during a run that no guest moves to an older release of Proxmox VE, neither on its way back nor through the HA manager. */
import type { RunContext } from '../../../engine/context/run-context.ts';
import { getNodeOrThrow, type ClusterState } from '../../../model/cluster/cluster-state.ts';
import { getPveRelease, isAwaitingReleaseReboot } from '../../../model/cluster/pve-release.ts';
import { formatGuestTitle } from '../../../model/guests/guest.ts';
import {
  findReleaseObstacles,
  formatHaIgnoreCommands,
  listForbiddenHaFailbacks,
  mayHaFailbackBeForbidden,
  type HaFailback,
  type NodeInMaintenance,
} from '../../../model/migration/release-obstacles.ts';
import { getMajorVersion } from '../../../model/packages/version.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { formatTruncatedList } from '../../../model/text/truncated-list.ts';
import { listActiveGuests } from '../discovery/nodes/node-selectors.ts';
import { describeHaReleaseRisk } from '../placement/ha-release-risk.ts';
import { findWave } from '../../../engine/journal/turn-waves.ts';
import { cmd, rich, type RichText } from '../../../model/text/rich-text.ts';

/**
 * Refuses to start HA maintenance if the HA manager could then send a guest to an older release. The checks report this too, but a resumed
 * run may request maintenance again without them.
 *
 * @throws PauseError
 */
export function assertHaTargetsOnSuitableRelease(node: string, cluster: ClusterState, context: RunContext): void {
  const risk = describeHaReleaseRisk(node, listActiveGuests(cluster, node), cluster, context.runtime.config);
  if (risk !== undefined)
    throw new PauseError('drain.refused', {
      headline: risk.headline,
      evidence: risk.evidence,
      advice: (retry) => rich`${risk.advice}; then: ${retry}`,
    });
}

/**
 * Refuses to end the node's HA maintenance if the HA manager would then move guests back from a newer release.
 *
 * @param isRequestQueued Whether the HA manager may not have processed the request to begin the maintenance yet.
 * @throws PauseError
 */
export async function assertHaFailbackAllowed(node: string, context: RunContext, isRequestQueued = false): Promise<void> {
  const maintenance = findOwnMaintenance(node, context, isRequestQueued);
  if (maintenance === undefined || !mayHaFailbackBeForbidden(maintenance, context.getClusterState())) return;
  // The node may have been upgraded or rebooted since the cluster state was read.
  const cluster = await context.refreshClusterState();
  const unknown = [cluster.ha, cluster.guests].find(({ known }) => !known);
  if (unknown?.known === false)
    throw new PauseError('undrain.not-ready', {
      headline: `${node} must stay in HA maintenance, because it is unknown which guests the HA manager would move there from a newer release`,
      evidence: unknown.why,
      advice: (retry) => rich`check the output of ${cmd`ha-manager status`}, then: ${retry}`,
    });
  const failbacks = listForbiddenHaFailbacks(maintenance, cluster);
  if (failbacks.length === 0) return;
  // The status and a cancelled run print the command that ends the maintenance, which must not be offered without its precondition.
  const precondition = describeFailbackRemedy(node, failbacks, cluster);
  const { temporaryChanges: recorded } = context.state();
  if (!recorded.some((change) => change.kind === 'ha-maintenance' && String(change.precondition) === String(precondition)))
    await context.record({ type: 'change.made', change: { kind: 'ha-maintenance', node, precondition } });
  throw createFailbackPause(node, failbacks, precondition, cluster);
}

/** Returns whether the run keeps the node in HA maintenance, because ending it would move guests to an older release. */
export function isHeldInHaMaintenance(node: string, cluster: ClusterState, context: RunContext): boolean {
  const maintenance = findOwnMaintenance(node, context, false);
  return maintenance !== undefined && listForbiddenHaFailbacks(maintenance, cluster).length > 0;
}

/** Returns whether the node's guests could not come back if its HA maintenance moved them, because another node has a newer release. */
export function mayFailbackCrossReleases(node: string, context: RunContext): boolean {
  const maintenance = findOwnMaintenance(node, context, true);
  return maintenance !== undefined && mayHaFailbackBeForbidden(maintenance, context.getClusterState());
}

function findOwnMaintenance(node: string, context: RunContext, isRequestQueued: boolean): NodeInMaintenance | undefined {
  const { temporaryChanges, waves, manualNode } = context.state();
  if (!temporaryChanges.some((change) => change.kind === 'ha-maintenance' && change.node === node)) return undefined;
  const version = findWave({ waves }, 'before', node)?.before?.pveVersion;
  return {
    node,
    isRequestQueued,
    isManual: node === manualNode,
    lastKnownRelease: version === undefined ? undefined : getMajorVersion(version),
  };
}

function describeFailbackRemedy(node: string, failbacks: readonly HaFailback[], cluster: ClusterState): RichText {
  const target = getNodeOrThrow(cluster, node);
  const upgrade = isAwaitingReleaseReboot(target) ? `reboot ${node}` : `upgrade and reboot ${node}`;
  const unreachable = [...new Set(failbacks.map(({ from }) => from))].filter((name) => !getPveRelease(getNodeOrThrow(cluster, name)).known);
  const repairTarget = getPveRelease(target).known ? upgrade : `bring ${node} back online and finish its upgrade`;
  const repair = unreachable.length === 0 ? repairTarget : `make ${formatTruncatedList(unreachable)} reachable again`;
  const commands = formatHaIgnoreCommands(failbacks.map(({ guest }) => guest));
  return rich`${repair}, or suspend HA for ${failbacks.length === 1 ? 'the guest' : 'the guests'} (${commands})`;
}

function createFailbackPause(node: string, failbacks: readonly HaFailback[], remedy: RichText, cluster: ClusterState): PauseError {
  const target = getNodeOrThrow(cluster, node);
  const reasons = new Set(failbacks.flatMap(({ from }) => findReleaseObstacles(getNodeOrThrow(cluster, from), target)));
  const titles = failbacks.map(({ guest, from }) => `${formatGuestTitle(guest)} from ${from}`);
  return new PauseError('undrain.not-ready', {
    headline: `${node} must stay in HA maintenance, because the HA manager would move back ${formatTruncatedList(titles)}`,
    evidence: `${node}: ${[...reasons].join('; ')}`,
    advice: (retry) =>
      rich`${remedy}; then: ${retry}; a guest keeps running while HA is suspended, and you can set it back to --state started afterwards unless its HA group prefers ${node}`,
  });
}

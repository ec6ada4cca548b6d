/** Describes a node that `proxroll drain` has emptied. Status, report, notifications and the web UI all share this wording. */
import { findDrainedNode, findUnverifiedDrainedNode, isPausedForMaintenance, type DrainedNode } from '../../engine/journal/drained-node.ts';
import { findLastHaTarget, type RunState } from '../../engine/journal/run-state.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { formatDuration } from '../../model/text/format.ts';
import { formatTruncatedList } from '../../model/text/truncated-list.ts';
import { cmd, type RichText } from '../../model/text/rich-text.ts';

export interface DrainStatus extends DrainedNode {
  readonly movedGuests: readonly MovedGuest[];
  /** The guests that the run shut down. A paused run does not watch them, so some may have been started since. */
  readonly shutDownGuests: readonly NamedGuest[];
}

interface NamedGuest {
  readonly vmid: number;
  readonly title: string;
}

interface MovedGuest extends NamedGuest {
  /** The node to which the guest was moved. It is missing if the HA manager chose the node and the run has not seen the guest since. */
  readonly to?: string;
}

/** Returns the drained node and its guests if the run is waiting for `proxroll undrain`. */
export function getDrainStatus(state: RunState): DrainStatus | undefined {
  const drained = findDrainedNode(state);
  if (drained === undefined) return undefined;
  const shutDownGuests = state.temporaryChanges.flatMap((change) =>
    change.kind === 'guest-stopped' || change.kind === 'ha-stopped' ? { vmid: change.vmid, title: change.title } : [],
  );
  return { ...drained, movedGuests: listMovedGuests(state), shutDownGuests };
}

function listMovedGuests(state: RunState): readonly MovedGuest[] {
  const migrated = state.temporaryChanges.flatMap((change) =>
    change.kind === 'guest-moved' ? { vmid: change.vmid, title: change.title, to: change.to } : [],
  );
  // The HA manager brings most of its guests back by itself, so the run records no temporary change for them.
  const movedByHa = (state.plan?.nodePlans ?? [])
    .flatMap(({ guests }) => guests)
    .filter(({ vmid, method }) => method === 'ha-manager' && !migrated.some((guest) => guest.vmid === vmid))
    .map(({ vmid, title }) => ({ vmid, title, ...omitUndefined({ to: findLastHaTarget(state, vmid) }) }));
  return [...migrated, ...movedByHa].sort((a, b) => a.vmid - b.vmid);
}

/** Summarizes a drain run, such as `draining pve2` or `pve2 is back in service`. Returns `undefined` for any other run. */
export function formatDrainOutcome(state: RunState): string | undefined {
  const { manualNode: node, drainedAtMs, phase, paused } = state;
  if (node === undefined) return undefined;
  switch (phase) {
    case 'running':
      return drainedAtMs === undefined ? `draining ${node}` : `returning ${node} to service`;
    case 'paused':
      if (isPausedForMaintenance(state)) return `${node} is drained and safe to work on`;
      if (drainedAtMs === undefined) return `${node} is not drained yet: ${paused?.headline ?? 'unknown reason'}`;
      return `undrain paused: ${paused?.headline ?? 'unknown reason'}`;
    case 'abandoned':
      return `maintenance of ${node} cancelled${findUnverifiedDrainedNode(state) === undefined ? '' : ' without verifying the node'}`;
    case 'finished':
      return drainedAtMs === undefined ? `${node} was not drained` : `${node} is back in service`;
    default:
      return phase satisfies never;
  }
}

/** Formats how long the node of a finished drain run was out of service. */
export function formatMaintenanceDuration({ drainedAtMs, beganAtMs, lastAtMs }: RunState): string {
  return formatDuration(lastAtMs - (drainedAtMs ?? beganAtMs));
}

/** Formats a list such as `vm 101 (db) to pve1, ct 200 (web) to pve3`. */
export function formatMovedGuests({ movedGuests }: DrainStatus): string {
  return formatTruncatedList(movedGuests.map(({ title, to }) => (to === undefined ? title : `${title} to ${to}`)));
}

export function formatSuspendedRunsNotice(node: string): string {
  return `scheduled runs patch no node until ${node} is back in service`;
}

export function formatUndrainCommand(node: string): RichText {
  return cmd`proxroll undrain ${node}`;
}

/** Finds the moves that the HA manager has made at the run's request, by comparing the cluster with the journal. */
import { getHaLocation, getStepRecoveryData, type RunState } from '../../../../engine/journal/run-state.ts';
import type { ClusterState } from '../../../../model/cluster/cluster-state.ts';
import { formatGuestTitle, getHaServiceId, type GuestFacts } from '../../../../model/guests/guest.ts';
import { buildNodeStepId } from '../../../../model/plan/step.ts';
import { valueOrDefault } from '../../../../model/query-result.ts';
import type { RunEvent } from '../../../../model/run/event.ts';
import { listInheritedGuests } from '../../../../model/run/rollback.ts';
import { listHaServices } from './ha-settled.ts';

/**
 * Returns the HA services that ran on the node when its maintenance began, and those that a rollback has to bring back for the run that it
 * has replaced.
 */
export function getHaServicesBeforeMaintenance(node: string, run: RunState): ReadonlySet<string> {
  const services = getStepRecoveryData(run, buildNodeStepId(node, 'maintenance-on'))?.['services'];
  return new Set([...(Array.isArray(services) ? (services as readonly string[]) : []), ...listInheritedHaServices(node, run)]);
}

function listInheritedHaServices(node: string, { rollback }: RunState): readonly string[] {
  return listInheritedGuests(rollback).flatMap(({ kind, home, guest, vmid }) =>
    kind === 'ha-moved' && home === node ? getHaServiceId({ kind: guest, vmid }) : [],
  );
}

/** A rollback has the HA manager move the guests that it has inherited, even if it needs no maintenance of its own. */
function findInheritedHaTurn(run: RunState): string | undefined {
  const node = run.rollback?.node;
  return node !== undefined && listInheritedHaServices(node, run).length > 0 ? node : undefined;
}

/** Returns false if a resumed run has requested the maintenance again after some guests had left. */
export function areHaServicesRecorded(node: string, run: RunState): boolean {
  const id = buildNodeStepId(node, 'maintenance-on');
  const known = run.steps.get(id);
  const isRepeated =
    run.droppedSteps.some(({ step }) => step.id === id) ||
    (known?.firstAtMs !== undefined && (known.status === 'waiting' || known.firstAtMs !== known.startedAtMs));
  return !isRepeated && Array.isArray(getStepRecoveryData(run, id)?.['services']);
}

export interface HaMaintenanceTurn {
  readonly node: string;
  /** When the run first began to put the node into maintenance. */
  readonly sinceMs: number;
}

/**
 * Returns the turn whose HA maintenance may still move guests. A completed turn has waited for the HA manager, but one that was given up has
 * not.
 */
export function findOpenHaMaintenanceTurn({ steps, droppedSteps, nodesDone }: RunState): HaMaintenanceTurn | undefined {
  const begun = [...droppedSteps, ...steps.values()].filter(({ step }) => step.kind === 'maintenance-on');
  const turns = begun.flatMap((known) => {
    const sinceMs = known.firstAtMs ?? (known.status === 'waiting' ? undefined : known.startedAtMs);
    return sinceMs === undefined ? [] : [{ node: known.step.machine, sinceMs }];
  });
  const last = turns.at(-1);
  return nodesDone.some(({ machine, givenUp }) => machine === last?.node && givenUp !== true) ? undefined : last;
}

/** Lists the guests that the HA manager moves for this node's maintenance. */
export function listGuestsOfHaMaintenance(node: string, run: RunState, cluster: ClusterState): readonly GuestFacts[] {
  const away = listHaServices(cluster)
    .filter(({ maintenanceNode }) => maintenanceNode === node)
    .map(({ sid }) => sid);
  const moved = run.haActions.filter(({ turn }) => turn === node).map(getHaServiceId);
  const services = new Set([...getHaServicesBeforeMaintenance(node, run), ...away, ...moved]);
  return valueOrDefault(cluster.guests, []).filter((guest) => guest.ha !== undefined && services.has(getHaServiceId(guest)));
}

export function listNewHaMoves(run: RunState, cluster: ClusterState): readonly RunEvent[] {
  const turn = findOpenHaMaintenanceTurn(run)?.node ?? findInheritedHaTurn(run);
  if (turn === undefined) return [];
  // A move that the HA manager has begun goes on after the run has told it to ignore the guest.
  const ignoredVmids = run.temporaryChanges.flatMap((change) =>
    change.kind === 'ha-stopped' && change.keepsRunning === true && change.home === turn ? [change.vmid] : [],
  );
  const ignored = ignoredVmids.length === 0 ? [] : valueOrDefault(cluster.guests, []).filter(({ vmid }) => ignoredVmids.includes(vmid));
  return [...new Set([...listGuestsOfHaMaintenance(turn, run, cluster), ...ignored])].flatMap((guest): readonly RunEvent[] => {
    const { vmid, kind, node: to, ha } = guest;
    const from = getHaLocation(run, vmid, turn);
    const restart = kind === 'lxc' && (ha?.requested === 'started' || ignoredVmids.includes(vmid)) ? { restarted: true as const } : {};
    return from === to ? [] : [{ type: 'ha.moved', vmid, kind, title: formatGuestTitle(guest), turn, from, to, ...restart }];
  });
}

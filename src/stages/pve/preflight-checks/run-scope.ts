/** Says what a run may touch, so that a problem elsewhere does not block it. */
import { isNodeExcluded } from '../../../config/node-settings.ts';
import { formatGuestTitle, type GuestFacts } from '../../../model/guests/guest.ts';
import { matchesTarget } from '../../../model/plan/targets.ts';
import type { PreflightContext } from './check-context.ts';
import { findInterventionNode } from '../../../model/run/purpose.ts';
import { getPurpose } from '../../../model/run/run-spec.ts';

export type RunScopeContext = Pick<PreflightContext, 'cluster' | 'config' | 'scope'>;

/** A run whose targets or stages leave out the nodes has them all excluded. */
export function patchesNodes({ cluster, config }: RunScopeContext): boolean {
  return findInterventionNode(getPurpose(config)) !== undefined || cluster.nodes.some(({ name }) => !isNodeExcluded(config, name));
}

function mayRunStage(stage: 'guests' | 'machines', { config, scope }: RunScopeContext): boolean {
  if (scope.when !== 'start') return true;
  const { targets, only = [] } = scope;
  return (
    targets?.machines.some((machine) => machine.stage === stage) ??
    (only.length === 0 && config.spec?.schedule?.stages?.includes(stage) !== false)
  );
}

export function mayPatchGuest(guest: GuestFacts, context: RunScopeContext): boolean {
  const targets = context.scope.when === 'start' ? context.scope.targets : undefined;
  return targets?.machines.some(({ name }) => matchesTarget(formatGuestTitle(guest), name)) ?? mayRunStage('guests', context);
}

/** Guests are moved or stopped for the update of a node, and for that of a storage server under `machines`. */
export function mayDisplaceGuests(context: RunScopeContext): boolean {
  return patchesNodes(context) || mayPatchServers(context);
}

export function mayPatchServers(context: RunScopeContext): boolean {
  return mayRunStage('machines', context) && Object.values(context.config.machines).some(({ kind }) => kind !== 'unifi');
}

/** Decides which guests can serve as canaries, and which updates each of them can try. */
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { chooseEvacuationMethod, evacuationNeedsTargetNode } from '../../model/guest-policies/evacuation-method.ts';
import { formatGuestTitle, type GuestFacts, type GuestKind } from '../../model/guests/guest.ts';
import type { PackageSet } from '../../model/packages/package-set.ts';
import type { PackageVersion } from '../../model/plan/step.ts';
import { filterUpdatesToTry, hasVersionAfterUpgrade, listUpdates } from './canary-results.ts';
import { isGuestInDrainScope, type DrainScope } from '../../model/plan/drain-scope.ts';
import { getPurpose } from '../../model/run/run-spec.ts';
import type { RunConfig } from '../../config/run-config.ts';
import { cmd, rich, type RichText } from '../../model/text/rich-text.ts';

export type Canary =
  | { readonly state: 'running'; readonly guest: GuestFacts }
  /** `kind` is missing if the guest does not exist, so that it may have stood for either. */
  | { readonly state: 'unusable'; readonly vmid: number; readonly kind?: GuestKind; readonly why: string };

/** Looks up the configured canaries. The name must match too, because VMIDs get reused. */
export function listCanaries(cluster: Pick<ClusterState, 'guests'>, config: Pick<RunConfig, 'guests'>): readonly Canary[] {
  return Object.entries(config.guests.canaries).map(([key, name]): Canary => {
    const vmid = Number(key);
    if (!cluster.guests.known) return { state: 'unusable', vmid, why: `the guests cannot be listed: ${cluster.guests.why}` };
    const guest = cluster.guests.value.find((other) => other.vmid === vmid);
    if (guest === undefined) return { state: 'unusable', vmid, why: `guest ${vmid} does not exist` };
    if (guest.name !== name) return { state: 'unusable', vmid, why: `guest ${vmid} is named "${guest.name}", not "${name}"` };
    if (guest.status.known && guest.status.value.kind === 'running') return { state: 'running', guest };
    return { state: 'unusable', vmid, kind: guest.kind, why: `${formatGuestTitle(guest)} is not running` };
  });
}

/** A trial restarts its canary, which `--no-reboot` rules out. */
export function forbidsRestarts({ spec }: RunConfig): boolean {
  return spec?.overrides?.reboot === 'never';
}

export interface CanaryTurn {
  readonly node: string;
  readonly set: PackageSet;
  /** The guests that leave the node for the upgrade or the reboot. */
  readonly drainScope: DrainScope;
  /** The updates that other nodes are going to get. The node can try those that it already has. */
  readonly awaited: readonly PackageVersion[];
}

export interface CanaryTrial {
  readonly guest: GuestFacts;
  readonly updates: readonly PackageVersion[];
}

/** Lists the canaries that can try updates on this node: those that run on it now, and will again after its upgrade. */
export function listCanaryTrials(turn: CanaryTurn, cluster: ClusterState, config: RunConfig): readonly CanaryTrial[] {
  if (getPurpose(config).kind === 'node-rollback' || forbidsRestarts(config)) return [];
  return listCanaries(cluster, config).flatMap((canary) => {
    if (canary.state !== 'running' || canary.guest.node !== turn.node) return [];
    const { guest } = canary;
    const staysAway =
      isGuestInDrainScope(guest, turn.drainScope, cluster, config) &&
      !config.return_guests &&
      evacuationNeedsTargetNode(chooseEvacuationMethod(guest, cluster, config));
    const updates = listUpdatesToTryOnNode(guest.kind, turn, cluster);
    return staysAway || updates.length === 0 ? [] : [{ guest, updates }];
  });
}

export function listUpdatesToTryOnNode(
  kind: GuestKind,
  turn: Omit<CanaryTurn, 'drainScope'>,
  cluster: ClusterState,
): readonly PackageVersion[] {
  const node = cluster.nodes.find(({ name }) => name === turn.node);
  const present = turn.awaited.filter((update) => hasVersionAfterUpgrade(node, turn.set, update));
  return filterUpdatesToTry(kind, [...listUpdates(turn.set), ...present], cluster);
}

/** The node that runs proxroll is patched last, so its canaries would come too late for any other node. */
export function listAwaitedUpdates(
  node: string,
  turns: readonly Pick<CanaryTurn, 'node' | 'set'>[],
  { ownNode }: Pick<ClusterState, 'ownNode'>,
): readonly PackageVersion[] {
  return node === ownNode ? [] : turns.flatMap((other) => (other.node === node ? [] : listUpdates(other.set)));
}

export function formatPackageVersions(updates: readonly PackageVersion[]): string {
  return updates.map(({ name, version }) => `${name} ${version}`).join(', ');
}

export interface SuspectVersion extends PackageVersion {
  readonly isInstalledByHand?: true | undefined;
}

/** `proxroll rollback` knows the previous version only of a package that a run has upgraded. */
export function formatPackageRollbackAdvice(node: string, suspects: readonly SuspectVersion[]): RichText {
  const undoable = suspects.filter(({ isInstalledByHand }) => isInstalledByHand !== true);
  const [first, ...others] = undoable.length > 0 ? undoable : suspects;
  const { name = 'NAME', version = 'VERSION' } = first ?? {};
  const alternatives = others.length === 0 ? '' : ` (or ${others.map((other) => other.name).join(', ')})`;
  return undoable.length > 0
    ? rich`to go back: ${cmd`proxroll rollback ${node} --package ${name}`}${alternatives}`
    : rich`to go back, install the previous ${name}${alternatives} on ${node} with apt, and keep the new one out: ${cmd`proxroll reject ${name} ${version}`}`;
}

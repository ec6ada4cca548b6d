/** Checks that a canary guest can try each update of QEMU and LXC, and that none has failed on it. */
import { isGuestEnrolled } from '../../../../gates/machine-health/health-baseline.ts';
import {
  formatPackageRollbackAdvice,
  formatPackageVersions,
  listAwaitedUpdates,
  listCanaries,
  forbidsRestarts,
  listCanaryTrials,
  type Canary,
  type CanaryTrial,
  type SuspectVersion,
} from '../../../../gates/canaries/canaries.ts';
import { decideTrialState, filterUpdatesToTry, listUpdates } from '../../../../gates/canaries/canary-results.ts';
import { listFailuresAgainst } from '../../../../gates/canaries/guest-failures.ts';
import type { CanaryFailure } from '../../../../model/kernels/canary-record.ts';
import type { ClusterState } from '../../../../model/cluster/cluster-state.ts';
import { guestToMachineIdentity, listGuestsUsingMachineStorage } from '../../../../gates/disruption/dependencies.ts';
import {
  describeUnidentifiedStorage,
  listStoragesPossiblyServed,
  suggestNamingStorageServer,
} from '../../../../gates/storage/unidentified-storages.ts';
import {
  chooseEvacuationMethod,
  evacuationNeedsTargetNode,
  evacuationRestartsGuest,
} from '../../../../model/guest-policies/evacuation-method.ts';
import { formatGuestTitle, type GuestFacts, type GuestKind } from '../../../../model/guests/guest.ts';
import { guestKinds } from '../../../../model/packages/guest-runtime.ts';
import type { PackageVersion } from '../../../../model/plan/step.ts';
import { valueOrDefault } from '../../../../model/query-result.ts';
import { formatList } from '../../../../model/text/format.ts';
import { describeUnreadableTrials } from '../nodes/failed-kernels.ts';
import {
  createPreflightContext,
  willEvacuateGuest,
  type FindingWithoutCheckName,
  type PreflightCheck,
  type PreflightContext,
} from '../check-context.ts';
import { amendRunSpec, type RunConfig } from '../../../../config/run-config.ts';
import { getPurpose } from '../../../../model/run/run-spec.ts';
import { rich } from '../../../../model/text/rich-text.ts';

export const checkCanaries: PreflightCheck = (context) => {
  const { cluster, config, scope } = context;
  const canaries = listCanaries(cluster, config);
  const failures = describeFailures(context);
  // Once a run has begun, it may have moved or stopped the canaries itself. Each node's turn then decides.
  if (canaries.length === 0 || scope.when !== 'start' || (scope.temporaryChanges ?? []).length > 0) return failures;
  if (cluster.updateTrials?.known === false) return describeUnreadableTrials(cluster.updateTrials.why, 'a canary');
  return [
    ...failures,
    ...guestKinds.flatMap((kind) => checkKind(kind, canaries, context)),
    ...describeCanariesInUse(context),
    ...canaries.flatMap((one) => describeCanary(one, context)),
  ];
};

/** Returns whether `proxroll run --node` would be refused for its canaries. Those of other nodes get no turn in such a run. */
export function doCanariesBlockRunOf(node: string, cluster: ClusterState, current: RunConfig): boolean {
  const config = getPurpose(current).kind === 'drain' ? amendRunSpec(current, { purpose: { kind: 'patch' } }) : current;
  const findings = checkCanaries(createPreflightContext(cluster, config, { when: 'start', only: [node] }));
  return [findings].flat().some(({ severity }) => severity === 'blocker');
}

function toSuspect({ package: name, version, isInstalledByHand }: CanaryFailure): SuspectVersion {
  return { name, version, isInstalledByHand };
}

function listPending({ hosts }: PreflightContext) {
  return hosts.flatMap(({ node, facts }) => (facts.pending.known ? [{ node, set: facts.pending.value }] : []));
}

function listTrials(context: PreflightContext): readonly CanaryTrial[] {
  const { cluster, config, predictDrainScope } = context;
  const turns = listPending(context);
  return turns.flatMap(({ node, set }) =>
    listCanaryTrials(
      { node, set, drainScope: predictDrainScope(node), awaited: listAwaitedUpdates(node, turns, cluster) },
      cluster,
      config,
    ),
  );
}

/** A failure stands even if the guest is no longer a canary, because removing it from the list does not repair the update. */
function describeFailures(context: PreflightContext): readonly FindingWithoutCheckName[] {
  const listFailures = (update: PackageVersion) =>
    guestKinds
      .map((kind) => decideTrialState(kind, update, context.cluster))
      .flatMap((one) => (one.state === 'failed' ? one.failures : []));
  const hits = listPending(context).flatMap(({ node, set }) =>
    [...listUpdates(set).flatMap(listFailures), ...listFailuresAgainst(set, context.cluster, context.scope.run)].map((record) => ({
      next: node,
      record,
    })),
  );
  const byCanary = new Map(hits.map(({ record }) => [`${record.node}/${record.vmid}`, record]));
  return [...byCanary.values()].map(({ node, vmid, failure, returnedInRun }) => {
    const event =
      returnedInRun === undefined ? `canary ${vmid} has failed on ${node}` : `guest ${vmid} has failed on the patched node ${node}`;
    const own = hits.filter(({ record }) => record.node === node && record.vmid === vmid);
    const updates = [...new Set(own.map(({ record }) => record))].map(toSuspect);
    return {
      severity: 'blocker',
      subject: node,
      headline: `${event}, and ${formatList([...new Set(own.map(({ next }) => next))])} would get the same update`,
      evidence: `${failure}; suspect: ${formatPackageVersions(updates)}`,
      advice: formatPackageRollbackAdvice(node, updates),
      key: { kind: 'canary', names: [String(vmid)] },
    };
  });
}

/** The disruption gate would refuse the restart of such a canary, but only after its node has been upgraded. */
function describeCanariesInUse(context: PreflightContext): readonly FindingWithoutCheckName[] {
  const { cluster, config } = context;
  const getMethod = (guest: GuestFacts) => chooseEvacuationMethod(guest, cluster, config);
  return listTrials(context)
    .filter(({ guest }) => !willEvacuateGuest(guest, context) || !evacuationRestartsGuest(getMethod(guest), guest.kind))
    .flatMap(({ guest }): readonly FindingWithoutCheckName[] => {
      const consumers = listGuestsUsingMachineStorage(guestToMachineIdentity(guest), cluster).filter((one) => getMethod(one) !== 'leave');
      const [unidentified] = listStoragesPossiblyServed([guestToMachineIdentity(guest)], cluster, config);
      if (consumers.length === 0 && unidentified === undefined) return [];
      const title = formatGuestTitle(guest);
      return [
        {
          severity: 'blocker',
          subject: title,
          headline: `the canary ${title} cannot be restarted while other guests need it for their storage`,
          ...(unidentified !== undefined && consumers.length === 0
            ? { evidence: `it may serve ${describeUnidentifiedStorage(unidentified)}`, advice: suggestNamingStorageServer(unidentified) }
            : {
                evidence: `it provides the storage for ${formatList(consumers.map(formatGuestTitle))}`,
                advice: `replace it in guests.canaries with a ${guest.kind === 'qemu' ? 'VM' : 'container'} on ${guest.node} that serves no storage, or stop those guests before the run`,
              }),
        },
      ];
    });
}

function checkKind(kind: GuestKind, canaries: readonly Canary[], context: PreflightContext): readonly FindingWithoutCheckName[] {
  const { cluster } = context;
  const due = listPending(context)
    .map(({ node, set }) => ({ node, updates: filterUpdatesToTry(kind, listUpdates(set), cluster) }))
    .filter(({ updates }) => updates.length > 0);
  const [first] = due;
  const ofKind = filterCanariesOfKind(kind, canaries);
  if (first === undefined || ofKind.length === 0) return [];
  // The node that runs proxroll is patched last, so its canary would come too late for the others.
  const isInTime = (node: string) => node !== cluster.ownNode || due.length === 1;
  if (listTrials(context).some(({ guest }) => guest.kind === kind && isInTime(guest.node))) return [];
  const nodes = due.map(({ node }) => node).filter(isInTime);
  const needsShutdownPolicy = ofKind.some((canary) => wouldStayAwayAfterDrain(canary, context));
  return [describeMissingCanary({ kind, updates: first.updates, nodes, needsShutdownPolicy }, ofKind, cluster, context.config)];
}

/** A stopped canary counts too, because the advice is to run it. */
function wouldStayAwayAfterDrain(canary: Canary, { cluster, config }: PreflightContext): boolean {
  const guest = canary.state === 'running' ? canary.guest : valueOrDefault(cluster.guests, []).find(({ vmid }) => vmid === canary.vmid);
  return !config.return_guests && guest !== undefined && evacuationNeedsTargetNode(chooseEvacuationMethod(guest, cluster, config));
}

/** A canary that cannot be found counts for both kinds of guest. */
export function filterCanariesOfKind(kind: GuestKind, canaries: readonly Canary[]): readonly Canary[] {
  return canaries.filter((canary) => (canary.state === 'running' ? canary.guest.kind : (canary.kind ?? kind)) === kind);
}

interface MissingTrial {
  readonly kind: GuestKind;
  readonly updates: readonly PackageVersion[];
  /** The nodes on which a canary would help. */
  readonly nodes: readonly string[];
  /** True if a drain would move the canary off such a node, and nothing would bring it back. */
  readonly needsShutdownPolicy?: boolean;
}

export function describeMissingCanary(
  { kind, updates, nodes, needsShutdownPolicy = false }: MissingTrial,
  canaries: readonly Canary[],
  cluster: ClusterState,
  config: RunConfig,
): FindingWithoutCheckName {
  const explain = (canary: Canary): string => {
    if (canary.state === 'unusable') return canary.why;
    const { node } = canary.guest;
    const title = formatGuestTitle(canary.guest);
    if (forbidsRestarts(config)) return `--no-reboot rules out the restart of ${title}`;
    return nodes.includes(node) ? `${title} would not return to ${node} (return_guests: false)` : `${title} runs on ${node}`;
  };
  // A canary that is still down after a rollback suggests that the wrong suspect was taken back.
  const suspected = updates
    .map((update) => decideTrialState(kind, update, cluster))
    .flatMap((one) => (one.state === 'suspected' ? [one.failure] : []));
  const suspects = suspected.map(toSuspect);
  const [earlier] = suspected;
  const policy = needsShutdownPolicy ? ', and give it the policy shutdown so that it stays there' : '';
  const remedy = forbidsRestarts(config)
    ? 'run it without --no-reboot'
    : `run a guest of guests.canaries on ${nodes.join(' or ')}${policy}`;
  return {
    severity: 'blocker',
    subject: 'cluster',
    headline: `no canary ${kind === 'qemu' ? 'VM' : 'container'} can try ${formatPackageVersions(updates)} before the other nodes are patched`,
    evidence: [
      ...canaries.map(explain),
      ...(earlier === undefined ? [] : [`suspect since its last failure: ${formatPackageVersions(suspects)}`]),
    ].join('; '),
    advice: rich`${remedy}${earlier === undefined ? '' : rich`; or, ${formatPackageRollbackAdvice(earlier.node, suspects)}`}`,
    key: { kind: 'canary', names: [kind] },
  };
}

function describeCanary(canary: Canary, { config }: PreflightContext): readonly FindingWithoutCheckName[] {
  if (canary.state === 'unusable') {
    const advice = canary.kind === undefined ? `correct guests.canaries.${canary.vmid}` : 'start it';
    return [{ severity: 'warning', subject: 'cluster', headline: `canary ${canary.vmid} cannot be used`, evidence: canary.why, advice }];
  }
  const hasAgent = canary.guest.config.known && canary.guest.config.value.agent !== undefined;
  if (hasAgent || isGuestEnrolled(canary.guest, config)) return [];
  const title = formatGuestTitle(canary.guest);
  return [
    {
      severity: 'warning',
      subject: title,
      headline: `the canary ${title} only shows that it starts, not that it boots`,
      evidence: 'it has no guest agent and is not under guests.patch',
      advice: `list it under guests.patch with checks${canary.guest.kind === 'qemu' ? ', or enable its guest agent' : ''}`,
    },
  ];
}

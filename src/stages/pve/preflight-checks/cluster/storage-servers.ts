/** Reports guests that would lose access to their disks while a node reboots or while a guest that serves storage restarts. */
import { describeStorageRole } from '../../../../gates/storage/storage-role.ts';
import {
  guestToMachineIdentity,
  listGuestsUsingMachineStorage,
  listStorageServers,
  listStoragesServedByMachine,
  listUnreadStorageFacts,
} from '../../../../gates/disruption/dependencies.ts';
import { forecastStorageOutages, type GuestOutcomeInStorageOutage, type StorageOutage } from '../../../../gates/storage/storage-outage.ts';
import {
  describeUnidentifiedStorage,
  listUnidentifiedStorages,
  mayServeUnidentifiedStorage,
  suggestNamingStorageServer,
} from '../../../../gates/storage/unidentified-storages.ts';
import { formatShortList, pluralize, formatList } from '../../../../model/text/format.ts';
import { formatSuggestedFixes, type Finding, type SuggestedFix } from '../../../../model/run/finding.ts';
import { listGuestPathMounts } from '../../../../model/storage/mounts.ts';
import { formatGuestTitle, isKnownToBeRunning, mayGuestBeRunning, type GuestFacts } from '../../../../model/guests/guest.ts';
import { valueOrDefault } from '../../../../model/query-result.ts';
import type { ClusterState } from '../../../../model/cluster/cluster-state.ts';
import { isHaManagedGuest, chooseEvacuationMethod, evacuationRestartsGuest } from '../../../../model/guest-policies/evacuation-method.ts';
import { buildGuestPolicyFix } from '../guests/policy-fixes.ts';
import {
  willEvacuateGuest,
  willTakeNodeOutOfService,
  buildReadFailureFinding,
  type PreflightCheck,
  type PreflightContext,
  type FindingWithoutCheckName,
} from '../check-context.ts';

export const checkStorageOutagesDuringReboot: PreflightCheck = (context) => {
  const { cluster, config } = context;
  const leaving = context.checkedNodes.filter(({ name }) => context.willEvacuate(name));
  const unlocated = (leaving.length === 0 ? [] : (cluster.serverLocations ?? [])).flatMap(({ server, unknownBecause }) =>
    unknownBecause === undefined
      ? []
      : [
          buildReadFailureFinding(
            'cluster',
            `cannot tell whether storage server ${server} runs in this cluster and would go down with a node`,
            unknownBecause,
          ),
        ],
  );
  const outages = leaving.flatMap((node) =>
    forecastStorageOutages(node, cluster, config)
      .filter(
        ({ provider, moves }) =>
          willTakeNodeOutOfService(node.name, context) || (moves && provider?.node === node.name && willEvacuateGuest(provider, context)),
      )
      .flatMap((outage) => describeOutage(outage, node.name, context)),
  );
  const unread = (leaving.length === 0 ? [] : listUnreadStorageFacts(cluster)).map(({ node, what, why }) =>
    buildReadFailureFinding(node, `cannot read ${what} on ${node}`, why),
  );
  const automounts = context.scope.when === 'start' ? describeUnidentifiedAutomounts(cluster) : [];
  const unidentified = describeUnidentifiedStorages(
    leaving.map(({ name }) => name),
    context,
  );
  return [...unlocated, ...unread, ...automounts, ...unidentified, ...outages];
};

/** An unknown server blocks the work that would stop it: that of a guest, or of a node whose storage is needed while it is down. */
function describeUnidentifiedStorages(leaving: readonly string[], context: PreflightContext): readonly FindingWithoutCheckName[] {
  const { cluster, config } = context;
  return (leaving.length === 0 ? [] : listUnidentifiedStorages(cluster, config)).flatMap(
    (unidentified): readonly FindingWithoutCheckName[] => {
      const stopping = valueOrDefault(cluster.guests, []).filter(
        (guest) =>
          leaving.includes(guest.node) &&
          willEvacuateGuest(guest, context) &&
          mayGuestBeRunning(guest) &&
          evacuationRestartsGuest(chooseEvacuationMethod(guest, cluster, config), guest.kind) &&
          mayServeUnidentifiedStorage(guestToMachineIdentity(guest), unidentified),
      );
      const describe = (severity: 'blocker' | 'warning', subject: string, candidates: readonly string[]): FindingWithoutCheckName => ({
        severity,
        subject,
        headline: `cannot tell which machine serves storage ${unidentified.storage}`,
        evidence: `the run interrupts ${formatShortList(candidates)}, which may serve ${describeUnidentifiedStorage(unidentified)}`,
        advice: suggestNamingStorageServer(unidentified),
      });
      if (stopping.length > 0) return [describe('blocker', 'cluster', stopping.map(formatGuestTitle))];
      const goingDown = cluster.nodes.length === 1 ? [] : leaving.filter((node) => willTakeNodeOutOfService(node, context));
      return goingDown.length === 0
        ? [describe('warning', 'cluster', leaving)]
        : goingDown.map((node) => describe('blocker', node, [node]));
    },
  );
}

function describeUnidentifiedAutomounts(cluster: ClusterState): readonly FindingWithoutCheckName[] {
  return valueOrDefault(cluster.guests, [])
    .filter(isKnownToBeRunning)
    .flatMap((guest) =>
      listGuestPathMounts(guest, cluster).flatMap(({ node, path, unidentified = [] }) =>
        unidentified.map((mountPoint) => ({
          severity: 'warning' as const,
          subject: formatGuestTitle(guest),
          headline: `cannot tell which server is behind ${path}, so that server may be restarted under ${formatGuestTitle(guest)}`,
          evidence: `${mountPoint} on ${node} is an idle automount, and its map names no single server`,
          advice: `mount the share through /etc/fstab on ${node}, or stop the guest before its server is patched`,
        })),
      ),
    );
}

function describeOutage(outage: StorageOutage, node: string, context: PreflightContext): readonly FindingWithoutCheckName[] {
  const { provider, moves, storages, consumers } = outage;
  const withFate = (expectedFate: GuestOutcomeInStorageOutage) =>
    consumers.filter(({ outcome: fate }) => fate === expectedFate).map(({ guest }) => guest);
  const isRouter = provider !== undefined && listStoragesServedByMachine(guestToMachineIdentity(provider), context.cluster).length === 0;
  const serves = `${provider === undefined ? node : formatGuestTitle(provider)} ${isRouter ? 'is the router to' : 'serves'} storage ${formatList(storages)}`;
  const during =
    provider === undefined
      ? 'while it boots'
      : moves
        ? `while the ${isRouter ? 'router' : 'storage server'} is restarted to move it off ${node}`
        : `while ${node} reboots`;
  const servers = [
    ...new Set(listStorageServers(context.cluster).flatMap(({ storage, server }) => (storages.includes(storage) ? [server] : []))),
  ];
  const describe = (
    guests: readonly GuestFacts[],
    severity: FindingWithoutCheckName['severity'],
    fate: string,
    format = formatShortList,
  ) => ({
    severity,
    subject: node,
    headline: `${serves}, and ${guests.length === 1 ? 'a guest' : pluralize(guests.length, 'guest')} with disks on it ${fate} ${during}`,
    evidence: `its server is ${formatList(servers)}; ${format(guests.map((guest) => `${formatGuestTitle(guest)} on ${guest.node}`))}`,
  });
  const [stalled, accepted] = [withFate('stalled'), withFate('accepted')];
  // Guests on the rebooting node itself are left out here, because the plan already lists them as being stopped.
  const stopped = withFate('stopped').filter((guest) => guest.node !== node);
  const fixes = stalled.length === 0 ? [] : proposeFixes(outage, stalled, node, context);
  const findings: readonly (FindingWithoutCheckName | false)[] = [
    // The blocker names every guest, because the administrator may have to stop each of them.
    stalled.length > 0 && { ...describe(stalled, 'blocker', 'would hang', formatList), advice: formatSuggestedFixes(fixes), fixes },
    accepted.length > 0 && {
      ...describe(accepted, 'warning', 'will hang'),
      advice:
        'the leave policy of these guests lets them hang; give them the shutdown policy to have them stopped first and started again afterwards',
    },
    stopped.length > 0 && {
      ...describe(stopped, 'warning', 'will be shut down'),
      advice: 'no action needed; the guests are started again when the storage is back',
    },
  ];
  return findings.filter((finding) => finding !== false);
}

function proposeFixes(
  { provider, moves }: StorageOutage,
  stalled: readonly GuestFacts[],
  node: string,
  context: PreflightContext,
): readonly SuggestedFix[] {
  const { cluster, config } = context;
  const hasHaGuest = stalled.some((guest) => isHaManagedGuest(guest, cluster));
  const canStopAll = !stalled.some((guest) => isHaManagedGuest(guest, cluster) && guest.node !== node);
  const toStop = [...(moves && provider !== undefined ? [provider] : []), ...stalled].filter(
    (guest) => chooseEvacuationMethod(guest, cluster, config) !== 'shutdown',
  );
  const names = formatShortList(toStop.map(formatGuestTitle));
  return [
    ...(canStopAll && toStop.length > 0
      ? [buildGuestPolicyFix(`let proxroll shut down ${names} while ${node} reboots`, 'shutdown', toStop, context)]
      : []),
    { how: 'stop those guests before the run and turn off their start at boot, or move their disks to another storage' },
    ...(hasHaGuest
      ? []
      : [buildGuestPolicyFix('accept that the guests hang, and that they stop when their own node reboots', 'leave', stalled, context)]),
  ];
}

/** Adds a warning to findings that suggest stopping a guest that serves the disks of other guests. */
export function addStorageConsumerWarnings(findings: readonly Finding[], cluster: ClusterState): readonly Finding[] {
  if (listStorageServers(cluster).length === 0) return findings;
  const guestsByTitle = new Map(valueOrDefault(cluster.guests, []).map((guest) => [formatGuestTitle(guest), guest]));
  return findings.map((finding) => {
    const warnings = (finding.fixes === undefined ? [] : (finding.guests ?? [finding.subject])).flatMap((title) => {
      const guest = guestsByTitle.get(title);
      if (guest === undefined) return [];
      const identity = guestToMachineIdentity(guest);
      const consumers = listGuestsUsingMachineStorage(identity, cluster);
      return consumers.length === 0
        ? []
        : [`${title} ${describeStorageRole(identity, consumers, cluster)}, which cannot run while it is down`];
    });
    return warnings.length === 0 ? finding : { ...finding, evidence: [finding.evidence, ...warnings].join('; ') };
  });
}

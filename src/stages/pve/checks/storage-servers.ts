/** Reports the guests whose disks go away with a node, or with a guest that the node's turn restarts. */
import { identifyGuest, listStorageConsumers } from '../../../gates/dependencies.ts';
import { forecastStorageOutages, type ConsumerFate, type StorageOutage } from '../../../gates/storage-outage.ts';
import { briefList, counted, inWords } from '../../../model/amounts.ts';
import { fixesText, type Finding, type Fix } from '../../../model/finding.ts';
import { guestTitle, type GuestFacts } from '../../../model/guest.ts';
import { valueOr } from '../../../model/reading.ts';
import type { Snapshot } from '../../../model/snapshot.ts';
import { isManaged, wayFor } from '../../../model/way.ts';
import { proposePolicy } from './policy-fixes.ts';
import { notKnown, type Check, type CheckContext, type Said } from './scope.ts';

export const checkStorageServers: Check = (context) => {
  const { snapshot, config } = context;
  const leaving = context.inQuestion.filter(({ name }) => context.leaves(name));
  const unlocated = (leaving.length === 0 ? [] : (snapshot.serverLocations ?? [])).flatMap(({ server, unknownBecause }) =>
    unknownBecause === undefined
      ? []
      : [notKnown('cluster', `it is unknown whether storage server ${server} is a node or a guest`, unknownBecause)],
  );
  const outages = leaving.flatMap((node) =>
    forecastStorageOutages(node, snapshot, config).flatMap((outage) => describeOutage(outage, node.name, context)),
  );
  return [...unlocated, ...outages];
};

function describeOutage(outage: StorageOutage, node: string, context: CheckContext): readonly Said[] {
  const { provider, moves, storages, consumers } = outage;
  const withFate = (wanted: ConsumerFate) => consumers.filter(({ fate }) => fate === wanted).map(({ guest }) => guest);
  const serves = `${provider === undefined ? node : guestTitle(provider)} serves storage ${inWords(storages)}`;
  const meanwhile = provider === undefined ? 'while it boots' : moves ? `while it restarts to leave ${node}` : `while ${node} reboots`;
  const servers = [...new Set(storages.map((storage) => context.snapshot.storageServers?.[storage] ?? ''))];
  const describe = (guests: readonly GuestFacts[], severity: Said['severity'], fate: string) => ({
    severity,
    subject: node,
    what: `${serves}, and ${guests.length === 1 ? 'a guest' : counted(guests.length, 'guest')} with disks on it ${fate} ${meanwhile}`,
    seen: `its server is ${inWords(servers)}; ${briefList(guests.map((guest) => `${guestTitle(guest)} on ${guest.node}`))}`,
  });
  const [stalled, accepted] = [withFate('stalled'), withFate('accepted')];
  // The plan names the guests of the node itself.
  const stopped = withFate('stopped').filter((guest) => guest.node !== node);
  const fixes = stalled.length === 0 ? [] : proposeFixes(outage, stalled, node, context);
  const findings: readonly (Said | false)[] = [
    stalled.length > 0 && { ...describe(stalled, 'blocker', 'would stand still'), next: fixesText(fixes), fixes },
    accepted.length > 0 && {
      ...describe(accepted, 'warning', 'will stand still'),
      next: 'the policy leave allows that; with the policy shutdown they are shut down first and started afterwards',
    },
    stopped.length > 0 && {
      ...describe(stopped, 'warning', 'will be shut down'),
      next: 'nothing; they start again when the storage is back',
    },
  ];
  return findings.filter((finding) => finding !== false);
}

function proposeFixes(
  { provider, moves }: StorageOutage,
  stalled: readonly GuestFacts[],
  node: string,
  context: CheckContext,
): readonly Fix[] {
  const { snapshot, config } = context;
  const hasHaGuest = stalled.some((guest) => isManaged(guest, snapshot));
  const canStopAll = !stalled.some((guest) => isManaged(guest, snapshot) && guest.node !== node);
  const toStop = [...(moves && provider !== undefined ? [provider] : []), ...stalled].filter(
    (guest) => wayFor(guest, snapshot, config) !== 'shutdown',
  );
  const names = briefList(toStop.map(guestTitle));
  return [
    ...(canStopAll && toStop.length > 0
      ? [proposePolicy(`let proxroll shut down ${names} while ${node} reboots`, 'shutdown', toStop, context)]
      : []),
    { how: 'stop those guests before the run, or move their disks to another storage' },
    ...(hasHaGuest ? [] : [proposePolicy('accept that they stand still, and go down with their own node', 'leave', stalled, context)]),
  ];
}

/** Adds to the advice about a guest that stopping it takes the disks of other guests away. */
export function warnAboutConsumers(findings: readonly Finding[], snapshot: Snapshot): readonly Finding[] {
  if (Object.keys(snapshot.storageServers ?? {}).length === 0) return findings;
  const guestsByTitle = new Map(valueOr(snapshot.guests, []).map((guest) => [guestTitle(guest), guest]));
  return findings.map((finding) => {
    const warnings = (finding.fixes === undefined ? [] : (finding.guests ?? [finding.subject])).flatMap((title) => {
      const guest = guestsByTitle.get(title);
      const consumers = guest === undefined ? [] : listStorageConsumers(identifyGuest(guest), snapshot);
      return consumers.length === 0
        ? []
        : [`${title} serves the disks of ${briefList(consumers.map(guestTitle))}, which cannot run while it is down`];
    });
    return warnings.length === 0 ? finding : { ...finding, seen: [finding.seen, ...warnings].join('; ') };
  });
}

/** Adds to the cluster state what has become of the guests that the configuration names. */
import type { Config } from '../../../../config/schema.ts';
import { listSelectorUses } from '../../../../config/selector-problems.ts';
import type { RecordSummary } from '../../../../engine/records/record-store.ts';
import type { ClusterState } from '../../../../model/cluster/cluster-state.ts';
import { formatGuestSelector, parseGuestSelector } from '../../../../model/guest-selectors/selector.ts';
import type { GuestFacts } from '../../../../model/guests/guest.ts';
import { knownValue, mapQueryResult } from '../../../../model/query-result.ts';
import { getGuestFingerprint, isSameGuest } from '../../../../model/records/guest-fingerprint.ts';
import { addFormerNames, listNamedGuests, updateNamedGuests } from '../../../../model/records/named-guests.ts';

export function addNamedGuests(discovered: ClusterState, stored: RecordSummary, config: Config): ClusterState {
  const cluster = {
    ...discovered,
    guests: mapQueryResult(discovered.guests, (guests) => guests.map((guest) => keepNameInRestore(guest, stored))),
  };
  if (!cluster.guests.known) return cluster;
  const targets = Object.values(config.schedules).flatMap((schedule) => schedule.targets ?? []);
  const used = [
    ...listSelectorUses(config).map(({ selector }) => selector),
    ...targets.flatMap((target) => parseGuestSelector(target) ?? []),
  ];
  const selectors = new Set(used.map(formatGuestSelector));
  // Until the list is stored, the records show which guests had these names.
  const known =
    stored.namedGuests ??
    listNamedGuests(
      selectors,
      stored.machines.flatMap(({ guest }) => guest ?? []),
    );
  const namedGuests = updateNamedGuests(known, selectors, cluster.guests.value.map(getGuestFingerprint));
  return namedGuests.length === 0
    ? cluster
    : { ...cluster, namedGuests, guests: knownValue(addFormerNames(cluster.guests.value, namedGuests)) };
}

/** A guest keeps its last known name while a restore has emptied its configuration, so that its title and its entries stay its own. */
function keepNameInRestore(guest: GuestFacts, { machines }: RecordSummary): GuestFacts {
  if (guest.name === '' || !guest.config.known) return guest;
  const fingerprint = getGuestFingerprint(guest);
  const isEmptied = guest.lock === 'create' || guest.config.value.volumes.every(({ use }) => use === 'cloud-init');
  if (fingerprint.name !== undefined || !isEmptied) return guest;
  const name = machines.find((record) => record.isGone !== true && record.guest !== undefined && isSameGuest(record.guest, fingerprint))
    ?.guest?.name;
  return name === undefined ? guest : { ...guest, name };
}

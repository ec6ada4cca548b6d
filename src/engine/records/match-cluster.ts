/** Keeps each record with its own guest when guests are renamed, destroyed and created. */
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { formatGuestTitle } from '../../model/guests/guest.ts';
import { isSnapshotCopy, outlivesGuest } from '../../model/records/guest-copy.ts';
import { getGuestFingerprint, isSameGuest, type GuestFingerprint } from '../../model/records/guest-fingerprint.ts';
import { listUnpassedTurns, type MachineRecord } from '../../model/records/machine-record.ts';
import { valueOrDefault } from '../../model/query-result.ts';

/** Every guest gets a record, so that its fingerprint is known before a run changes it. */
export function matchRecordsToCluster(
  records: readonly MachineRecord[],
  { guests }: Pick<ClusterState, 'guests'>,
): readonly MachineRecord[] {
  if (!guests.known) return records;
  const vmids = new Set(guests.value.map(({ vmid }) => vmid));
  const remaining = records.flatMap((record) =>
    record.guest === undefined || vmids.has(record.guest.vmid) ? record : retireRecord(record),
  );
  return matchRecordsToGuests(remaining, guests.value.map(getGuestFingerprint));
}

/** Gives each of these guests one record under its present title, and retires the record of an earlier guest with its VMID. */
export function matchRecordsToGuests(records: readonly MachineRecord[], guests: readonly GuestFingerprint[]): readonly MachineRecord[] {
  const unmatched = new Map(guests.map((guest) => [guest.vmid, guest]));
  const identify = (guest: GuestFingerprint): Pick<MachineRecord, 'title' | 'guest'> => ({
    title: formatGuestTitle({ ...guest, name: guest.name ?? '' }),
    guest,
  });
  const matched = records.flatMap((record) => {
    const current = record.guest && unmatched.get(record.guest.vmid);
    if (record.guest === undefined || current === undefined || record.isGone === true) return record;
    if (!isSameGuest(record.guest, current)) return retireRecord(record);
    unmatched.delete(current.vmid);
    return { ...record, ...identify({ ...record.guest, ...current }) };
  });
  return [
    ...matched,
    ...[...unmatched.values()].map((guest) => ({ ...identify(guest), unverified: listDamageOfNamesake(guest, records) })),
  ];
}

/**
 * Without a `uid`, a guest with a new network card looks like one that was created again under its old name. Its damage therefore stays
 * open until a refresh has seen it work.
 */
function listDamageOfNamesake({ macs: _macs, ...guest }: GuestFingerprint, records: readonly MachineRecord[]): MachineRecord['unverified'] {
  const namesake = records.find((record) => record.isGone !== true && record.guest !== undefined && isSameGuest(record.guest, guest));
  return namesake && listUnpassedTurns(namesake);
}

/** Keeps the advice from offering a snapshot that the administrator has deleted. */
export function forgetDeletedSnapshots(record: MachineRecord, { guests, takenAtMs }: ClusterState): MachineRecord {
  const config = record.copies && valueOrDefault(guests, []).find(({ vmid }) => vmid === record.guest?.vmid)?.config;
  if (config?.known !== true) return record;
  const listed = new Set<string | undefined>(config.value.snapshots);
  return {
    ...record,
    copies: record.copies?.filter((copy) => !isSnapshotCopy(copy) || copy.atMs > takenAtMs || listed.has(copy.name)),
  };
}

export function retireRecord(record: MachineRecord): readonly MachineRecord[] {
  const retired: MachineRecord = {
    ...record,
    isGone: true,
    unverified: [],
    unfinished: [],
    recheck: undefined,
    ...(record.unfinishedRollback && { unfinishedRollback: undefined }),
  };
  return outlivesMachine(retired) ? [retired] : [];
}

function outlivesMachine({ harmfulUpdate, copies = [] }: MachineRecord): boolean {
  return harmfulUpdate !== undefined || copies.some(outlivesGuest);
}

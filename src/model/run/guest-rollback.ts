/** Defines what `proxroll rollback GUEST` takes back. */
import type { MachineStageName } from '../plan/machine-steps.ts';
import type { GuestFingerprint } from '../records/guest-fingerprint.ts';
import type { PackageChange } from '../packages/package-set.ts';
import { omitUndefined } from '../omit-undefined.ts';
import { getCopyKind } from '../records/rollback-snapshots.ts';
import { posixQuote } from '../text/posix-quote.ts';
import { type RichText, cmd, rich } from '../text/rich-text.ts';
import { formatZonedDateTime } from '../time/time-zone.ts';
import type { Finding } from './finding.ts';

export interface GuestRollbackRequest {
  /** A VMID or a name. */
  readonly guest: string;
  /** Without it, the guest returns to its newest snapshot. The service always gets the one that the person was shown. */
  readonly snapshot?: string;
  /** Set by `--no-save`: the present state is discarded without a copy. */
  readonly skipsSave?: true;
}

/** What a request means. It is decided once, before the run begins. */
export interface GuestRollback {
  readonly title: string;
  readonly stage: MachineStageName;
  readonly guest: GuestFingerprint;
  /** The name of a snapshot, or the volume ID of a backup. */
  readonly snapshot: string;
  readonly snapshotAtMs: number;
  /** The runs whose work on the guest is taken back, oldest first. The first one has taken the snapshot, and has the baseline. */
  readonly runs: readonly string[];
  /** What those runs have upgraded, with the `update` command as one of the updates. */
  readonly updates: readonly PackageChange[];
  /** The versions that later runs leave out. If it is missing, those are all `updates`. */
  readonly suspects?: readonly PackageChange[];
  readonly skipsSave?: true;
  /** The run whose unfinished restore this one ends. It neither saves nor restores anything anew. */
  readonly resumes?: string;
}

/** A return to one of proxroll's snapshots that a person has made in Proxmox VE. It counts as `proxroll rollback GUEST`. */
export interface OutsideRollback extends Required<Pick<GuestRollback, 'title' | 'snapshot' | 'runs' | 'suspects'>> {
  readonly vmid: number;
  readonly atMs: number;
}

export function formatGuestRollbackArguments({ guest, snapshot, skipsSave }: GuestRollbackRequest): `rollback ${string}` {
  return `rollback ${posixQuote(guest)}${snapshot === undefined ? '' : ` --snapshot ${posixQuote(snapshot)}`}${skipsSave ? ' --no-save' : ''}`;
}

export function formatGuestRollbackCommand(request: GuestRollbackRequest): RichText {
  return cmd`proxroll ${formatGuestRollbackArguments(request)}`;
}

export function toGuestRollbackRequest({ guest, snapshot, skipsSave }: GuestRollback): GuestRollbackRequest {
  return { guest: `${guest.vmid}`, snapshot, ...omitUndefined({ skipsSave }) };
}

/** @param remedy - What would let the save succeed, unless asking again is enough. It comes first, because the other way loses data. */
export function adviseOnFailedSave(request: GuestRollbackRequest, snapshotAtMs: number, remedy: RichText | undefined): RichText {
  const [retry, unsaved] = [formatGuestRollbackCommand(request), formatGuestRollbackCommand({ ...request, skipsSave: true })];
  const saved = remedy === undefined ? rich`to save it and roll it back: ${retry}` : rich`${remedy}, then: ${retry}`;
  return rich`${saved}; to roll back without saving, and lose all changes since ${formatZonedDateTime(snapshotAtMs)}: ${unsaved}`;
}

export function formatGuestRollbackTarget({ snapshot, snapshotAtMs }: GuestRollback): string {
  return `its ${getCopyKind(snapshot)} from ${formatZonedDateTime(snapshotAtMs)}`;
}

export function createRollbackFinding(subject: string, headline: string, evidence: string, advice: RichText): Finding {
  return { check: 'rollback', severity: 'blocker', subject, headline, evidence, advice };
}

export function listRollbackSuspects({
  updates,
  suspects = updates,
}: Pick<GuestRollback, 'updates' | 'suspects'>): readonly PackageChange[] {
  return suspects;
}

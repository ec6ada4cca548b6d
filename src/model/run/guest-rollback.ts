/** Defines what `proxroll rollback GUEST` takes back. */
import type { MachineStageName } from '../plan/machine-steps.ts';
import type { GuestFingerprint } from '../records/guest-fingerprint.ts';
import type { PackageChange } from '../packages/package-set.ts';
import { posixQuote } from '../text/posix-quote.ts';
import { type RichText, cmd } from '../text/rich-text.ts';
import { formatZonedDateTime } from '../time/time-zone.ts';
import type { Finding } from './finding.ts';

export interface GuestRollbackRequest {
  /** A VMID or a name. */
  readonly guest: string;
  /** Without it, the guest returns to its newest snapshot. The service always gets the one that the person was shown. */
  readonly snapshot?: string;
}

/** What a request means. It is decided once, before the run begins. */
export interface GuestRollback {
  readonly title: string;
  readonly stage: MachineStageName;
  readonly guest: GuestFingerprint;
  readonly snapshot: string;
  readonly snapshotAtMs: number;
  /** The runs whose work on the guest is taken back, oldest first. The first one has taken the snapshot, and has the baseline. */
  readonly runs: readonly string[];
  /** What those runs have upgraded, with the `update` command as one of the updates. */
  readonly updates: readonly PackageChange[];
}

export function formatGuestRollbackArguments({ guest, snapshot }: GuestRollbackRequest): `rollback ${string}` {
  return `rollback ${posixQuote(guest)}${snapshot === undefined ? '' : ` --snapshot ${posixQuote(snapshot)}`}`;
}

export function formatGuestRollbackCommand(request: GuestRollbackRequest): RichText {
  return cmd`proxroll ${formatGuestRollbackArguments(request)}`;
}

export function toGuestRollbackRequest({ guest, snapshot }: GuestRollback): GuestRollbackRequest {
  return { guest: `${guest.vmid}`, snapshot };
}

export function formatGuestRollbackTarget({ snapshotAtMs }: GuestRollback): string {
  return `its snapshot from ${formatZonedDateTime(snapshotAtMs)}`;
}

export function createRollbackFinding(subject: string, headline: string, evidence: string, advice: RichText): Finding {
  return { check: 'rollback', severity: 'blocker', subject, headline, evidence, advice };
}

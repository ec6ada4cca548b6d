/** Sets up a guest whose stored record lists the copies of earlier nights. Night 1 is the oldest. */
import assert from 'node:assert/strict';
import type { SimBackup } from '../../../../sim/cluster/backups.ts';
import { getHostShell } from '../../../../src/engine/context/run-context.ts';
import type { GuestFacts } from '../../../../src/model/guests/guest.ts';
import { valueOrDefault } from '../../../../src/model/query-result.ts';
import type { GuestCopy } from '../../../../src/model/records/guest-copy.ts';
import type { MachineRecord } from '../../../../src/model/records/machine-record.ts';
import { listGuestBackups } from '../../../../src/stages/os-patching/copies/backup-facts.ts';
import { CopyTracker } from '../../../../src/stages/os-patching/copies/copy-tracker.ts';
import type { ListedBackups } from '../../../../src/stages/os-patching/copies/own-backups.ts';
import { title, type BackupTurn } from '../backup/backup-turn.ts';
import { buildUnverifiedTurn } from '../../../model/records/turn-fixtures.ts';

/** `storeCopies` adds the facts for which the copy is held. */
export type HeldCopy = GuestCopy & { readonly heldFor?: 'failure' | 'restart' };

export const getRun = (night: number): string => `2026020${night}-0400-0000`;
export const getNightMs = (night: number): number => Date.UTC(2026, 1, night, 4);
export const undeletable = { state: 'undeletable', problem: { summary: 'it is stuck', nextStep: 'free it' } } as const;

/** Puts a protected backup on the storage, and returns its entry for the record. */
export function addBackup(turn: BackupTurn, night: number, fields: Partial<HeldCopy> = {}, stored: Partial<SimBackup> = {}): GuestCopy {
  const { run = getRun(night) } = fields;
  const atMs = getNightMs(night);
  const notes = `before the updates of proxroll run ${run} (edit this note to keep the backup)`;
  const name = turn.addBackup(0, run, { atMs, notes, isProtected: true, ...stored });
  return { run, atMs, name, state: 'kept', backup: { storage: 'nas', node: 'pve2', leftOut: [] }, ...fields };
}

export function addSnapshot({ guest }: BackupTurn, night: number, fields: Partial<HeldCopy> = {}): GuestCopy {
  const { run = getRun(night) } = fields;
  guest.snapshots = [...guest.snapshots, `proxroll-${run}`];
  return { run, atMs: getNightMs(night), name: `proxroll-${run}`, state: 'kept', ...fields };
}

/** Call this once, before anything reads the records. */
export function storeCopies(
  { harness }: BackupTurn,
  copies: readonly HeldCopy[],
  fields: Partial<MachineRecord> = {},
  ...others: readonly MachineRecord[]
): Promise<CopyTracker> {
  const unverified = copies.flatMap(({ heldFor, name = '' }) => (heldFor === 'failure' ? buildUnverifiedTurn('broken', name) : []));
  const copyBeforeRestart = copies.find(({ heldFor }) => heldFor === 'restart')?.name;
  const record: MachineRecord = {
    title,
    guest: { kind: 'lxc', vmid: 120, name: 'media' },
    unverified,
    copyBeforeRestart,
    copies,
    ...fields,
  };
  harness.disk.files.set('inventory/machines.json', JSON.stringify({ machines: [record, ...others] }));
  return harness.drive(CopyTracker.open(title, harness.context));
}

export function buildDestroyedGuest(vmid: number, ...copies: readonly GuestCopy[]): MachineRecord {
  return { title: `ct ${vmid} (old)`, guest: { kind: 'lxc', vmid, name: 'old' }, isGone: true, copies };
}

export function getGuestFacts({ harness }: BackupTurn): GuestFacts {
  return valueOrDefault(harness.context.getClusterState().guests, []).find(({ vmid }) => vmid === 120) ?? assert.fail('no guest 120');
}

export async function listBackups({ harness, step }: BackupTurn): Promise<ListedBackups> {
  return {
    hostShell: getHostShell(harness.context, 'pve2'),
    storage: 'nas',
    volumes: await harness.drive(listGuestBackups(step, 'nas', harness.context)),
  };
}

/** Returns the states that the run has journaled for copies. */
export function listChecks({ harness }: BackupTurn): readonly string[] {
  return harness.listEvents('copy.checked').map(({ copy }) => copy.state);
}

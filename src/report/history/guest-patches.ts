/** Reports what each run has installed in a guest, and how that ended. */
import { describeOutcomeAsUpdate, isApplicationUpdate } from '../../model/applications/application-record.ts';
import type { RunState } from '../../engine/journal/run-state.ts';
import { judgeTurn } from '../../engine/outcome/turn-result.ts';
import { getInstalledPackages, listRebootedMachines, wasRolledBack } from '../../engine/turns/machine-changes.ts';
import { listApplicationOutcomes, findDoubt, hasUpdateCommandChangedNothing } from '../../engine/turns/remaining-work.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { isSecurityUpdate, type PackageChange } from '../../model/packages/package-set.ts';
import { isSameGuest, type GuestFingerprint } from '../../model/records/guest-fingerprint.ts';
import { pluralize } from '../../model/text/format.ts';
import type { TextOutputOptions } from '../plan/findings.ts';
import { createColourizer } from '../terminal/terminal.ts';
import { wrapWithIndent } from '../terminal/text-layout.ts';
import { formatDateTime } from '../terminal/time-format.ts';
import { formatPackageChanges } from './node-history.ts';
import { findGuestIdentity } from '../../model/guests/guest-identities.ts';

export const guestPatchResults = ['verified', 'doubtful', 'failed', 'unverified', 'rolled-back', 'taken-back'] as const;
export type GuestPatchResult = (typeof guestPatchResults)[number];

export const guestPatchLabels: Readonly<Record<GuestPatchResult, string>> = {
  verified: 'verified',
  doubtful: 'doubtful',
  failed: 'failed',
  unverified: 'not verified',
  'rolled-back': 'rolled back automatically',
  'taken-back': 'rolled back on request',
};

export interface GuestPatch {
  readonly run: string;
  readonly atMs: number;
  /** The guest's title at that time. */
  readonly machine: string;
  readonly result: GuestPatchResult;
  /** After a rollback, these are the updates that it has taken back. Applications are among them. */
  readonly packages: readonly PackageChange[];
  readonly removed: readonly string[];
  readonly rebooted: boolean;
  readonly ranUpdateCommand: boolean;
}

/** Without a `uid`, a journal cannot tell a renamed guest from an earlier one with its VMID, so both count. */
export function findGuestPatch(state: RunState, guest: GuestFingerprint): GuestPatch | undefined {
  const turn = state.plan?.machines?.find(({ machine, steps }) => {
    const planned = findGuestIdentity(machine, state);
    return (
      planned !== undefined && isSameGuest(guest, { kind: planned.kind, vmid: planned.vmid, ...omitUndefined({ uid: steps[0]?.guestUid }) })
    );
  });
  return turn && findMachinePatch(state, turn.machine);
}

/** This works for nodes and other machines too. */
export function findMachinePatch(state: RunState, machine: string): GuestPatch | undefined {
  const result = judgePatch(machine, state);
  if (result === undefined) return undefined;
  const turn = state.plan?.machines?.find(({ machine: title }) => title === machine);
  const done = state.nodesDone.find(({ machine: title }) => title === machine);
  const { changes, removals: removed } = getInstalledPackages(machine, state).set;
  const isUndone = wasRolledBack(machine, state);
  const applications = listApplicationOutcomes(machine, state)
    .filter((outcome) => outcome.kind !== 'command' && (outcome.result === 'updated' || (isUndone && outcome.result === 'failed')))
    .map(describeOutcomeAsUpdate);
  const packages = [...(isUndone ? (state.guestRollback?.updates ?? turn?.set?.changes ?? []) : changes), ...applications];
  const rebooted = done?.rebooted === true || listRebootedMachines(state).includes(machine);
  const ranUpdateCommand = done?.ranUpdateCommand === true && applications.length === 0 && !hasUpdateCommandChangedNothing(machine, state);
  const hasChanged = packages.length + removed.length > 0 || rebooted || ranUpdateCommand || state.rollback?.node === machine;
  if (result === 'verified' && !hasChanged) return undefined;
  return { run: state.run, atMs: done?.atMs ?? state.lastAtMs, machine, result, packages, removed, rebooted, ranUpdateCommand };
}

function judgePatch(machine: string, state: RunState): GuestPatchResult | undefined {
  if (wasRolledBack(machine, state)) return state.guestRollback === undefined ? 'rolled-back' : 'taken-back';
  const result = judgeTurn(machine, state);
  if (result === undefined || result === 'skipped') return undefined;
  if (result === 'verified' || result === 'work-left') return findDoubt(machine, state) === undefined ? 'verified' : 'doubtful';
  return state.nodesDone.some(({ machine: title }) => title === machine) ? 'failed' : 'unverified';
}

/** @param title - The guest's present title. */
export function summarizeGuestPatch({ machine, packages, rebooted, ranUpdateCommand }: GuestPatch, title: string): string {
  const security = packages.filter(isSecurityUpdate).length;
  const applications = packages.filter(isApplicationUpdate).length;
  return [
    `${pluralize(packages.length - applications, 'package')}${security === 0 ? '' : ` (${security} security)`}`,
    ...(applications === 0 ? [] : [pluralize(applications, 'application')]),
    ...(ranUpdateCommand ? ['update command'] : []),
    ...(rebooted ? ['restarted'] : []),
    ...(machine === title ? [] : [`as ${machine}`]),
  ].join(', ');
}

/** A requested rollback has only gone back, whereas an automatic one is listed with the update that it has tried. */
export function listVersionChanges({ result, packages }: GuestPatch): readonly PackageChange[] {
  return result === 'taken-back' ? packages.map((change) => ({ ...change, from: change.to, to: change.from ?? 'removed' })) : packages;
}

export function formatGuestPatches(title: string, patches: readonly GuestPatch[], { width, colour }: TextOutputOptions): string {
  if (patches.length === 0) return `No stored run has patched ${title}. Manual upgrades are not recorded.\n`;
  const lines = patches.flatMap((patch) => [
    '',
    ...wrapWithIndent(
      `${formatDateTime(patch.atMs)}  `,
      `${guestPatchLabels[patch.result]}: ${summarizeGuestPatch(patch, title)} (run ${patch.run})`,
      width,
    ).map((line) => createColourizer(colour)('bold', line)),
    ...formatPackageChanges({ ...patch, packages: listVersionChanges(patch) }, width),
  ]);
  return [`History of ${title}`, ...lines, ''].join('\n');
}

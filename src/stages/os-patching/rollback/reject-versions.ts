/** Rejects what has broken a guest, for that guest, so that later runs do not repeat it. `rejection-expiry.ts` decides how that ends. */
import { isApplicationUpdate } from '../../../model/applications/application-record.ts';
import { addFailedSet, RejectionListError } from '../../../clients/proxmox/cluster/rejections.ts';
import {
  findFailedPackage,
  findInstallFailure,
  findMachinePlan,
  hasCommandOfTurnFailed,
  listSuspectedUpdates,
} from '../../../engine/turns/turn-updates.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import { isTransientError } from '../../../engine/errors/transient-errors.ts';
import { automaticRejectionAuthor, mayBeSecurityFix, updateCommandName } from '../../../model/rejected-versions/rejection-expiry.ts';
import { stripArchitecture, type PackageChange } from '../../../model/packages/package-set.ts';
import { isValidRejectedPackage, maxRejectionReasonLength, type Rejection } from '../../../model/rejected-versions/rejection.ts';
import {
  adviseListingSuspects,
  adviseOnTakenBackUpdates,
  formatSuspectSet,
  isSuspectSetNamed,
} from '../../../model/rejected-versions/rejection-text.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { readRecordBeforeRun } from '../../../engine/records/record-store.ts';
import { cmd, rich, type RichText } from '../../../model/text/rich-text.ts';

/** It is unknown which update did the damage, so all are rejected as a set. A failure to store that is a warning. */
export async function rejectVersionsOfFailedUpgrade(
  { machine: title, guest }: MachineStep,
  context: RunContext,
  isLeftInstalled = false,
): Promise<void> {
  const state = context.state();
  const turn = findMachinePlan(title, state);
  if (guest === undefined || turn === undefined) return;
  // An application waits by its own record. The next run installs the packages without it, which shows whether they are to blame too.
  if (listSuspectedUpdates(turn, state).some(isApplicationUpdate) && !isLeftInstalled && state.guestRollback === undefined) return;
  const { shell, clock } = context.runtime.ports;
  const machine = String(guest.vmid);
  const isRequested = state.guestRollback !== undefined;
  const failedPackage = isRequested ? undefined : findFailedPackage(turn, state);
  const failure = isRequested || isLeftInstalled ? undefined : findInstallFailure(turn, state, context.getClusterState().rejections);
  const facts: RejectionFacts = {
    ...(isLeftInstalled ? { isLeftInstalled } : {}),
    ...(isRequested ? { isRequested } : {}),
    ...((failure ?? failedPackage) === undefined ? {} : { installFailure: failure ?? 'first' }),
  };
  // A command that used to fail without harm does not explain the damage.
  const isCommandToBlame =
    hasCommandOfTurnFailed(turn, state) && (await readRecordBeforeRun(title, context))?.lastTurn?.result !== 'failed';
  const suspects = listSuspectedUpdates(turn, state)
    // The fixes stay in the command's set, so that the next run installs them without it, however late that run is.
    .filter((update) => !isCommandToBlame || update.name === updateCommandName || mayBeSecurityFix(update));
  const rejections = toFailedSet(suspects, {
    reason: describeReason(state.run, facts, failedPackage),
    atMs: clock.now(),
    machine,
    ...facts,
  }).map((one): Rejection => (one.package === failedPackage ? { ...one, hasFailedToInstall: true } : one));
  // Nothing would show that the work of a command alone has been taken back.
  if (rejections.length === 0 || (isLeftInstalled && rejections.every((one) => one.package === updateCommandName))) return;
  const warn = (headline: string, advice: RichText) => context.record({ type: 'warned', subject: title, headline, advice });
  try {
    if (!(await addFailedSet(shell, machine, rejections)) || isLeftInstalled) return;
  } catch (error) {
    if (!(error instanceof RejectionListError) && !isTransientError(error)) throw error;
    return warn(
      `the next run will install the same versions again, because they could not be rejected: ${error.message}`,
      cmd`proxroll reject --machine ${machine} PACKAGE VERSION`,
    );
  }
  if (state.guestRollback !== undefined) return warn(describeTakenBackSet(rejections), adviseOnTakenBackUpdates(guest.vmid, suspects));
  const retry = rich`to try ${rejections.every((one) => one.package === updateCommandName) ? 'it' : 'them'} again: ${cmd`proxroll reject --lift --machine ${machine}`}`;
  const isRetried = failure !== undefined && listSuspectedUpdates(turn, state).some(mayBeSecurityFix);
  await warn(
    describeFailedSet(
      rejections,
      isRetried,
      turn.steps.some(({ isCommandOnly }) => isCommandOnly === true),
    ),
    isSuspectSetNamed(listPackages(rejections)) ? retry : rich`${adviseListingSuspects(guest.vmid)}; ${retry}`,
  );
}

type RejectionFacts = Pick<Rejection, 'isLeftInstalled' | 'isRequested' | 'installFailure'>;

function describeReason(run: string, { isLeftInstalled, isRequested, installFailure }: RejectionFacts, failedPackage?: string): string {
  const event = `${isLeftInstalled ? 'the guest stopped working' : 'the guest was rolled back'} in run ${run}`;
  if (installFailure === undefined) return isRequested ? `${event}, which a person has requested` : event;
  const cause = failedPackage === undefined ? 'a failed installation' : `an error in ${failedPackage}`;
  return `${event}${installFailure === 'repeated' ? ' once more' : ''}, after ${cause}`.slice(0, maxRejectionReasonLength);
}

export function toFailedSet(
  suspects: readonly PackageChange[],
  origin: Pick<Rejection, 'reason' | 'atMs'> & RejectionFacts & { readonly machine: string },
): readonly Rejection[] {
  const { reason, atMs, machine, ...facts } = origin;
  return suspects
    .map(({ name, to }): Rejection => ({
      package: stripArchitecture(name),
      version: to,
      reason,
      by: automaticRejectionAuthor,
      atMs,
      machine,
      automatic: true,
      ...facts,
    }))
    .filter((rejection) => isValidRejectedPackage(rejection.package));
}

function listPackages(set: readonly Rejection[]): readonly Pick<PackageChange, 'name' | 'to'>[] {
  return set.filter((one) => one.package !== updateCommandName).map((one) => ({ name: one.package, to: one.version }));
}

export function describeTakenBackSet(set: readonly Rejection[]): string {
  const versions = listPackages(set);
  if (versions.length === 0) return 'later runs will not run its update command';
  const command = versions.length < set.length ? 'run its update command or ' : '';
  return `later runs will not ${command}install these versions in it: ${formatSuspectSet(versions)}`;
}

function describeFailedSet(set: readonly Rejection[], isRetried: boolean, isCommandOnly: boolean): string {
  const versions = listPackages(set);
  if (versions.length === 0) return isCommandOnly ? 'its update command is skipped for a week' : describeTakenBackSet(set);
  if (isRetried) return `these versions are held back, and later runs try the security fixes again: ${formatSuspectSet(versions)}`;
  const company = versions.length < set.length ? ' together with its update command' : set.length > 1 ? ' together' : '';
  return `later runs will not install these versions in it${company}: ${formatSuspectSet(versions)}`;
}

/** Names the likely cause when guests have not come back in a node's turn. */
import type { RunContext } from '../../../../engine/context/run-context.ts';
import { isTransientError } from '../../../../engine/errors/transient-errors.ts';
import { formatPackageRollbackAdvice, formatPackageVersions } from '../../../../gates/canaries/canaries.ts';
import { listUpdates } from '../../../../gates/canaries/canary-results.ts';
import { guestToMachineIdentity, needsMachineForStorage } from '../../../../gates/disruption/dependencies.ts';
import type { FailedGuest } from '../../../../model/kernels/canary-record.ts';
import { formatGuestStartCommands, formatGuestTitle, mayGuestBeRunning, type GuestFacts } from '../../../../model/guests/guest.ts';
import { guestKinds, isGuestRuntimePackage } from '../../../../model/packages/guest-runtime.ts';
import { buildNodeStepId } from '../../../../model/plan/step.ts';
import { valueOrDefault } from '../../../../model/query-result.ts';
import { PauseError } from '../../../../model/run/pause.ts';
import { refreshClusterState } from '../../discovery/refresh.ts';
import { learnFromCanaryPause } from '../verify/canary-pauses.ts';
import { learnFromPause } from '../verify/kernel-records.ts';
import { readRemainingSuspects, recordFailedReturn } from './return-records.ts';
import { cmd, joinText, rich } from '../../../../model/text/rich-text.ts';
import { readRecordsBeforeRun } from '../../../../engine/records/record-store.ts';
import { describeUnusedUpdates, findCopyBeforeUnusedUpdate } from '../../../../model/records/unused-updates.ts';
import { formatGuestRollbackCommand } from '../../../../model/run/guest-rollback.ts';

/**
 * Explains a pause by the stopped guests that serve or route the storage of all its unresponsive guests. One on the patched node does not
 * count, because that node's updates may have stopped it.
 *
 * @returns `undefined` if the node's updates remain suspect.
 */
export async function blameStoppedStorageProviders(pause: PauseError, node: string, context: RunContext): Promise<PauseError | undefined> {
  const { guestsDown = [], unhealthyNodes = [], evidence, advice } = pause.reason;
  if (pause.code !== 'guest.unresponsive' || guestsDown.length === 0 || unhealthyNodes.length > 0) return undefined;
  const cluster = context.getClusterState();
  const guests = valueOrDefault(cluster.guests, []);
  const isNeededBy = (vmid: number) => (provider: GuestFacts) =>
    guests.some((guest) => guest.vmid === vmid && needsMachineForStorage(guest, guestToMachineIdentity(provider), cluster));
  const explainsAll = (providers: readonly GuestFacts[]) => guestsDown.every((vmid) => providers.some(isNeededBy(vmid)));
  if (!explainsAll(guests)) return undefined;
  const stopped = (await listStoppedGuests(context)).filter(
    (guest) => guest.node !== node && guestsDown.some((vmid) => isNeededBy(vmid)(guest)),
  );
  if (!explainsAll(stopped)) return undefined;
  const starts = stopped.map((guest) => rich`on ${guest.node}: ${formatGuestStartCommands(guest)}`);
  return new PauseError(pause.code, {
    ...pause.reason,
    evidence: [evidence, ...stopped.map((guest) => `the storage needs ${formatGuestTitle(guest)}, which is stopped`)].join('; '),
    advice: joinText([...starts, advice], '; '),
  });
}

/**
 * Names the updates that the unresponsive guests had never run before this start, with the way back from each.
 *
 * @returns `isExplained` is false if the node's updates remain suspect, because something else has failed too.
 */
async function blameUnusedUpdates(
  pause: PauseError,
  context: RunContext,
): Promise<{ readonly pause: PauseError; readonly isExplained: boolean }> {
  const { guestsDown = [], unhealthyNodes = [], evidence, advice } = pause.reason;
  const records = pause.code === 'guest.unresponsive' ? await readRecordsBeforeRun(context) : [];
  const suspects = records.flatMap((record) => {
    const { title, guest, isGone, versionsAwaitingRestart: unused } = record;
    if (guest === undefined || isGone === true || unused === undefined || !guestsDown.includes(guest.vmid)) return [];
    const snapshot = findCopyBeforeUnusedUpdate(record)?.name;
    const command = snapshot === undefined ? undefined : formatGuestRollbackCommand({ guest: `${guest.vmid}`, snapshot });
    return {
      evidence: `the first suspect in ${title} is ${describeUnusedUpdates(unused)}`,
      advice:
        command === undefined
          ? []
          : [
              rich`to roll that update of ${title} back, with everything written since, end the run: ${cmd`proxroll cancel`}; then: ${command}`,
            ],
    };
  });
  if (suspects.length === 0) return { pause, isExplained: false };
  const reason = {
    ...pause.reason,
    evidence: [evidence, ...suspects.map((suspect) => suspect.evidence)].join('; '),
    advice: joinText([...suspects.flatMap((suspect) => suspect.advice), advice], '; '),
  };
  return { pause: new PauseError(pause.code, reason), isExplained: suspects.length === guestsDown.length && unhealthyNodes.length === 0 };
}

/** A cluster that cannot be read shows no other cause, and must not replace the pause with its own error. */
async function listStoppedGuests(context: RunContext): Promise<readonly GuestFacts[]> {
  try {
    return (await refreshClusterState(context)).guests.filter((guest) => !mayGuestBeRunning(guest));
  } catch (error) {
    if (isTransientError(error)) return [];
    throw error;
  }
}

/**
 * Records a pause against the updates of the node, and adds them and their rollbacks to it. If guests have failed there, the new kernel and
 * the packages that start those guests are suspect together, unless an update in each guest had never run before.
 */
export async function blameUpdates(cause: PauseError, nodeInTurn: string, context: RunContext): Promise<PauseError> {
  const { pause, isExplained } = await blameUnusedUpdates(cause, context);
  return isExplained ? pause : blameNodeUpdates(pause, nodeInTurn, context);
}

async function blameNodeUpdates(cause: PauseError, nodeInTurn: string, context: RunContext): Promise<PauseError> {
  // A drain sends its guests to nodes that the run has already patched.
  const node = cause.draft.failedOn ?? nodeInTurn;
  const failsGuests = cause.code === 'canary.failed' || cause.code === 'return.failed';
  const pause = failsGuests ? new PauseError(cause.code, { ...cause.draft, suspects: [node] }) : cause;
  if (pause.code === 'canary.failed') {
    // A canary has its own records of packages, because the next run restarts it to try them again.
    const tried = await learnFromCanaryPause(pause, node, context);
    const canaries = chooseFailedGuests(tried, context);
    return canaries.length === 0 ? tried : learnFromPause(tried, node, context, canaries);
  }
  const guests = chooseFailedGuests(pause, context);
  if (guests.length === 0) return learnFromPause(pause, node, context);
  const isAboutGuestsOnly = (pause.reason.unhealthyNodes ?? []).length === 0;
  const { reason } = await learnFromPause(pause, node, context, isAboutGuestsOnly ? guests : undefined);
  const upgrade = context.state().steps.get(buildNodeStepId(node, 'upgrade'));
  const updates = upgrade?.status === 'done' && upgrade.step.kind === 'upgrade' ? listUpdates(upgrade.step.set) : [];
  await recordFailedReturn({ guests, updates, description: pause.reason.headline }, node, context);
  // A rollback installs no update, but the node may still have the suspects of the run that it follows.
  const earlier = context.state().rollback === undefined ? [] : await readRemainingSuspects(node, context);
  const suspects = [...updates, ...earlier.map(({ package: name, version }) => ({ name, version }))]
    .filter(({ name }) => guests.some(({ kind }) => isGuestRuntimePackage(name, kind)))
    .filter((update, index, all) => all.findIndex(({ name }) => name === update.name) === index);
  if (suspects.length === 0) return new PauseError(pause.code, reason);
  return new PauseError(pause.code, {
    ...reason,
    evidence: `${reason.evidence}; suspect packages: ${formatPackageVersions(suspects)}`,
    advice: rich`${reason.advice}; ${formatPackageRollbackAdvice(node, suspects)}`,
  });
}

/** The first VM and the first container stand for the others, because the number of records is limited. */
function chooseFailedGuests({ code, draft }: PauseError, context: RunContext): readonly FailedGuest[] {
  if (!['canary.failed', 'return.failed', 'guest.lost', 'guest.unresponsive'].includes(code)) return [];
  const known = valueOrDefault(context.getClusterState().guests, []);
  const vmids = [...(draft.failedGuests ?? []), ...(draft.guestsDown ?? [])];
  return guestKinds.flatMap((kind) => {
    const vmid = vmids.find((one) => known.some((guest) => guest.vmid === one && guest.kind === kind));
    return vmid === undefined ? [] : [{ vmid, kind, ...(code === 'guest.unresponsive' ? { isUnresponsive: true as const } : {}) }];
  });
}

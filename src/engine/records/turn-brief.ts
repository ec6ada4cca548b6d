/** Extracts the facts from which a turn's problem is worded in short. */
import { formatShortList } from '../../model/text/format.ts';
import { listBlamedApplications } from './applications.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { isSecurityUpdate } from '../../model/packages/package-set.ts';
import type { MachineStepName } from '../../model/plan/machine-steps.ts';
import type { TurnBrief } from '../../model/records/turn-facts.ts';
import { formatCauseWithoutAdvice, type Cause, type CauseCode } from '../../model/run/cause.ts';
import type { RunState } from '../journal/run-state.ts';
import { judgeFailedRollback, judgeTurn } from '../outcome/turn-result.ts';
import { wasRolledBack } from '../turns/machine-changes.ts';
import { findDoubt } from '../turns/remaining-work.ts';
import { isStepOfKind } from '../turns/turn-progress.ts';
import { findMachinePlan, listSuspectedUpdates } from '../turns/turn-updates.ts';
import { findNodeLimit, type NodeLimit } from '../../model/run/node-limit.ts';

const downCodes: readonly CauseCode[] = ['guest.lost', 'reboot.deadline', 'rejoin.deadline'];

export function buildTurnBrief(notes: readonly Cause[], title: string, state: RunState): TurnBrief | undefined {
  const [first] = notes;
  if (first === undefined) return undefined;
  const limit = first.code === 'restart.due' ? findNodeLimit(state, title) : undefined;
  if (limit !== undefined) return describeSkippedReboot(limit);
  const advised = notes.find(({ advice, copy }) => advice !== undefined && copy === undefined);
  const failedRollback = judgeFailedRollback(title, state);
  // Such a turn ends without a verification, but the services were read when the updater ended.
  const isLeftDown =
    first.code === 'upgrade.failed' &&
    listBlamedApplications({ title }, state).some(({ kind, stoppedServices }) => kind !== 'command' && stoppedServices !== undefined);
  const later = advised === first || advised?.code === 'turn.undone' ? undefined : advised;
  return {
    headline: first.headline,
    ...omitUndefined({
      evidence: first.evidence || undefined,
      symptoms: first.symptoms,
      // The headline of a refused rollback lacks its cause.
      setback: later && (failedRollback === undefined && later.code !== 'check.blocked' ? later.headline : formatCauseWithoutAdvice(later)),
      rollbackLimit: notes.find(({ code }) => code === 'rollback.withheld')?.headline,
      wasFoundDown: notes.some(({ code }) => downCodes.includes(code)) || isLeftDown || undefined,
      isUnchanged: judgeTurn(title, state) === 'failed-unchanged' || undefined,
      wasVerified: wasVerifiedAfterFailure(title, state) || undefined,
      isUpdateCleared: state.nodesDone.some(({ machine, isUpdateBlamed }) => machine === title && isUpdateBlamed === false) || undefined,
      failedRollback,
      application: describeBlamedApplications(title, state),
      rollback: findRollback(title, state),
    } as const),
  };
}

function describeBlamedApplications(title: string, state: RunState): TurnBrief['application'] {
  const blamed = listBlamedApplications({ title }, state).filter(({ kind }) => kind !== 'command');
  if (blamed.length === 0) return undefined;
  const name = formatShortList(blamed.map((one) => one.name));
  return { name, ...omitUndefined({ reason: blamed[0]?.why }), isVersionKnown: blamed.every(({ target }) => target !== undefined) };
}

/** A node's turn also counts as `failed` if only its reboot and its verification are left. */
function wasVerifiedAfterFailure(title: string, state: RunState): boolean {
  const isNode = state.nodesDone.some(({ machine, stage }) => machine === title && stage === undefined);
  return !isNode && state.guestRollback === undefined && judgeTurn(title, state) === 'failed' && findDoubt(title, state) === undefined;
}

/** The obstacle matters to the owner, and the reasons for the reboot do not. */
function describeSkippedReboot({ headline, headlines = [headline], evidence, symptoms, stuckGuests = [] }: NodeLimit): TurnBrief {
  return {
    headline: `its reboot was skipped, because ${headline}`,
    rebootObstacle: headlines.join(', and '),
    ...omitUndefined({
      evidence: evidence || undefined,
      symptoms,
      stuckVmids: stuckGuests.length === 0 ? undefined : stuckGuests.map(({ vmid }) => vmid),
    }),
  };
}

function findRollback(title: string, state: RunState): TurnBrief['rollback'] {
  if (!wasRolledBack(title, state)) return undefined;
  const done = [...state.steps.values(), ...state.droppedSteps].flatMap((known) =>
    known.step.machine === title && known.status === 'done' ? known : [],
  );
  const findStep = (name: MachineStepName) => done.find(({ step }) => isStepOfKind(step, name));
  const [snapshot, plan] = [findStep('snapshot'), findMachinePlan(title, state)];
  // An interrupted first attempt may already have created the snapshot.
  const fromMs = snapshot?.firstAtMs ?? snapshot?.startedAtMs ?? state.guestRollback?.snapshotAtMs;
  const toMs = findStep('roll-back')?.startedAtMs;
  if (fromMs === undefined || toMs === undefined) return undefined;
  const updates = plan === undefined ? [] : listSuspectedUpdates(plan, state);
  return { fromMs, toMs, updateCount: updates.length, ...omitUndefined({ hasSecurityFix: updates.some(isSecurityUpdate) || undefined }) };
}

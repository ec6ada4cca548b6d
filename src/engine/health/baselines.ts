/** Collects the one baseline of each machine that the run has disrupted, and turns it into the probes that the recovery gate waits for. */
import { mergeBaselines } from '../../gates/machine-health/health-baseline.ts';
import { isVmidReused } from '../../model/guests/guest.ts';
import type { MachinePlan } from '../../model/plan/plan.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import { shellProbe, type GuestHealthBaseline, type MachineBaseline, type UnrecoveredGuest } from '../../model/health/health.ts';
import type { RunContext } from '../context/run-context.ts';
import type { MachinePatchStage, RecoveryProbeTarget } from '../context/runtime.ts';
import { replaceEditedChecks } from './configured-checks.ts';
import { compareWithBaseline, omitProbesInsideWithdrawnGuest } from './health-probes.ts';
import { isGuestGoneAfterPause } from '../context/deleted-guests.ts';
import { findDoubt } from '../turns/remaining-work.ts';
import type { RunState } from '../journal/run-state.ts';
import { hasWave } from '../journal/turn-waves.ts';

/** Lists the baselines of the guests that were restarted, the machines that were patched successfully, and the nodes that serve storage. */
export function listRunBaselines(context: RunContext): readonly MachineBaseline[] {
  const patched = listPatchedMachines(context).flatMap(({ machinePlan, stage }) => stage.getHealthBaseline?.(machinePlan, context) ?? []);
  const restarted = context.state().baselines.flatMap(({ guests }) => guests.map(toMachineBaseline));
  return mergeBaselines([...patched, ...restarted, ...listNodeBaselines(context)].filter((baseline) => !isReplaced(baseline, context)));
}

/** Also lists the outdated baselines, because the run that has patched a guest since took this run's damage for its normal state. */
export function listFinalBaselines(context: RunContext): readonly MachineBaseline[] {
  const outdated = listOutdatedBaselines(context).filter((baseline) => !isReplaced(baseline, context));
  return omitRecordedDoubts(mergeBaselines([...listRunBaselines(context), ...outdated]), context);
}

/**
 * A doubt has been reported, and each refresh looks at it again, so it must not come back as damage. What the machine has lost since then
 * still counts if it is beyond doubt: its shell, its mounts and devices, and what it serves to the nodes.
 */
export function omitRecordedDoubts(baselines: readonly MachineBaseline[], context: RunContext): readonly MachineBaseline[] {
  return baselines.map((baseline) =>
    findDoubt(baseline.title, context.state()) === undefined
      ? baseline
      : { ...baseline, probes: baseline.probes.filter((name) => name === shellProbe), system: { mounts: baseline.system?.mounts ?? [] } },
  );
}

export function listOutdatedBaselines(context: RunContext): readonly MachineBaseline[] {
  return context.state().outdatedBaselines?.map(toMachineBaseline) ?? [];
}

/** The baseline of a deleted guest says nothing about the guest that has taken its VMID, which must not be entered for it. */
function isReplaced({ guest, uid }: MachineBaseline, context: RunContext): boolean {
  const current = valueOrDefault(context.getClusterState().guests, []).find(({ vmid }) => vmid === guest?.vmid);
  return current !== undefined && isVmidReused(uid, current);
}

export function listNodeBaselines(context: RunContext): readonly MachineBaseline[] {
  return context.state().baselines.flatMap(({ turn, served }) => (served === undefined ? [] : [{ title: turn, probes: [], ...served }]));
}

export function toMachineBaseline({ vmid, kind, ...baseline }: GuestHealthBaseline): MachineBaseline {
  return { ...baseline, guest: { vmid, kind } };
}

export function listPatchedMachines(
  context: RunContext,
): readonly { readonly machinePlan: MachinePlan; readonly stage: MachinePatchStage }[] {
  const { plan, nodesDone, patchedMeanwhile = [] } = context.state();
  const succeeded = new Set(
    nodesDone.flatMap(({ machine, failed, isSkippedForFault }) => (failed === true || isSkippedForFault === true ? [] : [machine])),
  );
  for (const title of patchedMeanwhile) succeeded.delete(title);
  return (plan?.machines ?? []).flatMap((machinePlan) => {
    const stage = context.runtime.stages.later.find(({ name }) => name === machinePlan.stage);
    return stage !== undefined && succeeded.has(machinePlan.machine) && machinePlan.isStopped !== true ? [{ machinePlan, stage }] : [];
  });
}

/**
 * Builds the probes for these baselines. It omits a deleted guest, and a machine whose own update has failed and been reported.
 *
 * @param isFinal - True for the last comparison of the run.
 */
export function buildRecoveryTargets(
  baselines: readonly MachineBaseline[],
  isFinal: boolean,
  context: RunContext,
): readonly RecoveryProbeTarget[] {
  const failed = new Set(context.state().nodesDone.flatMap((done) => (done.failed === true ? [done.machine] : [])));
  return baselines
    .filter((recorded) => !failed.has(recorded.title) && !isReplaced(recorded, context) && !isGuestGoneAfterPause(recorded.guest, context))
    .map((recorded) => {
      const allowed = replaceEditedChecks(omitProbesInsideWithdrawnGuest(recorded, context), context);
      const baseline = isAwaitingOwnVerification(allowed.title, context) ? { ...allowed, system: {}, agentAddresses: [] } : allowed;
      return { subject: baseline.title, expected: baseline.probes, probe: () => compareWithBaseline(baseline, isFinal, context) };
    });
}

/** If a guest was upgraded before its node restarted it, damage inside it is a failure of its own update, which does not hold up the nodes. */
export function isAwaitingOwnVerification(title: string, context: RunContext): boolean {
  const { waves, nodesDone } = context.state();
  return hasWave({ waves }, 'turn', title) && nodesDone.every(({ machine }) => machine !== title);
}

/** Finds a guest that did not recover in the last node's turn, together with that node and the end of its turn. */
export function findUnrecoveredGuest(
  title: string,
  { nodesDone }: Pick<RunState, 'nodesDone'>,
): { readonly guest: UnrecoveredGuest; readonly node: string; readonly atMs: number } | undefined {
  return nodesDone.flatMap(({ machine, atMs, unrecoveredGuests = [] }) =>
    unrecoveredGuests.flatMap((guest) => (guest.title === title ? { guest, node: machine, atMs } : [])),
  )[0];
}

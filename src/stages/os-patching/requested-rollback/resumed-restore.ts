/** Lets `proxroll rollback GUEST` finish a restore that an earlier run had to give up. Its run takes that run's temporary changes over. */
import type { RunContext } from '../../../engine/context/run-context.ts';
import type { Runtime, StagePlan } from '../../../engine/context/runtime.ts';
import { createMachineStep } from '../../../engine/context/step-handler.ts';
import { listChangesOfRollback } from '../../../engine/records/unfinished-rollback.ts';
import { readRun } from '../../../engine/stored-runs/stored-runs.ts';
import { isStepOfKind, listTurnSteps } from '../../../engine/turns/turn-progress.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';
import { toSelectableGuest } from '../../../model/guest-selectors/selector.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import type { MachineRecord } from '../../../model/records/machine-record.ts';
import { buildRestoreFault } from '../../../model/records/unfinished-rollback.ts';
import type { Finding } from '../../../model/run/finding.ts';
import { createRollbackFinding, type GuestRollback } from '../../../model/run/guest-rollback.ts';
import { formatAdviceLine } from '../../../model/text/advice-steps.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';
import { getMachineId } from '../machine/machine.ts';
import type { OsPatchingHandlers } from '../steps/index.ts';
import { findGuest } from '../storage/read-pools.ts';

/** Returns `undefined` unless the guest is still in a restore. Whoever has started it may have ended that by hand. */
export async function resolveUnfinishedRestore(
  guest: GuestFacts,
  record: MachineRecord | undefined,
  { ports }: Runtime,
): Promise<GuestRollback | Finding | undefined> {
  const rollback = record?.unfinishedRollback;
  if (record === undefined || rollback?.restore === undefined) return undefined;
  const { title } = record;
  if (rollback.isTakenOver === true) {
    const { cause, advice } = buildRestoreFault(rollback, guest);
    return createRollbackFinding(title, `${title} cannot be rolled back now`, cause, formatAdviceLine(advice));
  }
  if (valueOrDefault(guest.status, undefined)?.kind !== 'stopped') return undefined;
  const stored = await readRun(ports.store, rollback.run);
  if (!stored.readable || stored.state.guestRollback === undefined) {
    const advice = rich`let a run finish it: ${cmd`proxroll run ${guest.vmid}`}`;
    return createRollbackFinding(title, `${title} has an unfinished restore`, `the journal of run ${rollback.run} cannot be read`, advice);
  }
  const { skipsSave: _skipsSave, ...earlier } = stored.state.guestRollback;
  return { ...earlier, title, runs: [...earlier.runs, rollback.run], resumes: rollback.run };
}

export async function planResumedRestore(
  { title, stage, snapshot, guest: { vmid } }: GuestRollback,
  run: string,
  cluster: ClusterState,
  { ports }: Runtime,
  handlers: OsPatchingHandlers,
): Promise<StagePlan> {
  const [guest, stored] = [findGuest(cluster, vmid), await readRun(ports.store, run)];
  if (guest === undefined || !stored.readable)
    return { machines: [], skippedMachines: [{ subject: title, why: 'its restore can no longer be found', remedy: cmd`proxroll status` }] };
  // The web UI demands the rights that the restore itself has needed.
  const { restores } =
    listTurnSteps(stored.state.guestRollback?.title ?? title, stored.state).find((step) => isStepOfKind(step, 'roll-back')) ?? {};
  const buildStep = (name: keyof OsPatchingHandlers, why: string): MachineStep => ({
    ...createMachineStep(stage, title, name, handlers[name], why),
    ...getMachineId({ title, guest }),
    plannedGuest: toSelectableGuest(guest),
  });
  const isOutsideHa = listChangesOfRollback(stored.state, vmid).some(({ kind }) => kind === 'ha-ignored');
  const steps = [
    buildStep('look', 'reading what worked before the update'),
    { ...buildStep('roll-back', 'its restore has not finished'), ...omitUndefined({ restores }) },
    buildStep('start', 'starting the guest after the rollback'),
    ...(isOutsideHa ? [buildStep('ha-on', 'the guest runs again')] : []),
    buildStep('prove', 'checking that all services are back'),
  ];
  const plannedWork = [
    `finishes the restore of ${snapshot}, which run ${run} has begun`,
    'gets the restored disks if they are complete and its present state is saved, and otherwise keeps its present disks and settings',
    'is stopped now, and will be started',
  ];
  return { machines: [{ stage, machine: title, steps, plannedWork }], skippedMachines: [] };
}

/** Journals the earlier run's changes as this run's own, before its plan. */
export async function takeOverUnfinishedRestore(context: RunContext): Promise<void> {
  const { guestRollback, plan } = context.state();
  if (guestRollback?.resumes === undefined || plan !== undefined) return;
  const stored = await readRun(context.runtime.ports.store, guestRollback.resumes);
  for (const change of stored.readable ? listChangesOfRollback(stored.state, guestRollback.guest.vmid) : [])
    await context.record({ type: 'change.made', change });
}

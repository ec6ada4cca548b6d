/** Tells apart the snapshots of guests that share a volume. */
import type { RunContext } from '../../../engine/context/run-context.ts';
import { getSiblingStepId } from '../../../engine/turns/step-ids.ts';
import { isMachineStep, type MachineStep } from '../../../model/plan/step.ts';
import { findRunOfSnapshot, getRunSnapshotName } from '../clients/guest-snapshots.ts';

/** Names the snapshot before the guest's update. A volume can have each name only once, so guests that share one add their VMIDs. */
export function getTurnSnapshotName(step: MachineStep, context: RunContext): string {
  const [{ steps, droppedSteps }, id] = [context.state(), getSiblingStepId(step, 'snapshot')];
  // A failed snapshot's step has been dropped by the time that its remains are removed.
  const taking = (steps.get(id) ?? droppedSteps.find((dropped) => dropped.step.id === id))?.step;
  const { volumeSharers = [], guest } = taking !== undefined && isMachineStep(taking) ? taking : step;
  const isShared = volumeSharers.some(({ isAttachedToBoth }) => isAttachedToBoth === true);
  return getRunSnapshotName(context.state().run, isShared ? guest?.vmid : undefined);
}

/** Returns the VMID in the name of such a guest's snapshot. */
export function findSharerOfSnapshot(name: string): number | undefined {
  const run = findRunOfSnapshot(name);
  const vmid = run === undefined ? undefined : /^-(\d+)$/.exec(name.slice(getRunSnapshotName(run).length))?.[1];
  return vmid === undefined ? undefined : Number(vmid);
}

/** Plans the start of stopped containers. What they get is planned once they run, in `patch-stopped.ts`. */
import type { PlannedMachine, Runtime, StagePlan } from '../../../engine/context/runtime.ts';
import { createMachineStep, type MachineStepHandler } from '../../../engine/context/step-handler.ts';
import { readMachineRecords } from '../../../engine/records/record-store.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { toSelectableGuest } from '../../../model/guest-selectors/selector.ts';
import { formatGuestTitle, getGuestUid, mayGuestBeRunning, type GuestFacts } from '../../../model/guests/guest.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { findMachineRecord } from '../../../model/records/machine-record.ts';
import { getPurpose } from '../../../model/run/run-spec.ts';
import { readStartObstacle, startsIfStopped } from '../../os-patching/machine/start-obstacles.ts';
import { buildPowerStep } from './power-steps.ts';
import { explainStartNotDue, findSelectionRefusal } from './start-decision.ts';

/** @param look - The step that every turn begins with. It makes the plan list the hooks that the turn will call. */
export async function addStoppedContainers(
  plan: StagePlan,
  runtime: Runtime,
  cluster: ClusterState,
  look: MachineStepHandler,
): Promise<StagePlan> {
  const { config, ports } = runtime;
  if (getPurpose(config).kind !== 'patch' || config.upgrade === 'none') return plan;
  const skipped = new Map(plan.skippedMachines.map((skip) => [skip.subject, skip]));
  const stopped = valueOrDefault(cluster.guests, []).filter(
    (guest) => !mayGuestBeRunning(guest) && skipped.has(formatGuestTitle(guest)) && startsIfStopped(guest, config),
  );
  if (stopped.length === 0) return plan;
  const records = await readMachineRecords(ports.store, cluster);
  const turns: PlannedMachine[] = [];
  for (const guest of stopped) {
    const subject = formatGuestTitle(guest);
    const reason =
      findSelectionRefusal(guest, cluster, config) ??
      explainStartNotDue(guest, findMachineRecord(records, subject), config, config.plannedStartMs ?? ports.clock.now()) ??
      (await readStartObstacle(guest, cluster, ports, 'plan'));
    if (reason !== undefined) skipped.set(subject, { subject, ...reason });
    else if (skipped.delete(subject)) turns.push(planStart(guest, look));
  }
  return { machines: [...plan.machines, ...turns], skippedMachines: [...skipped.values()] };
}

function planStart(guest: GuestFacts, look: MachineStepHandler): PlannedMachine {
  const machine = formatGuestTitle(guest);
  const target = {
    machine,
    guest: { kind: guest.kind, vmid: guest.vmid },
    plannedGuest: toSelectableGuest(guest),
    ...omitUndefined({ guestUid: getGuestUid(guest) }),
  };
  return {
    stage: 'guests',
    machine,
    isStopped: true,
    steps: [
      buildPowerStep('power-on', target),
      { ...createMachineStep('guests', machine, 'look', look, 'recording the running services'), ...target },
      buildPowerStep('power-off', target),
    ],
    plannedWork: ['is started, gets the updates that it then finds, and is stopped again'],
  };
}

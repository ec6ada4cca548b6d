/**
 * Patches the stopped containers of a plan, one at a time, after the running guests.
 *
 * Each is started and then planned like any running guest. That plan replaces its entry in the run's plan, so its turn has the usual
 * snapshot, verification and rollback. However the turn ends, the container is shut down again.
 */
import { amendRunSpec } from '../../../config/run-config.ts';
import { getAdmittedPlan } from '../../../engine/approval/admit-revision.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import type { MachinePatchStage, Runtime } from '../../../engine/context/runtime.ts';
import { listHooksOfSteps } from '../../../engine/hooks/plan-hooks.ts';
import { patchStageMachines } from '../../../engine/machines/machine-turns.ts';
import { hasTurnBegun } from '../../../engine/machines/run-turn.ts';
import { executeTurnStep } from '../../../engine/machines/skipped-turns.ts';
import { executeMachineStep, hasMachineUndoStarted, isMachineFinishedOrSkipped } from '../../../engine/machines/turn-outcome.ts';
import { planMachines } from '../../../engine/planning/build-plan.ts';
import { pauseBetweenMachinesIfRequested } from '../../../engine/requests/control-requests.ts';
import { stopStartedGuests } from '../../../engine/steps/revert-changes.ts';
import { estimateMachineTurn } from '../../../engine/time-budget/time-left.ts';
import { assertTurnMayBegin } from '../../../engine/turn-permission/turn-permission.ts';
import { waitForDuration } from '../../../engine/waiting/wait.ts';
import { getGuestCommandTarget } from '../../../engine/context/guest-host.ts';
import type { MachinePlan, SkippedMachine } from '../../../model/plan/plan.ts';
import { addHooks } from '../../../model/plan/revise-plan.ts';
import { isStepOfKind } from '../../../engine/turns/turn-progress.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { getRunSpec } from '../../../model/run/run-spec.ts';
import { listVmidsAwaitingStart } from '../../../model/run/temporary-change.ts';
import { buildPowerStep, recordStart } from './power-steps.ts';
import { deleteDownloads } from '../../../engine/run-execution/delete-downloads.ts';

/** The cluster lists a guest as running for up to ten more seconds, which would keep its twin from starting, or get it inspected. */
const guestStatusLagMs = 15_000;

export async function patchStoppedContainers(stage: MachinePatchStage, context: RunContext): Promise<void> {
  const listRemaining = (): readonly MachinePlan[] =>
    (getAdmittedPlan(context).machines ?? []).filter(
      ({ isStopped, machine }) => isStopped && !isMachineFinishedOrSkipped(machine, context),
    );
  // A guest that the run has yet to start again, after a failed restart or rollback, is left to the end of the run.
  const stopFinished = async (): Promise<void> => {
    const awaited = listVmidsAwaitingStart(context.state().temporaryChanges);
    const count = await stopStartedGuests(
      ({ machine, back }) => listRemaining().every((turn) => turn.machine !== machine) && !awaited.includes(back.guest?.vmid ?? 0),
      context,
    );
    if (count > 0) await waitForDuration(guestStatusLagMs, context);
  };
  await stopFinished();
  for (const turn of listRemaining()) {
    await prepareTurn(turn, stage, context);
    if (listRemaining().some(({ machine }) => machine === turn.machine))
      await patchStageMachines(stage, context, 'after-nodes', turn.machine);
    for (const warning of await deleteDownloads(context, turn.machine)) await context.record({ type: 'warned', ...warning });
    await stopFinished();
  }
}

/** Any process may have to start the container again, because a pause or a power cut has stopped it. */
async function prepareTurn({ machine, steps }: MachinePlan, stage: MachinePatchStage, context: RunContext): Promise<void> {
  const [first] = steps;
  const { guestRollback, temporaryChanges } = context.state();
  const cluster = context.getClusterState();
  const guest = valueOrDefault(cluster.guests, []).find(({ vmid }) => vmid === first?.guest?.vmid);
  if (first === undefined || hasMachineUndoStarted(machine, context)) return;
  // A rollback starts the container itself, and so does a restart that is under way.
  if (guestRollback !== undefined) return guest && recordStart(first, guest.node, context);
  if (listVmidsAwaitingStart(temporaryChanges).includes(first.guest?.vmid ?? 0)) return;
  if (!hasTurnBegun(machine, context)) {
    await pauseBetweenMachinesIfRequested(machine, context);
    await assertTurnMayBegin(machine, estimateMachineTurn(steps), context);
  }
  if (guest !== undefined) context.hosts.registerMachine(machine, getGuestCommandTarget(guest, cluster, context.runtime.config));
  const powerOn = buildPowerStep('power-on', first);
  await context.record({ type: 'steps.planned', wave: 'start-stopped', steps: [powerOn] });
  await executeTurnStep(powerOn, context);
  if (!hasTurnBegun(machine, context) && !isMachineFinishedOrSkipped(machine, context)) await planRunningContainer(machine, stage, context);
}

/** The admitted plan has announced that the container gets what it finds, so no approval limits that. */
async function planRunningContainer(machine: string, stage: MachinePatchStage, context: RunContext): Promise<void> {
  const { config, stages } = context.runtime;
  const { scope } = getRunSpec(config);
  const targets = {
    requested: scope.targets?.requested ?? [],
    nodes: [],
    machines: [{ stage: stage.name, name: machine }],
    unpatchedGuests: [],
  };
  const runtime: Runtime = {
    ...context.runtime,
    config: amendRunSpec(config, { approval: undefined, scope: { ...scope, targets } }),
    stages: { ...stages, later: [stage] },
  };
  const cluster = await context.refreshClusterState();
  for (const { step } of (await stage.refresh?.(runtime, cluster, context.stop)) ?? []) {
    await context.record({ type: 'steps.planned', wave: 'start-stopped', steps: [step] });
    await executeMachineStep(step, context);
  }
  if (isMachineFinishedOrSkipped(machine, context)) return;
  const plan = getAdmittedPlan(context);
  const fresh = await planMachines(runtime, cluster, [], { ...plan, nodePlans: [] }, (title) => title === machine);
  const turn = fresh.machines.find(({ steps }) => !steps.some((step) => isStepOfKind(step, 'power-on')));
  const skipped =
    turn === undefined
      ? [{ ...(fresh.skippedMachines.find(({ subject }) => subject === machine) ?? notListedAsRunning), subject: machine }]
      : [];
  const machines = (plan.machines ?? []).flatMap((other) =>
    other.machine !== machine ? other : turn ? { ...turn, isStopped: true as const } : [],
  );
  const revised = { ...plan, machines, skippedMachines: [...plan.skippedMachines, ...skipped] };
  const hooks = listHooksOfSteps(turn?.steps ?? [], revised, cluster, context.runtime);
  await context.record({ type: 'plan.revised', plan: addHooks(revised, hooks), added: [] });
}

const notListedAsRunning: Omit<SkippedMachine, 'subject'> = {
  blocker: 'unreadable',
  why: 'it was started, but the cluster does not list it as running',
  remedy: 'make sure that its node runs pvestatd',
};

/**
 * Defines a step that runs on a guest or another machine. Before every call to the step, the guest's current node is looked up, because the
 * guest may have migrated.
 */
import type { HostShell } from '../../../clients/core/command.ts';
import { guestLocationsQuery } from '../../../clients/proxmox/cluster/pmxcfs.ts';
import { guestConfigsQuery } from '../../../clients/proxmox/guests/guest-config.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { describePatchConflict, findSettingsConflict, findUndecidedEntry } from '../../../config/guest-patching.ts';
import { findMachineConfig, overrideConfigWithMachineSettings, getMachineSshTarget } from '../../../config/machine-settings.ts';
import { isVmidReused } from '../../../model/guests/guest.ts';
import type { StepCrashRecoveryData } from '../../../model/run/event.ts';
import { PauseError } from '../../../model/run/pause.ts';
import type { StepKindProperties } from '../../../model/plan/step-traits.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import type { GuestExecRoute } from '../../../ports/shell.ts';
import { getLocalShell, type RunContext } from '../../../engine/context/run-context.ts';
import type { StepHandler, MachineStepHandler } from '../../../engine/context/step-handler.ts';
import { getSiblingStepId } from '../../../engine/turns/step-ids.ts';
import { UnreadableStateError, wrapQueryErrorAsStepNotStarted } from '../../../engine/errors/transient-errors.ts';
import { getStepRecoveryData } from '../../../engine/journal/run-state.ts';
import { getPlannedMachine, getPlannedSettings } from '../../../engine/context/planned-settings.ts';
import { hasMachineChanged, isStepOfKind, isUpgradeStep, listTurnSteps } from '../../../engine/turns/turn-progress.ts';
import { findNodeHoldForStep } from './node-hold.ts';
import { explainOutdatedPlan } from './outdated-plan.ts';
import { explainReplacedGuest } from './replaced-guest.ts';
import { rich } from '../../../model/text/rich-text.ts';

/** Looks up how to reach the machine, such as the node that a guest runs on now, and stores that in `context.hosts` for later commands. */
export async function refreshMachineConnectionTarget(step: MachineStep, context: RunContext): Promise<void> {
  const { machine: title, guest } = step;
  const access = getMachineSshTarget(context.runtime.config, step);
  if (guest === undefined) {
    if (access.ssh !== undefined) return context.hosts.registerMachine(title, access);
    throw createMachineGonePause(
      title,
      'the machine is no longer in the configuration',
      'add the machine back to the machines section of the configuration',
    );
  }
  const location = (await runQuery(getLocalShell(context), guestLocationsQuery)).find(({ vmid }) => vmid === guest.vmid);
  if (location === undefined)
    throw createMachineGonePause(title, 'the guest does not exist on any node of the cluster', 'remove it from the configuration');
  context.hosts.registerMachine(title, { through: { node: context.hosts.get(location.node), ...guest }, ...access });
}

/** A guest's turn may come days after the plan, and by then its VMID may belong to a guest that nobody has enrolled or approved. */
async function assertGuestNotReplaced({ machine: title, guest, guestUid }: MachineStep, context: RunContext): Promise<void> {
  if (guest === undefined || guestUid === undefined) return;
  const current = (await runQuery(getLocalShell(context), guestConfigsQuery)).get(guest.vmid);
  if (current?.config.known !== true) throw new UnreadableStateError(`cannot read the configuration of ${title}`);
  if (isVmidReused(guestUid, current))
    throw createMachineGonePause(title, `a guest with another uid now has the VMID ${guest.vmid}`, replacedGuestAdvice);
}

const replacedGuestAdvice = 'check whether the new guest is meant to be patched; the next run plans it again';

/** The configuration may have been edited since the guest was planned. */
function assertSettingsDecided(step: MachineStep, context: RunContext): void {
  const [{ config }, machine] = [context.runtime, getPlannedMachine(step, context)];
  if (machine.kind === 'host' || findMachineConfig(config, step) !== undefined) return;
  const { guest } = machine;
  const undecided = findUndecidedEntry(config, guest);
  if (undecided !== undefined)
    throw new PauseError('check.blocked', {
      headline: `the settings of ${step.machine} are unknown`,
      evidence: `cannot tell whether guests.patch.${undecided} applies to the guest`,
      advice: (retry) => rich`wait until Proxmox VE shows the guest's name and status, then: ${retry}`,
    });
  const conflict = findSettingsConflict(config, guest);
  if (conflict === undefined) return;
  throw new PauseError('check.blocked', {
    headline: `the settings of ${step.machine} are ambiguous`,
    evidence: describePatchConflict(conflict, guest, config).why,
    advice: (retry) => rich`make the entries agree, then: ${retry}`,
  });
}

/** A turn may be paused after it has begun. Once the machine has changed, it is safer to complete the turn, but not on another guest. */
function assertPlanNotOutdated(step: MachineStep, context: RunContext): void {
  const state = context.state();
  if (!(isUpgradeStep(step) || isStepOfKind(step, 'snapshot', 'vzdump', 'restart'))) return;
  const replaced = explainReplacedGuest(step, context.getClusterState().guests);
  if (replaced !== undefined) throw createMachineGonePause(step.machine, replaced, replacedGuestAdvice);
  if (hasMachineChanged(step.machine, state)) return;
  const hold = findNodeHoldForStep(step, context.getClusterState());
  if (hold !== undefined)
    throw new PauseError('check.blocked', {
      headline: `${step.machine} was left unchanged`,
      evidence: hold.why,
      advice: hold.remedy ?? '',
    });
  const evidence = explainOutdatedPlan(
    listTurnSteps(step.machine, state),
    context.runtime.config,
    context.getClusterState().guests,
    state.protectedGuests,
  );
  if (evidence === undefined) return;
  throw new PauseError('check.blocked', {
    headline: `the configuration no longer allows the plan for ${step.machine}`,
    evidence,
    advice: (retry) => rich`to plan it again: ${retry}`,
  });
}

function createMachineGonePause(title: string, evidence: string, advice: string): PauseError {
  return new PauseError('guest.lost', { headline: `${title} can no longer be found`, evidence, advice });
}

/**
 * Returns a shell on the node that runs the guest. The caller must first look up that node with `refreshMachineConnectionTarget`. Steps created by
 * `defineMachineStep` do so automatically.
 */
export function getShellOnNodeHostingGuest(
  { machine: title }: MachineStep,
  context: RunContext,
): { readonly hostShell: HostShell; readonly guest: Omit<GuestExecRoute, 'node'> } {
  const { through } = context.hosts.get(title);
  if (through === undefined) throw new Error(`the node that hosts ${title} has not been determined yet`);
  const { node: host, ...guest } = through;
  return { hostShell: { shell: context.runtime.ports.shell, host }, guest };
}

/** Returns one of the lists, such as `ports` or `addresses`, that were recorded before the machine was patched. */
export function getListRecordedBeforePatching(step: MachineStep, what: string, context: RunContext): readonly string[] | undefined {
  const noted = getStepRecoveryData(context.state(), getSiblingStepId(step, 'look'))?.[what];
  return Array.isArray(noted) ? noted : undefined;
}

export function defineMachineStep<R extends StepCrashRecoveryData>(
  traits: StepKindProperties,
  handler: StepHandler<MachineStep, R>,
): MachineStepHandler {
  const withSettings = (step: MachineStep, context: RunContext): RunContext => {
    const { runtime } = context;
    assertSettingsDecided(step, context);
    const config = overrideConfigWithMachineSettings(runtime.config, getPlannedSettings(step, context));
    return config === runtime.config ? context : { ...context, runtime: { ...runtime, config } };
  };
  const withMachine = async <T>(step: MachineStep, context: RunContext, action: (machineContext: RunContext) => Promise<T>): Promise<T> => {
    await refreshMachineConnectionTarget(step, context);
    return action(withSettings(step, context));
  };
  return {
    ...(handler as StepHandler<MachineStep>),
    traits,
    remember: (step, context) =>
      withMachine(step, context, async (machineContext) => {
        await assertGuestNotReplaced(step, context);
        assertPlanNotOutdated(step, context);
        return (await handler.remember?.(step, machineContext)) ?? {};
      }),
    run: async (step, memo, context) => {
      await wrapQueryErrorAsStepNotStarted(refreshMachineConnectionTarget(step, context));
      await wrapQueryErrorAsStepNotStarted(assertGuestNotReplaced(step, context));
      await handler.run(step, memo as R, withSettings(step, context));
    },
    probe: (step, memo, context) => withMachine(step, context, (machineContext) => handler.probe(step, memo as R, machineContext)),
  };
}

/**
 * Snapshot operations run as systemd units on the guest's node, so they finish even if proxroll is interrupted.
 * Each guest has at most one such job at a time.
 */
import type { HostShell } from '../../../clients/core/command.ts';
import { guestOperationUnitName } from '../../../clients/linux/systemd/unit-names.ts';
import type { StepKindProperties } from '../../../model/plan/step-traits.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import type { GuestExecRoute } from '../../../ports/shell.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import type { StepHandler, StepProbeResult, MachineStepHandler } from '../../../engine/context/step-handler.ts';
import { removeSystemdJob, readSystemdJobState, type SystemdJobState } from '../../debian/systemd-job.ts';
import { readDependenciesDisruptedByRollback } from '../dependencies/dependencies.ts';
import { refreshMachineConnectionTarget, getShellOnNodeHostingGuest, defineMachineStep } from '../machine/define-step.ts';
import type { MachineDependency } from '../../../gates/disruption/disruption.ts';
import type { QueryResult } from '../../../model/query-result.ts';
import type { NamedGuest } from '../../pve/guest-decisions/situation.ts';
import { hasStartedSince } from '../../pve/guest-decisions/open-shutdown.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { UnreadableStateError } from '../../../engine/errors/transient-errors.ts';
import { guestStateQuery } from '../../pve/clients/guest-state.ts';
import { evaluate } from '../../pve/migration/observe.ts';
import { beginRound, createSession } from '../../pve/migration/session.ts';
import { retryAfterLockRefusal } from './guest-lock.ts';

type GuestRef = Omit<GuestExecRoute, 'node'>;

export interface GuestJobTargetAndState {
  readonly hostShell: HostShell;
  readonly guest: GuestRef;
  readonly unit: string;
  /**
   * The state of the guest's last job. A finished job is reported only once, because its systemd unit is removed when the result is read.
   */
  readonly job: SystemdJobState;
}

interface GuestJobStepDefinition extends Pick<StepHandler<MachineStep>, 'remember' | 'onTimeout'> {
  run(step: MachineStep, tool: GuestJobTargetAndState, context: RunContext): Promise<void>;
  /** Called instead of `satisfied` if another task's lock has refused the job, which is going to be repeated. */
  onRefused?(step: MachineStep, context: RunContext): Promise<void>;
  /** Checks whether the step has reached its goal. It is called only while no job is running. */
  satisfied(step: MachineStep, tool: GuestJobTargetAndState, context: RunContext): Promise<StepProbeResult>;
}

/** Defines a step whose snapshot operation runs as a systemd unit on the guest's node. */
export function defineGuestJobStep(
  traits: StepKindProperties,
  { run, satisfied, onRefused, ...others }: GuestJobStepDefinition,
): MachineStepHandler {
  return defineMachineStep(traits, {
    ...others,
    dependencies: (step, _memo, context) => readDependenciesOfRunningGuest(step, context),
    run: async (step, _memo, context) => run(step, await readGuestJob(step, context), context),
    probe: async (step, _memo, context) => {
      const tool = await readGuestJob(step, context);
      const retry = await retryAfterLockRefusal(step, tool.job, context);
      if (retry !== undefined) {
        await onRefused?.(step, context);
        return retry;
      }
      return tool.job.kind === 'working'
        ? { yes: false, evidence: `${tool.hostShell.host.name} is still running a task for this guest` }
        : satisfied(step, tool, context);
    },
  });
}

/** Returns the time at which the step began, or that of the last journal entry if it has not begun. */
export function getStepStartMs({ id }: MachineStep, context: RunContext): number {
  const state = context.state().steps.get(id);
  return state?.status === 'in-flight' ? state.startedAtMs : context.state().lastAtMs;
}

/**
 * Returns whether the guest has been started since this step began. This can happen if the guest's node loses power and then starts the
 * guest automatically at boot.
 */
export function hasStartedDuringStep(step: MachineStep, context: RunContext): Promise<boolean> {
  const [guest, sinceMs] = [locateStepGuest(step, context), getStepStartMs(step, context)];
  return evaluate((situation) => hasStartedSince(guest, sinceMs, situation), beginRound(createSession(context)));
}

export function locateStepGuest(step: MachineStep, context: RunContext): NamedGuest {
  const { hostShell, guest } = getShellOnNodeHostingGuest(step, context);
  return { vmid: guest.vmid, kind: guest.kind, title: step.machine, node: hostShell.host.name };
}

/** A step on a guest that is already stopped cannot disrupt the machines that depend on the guest. */
export async function readDependenciesOfRunningGuest(
  step: MachineStep,
  context: RunContext,
): Promise<readonly QueryResult<MachineDependency>[]> {
  const dependencies = await readDependenciesDisruptedByRollback(step, context);
  if (dependencies.length === 0) return [];
  await refreshMachineConnectionTarget(step, context);
  const { hostShell, guest } = getShellOnNodeHostingGuest(step, context);
  return (await isGuestStopped(hostShell, guest)) ? [] : dependencies;
}

export async function readGuestJob(step: MachineStep, context: RunContext): Promise<GuestJobTargetAndState> {
  const tool = await peekGuestJob(step, context);
  await removeFinishedGuestJob(tool);
  return tool;
}

/** Unlike `readGuestJob`, this keeps the unit of a finished job. */
export async function peekGuestJob(step: MachineStep, context: RunContext): Promise<GuestJobTargetAndState> {
  const { hostShell, guest } = getShellOnNodeHostingGuest(step, context);
  const unit = guestOperationUnitName(guest.vmid, context.state().run, 0);
  return { hostShell, guest, unit, job: await readSystemdJobState(hostShell, unit) };
}

export async function removeFinishedGuestJob({ hostShell, unit, job }: GuestJobTargetAndState): Promise<void> {
  if (job.kind === 'succeeded' || job.kind === 'failed') await removeSystemdJob(hostShell, unit, job.kind);
}

/** @throws UnreadableStateError while the guest is migrating. */
export async function isGuestStopped(hostShell: HostShell, guest: GuestRef): Promise<boolean> {
  const state = await runQuery(hostShell, guestStateQuery(guest));
  if (state.kind === 'not-here')
    throw new UnreadableStateError(`${guest.kind === 'qemu' ? 'vm' : 'ct'} ${guest.vmid} is migrating to another node`);
  return state.status.kind === 'stopped';
}

/**
 * Guest operations (start, shutdown, snapshot) run as systemd units on the guest's node, so they finish even if proxroll is interrupted.
 * Each guest has at most one such job at a time.
 */
import type { HostShell } from '../../../clients/core/command.ts';
import { guestStatusQuery, guestShutdownArgv, guestStartArgv } from '../../../clients/proxmox/guests/qm-pct.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { guestOperationUnitName } from '../../../clients/linux/unit-names.ts';
import { PauseError, type PauseCode, type PauseReason } from '../../../model/run/pause.ts';
import type { StepKindProperties } from '../../../model/plan/step-traits.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import type { GuestExecRoute } from '../../../ports/shell.ts';
import type { RunContext } from '../../../engine/run-context.ts';
import type { StepHandler, StepProbeResult, MachineStepHandler } from '../../../engine/steps/step-handler.ts';
import { UnreadableStateError } from '../../../engine/steps/transient-errors.ts';
import { removeSystemdJob, readSystemdJobState, startSystemdJob, type SystemdJobState } from '../../debian/systemd-job.ts';
import { readDependenciesDisruptedByRollback } from './dependencies.ts';
import { refreshMachineConnectionTarget, getShellOnNodeHostingGuest, defineMachineStep } from './define-step.ts';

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
  /** Checks whether the step has reached its goal. It is called only while no job is running. */
  satisfied(step: MachineStep, tool: GuestJobTargetAndState, context: RunContext): Promise<StepProbeResult>;
}

/** Defines a step whose guest operation, such as a shutdown or a snapshot, runs as a systemd unit on the guest's node. */
export function defineGuestJobStep(traits: StepKindProperties, { run, satisfied, ...others }: GuestJobStepDefinition): MachineStepHandler {
  return defineMachineStep(traits, {
    ...others,
    dependencies: async (step, _memo, context) => {
      const dependencies = await readDependenciesDisruptedByRollback(step, context);
      if (dependencies.length === 0) return [];
      // If the guest is already stopped, this step cannot disrupt the machines that depend on the guest.
      await refreshMachineConnectionTarget(step, context);
      const { hostShell, guest } = getShellOnNodeHostingGuest(step, context);
      return (await isGuestStopped(hostShell, guest)) ? [] : dependencies;
    },
    run: async (step, _memo, context) => run(step, await readGuestJob(step, context), context),
    probe: async (step, _memo, context) => {
      const tool = await readGuestJob(step, context);
      return tool.job.kind === 'working'
        ? { yes: false, seen: `${tool.hostShell.host.name} is still running a task for this guest` }
        : satisfied(step, tool, context);
    },
  });
}

async function readGuestJob(step: MachineStep, context: RunContext): Promise<GuestJobTargetAndState> {
  const { hostShell, guest } = getShellOnNodeHostingGuest(step, context);
  const unit = guestOperationUnitName(guest.vmid, context.state().run, 0);
  const job = await readSystemdJobState(hostShell, unit);
  if (job.kind === 'succeeded' || job.kind === 'failed') await removeSystemdJob(hostShell, unit, job.kind);
  return { hostShell, guest, unit, job };
}

export function assertGuestJobNotFailed({ job }: GuestJobTargetAndState, code: PauseCode, { what, next }: Omit<PauseReason, 'seen'>): void {
  if (job.kind === 'failed') throw new PauseError(code, { what, seen: job.cause, next });
}

export const guestShutdownTimeoutS = 180;

/**
 * Reads the guest's uptime in seconds, or returns `undefined` if the guest is stopped.
 *
 * @throws UnreadableStateError while the guest is migrating.
 */
export async function readGuestUptimeS(hostShell: HostShell, guest: GuestRef): Promise<number | undefined> {
  const current = await runQuery(hostShell, guestStatusQuery(guest));
  if (current.kind === 'not-here')
    throw new UnreadableStateError(`${guest.kind === 'qemu' ? 'vm' : 'ct'} ${guest.vmid} is migrating to another node`);
  return current.status.kind === 'stopped' ? undefined : (current.uptimeS ?? 0);
}

export async function isGuestStopped(hostShell: HostShell, guest: GuestRef): Promise<boolean> {
  return (await readGuestUptimeS(hostShell, guest)) === undefined;
}

export async function requestGuestStart(hostShell: HostShell, unit: string, guest: GuestRef): Promise<void> {
  await startSystemdJob(hostShell, unit, guestStartArgv(guest));
}

export async function requestGuestShutdown(hostShell: HostShell, unit: string, guest: GuestRef): Promise<void> {
  await startSystemdJob(hostShell, unit, guestShutdownArgv(guest, guestShutdownTimeoutS));
}

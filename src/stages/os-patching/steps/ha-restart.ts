/**
 * Keeps a container outside HA while it restarts.
 *
 * Under HA, `pct shutdown` and `pct start` only make requests. `pct reboot` acts directly, but the LRM then tries to start the stopped
 * container, counts the lock as a failed start, and may relocate it. Source: PVE::API2::LXC::Status, and `exec_resource_agent` in
 * PVE::HA::LRM. An ignored container has no failover, so it is handed back as soon as an attempt is over.
 */
import { ProcessStoppedError } from '../../../engine/requests/control-requests.ts';
import { revertTemporaryChanges } from '../../../engine/steps/revert-changes.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import { confirmStepAllowed } from '../../../engine/disruptions/step-permission.ts';
import type { MachineStepHandler } from '../../../engine/context/step-handler.ts';
import { minutesToMs } from '../../../engine/waiting/step-timeouts-and-attempts.ts';
import { StepNotStartedError } from '../../../engine/errors/transient-errors.ts';
import { waitUntil, type PollResult } from '../../../engine/waiting/wait.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { findGuestChange } from '../../pve/guest-decisions/guest-state.ts';
import { findIgnoredChange, probeHaRelease, requestHaRelease, withHaFailover } from '../rollback/ha-steps.ts';
import { isGuestUnderHa } from '../snapshots/snapshot-steps.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';

/** A resumed run has read the cluster while HA ignored the container, so only the journal shows that its restart began under HA. */
export function isHaContainer(step: MachineStep, context: RunContext): boolean {
  const progress = context.state().steps.get(step.id);
  const beganUnderHa = progress?.status === 'in-flight' && (progress.held === 'until-acting' || progress.hasActed === true);
  return step.guest?.kind === 'lxc' && (beganUnderHa || isGuestUnderHa(step, context));
}

function isRestartRequested({ guest }: MachineStep, context: RunContext): boolean {
  return guest !== undefined && findGuestChange(context.state(), guest.vmid)?.kind === 'guest-stopped';
}

/**
 * Returns once HA ignores the container and its restart is still allowed.
 *
 * @throws PauseError, with a code that allows no rollback, or whatever `confirmStepAllowed` throws.
 */
export async function releaseContainerFromHa(step: MachineStep, context: RunContext): Promise<void> {
  if (isRestartRequested(step, context) && findIgnoredChange(step, context) !== undefined) return;
  const createRefusal = (evidence: string): PauseError =>
    new PauseError('reboot.refused', {
      headline: `${step.machine} could not be taken out of HA for its restart`,
      evidence,
      advice: rich`check the HA manager: ${cmd`ha-manager status`}`,
    });
  await requestHaRelease(step, context, createRefusal);
  const poll = async (): Promise<PollResult<undefined>> => {
    const result = await probeHaRelease(step, context);
    if (result.yes) return { value: undefined };
    if ('again' in result) throw new StepNotStartedError(result.evidence);
    const onTimeout = (): never => {
      throw createRefusal(result.evidence);
    };
    return { waitingFor: 'the HA manager to release the guest', onTimeout };
  };
  const timeoutMs = minutesToMs(context.runtime.config.deadlines.maintenance);
  await waitUntil(
    { purpose: 'precondition', timeoutMs, pollMs: 2000, createStopError: () => new ProcessStoppedError(step), poll },
    context,
  );
  await confirmStepAllowed(step, context);
}

/** A container that does not start stays outside HA until its rollback or the end of its turn, so that HA does not move it around. */
export function withHaHandBack(restart: MachineStepHandler): MachineStepHandler {
  const handler = withHaFailover(restart);
  return {
    ...handler,
    probe: async (step, memo, context) => {
      const change = findIgnoredChange(step, context);
      if (change === undefined) return restart.probe(step, memo, context);
      const result = await handler.probe(step, memo, context).catch(async (error: unknown) => {
        if (error instanceof PauseError && !isRestartRequested(step, context)) await revertTemporaryChanges([change], context);
        throw error;
      });
      if (result.yes || 'again' in result) await revertTemporaryChanges([change], context);
      return result;
    },
  };
}

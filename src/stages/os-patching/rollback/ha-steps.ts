/**
 * Takes a guest out of HA for its rollback or restart, and hands it back once it runs again.
 *
 * `qm rollback` and `pct rollback` stop the guest without telling the HA manager, which would start it, count the lock as a failed start
 * and relocate it. With the state `ignored`, the manager drops the service, and `qm` and `pct` act directly. It later adopts the running
 * guest where it is. Source: `manage` in PVE::HA::Manager, and `vm_is_ha_managed` in PVE::HA::Config.
 */
import { readHaState, requestHaServiceStateChange } from '../../../clients/proxmox/ha-manager.ts';
import { getLocalShell, type RunContext } from '../../../engine/context/run-context.ts';
import {
  createMachineStep,
  createPauseOnTimeoutHandler,
  type MachineStepHandler,
  type StepProbeResult,
} from '../../../engine/context/step-handler.ts';
import { StepNotStartedError, wrapQueryErrorAsStepNotStarted } from '../../../engine/errors/transient-errors.ts';
import { waitForDuration } from '../../../engine/waiting/wait.ts';
import { formatClearHaErrorHint, getHaServiceId } from '../../../model/guests/guest.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { getStepStageName, type MachineStep } from '../../../model/plan/step.ts';
import { PauseError } from '../../../model/run/pause.ts';
import type { TemporaryChange } from '../../../model/run/temporary-change.ts';
import { findUnfinishedRollback } from '../../pve/guest-decisions/guest-state.ts';
import { defineMachineStep } from '../machine/define-step.ts';
import { assertRollbackAllowed, createRollbackRefusal } from './rollback-facts.ts';
import { ShellError } from '../../../ports/shell.ts';
import { isGuestUnderHa } from '../snapshots/snapshot-steps.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';

interface HaService {
  readonly sid: string;
  /** Undefined if the guest is no HA resource. */
  readonly requested: string | undefined;
  /** Undefined if the manager does not list the service. */
  readonly state: string | undefined;
}

async function readHaService({ guest }: MachineStep, context: RunContext): Promise<HaService> {
  const sid = guest === undefined ? '' : getHaServiceId(guest);
  const { status, resources } = await wrapQueryErrorAsStepNotStarted(readHaState(getLocalShell(context)));
  return {
    sid,
    requested: resources.find((resource) => resource.sid === sid)?.requested,
    state: status.manager_status?.service_status?.[sid]?.state,
  };
}

function isManaged({ requested }: HaService): boolean {
  return requested !== undefined && requested !== 'ignored';
}

type IgnoredChange = Extract<TemporaryChange, { kind: 'ha-ignored' }>;

export function findIgnoredChange({ machine }: MachineStep, context: RunContext): IgnoredChange | undefined {
  return context
    .state()
    .temporaryChanges.find((change): change is IgnoredChange => change.kind === 'ha-ignored' && change.machine === machine);
}

/** @throws PauseError if the guest has come under HA since its rollback was planned. */
export async function assertGuestOutsideHa(step: MachineStep, context: RunContext): Promise<void> {
  if (isManaged(await readHaService(step, context)))
    throw createRollbackRefusal(step, 'the HA manager has taken the guest over in the meantime', context);
}

/** @throws PauseError, with a code that allows no rollback, because nothing inside a VM keeps QEMU from launching. */
export async function assertHaHasNotGivenUp(step: MachineStep, context: RunContext): Promise<void> {
  if (!isGuestUnderHa(step, context)) return;
  const { sid, state } = await readHaService(step, context);
  if (state !== 'error') return;
  throw new PauseError('reboot.refused', {
    headline: `${step.machine} was shut down for its restart and failed to start again`,
    evidence: 'its HA state is error',
    advice: rich`find the cause in the Proxmox VE task log, then: ${formatClearHaErrorHint(sid)}`,
  });
}

/** An LRM acts for one round of ten seconds on the status that it has read, and may carry a queued command over into the next. */
const lrmLagMs = 20_000;

const stepTraits = {
  deadlineKeys: ['maintenance'],
  attempts: 'other',
  usuallyS: 30,
  work: 'settings of the cluster',
  restoresNode: true,
} as const;

/** @throws PauseError if HA is not meant to run the guest, or has given up on it. */
export async function requestHaRelease(
  step: MachineStep,
  context: RunContext,
  createRefusal: (evidence: string) => PauseError,
): Promise<void> {
  const service = await readHaService(step, context);
  const { sid, requested, state = 'queued' } = service;
  if (!isManaged(service)) return;
  // A person may have stopped the broken guest first. The plan has told them that it will be started.
  const mayBeStopped = context.state().guestRollback !== undefined && requested !== 'started';
  if ((requested !== 'started' && !mayBeStopped) || state === 'error')
    throw createRefusal(`its HA state is ${state === 'error' ? state : requested}`);
  // The manager would forget a migration or recovery that is in progress.
  if (state !== (mayBeStopped ? 'stopped' : 'started')) throw new StepNotStartedError(`the HA state of ${sid} is ${state}`);
  const handBack = createMachineStep(getStepStageName(step), step.machine, 'ha-on', handBackToHaHandler, 'undoing a temporary change');
  const back = { ...handBack, id: `put-back/${step.machine}/ha-on`, ...omitUndefined({ guest: step.guest }) };
  await context.record({ type: 'change.made', change: { kind: 'ha-ignored', machine: step.machine, sid, back } });
  await requestHaServiceStateChange(getLocalShell(context), sid, 'ignored');
}

export async function probeHaRelease(step: MachineStep, context: RunContext): Promise<StepProbeResult> {
  const service = await readHaService(step, context);
  if (isManaged(service)) return { yes: false, evidence: `HA still manages ${service.sid}`, again: true };
  if (service.state !== undefined) return { yes: false, evidence: `the HA manager still lists ${service.sid}` };
  await waitForDuration(lrmLagMs, context);
  return context.stop.aborted ? { yes: false, evidence: 'its node may not have seen the change yet' } : { yes: true };
}

export const takeOutOfHaHandler = defineMachineStep(
  { ...stepTraits, awaited: 'the HA manager to release the guest' },
  {
    run: async (step, _memo, context) => {
      assertRollbackAllowed(step, context);
      await requestHaRelease(step, context, (evidence) => createRollbackRefusal(step, evidence, context));
    },
    probe: (step, _memo, context) => probeHaRelease(step, context),
    onTimeout: createPauseOnTimeoutHandler(
      'check.blocked',
      (node) => `${node} was not rolled back, because the HA manager did not release it`,
      rich`check the HA manager: ${cmd`ha-manager status`}`,
    ),
  },
);

/** This step needs neither the guest nor its node, so that the HA manager can recover a guest whose node has failed. */
export const handBackToHaHandler: MachineStepHandler = {
  traits: { ...stepTraits, awaited: 'the HA manager to adopt the guest' },
  run: async (step, _memo, context) => {
    const change = findIgnoredChange(step, context);
    // Any other state is the administrator's choice.
    if (change === undefined || (await readHaService(step, context)).requested !== 'ignored') return;
    if (isRollbackUnfinished(step, context)) {
      await context.record({ type: 'change.made', change: { ...change, precondition: 'complete its rollback' } });
      throw new PauseError('check.blocked', {
        headline: `${step.machine} stays outside HA`,
        evidence: 'the HA manager would start it although its rollback is unfinished',
        advice: rich`to see the commands, run: ${cmd`proxroll changes`}`,
      });
    }
    await requestHaServiceStateChange(getLocalShell(context), change.sid, change.requested ?? 'started');
  },
  probe: async (step, _memo, context) => {
    const change = findIgnoredChange(step, context);
    if (change === undefined) return { yes: true };
    const { sid, requested, state } = await readHaService(step, context);
    if (requested === 'ignored') return { yes: false, evidence: `HA still ignores ${sid}`, again: true };
    if (requested === 'started' && state === undefined) return { yes: false, evidence: `the HA manager does not list ${sid} yet` };
    await context.record({ type: 'change.reverted', change });
    return { yes: true };
  },
  onTimeout: createPauseOnTimeoutHandler(
    'rejoin.deadline',
    (node) => `${node} is not back under HA`,
    rich`check the HA manager: ${cmd`ha-manager status`}`,
  ),
};

function isRollbackUnfinished({ guest }: MachineStep, context: RunContext): boolean {
  return guest !== undefined && findUnfinishedRollback(context.state(), guest.vmid) !== undefined;
}

declare module '../../../engine/context/per-run-state.ts' {
  interface PerRunState {
    nodeSilentSinceMsByGuest?: Map<string, number>;
  }
}

/** This outlasts a brief loss of the link, and is about what the HA manager needs to fence a node. */
const failoverAfterMs = 2 * 60_000;

/** Hands the guest back early if its node fails during the step. Its failover would otherwise wait for the step's deadline. */
export function withHaFailover(handler: MachineStepHandler): MachineStepHandler {
  return {
    ...handler,
    probe: (step, memo, context) => watchNode(step, context, () => handler.probe(step, memo, context)),
  };
}

/** Runs `contact`, which needs the guest's node, and hands the guest back once that node has been silent for too long. */
export async function watchNode<T>(step: MachineStep, context: RunContext, contact: () => Promise<T>): Promise<T> {
  const silences = (context.perRun.nodeSilentSinceMsByGuest ??= new Map<string, number>());
  const { clock } = context.runtime.ports;
  const sinceMs = silences.get(step.machine) ?? clock.elapsed();
  silences.delete(step.machine);
  try {
    return await contact();
  } catch (error) {
    if (!(error instanceof ShellError)) throw error;
    silences.set(step.machine, sinceMs);
    if (clock.elapsed() - sinceMs >= failoverAfterMs && !isRollbackUnfinished(step, context))
      await handBackToHaHandler.run(step, {}, context);
    throw error;
  }
}

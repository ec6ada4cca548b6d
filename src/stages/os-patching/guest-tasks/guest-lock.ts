/**
 * Waits for a guest that another task has locked, usually the owner's backup job. Proxmox VE refuses every operation on such a guest.
 *
 * A step waits before each attempt, and repeats an operation that has lost the race for the lock. If the lock outlasts the wait, the step
 * goes ahead and reports the refusal like any other failure of its operation.
 */
import { tryQuery } from '../../../clients/core/query.ts';
import { wasCommandRefusedByLock } from '../../../clients/proxmox/guests/qm-pct.ts';
import { ignoringControlRequests, ProcessStoppedError } from '../../../engine/requests/control-requests.ts';
import { getLocalShell, type RunContext } from '../../../engine/context/run-context.ts';
import type { MachineStepHandler, StepProbeResult } from '../../../engine/context/step-handler.ts';
import { minutesToMs } from '../../../engine/waiting/step-timeouts-and-attempts.ts';
import { waitUntil, type PollResult } from '../../../engine/waiting/wait.ts';
import type { MachineStep, StepId } from '../../../model/plan/step.ts';
import type { SystemdJobState } from '../../debian/systemd-job.ts';
import { guestSnapshotStateQuery, isProxrollSnapshot } from '../clients/guest-snapshots.ts';
import { findUnfinishedRollback } from '../../pve/guest-decisions/guest-state.ts';
import { waitForSyncsBeforeStep } from '../../pve/migration/running-syncs.ts';
import type { GuestFacts } from '../../../model/guests/guest.ts';

interface LockWait {
  readonly lock: string;
  /** The later steps of the guest do not wait for the same lock all over again. */
  readonly hasTimedOut: boolean;
}

declare module '../../../engine/context/per-run-state.ts' {
  interface PerRunState {
    lastLockWaitByGuest?: Map<string, LockWait>;
    lockRefusalsByStep?: Map<StepId, number>;
  }
}

/** An `own` lock is from a snapshot operation or restore of proxroll, and is repaired instead of waited for. */
type GuestLock = { readonly kind: 'none' | 'own' | 'unknown' } | { readonly kind: 'foreign'; readonly name: string };

async function readGuestLock({ machine, guest }: MachineStep, context: RunContext): Promise<GuestLock> {
  if (guest === undefined) return { kind: 'none' };
  const host = context.hosts.get(machine).through?.node;
  return host === undefined ? { kind: 'unknown' } : readLockOnNode({ ...guest, node: host.name }, context);
}

export async function readForeignLock(guest: GuestFacts, context: RunContext): Promise<string | undefined> {
  const lock = await readLockOnNode(guest, context);
  return lock.kind === 'foreign' ? lock.name : undefined;
}

async function readLockOnNode(guest: Pick<GuestFacts, 'kind' | 'vmid' | 'node'>, context: RunContext): Promise<GuestLock> {
  const state = await tryQuery(getLocalShell(context), guestSnapshotStateQuery(guest.node, guest));
  if (!state.known) return { kind: 'unknown' };
  const { lock, unfinished } = state.value;
  if (lock === undefined) return { kind: 'none' };
  const isOwnRestore = lock === 'create' && findUnfinishedRollback(context.state(), guest.vmid) !== undefined;
  const isOwn =
    isOwnRestore || lock === 'rollback' || (lock.startsWith('snapshot') && unfinished.some(({ name }) => isProxrollSnapshot(name)));
  return isOwn ? { kind: 'own' } : { kind: 'foreign', name: lock };
}

export function findLastLockWait({ machine }: MachineStep, { perRun }: RunContext): LockWait | undefined {
  return perRun.lastLockWaitByGuest?.get(machine);
}

/** Returns how long it has waited. A lock that cannot be read ends the wait, because the guest may have migrated. */
function waitForGuestLock(step: MachineStep, limitMs: number, context: RunContext): Promise<number> {
  const waits = (context.perRun.lastLockWaitByGuest ??= new Map<string, LockWait>());
  let hasWaited = false;
  const poll = async (waitedMs: number): Promise<PollResult<number>> => {
    const lock = await readGuestLock(step, context);
    if (lock.kind !== 'foreign' || waits.get(step.machine)?.hasTimedOut === true) return { value: hasWaited ? waitedMs : 0 };
    hasWaited = true;
    waits.set(step.machine, { lock: lock.name, hasTimedOut: false });
    const onTimeout = (): number => {
      waits.set(step.machine, { lock: lock.name, hasTimedOut: true });
      return waitedMs;
    };
    return { waitingFor: `the task that has locked the guest (${lock.name})`, onTimeout };
  };
  return waitUntil(
    {
      purpose: 'precondition',
      timeoutMs: Math.min(limitMs, minutesToMs(context.runtime.config.deadlines.drain)),
      pollMs: 5000,
      maxPollMs: 15_000,
      notice: { subject: step.machine, afterMs: 60_000, cleared: 'the guest is no longer locked, and the run continues' },
      createStopError: () => new ProcessStoppedError(step),
      poll,
    },
    context,
  );
}

/** @param getLimitMs - Shortens the wait for a step that becomes pointless after some time. */
export function withGuestLock(
  handler: MachineStepHandler,
  getLimitMs: (step: MachineStep, context: RunContext) => number = () => Number.POSITIVE_INFINITY,
): MachineStepHandler {
  return { ...handler, waitUntilReady: async (step, context) => (await waitForGuestLock(step, getLimitMs(step, context), context)) > 0 };
}

/** Also waits for the guest's replication. A sync does not keep a guest from starting or stopping, so only snapshot operations need this. */
export function withGuestLockAndSync(
  handler: MachineStepHandler,
  limits: Partial<Record<'lock' | 'sync', (step: MachineStep, context: RunContext) => number>> = {},
): MachineStepHandler {
  const locked = withGuestLock(handler, limits.lock);
  return {
    ...handler,
    waitUntilReady: async (step, context) => {
      const wasLocked = (await locked.waitUntilReady?.(step, context)) === true;
      const route = step.guest && context.hosts.get(step.machine).through;
      const guests = route === undefined ? [] : [{ vmid: route.vmid, node: route.node.name }];
      if (!(await waitForSyncsBeforeStep(step, guests, context, limits.sync?.(step, context)))) return wasLocked;
      // A backup may have begun meanwhile.
      await locked.waitUntilReady?.(step, context);
      return true;
    },
  };
}

/** Waits in the middle of a step. The probe must extend the step's deadline by the returned time. */
export function waitForGuestLockInProbe(step: MachineStep, context: RunContext): Promise<number> {
  return waitForGuestLock(step, Number.POSITIVE_INFINITY, ignoringControlRequests(context));
}

/** Some tasks hold a lock file that the guest's configuration does not show. */
const hiddenLockDelayMs = 30_000;

/** Asks for another attempt if the job was refused because of another task. Returns `undefined` if the step must handle the job itself. */
export async function retryAfterLockRefusal(
  step: MachineStep,
  job: SystemdJobState,
  context: RunContext,
): Promise<StepProbeResult | undefined> {
  if (job.kind !== 'failed' || !wasCommandRefusedByLock(job.log) || findLastLockWait(step, context)?.hasTimedOut === true) return undefined;
  const { kind } = await readGuestLock(step, context);
  const refusals = (context.perRun.lockRefusalsByStep ??= new Map<StepId, number>());
  const count = (refusals.get(step.id) ?? 0) + 1;
  if (kind === 'own' || count >= context.runtime.config.attempts.other) return undefined;
  refusals.set(step.id, count);
  return { yes: false, evidence: job.cause, again: true, hadNoEffect: true, ...(kind === 'foreign' ? {} : { afterMs: hiddenLockDelayMs }) };
}

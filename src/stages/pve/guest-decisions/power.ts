/**
 * The goals of the steps that patch a machine: guests are stopped, restarted or started where they are.
 *
 * The executor checks the gates before it lets a step make its request, so each goal has two phases. `request` asks for the change once,
 * and `verify` follows it to its end.
 */
import { guestOperationUnitName } from '../../../clients/linux/systemd/unit-names.ts';
import { didCommandFailBeforeTouchingGuest } from '../../../clients/proxmox/guests/qm-pct.ts';
import type { StoppedGuestChange } from '../../../model/run/temporary-change.ts';
import { isAtOrAfter } from '../../../model/time/age.ts';
import type { SystemdJobState } from '../../debian/systemd-job.ts';
import { closeChange, end, identifyGuest, recordChange, type FailedJob, type GuestAction, type GuestDecision } from './actions.ts';
import { deriveGuestState, findGuestChange } from './guest-state.ts';
import { hasStartedSince, isWithinGracePeriod } from './open-shutdown.ts';
import { removeJob } from './operation-result.ts';
import type { GuestRef, NamedGuest, Situation } from './situation.ts';

export type PowerGoal =
  /** The guests have their disks on `server`, which is about to be patched. */
  | { readonly goal: 'stopped-for-server'; readonly guests: readonly NamedGuest[]; readonly server: string }
  | { readonly goal: 'stopped-for-rollback' | 'running'; readonly guest: NamedGuest }
  /** `sinceMs` is the time at which the step began. */
  | { readonly goal: 'restarted'; readonly guest: NamedGuest; readonly sinceMs: number };

export type PowerGoalPhase = PowerGoal & { readonly phase: 'request' | 'verify' };

const reached = { kind: 'reached', result: { yes: true } } as const;

export function decidePower(goal: PowerGoalPhase, situation: Situation): GuestDecision {
  if (goal.phase === 'request') return end(reached, ...decideRequest(goal, situation));
  switch (goal.goal) {
    case 'stopped-for-server':
      return verifyConsumersStopped(goal.guests, situation);
    case 'stopped-for-rollback':
      return verifyStoppedForRollback(goal.guest, situation);
    case 'running':
      return verifyRunning(goal.guest, situation);
    case 'restarted':
      return verifyRestarted(goal.guest, goal.sinceMs, situation);
  }
}

/** The change is journaled before every request, so that any later process starts the guest again, and knows when it was asked to stop. */
function decideRequest(goal: PowerGoal, situation: Situation): readonly GuestAction[] {
  switch (goal.goal) {
    case 'stopped-for-server':
      return goal.guests
        .filter((guest) => !isStopped(guest, situation))
        .flatMap((guest) => [
          recordChange({ ...buildStoppedChange(guest), onBehalfOf: goal.server }),
          startJob(guest, 'shutdown', situation),
        ]);
    case 'stopped-for-rollback':
      return [
        recordChange(buildStoppedChange(goal.guest)),
        ...(isStopped(goal.guest, situation) ? [] : [startJob(goal.guest, 'shutdown', situation)]),
      ];
    case 'running':
      return isStopped(goal.guest, situation) ? [startJob(goal.guest, 'start', situation)] : [];
    case 'restarted':
      return isRestartUnderWay(goal.guest, goal.sinceMs, situation)
        ? []
        : [recordChange(buildStoppedChange(goal.guest)), startJob(goal.guest, 'restart', situation)];
  }
}

/** A resumed step only follows its earlier request. Another one would stop a guest again that has just come back. */
function isRestartUnderWay(guest: NamedGuest, sinceMs: number, situation: Situation): boolean {
  const state = deriveGuestState(situation, guest.vmid);
  if (state.state !== 'stopping' || !isAtOrAfter(situation.timeline, state.requestedAtMs, sinceMs)) return false;
  const job = getJob(guest, situation);
  // A restart that has succeeded and left the guest stopped is over, and nothing else would start the guest.
  return job.kind === 'succeeded' ? !isStopped(guest, situation) : job.kind !== 'absent';
}

export function buildStoppedChange(guest: NamedGuest): StoppedGuestChange {
  return { kind: 'guest-stopped', ...identifyGuest(guest, guest.node) };
}

/** The units of a drain's operations are numbered from 1, so these numbers cannot collide with theirs. */
const unitNumbers = { job: 0, lateStart: 999 } as const;

function getUnit({ vmid }: GuestRef, { run }: Situation, purpose: keyof typeof unitNumbers = 'job'): string {
  return guestOperationUnitName(vmid, run.run, unitNumbers[purpose]);
}

function startJob(guest: GuestRef, command: 'shutdown' | 'start' | 'restart', situation: Situation): GuestAction {
  return { kind: 'start-job', guest, unit: getUnit(guest, situation), command };
}

export function getJob(guest: GuestRef, situation: Situation): SystemdJobState {
  return situation.observed.job(getUnit(guest, situation), guest.node);
}

export function removeOwnJob(guest: GuestRef, situation: Situation): readonly GuestAction[] {
  return removeJob(guest.node, getUnit(guest, situation), getJob(guest, situation));
}

function isStopped(guest: GuestRef, { observed }: Situation): boolean {
  return observed.uptimeS(guest) === undefined;
}

function waitForJob({ node }: GuestRef): GuestDecision {
  return end({ kind: 'waiting', waitingFor: `${node} is still running a task for this guest` });
}

/** If one consumer does not stop, the server is not patched. */
function verifyConsumersStopped(guests: readonly NamedGuest[], situation: Situation): GuestDecision {
  // A failure is handled only once all commands have ended, because a guest that is shutting down still seems to be running.
  const busy = guests.find((guest) => getJob(guest, situation).kind === 'working');
  if (busy !== undefined) return end({ kind: 'waiting', waitingFor: `${busy.title} is shutting down` });
  const running = guests.filter((guest) => !isStopped(guest, situation));
  const failed = running.flatMap((guest) => {
    const job = getJob(guest, situation);
    return job.kind === 'failed' ? [{ guest, job, state: deriveGuestState(situation, guest.vmid) }] : [];
  });
  const refused = failed.find(
    ({ job, state }) =>
      didCommandFailBeforeTouchingGuest(job.log) || state.state !== 'stopping' || !isWithinGracePeriod(state.requestedAtMs, situation),
  );
  // The unit of a guest that is being waited for stays, because it is the only record of the failure.
  const removals = guests
    .filter((guest) => refused !== undefined || !failed.some((one) => one.guest === guest))
    .flatMap((guest) => removeOwnJob(guest, situation));
  if (refused !== undefined) {
    const records = failed.flatMap(({ guest, job, state }) => {
      const change = findGuestChange(situation.run, guest.vmid);
      if (change?.kind !== 'guest-stopped' || state.state !== 'stopping') return [];
      return didCommandFailBeforeTouchingGuest(job.log)
        ? [closeChange(change, { detail: 'it is still running' })]
        : [recordChange({ ...change, askedAtMs: state.requestedAtMs })];
    });
    return end({ kind: 'job-failed', command: 'shutdown', guest: refused.guest, job: refused.job }, ...removals, ...records);
  }
  if (running.length === 0) return end(reached, ...removals);
  const wasRequested = failed.length > 0 || guests.some((guest) => getJob(guest, situation).kind === 'succeeded');
  const waitingFor = `still running: ${running.map(({ title }) => title).join(', ')}`;
  return end({ kind: wasRequested ? 'waiting' : 'request-again', waitingFor }, ...removals);
}

/** Replication or a loss of quorum usually ends within this time. */
const lockedRetryDelayMs = 60_000;

function verifyStoppedForRollback(guest: NamedGuest, situation: Situation): GuestDecision {
  const job = getJob(guest, situation);
  if (job.kind === 'working') return waitForJob(guest);
  const removal = removeOwnJob(guest, situation);
  if (isStopped(guest, situation)) return end(reached, ...removal);
  if (job.kind !== 'failed') return end({ kind: 'request-again', waitingFor: 'the guest is still running' }, ...removal);
  if (didCommandFailBeforeTouchingGuest(job.log))
    return end(
      { kind: 'request-again', waitingFor: job.cause, afterMs: lockedRetryDelayMs },
      closeChange(buildStoppedChange(guest), { detail: 'it is still running', keptRunning: true }),
      ...removal,
    );
  // A guest with a hung kernel cannot shut down. That is acceptable, because the rollback stops it and discards its state anyway.
  return end({ kind: 'reached', result: { yes: true, detail: `the shutdown failed: ${job.cause}` } }, ...removal);
}

function verifyRunning(guest: NamedGuest, situation: Situation): GuestDecision {
  const job = getJob(guest, situation);
  if (job.kind === 'working') return waitForJob(guest);
  const removal = removeOwnJob(guest, situation);
  if (job.kind === 'failed') return end({ kind: 'job-failed', command: 'start', guest, job }, ...removal);
  if (isStopped(guest, situation)) return end({ kind: 'request-again', waitingFor: 'the guest is stopped' }, ...removal);
  return end(
    { kind: 'reached', result: { yes: true, detail: `on ${guest.node}` } },
    ...removal,
    closeChange(buildStoppedChange(guest), {}),
  );
}

function verifyRestarted(guest: NamedGuest, sinceMs: number, situation: Situation): GuestDecision {
  const job = getJob(guest, situation);
  if (job.kind === 'working') return end({ kind: 'waiting', waitingFor: `${guest.node} is restarting the guest`, isUndisturbed: true });
  const late = job.kind === 'failed' ? followFailedRestart(guest, job, sinceMs, situation) : [];
  if ('actions' in late) return late;
  if (!situation.observed.hasNewBootId(guest)) {
    const waitingFor = 'the machine has not restarted yet';
    return end({ kind: job.kind === 'absent' ? 'request-again' : 'waiting', waitingFor, isUndisturbed: true }, ...late);
  }
  const isRecorded = findGuestChange(situation.run, guest.vmid) !== undefined;
  const result = { yes: true, detail: isRecorded ? `by ${guest.node}` : 'already restarted' } as const;
  return end(
    { kind: 'reached', result },
    ...late,
    ...removeOwnJob(guest, situation),
    ...(isRecorded ? [closeChange(buildStoppedChange(guest), {})] : []),
  );
}

/**
 * `qm` and `pct` do not start a guest again if they time out waiting for its shutdown, so the run starts it once it has stopped.
 *
 * @returns The clean-up, if the guest has been started since.
 */
function followFailedRestart(
  guest: NamedGuest,
  job: FailedJob,
  sinceMs: number,
  situation: Situation,
): GuestDecision | readonly GuestAction[] {
  const unit = getUnit(guest, situation, 'lateStart');
  const start = situation.observed.job(unit, guest.node);
  if (start.kind === 'working') return end({ kind: 'waiting', waitingFor: `${guest.node} is starting the guest` });
  const removal = removeJob(guest.node, unit, start);
  if (isStopped(guest, situation)) {
    if (start.kind === 'failed')
      return end({ kind: 'job-failed', command: 'start', guest, job: start }, ...removal, ...removeOwnJob(guest, situation));
    const waitingFor = 'the guest was slow to shut down and is now being started again';
    return end({ kind: 'waiting', waitingFor }, ...removal, { kind: 'start-job', guest, unit, command: 'start' });
  }
  if (hasStartedSince(guest, sinceMs, situation)) return removal;
  if (!didCommandFailBeforeTouchingGuest(job.log) && !situation.observed.ignoresShutdown(guest))
    return end({ kind: 'waiting', waitingFor: 'the guest was asked to shut down but is still running', isUndisturbed: true });
  return end(
    { kind: 'job-failed', command: 'shutdown', guest, job },
    closeChange(buildStoppedChange(guest), { detail: 'it is still running', keptRunning: true }),
    ...removeOwnJob(guest, situation),
  );
}

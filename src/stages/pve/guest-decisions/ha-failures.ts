/** Detects HA moves that will never succeed. The HA manager retries failed moves forever, so the cluster's task list has to show that. */
import { classifyGuestCommandFailure } from '../../../clients/proxmox/guests/qm-pct.ts';
import type { ClusterTask } from '../../../clients/proxmox/tasks.ts';
import {
  formatClearHaErrorHint,
  formatGuestTitle,
  formatUnlockCommand,
  getHaServiceId,
  isKnownToBeRunning,
  mayGuestBeRunning,
  type GuestFacts,
} from '../../../model/guests/guest.ts';
import type { DrainStep, StepId } from '../../../model/plan/step.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { findFailedHaServices, listNewHaErrors } from '../discovery/guests/ha-settled.ts';
import type { ClusterWithGuests } from '../discovery/refresh.ts';
import { formatLogHint, type Situation, findRunningTask } from './situation.ts';
import { cmd, joinText, rich } from '../../../model/text/rich-text.ts';

/** The HA manager never moves a guest in the `error` state. */
export function findHaGuestInErrorState(managed: readonly GuestFacts[], node: string): PauseError | undefined {
  const stuck = managed.filter((guest) => guest.ha?.crmState === 'error');
  if (stuck.length === 0) return undefined;
  const hints = stuck.map((guest) => formatClearHaErrorHint(getHaServiceId(guest)));
  return new PauseError('drain.refused', {
    headline: `the HA manager will not move ${stuck.map(formatGuestTitle).join(', ')} off ${node}`,
    evidence: stuck.map((guest) => `${formatGuestTitle(guest)} is in state error`).join('; '),
    advice: (retry) => rich`check ${cmd`ha-manager status`}, fix the cause and clear the error: ${joinText(hints, '; ')}; then: ${retry}`,
  });
}

/** Lists the HA guests that are down and that the HA manager will not start again, whether or not this run moved them. */
export function listGuestsAbandonedByHa({ guests, cluster }: ClusterWithGuests): readonly GuestFacts[] {
  const errors = new Set(listNewHaErrors(cluster).map(({ sid }) => sid));
  return guests.filter((guest) => errors.has(getHaServiceId(guest)) && guest.ha?.requested === 'started' && !isKnownToBeRunning(guest));
}

/** If the guest has failed to start on another node during the drain, the pause casts doubt on that node. */
export function findGuestAbandonedByHa({ id, machine: node }: DrainStep, situation: Situation): PauseError | undefined {
  const { guests, cluster } = situation.observed.cluster();
  const [lost] = listGuestsAbandonedByHa({ guests, cluster });
  const failure = findFailedHaServices(cluster);
  if (lost === undefined || failure === undefined) return undefined;
  const headline = `${formatGuestTitle(lost)} is not running, and the HA manager has stopped trying to start it`;
  const isTargetSuspect =
    lost.node !== node &&
    situation.run.nodesDone.some((done) => done.machine === lost.node) &&
    listFailedTasks(lost, id, situation, ['qmstart', 'vzstart']).some((task) => task.node === lost.node);
  const blame = isTargetSuspect ? { failedGuests: [lost.vmid], failedOn: lost.node } : {};
  return new PauseError('guest.lost', { headline, evidence: failure.evidence, advice: failure.advice, ...blame });
}

/** Lists the node's HA guests that are stopped although their requested state is `started`. */
function listStoppedHaGuests(node: string, { observed }: Situation): readonly GuestFacts[] {
  return observed
    .cluster()
    .guests.filter((guest) => guest.node === node && guest.ha?.requested === 'started' && !mayGuestBeRunning(guest) && !guest.template);
}

/** The HA manager can neither start nor move a guest with a stale lock, such as one left by a power failure. */
export function findHaGuestStuckOnLock(node: string, situation: Situation): PauseError | undefined {
  const lost = listStoppedHaGuests(node, situation).find(
    ({ vmid, lock }) => lock !== undefined && findRunningTask(situation, vmid) === undefined,
  );
  if (lost === undefined) return undefined;
  return new PauseError('guest.lost', {
    headline: `${formatGuestTitle(lost)} is not running, and the HA manager can neither start nor move it`,
    evidence: `it is locked (${lost.lock}) on ${node}, but no task is using it`,
    advice: (retry) => rich`on ${node}: ${formatUnlockCommand(lost)}; then: ${retry}`,
  });
}

/** While a container is being replicated, the HA manager keeps it stopped and retries the move every 20 s. This makes five minutes. */
const maxBusyHaMoveAttempts = 15;

/**
 * The HA manager stops a container before it knows whether the move will work, and does not restart it on a node in maintenance (`migrate`
 * in PVE::HA::Resources::PVECT, `next_state_started` in PVE::HA::Manager). More failures are tolerated if a running replication causes
 * them, because that usually takes only minutes.
 */
export function findHaContainerStuckStopped({ id, machine: node }: DrainStep, situation: Situation): PauseError | undefined {
  for (const guest of listStoppedHaGuests(node, situation).filter(({ kind, lock }) => kind === 'lxc' && lock === undefined)) {
    const tasks = listFailedTasks(guest, id, situation);
    if (tasks.filter(isPermanentFailure).length >= situation.config.attempts.guest || tasks.length >= maxBusyHaMoveAttempts)
      return createHaMovePause(
        `the HA manager has shut ${formatGuestTitle(guest)} down and cannot move it off ${node}`,
        guest,
        tasks,
        situation,
      );
  }
  return undefined;
}

/** A failure counts as permanent once the migration has failed this many times for the same reason. */
const minRepeatedHaFailures = 3;

/** A VM keeps running while the HA manager retries, so temporary causes such as network errors, locks and replication are waited out. */
export function findHaMoveThatKeepsFailing(
  { id, machine: node }: DrainStep,
  stalled: readonly GuestFacts[],
  situation: Situation,
): PauseError | undefined {
  for (const guest of stalled.filter(isRunningHaGuest)) {
    const tasks = listFailedTasks(guest, id, situation);
    if (tasks.length < minRepeatedHaFailures) continue;
    const [first, last] = [...tasks.slice(0, 1), ...tasks.slice(-1)].map((task) => situation.observed.taskFailure(task.upid, task));
    if (last?.isTransient === false && last.why === first?.why)
      return createHaMovePause(`the HA manager cannot move ${formatGuestTitle(guest)} off ${node}`, guest, tasks, situation);
  }
  return undefined;
}

/** Returns `undefined` unless the HA manager has failed to move this guest off the node. */
export function describeFailedHaMove(guest: GuestFacts, { id, machine: node }: DrainStep, situation: Situation): string | undefined {
  const tasks = guest.node === node && isRunningHaGuest(guest) ? listFailedTasks(guest, id, situation) : [];
  if (tasks.length === 0) return undefined;
  return `${formatGuestTitle(guest)}: ${formatFailures(tasks, situation)}${formatLogHint(situation, guest.vmid, 'ha')}`;
}

export function formatFailedMoveAdvice(vmid: number): string {
  return `fix the cause, or allow proxroll to shut the guest down (guests.policy.${vmid}: shutdown)`;
}

function isRunningHaGuest(guest: GuestFacts): boolean {
  return guest.ha !== undefined && mayGuestBeRunning(guest);
}

export function isPermanentFailure({ outcome = '' }: ClusterTask): boolean {
  return classifyGuestCommandFailure(outcome) !== 'busy';
}

/** Lists the guest's tasks of the given types that have failed since the step began, oldest first. */
export function listFailedTasks(
  { vmid }: GuestFacts,
  since: StepId,
  { run, observed }: Situation,
  types: readonly string[] = ['qmigrate', 'vzmigrate'],
): readonly ClusterTask[] {
  const step = run.steps.get(since);
  const sinceS = step === undefined || step.status === 'waiting' ? 0 : step.startedAtMs / 1000;
  return observed
    .tasks()
    .filter(
      ({ id, type, startedAtS, outcome = 'OK' }) =>
        id === String(vmid) && types.includes(type) && startedAtS >= sinceS && !/^(OK|WARNINGS)/.test(outcome),
    );
}

function formatFailures(tasks: readonly ClusterTask[], { observed }: Situation): string {
  const causes = tasks.slice(-1).map((task) => observed.taskFailure(task.upid, task).why);
  return `its migration has failed ${tasks.length === 1 ? 'once' : `${tasks.length} times`}: ${causes.join('')}`;
}

function createHaMovePause(headline: string, { vmid }: GuestFacts, tasks: readonly ClusterTask[], situation: Situation): PauseError {
  const evidence = formatFailures(tasks, situation);
  const advice = `${formatFailedMoveAdvice(vmid)}${formatLogHint(situation, vmid, 'ha')}`;
  return new PauseError('drain.refused', { headline, evidence, advice: (retry) => rich`${advice}; then: ${retry}` });
}

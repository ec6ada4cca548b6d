/** Checks the backups that a run makes: they cost the user no other backup, protect the guest's upgrade, and leave no lock. */
import { formatGuestTitle } from '../../src/model/guests/guest.ts';
import { formatDuration } from '../../src/model/text/format.ts';
import { temporarySnapshot } from '../guests/backup.ts';
import type { SimGuest } from '../guests/guest.ts';
import type { TimedWorldCommand } from '../world/events.ts';
import { readBackupStorage, readRecentBackupAgeMs } from './configuration.ts';
import { describeCommand } from './disruptions.ts';
import { findFirstViolation, getConfigAt, splitIntoRuns, type RunHistory } from './history.ts';
import { isRequestedRollback } from './patched-guests.ts';
import type { SimBackup } from '../cluster/backups.ts';

export function checkBackupsKept(history: RunHistory): string | undefined {
  const { world, facts, journal } = history;
  for (const command of world.log.commands) {
    if (command.action === 'restore' && !isRequestedRollback(history, command.targetVmid, command.at)) return describeCommand(command);
    if (command.action !== 'backup') continue;
    const { machine, vmid, storage, atMs } = command;
    if (readBackupStorage(vmid, { world, config: getConfigAt(history, atMs) }) !== storage)
      return `${machine} was backed up to ${storage}, which its entries do not name`;
    const isBackupStep = (step: string): boolean => step.endsWith(`/${machine}/vzdump`) || step.endsWith(`/${machine}/save-state`);
    if (!journal.some(({ at, event }) => at <= command.at && event.type === 'step.started' && isBackupStep(event.step)))
      return `${machine} was backed up before that was journaled`;
  }
  const exposed = findExposedBackup(history);
  if (exposed !== undefined) return `${exposed} is unprotected, so it counts in the user's retention`;
  return findFirstViolation(facts, 'backup.removed', ({ vmid, volid, how, by, owner, wasRoomShort }, index) => {
    if (by !== 'proxroll') return undefined;
    if (owner === 'user') return `the user's backup ${volid} was ${how}`;
    const removed = world.backups.listAt(index).find((backup) => world.backups.getVolid(backup) === volid);
    if (removed === undefined) return undefined;
    if (isSave(removed)) return `the save ${volid} was ${how}, but not by a person`;
    const others = world.backups
      .listAt(index)
      .filter((other) => other !== removed && other.vmid === vmid && other.owner === 'proxroll' && !isSave(other));
    const turns = listChangingTurns(vmid, index, history);
    const [firstOpen] = turns.slice(turns.map(({ hasFailed }) => hasFailed).lastIndexOf(false) + 1);
    const isLastBefore = (atMs: number): boolean =>
      removed.atMs <= atMs && !others.some((other) => other.atMs > removed.atMs && other.atMs <= atMs);
    if (firstOpen !== undefined && isLastBefore(firstOpen.atMs))
      return `${volid} was ${how} although it is from before the guest's first open failure`;
    const mayGoFirst =
      wasRoomShort ||
      world.storages.find(removed.storage)?.maxProtectedBackups !== undefined ||
      (world.guests.find(vmid)?.snapshots.length ?? 0) > 0 ||
      world.log.commands.some((one) => one.action === 'snapshot' && one.vmid === vmid && one.atMs > removed.atMs && one.at <= index);
    return !mayGoFirst && isLastBefore(Number.POSITIVE_INFINITY) && turns.some(({ atMs }) => atMs >= removed.atMs)
      ? `${volid} was ${how} although the guest has no newer backup`
      : undefined;
  });
}

/** What a rollback has saved holds the damage, so it is no way back. */
export function isSave({ notes = '' }: SimBackup): boolean {
  return notes.startsWith('before the rollback of ');
}

/** A backup loses its protection only for its deletion. */
function findExposedBackup({ world: { backups, beganMs }, journal }: RunHistory): string | undefined {
  const doomed = journal.flatMap(({ event }) => (event.type === 'copy.checked' && event.copy.state === 'deleting' ? event.copy.name : []));
  return backups.all
    .filter(({ owner, atMs, bytes, isProtected }) => owner === 'proxroll' && atMs >= beganMs && bytes !== undefined && !isProtected)
    .map((backup) => backups.getVolid(backup))
    .find((volid) => !doomed.includes(volid));
}

/** Lists the turns that have changed or restarted the guest before this position of the world's log, with the time of their first change. */
function listChangingTurns(
  vmid: number,
  index: number,
  { world, journal }: RunHistory,
): readonly { readonly atMs: number; readonly hasFailed: boolean }[] {
  const guest = world.guests.findIncludingDeleted(vmid);
  const title = guest === undefined ? '' : formatGuestTitle(guest);
  const changes = world.log.commands.filter((command) => command.machine === title && (changesSoftware(command) || restartsGuest(command)));
  return splitIntoRuns(journal.filter(({ at }) => at <= index)).flatMap((run) => {
    const declined = run.flatMap(({ event }) => (event.type === 'step.done' && event.detail === 'declined' ? event.step : []));
    const begun = run.find(
      ({ event }) =>
        event.type === 'step.started' &&
        event.step.includes(`/${title}/`) &&
        changingStep.test(event.step) &&
        !declined.includes(event.step),
    );
    const end = run.find(({ event }) => (event.type === 'node.done' && event.machine === title) || event.type === 'run.abandoned');
    const first = begun && changes.find(({ at }) => at >= begun.at && at <= (end?.at ?? index));
    const hasFailed = end !== undefined && (end.event.type !== 'node.done' || end.event.failed === true);
    return first === undefined ? [] : { atMs: first.atMs, hasFailed };
  });
}

/** A node's reboot also restarts the guest, but is not part of its turn. */
const changingStep = /\/(?:(?:dnf-|apk-)?upgrade|update-app|restart)$/;

function restartsGuest({ action }: TimedWorldCommand): boolean {
  return action === 'restart' || action === 'reboot' || action === 'shutdown';
}

function changesSoftware({ action }: TimedWorldCommand): boolean {
  return action === 'upgrade' || action === 'update-command';
}

/** The steps between the check of a backup and the guest's first change may wait this long, for example for a lock of apt. */
const ageToleranceMs = 3_600_000;

/** Before its first change in a run, a guest with `backup` has a snapshot, or a complete and recent backup that the run has made on that storage. */
export function checkBackedUpBeforeChange(history: RunHistory): string | undefined {
  const { world, journal } = history;
  const { commands } = world.log;
  for (const [position, command] of commands.entries()) {
    const guest = changesSoftware(command) ? world.guests.all.find(({ inside }) => inside?.name === command.machine) : undefined;
    if (guest === undefined) continue;
    const config = getConfigAt(history, command.atMs);
    const storage = readBackupStorage(guest.vmid, { world, config });
    if (storage === undefined) continue;
    const beganAtMs = journal.filter(({ atMs, event }) => atMs <= command.atMs && event.type === 'run.began').at(-1)?.atMs ?? 0;
    const earlier = commands.slice(0, position).filter(({ machine, atMs }) => machine === command.machine && atMs >= beganAtMs);
    if (earlier.some((other) => changesSoftware(other) || (other.action === 'snapshot' && guest.supportsSnapshots))) continue;
    const times = world.backups
      .listAt(command.at)
      .filter(
        (backup) =>
          backup.vmid === guest.vmid &&
          backup.storage === storage &&
          backup.bytes !== undefined &&
          backup.owner === 'proxroll' &&
          backup.atMs >= beganAtMs &&
          !isSave(backup),
      )
      .map(({ atMs }) => atMs);
    if (times.length === 0) return `${describeCommand(command)} without a snapshot or a backup of the run on ${storage}`;
    const ageMs = command.atMs - Math.max(...times);
    if (ageMs > readRecentBackupAgeMs(config) + ageToleranceMs)
      return `${describeCommand(command)} although its newest backup on ${storage} was ${formatDuration(ageMs)} old`;
  }
  return undefined;
}

/**
 * When a run ends, or pauses at an operator's request, no guest has a lock of the run's backup. A lock is excused only if the run says so,
 * and could not remove it: vzdump is still running after its deadline, the node was out of reach, or the snapshot could not be deleted.
 */
export function checkNoBackupLockLeft(history: RunHistory): string | undefined {
  const { world, journal, facts } = history;
  const guests = world.guests.all.filter(({ vmid }) =>
    world.log.commands.some((command) => command.action === 'backup' && command.vmid === vmid),
  );
  for (const [position, { at, event }] of journal.entries()) {
    const hasEnded = event.type === 'run.finished' || event.type === 'run.abandoned';
    // A service that is stopped cannot wait for vzdump, which goes on in its own unit and then removes its lock.
    if (!hasEnded && (event.type !== 'run.paused' || event.code !== 'asked' || event.headline.includes('asked to stop'))) continue;
    const isFinal = hasEnded && position === journal.length - 1;
    for (const guest of guests) {
      const reportedText = listStatementsAbout(guest, journal.slice(0, position + 1));
      const isLeftoverJudged = isFinal && !hasFailedToStartAfterPowerCut(guest, facts);
      const what =
        findUnexcusedLock(guest, facts.slice(0, at), reportedText) ??
        (isLeftoverJudged ? findSnapshotLeftover(guest, reportedText) : undefined);
      if (what !== undefined) return `${formatGuestTitle(guest)} ${what} when the run ${hasEnded ? 'ends' : 'pauses'}`;
    }
  }
  return undefined;
}

/** The repair deletes the snapshot only after the start. The next backup removes it. */
function hasFailedToStartAfterPowerCut({ vmid, up, lock }: SimGuest, facts: RunHistory['facts']): boolean {
  const cut = facts.findIndex(({ event }) => event.type === 'guest.stopped' && event.vmid === vmid && event.cause === 'power-loss');
  return (
    !up && lock === undefined && cut !== -1 && facts.slice(cut).some(({ event }) => event.type === 'guest.refused' && event.vmid === vmid)
  );
}

function listStatementsAbout(guest: SimGuest, journal: RunHistory['journal']): string {
  const reports = journal.flatMap(({ event }) => {
    if (event.type === 'warned') return event.advice === '' ? [] : [{ machine: event.subject, left: [event.headline, event.advice] }];
    if (event.type === 'run.abandoned') return event.unfinished ?? [];
    return event.type === 'node.done' ? [event] : [];
  });
  return reports.flatMap(({ machine, left }) => (machine === formatGuestTitle(guest) ? left : [])).join('\n');
}

function findUnexcusedLock({ vmid }: SimGuest, facts: RunHistory['facts'], reportedText: string): string | undefined {
  const types = facts.map(({ event }) => ('owner' in event && event.owner === 'proxroll' && event.vmid === vmid ? event.type : undefined));
  const start = types.lastIndexOf('backup.started');
  const last = facts[types.lastIndexOf('backup.lock')]?.event;
  if (last?.type !== 'backup.lock' || !last.isHeld) return undefined;
  if (!types.includes('backup.ended', start))
    return reportedText.includes('did not finish in time') ? undefined : 'is still locked by its running backup';
  const wasHindered = facts.slice(start).some(({ event }) => ['node.down', 'node.left', 'node.cut', 'quorum'].includes(event.type));
  return wasHindered && reportedText.includes(`unlock ${vmid}`) ? undefined : 'keeps the lock of its backup';
}

function findSnapshotLeftover(
  { vmid, snapshots, spec, lock, lockedForSnapshot, lockedForBackupOf }: SimGuest,
  reportedText: string,
): string | undefined {
  if (lockedForBackupOf !== undefined || spec.snapshots?.includes(temporarySnapshot) === true) return undefined;
  if (lockedForSnapshot === temporarySnapshot && !reportedText.includes(`unlock ${vmid}`))
    return `stays locked (${lock ?? ''}) without advice`;
  return snapshots.includes(temporarySnapshot) && !reportedText.includes(`delsnapshot ${vmid} ${temporarySnapshot}`)
    ? "keeps its backup's temporary snapshot without advice"
    : undefined;
}

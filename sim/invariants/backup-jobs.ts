/** Checks that the owner's scheduled backups go before the run's turns. */
import type { WorldLogEntry } from '../world/events.ts';
import type { RunHistory } from './history.ts';

/** No run can foresee that a turn or a boot takes longer than this. */
const foreseeableMs = 10 * 60_000;

export function checkBackupJobsGoFirst(history: RunHistory): string | undefined {
  if (history.world.spec.backupJobs === undefined) return undefined;
  if (history.journal.some(({ event }) => 'accepted' in event && event.accepted?.some(({ id }) => id.endsWith('/backup-jobs')) === true))
    return undefined;
  const harm = history.facts.find((fact) => isSkippedSilently(fact, history) || hasFailedForTurn(fact, history));
  return harm && `${harm.subject}: ${harm.text}`;
}

function isSkippedSilently({ event, atMs }: WorldLogEntry, { world, journal }: RunHistory): boolean {
  return (
    event.type === 'backup.skipped' &&
    world.log.commands.some((command) => command.action === 'reboot' && command.machine === event.node && isRecent(command.atMs, atMs)) &&
    !journal.some(({ event: note }) => note.type === 'warned' && note.subject === event.node && note.headline.includes('may skip'))
  );
}

function hasFailedForTurn({ event, atMs }: WorldLogEntry, { world, journal }: RunHistory): boolean {
  if (event.type !== 'backup.ended' || event.owner !== 'user' || !/is locked|unable to find/.test(event.error ?? '')) return false;
  const turn = new RegExp(`^(turn:(vm|ct) ${event.vmid}\\b|before:${world.spec.guests?.[event.vmid]?.on ?? ''}$)`);
  return journal.some((entry) => entry.event.type === 'steps.planned' && turn.test(entry.event.wave) && isRecent(entry.atMs, atMs));
}

function isRecent(causeMs: number, atMs: number): boolean {
  return causeMs <= atMs && atMs - causeMs < foreseeableMs;
}

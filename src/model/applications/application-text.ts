/** The words for an application that the terminal, the web UI and the notifications share. */
import type { PlannedUpdateCommand } from '../plan/step.ts';
import type { ApplicationOutcome } from './application-record.ts';
import type { Application, ApplicationBlocker, ApplicationKind } from './application.ts';

export const applicationKindLabels: Readonly<Record<ApplicationKind, string>> = {
  'community-script': 'Helper-Script',
  compose: 'Compose project',
  pihole: 'Pi-hole',
  command: 'update command',
};

export const blockerLabels: Readonly<Record<ApplicationBlocker['kind'], string>> = {
  unsupported: 'cannot be updated',
  refused: 'its updater refuses',
  failed: 'update failed',
  'rolled-back': 'update rolled back',
  delayed: 'update delayed',
};

export function formatInstalledVersion({ installed }: Pick<Application, 'installed'>): string {
  return installed ?? 'unknown';
}

export function formatAvailableVersion({ available }: Pick<Application, 'available'>): string {
  if (available.state === 'outdated') return available.version;
  return available.state === 'current' ? 'up to date' : 'unknown';
}

/** Says what happens to the application next, or why nothing does. It is empty if there is nothing to add to the versions. */
export function describeApplicationState({ blocker, isManaged, available }: Application): string {
  if (blocker !== undefined) return `${blockerLabels[blocker.kind]}: ${blocker.reason}`;
  if (available.state === 'unknown' && available.failingSinceMs !== undefined) return available.why;
  if (available.state === 'unknown') return `${isManaged ? 'tried weekly' : 'only reported'}: ${available.why}`;
  if (!isManaged) return 'only reported';
  return available.state === 'outdated' ? 'the next run updates it' : '';
}

/** Returns a text such as `sonarr 4.0.1 -> 4.0.2`, with as much of it as is known. */
export function formatApplicationChange({ name, from, to }: { name: string; from?: string | undefined; to?: string | undefined }): string {
  if (to === undefined || to === from) return from === undefined ? name : `${name} ${from}`;
  return `${name} ${from ?? 'unknown'} -> ${to}`;
}

/** Returns one phrase for each updater of a turn. */
export function describePlannedUpdaters(command: PlannedUpdateCommand | undefined): readonly string[] {
  if (command === undefined) return [];
  if (command.applications === undefined) return [`update command (${command.summary})`];
  return command.applications.map(
    ({ name, installed: from, target: to }) =>
      `application ${formatApplicationChange({ name, from, to })}${to === undefined ? ' (if it has a new version)' : ''}`,
  );
}

/** Returns what has come of one of those phrases. */
export function describeEndedUpdater(outcome: ApplicationOutcome, ownCommand: string = applicationKindLabels.command): string {
  const { kind, name, result, installed: from, installedAfter: to, why } = outcome;
  if (kind === 'command')
    return `${ownCommand}${{ updated: '', unchanged: ' changed nothing', refused: ' skipped', failed: ' failed' }[result]}`;
  if (result === 'updated') return `application ${formatApplicationChange({ name, from, to })}`;
  return `application ${name} ${result === 'unchanged' ? 'unchanged' : `not updated (${why})`}`;
}

export function describeApplicationOutcome({ kind, name: own, result, installed, installedAfter, why }: ApplicationOutcome): string {
  const name = kind === 'command' ? 'its application' : own;
  if (result === 'updated') return `updated ${formatApplicationChange({ name, from: installed, to: installedAfter })}`;
  if (result === 'unchanged') return `${formatApplicationChange({ name, from: installed })} is unchanged`;
  return `${result === 'failed' ? `the update of ${name} has failed` : `${name} was not updated`}: ${why}`;
}

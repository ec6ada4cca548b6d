/** Describes an attempt to start a run that is still waiting or was refused. */
import { formatDuration } from '../../model/text/format.ts';
import type { Finding } from '../../model/run/finding.ts';

export interface LastStartAttempt {
  /** `interrupted` means that the service ended while it was waiting, for example because the node lost power. */
  readonly state: 'waiting' | 'refused' | 'interrupted';
  readonly trigger: 'timer' | 'operator';
  readonly atMs: number;
  readonly findings: readonly Finding[];
}

export function formatScheduledRunWaitMessage(findings: readonly Finding[], remainingMs: number): string {
  const limit = formatDuration(Math.ceil(remainingMs / 60_000) * 60_000);
  return `waiting up to ${limit} for the following to clear before starting: ${findings.map(({ headline }) => headline).join('; ')}`;
}

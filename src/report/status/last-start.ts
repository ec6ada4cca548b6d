/** Formats what the log and `proxroll status` say about an attempt to start a run that is still waiting or was refused. */
import { formatDuration } from '../../model/text/format.ts';
import type { Finding } from '../../model/run/finding.ts';
import { formatDateTime } from '../terminal/time-format.ts';
import { groupSimilarFindings, formatFindingTitle, type TextOutputOptions } from '../plan/findings.ts';
import { wrapWithIndent, wrapText } from '../terminal/text-layout.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';

export interface LastStartAttempt {
  /** `interrupted` means that the service ended while it was waiting, for example because the node lost power. */
  readonly state: 'waiting' | 'refused' | 'interrupted';
  readonly trigger: 'timer' | 'operator';
  readonly atMs: number;
  readonly findings: readonly Finding[];
}

export function formatLastRunStartAttempt({ state, trigger, atMs, findings }: LastStartAttempt, { width }: TextOutputOptions): string {
  const when = formatDateTime(atMs);
  const headline = {
    waiting: rich`The run scheduled for ${when} is waiting for these problems to clear (to stop waiting: ${cmd`proxroll cancel`}):`,
    interrupted: rich`The run scheduled for ${when} did not start, because the service stopped while waiting for these problems to clear (to start now: ${cmd`proxroll run`}):`,
    refused: `The start ${trigger === 'timer' ? 'by the timer ' : ''}on ${when} was refused:`,
  }[state];
  const lines = groupSimilarFindings(findings).flatMap(([finding, ...same]) => [
    ...wrapWithIndent('  ', formatFindingTitle(finding), width),
    ...(finding.evidence === '' ? [] : wrapWithIndent('    seen: ', finding.evidence, width)),
    ...(finding.advice === '' ? [] : wrapWithIndent('    next: ', finding.advice, width)),
    ...(same.length === 0 ? [] : wrapWithIndent('    also: ', same.map(({ subject }) => subject).join(', '), width)),
  ]);
  return [...wrapText(headline, width), ...lines].join('\n');
}

export function formatScheduledRunWaitMessage(findings: readonly Finding[], remainingMs: number): string {
  const limit = formatDuration(Math.ceil(remainingMs / 60_000) * 60_000);
  return `waiting up to ${limit} for the following to clear before starting: ${findings.map(({ headline }) => headline).join('; ')}`;
}

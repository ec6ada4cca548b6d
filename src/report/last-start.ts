/** What the log and `status` say about a start that has not led to a run. */
import { durationText } from '../model/amounts.ts';
import type { Finding } from '../model/finding.ts';
import { dateTime } from './clock-time.ts';
import { alike, titleOf, type TextOptions } from './findings.ts';
import { hanging, wrapped } from './paragraph.ts';

export interface ReportedStart {
  /** `interrupted`: the service ended while it waited, for example because the node lost power. */
  readonly state: 'waiting' | 'refused' | 'interrupted';
  readonly trigger: 'timer' | 'operator';
  readonly atMs: number;
  readonly findings: readonly Finding[];
}

export function formatLastStart({ state, trigger, atMs, findings }: ReportedStart, { width }: TextOptions): string {
  const when = dateTime(atMs);
  const headline = {
    waiting: `The timer fired on ${when} and waits for this to pass (to give up: proxroll cancel):`,
    interrupted: `The timer fired on ${when}, but the service ended while it waited for this to pass (to start now: proxroll run):`,
    refused: `The start ${trigger === 'timer' ? 'by the timer ' : ''}on ${when} was refused:`,
  }[state];
  const lines = alike(findings).flatMap(([finding, ...same]) => [
    ...hanging('  ', titleOf(finding), width),
    ...(finding.seen === '' ? [] : hanging('    seen: ', finding.seen, width)),
    ...(finding.next === '' ? [] : hanging('    next: ', finding.next, width)),
    ...(same.length === 0 ? [] : hanging('    same: ', same.map(({ subject }) => subject).join(', '), width)),
  ]);
  return [...wrapped(headline, width), ...lines].join('\n');
}

export function formatWait(findings: readonly Finding[], remainingMs: number): string {
  const limit = durationText(Math.ceil(remainingMs / 60_000) * 60_000);
  return `the timer waits up to ${limit} for this to pass: ${findings.map(({ what }) => what).join('; ')}`;
}

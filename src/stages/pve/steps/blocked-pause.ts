/** Turns blocking findings into a pause. */
import { listAcceptableFindings } from '../../../gates/admission/acceptable-findings.ts';
import type { Finding } from '../../../model/run/finding.ts';
import { PauseError, type PauseReason } from '../../../model/run/pause.ts';
import { cmd, joinText, listDistinctTexts, rich, type RichText } from '../../../model/text/rich-text.ts';

const thenResume = rich`; then: ${cmd`proxroll resume`}`;

/** These checks describe the condition of a node, which an update may have caused. */
const healthChecks: readonly string[] = [
  'node-health',
  'online',
  'ssh',
  'services',
  'failed-units',
  'dpkg',
  'boot-loader',
  'next-boot',
  'failed-kernel',
  'zfs',
  'storage-redundancy',
];

export class ChecksBlockedError extends PauseError {
  constructor(
    readonly blockers: readonly Finding[],
    reason: PauseReason,
  ) {
    super('check.blocked', reason);
  }
}

/** @param shown - The findings that are not consequences of the others. */
export function createBlockedPause(blocking: readonly Finding[], shown = blocking): PauseError {
  const acceptable = listAcceptableFindings(blocking);
  const suspects = blocking.flatMap(({ check, subject, passes }) => (healthChecks.includes(check) && passes !== true ? subject : []));
  // The advice of this check says itself when to resume, because there is nothing to resume after a rollback.
  const isComplete = shown.every(({ check, severity }) => check === 'node-health' && severity === 'blocker');
  return new ChecksBlockedError(shown, {
    headline: shown.map(({ headline }) => headline).join('; '),
    evidence: shown.map(({ evidence }) => evidence).join('; '),
    advice: rich`${joinAdvice(shown)}${isComplete ? '' : thenResume}`,
    ...(acceptable.length === 0 ? {} : { acceptable }),
    ...(suspects.length === 0 ? {} : { suspects: [...new Set(suspects)] }),
  });
}

/** A run that still waits for its blockers to clear does not have to be resumed. */
export function getAdviceWhileWaiting(pause: PauseError): RichText {
  return pause instanceof ChecksBlockedError ? joinAdvice(pause.blockers) : pause.reason.advice;
}

export function joinAdvice(findings: readonly Finding[]): RichText {
  return joinText(listDistinctTexts(findings.map(({ advice }) => advice)), '; ');
}

/** Builds the notification that the service has exited with an error. */
import type { NotificationMessage } from '../model/notifications/message.ts';
import { toNotificationFacts } from './message-facts.ts';
import { cmd, rich } from '../model/text/rich-text.ts';
import { buildParagraph } from './plain/sentences.ts';

const failureWordings = {
  resumable: {
    headline: 'An error has interrupted the run',
    outcome: 'the run was interrupted by an error',
    text: 'Operations that had already started continue on the nodes. The run can be resumed where it stopped.',
    next: rich`run: ${cmd`proxroll resume`}`,
  },
  'not-started': {
    headline: 'Patching did not start because of an error',
    outcome: 'not started because of an error',
    text: 'No run was started.',
    next: 'fix the cause and try again',
  },
  'not-resumable': {
    headline: 'proxroll has ended with an error',
    outcome: 'the service ended with an error',
    text: '',
    next: rich`see what became of the run: ${cmd`proxroll status`}`,
  },
  killed: {
    headline: 'proxroll was killed',
    outcome: 'the service was killed',
    text: 'No run was active. A run that was about to begin or resume is not started again, unless the timer was starting it.',
    next: rich`see the last run: ${cmd`proxroll status`}`,
  },
} as const;

export function buildRunFailedNotification(
  origin: Pick<NotificationMessage, 'cluster' | 'host' | 'run' | 'schedule'>,
  atMs: number,
  why: string,
  run: keyof typeof failureWordings,
): NotificationMessage {
  const { headline, outcome, text, next } = failureWordings[run];
  return {
    ...origin,
    atMs,
    kind: 'failed',
    severity: 'error',
    outcome,
    text,
    code: '1',
    plain: [
      buildParagraph(
        run === 'resumable' || run === 'not-resumable' ? 'urgent' : 'important',
        headline,
        [text, why],
        rich`check the log: ${cmd`journalctl -u proxroll`}; then ${next}`,
      ),
    ],
    facts: toNotificationFacts(['seen', why], ['next', rich`check the log (${cmd`journalctl -u proxroll`}), then ${next}`]),
  };
}

/** Ends every reminder about machines with the command that stops it. */
import type { NotificationMessage } from '../model/notifications/message.ts';
import { formatDismissCommand } from '../model/records/dismissal.ts';
import { formatAdviceLine } from '../model/text/advice-steps.ts';
import { joinText } from '../model/text/rich-text.ts';

export function addDismissAdvice(message: NotificationMessage, titles: readonly string[]): NotificationMessage {
  if (titles.length === 0) return message;
  const advice = [{ text: 'To stop reminders', command: formatDismissCommand(titles) }];
  return {
    ...message,
    text: joinText([message.text, formatAdviceLine(advice)], '\n'),
    plain: [...(message.plain ?? []), { level: 'closing', headline: '', advice }],
  };
}

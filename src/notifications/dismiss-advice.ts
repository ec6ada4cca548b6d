/** Ends every reminder about machines with the command that stops it. */
import type { NotificationMessage } from '../model/notifications/message.ts';
import { formatDismissCommand } from '../model/records/dismissal.ts';
import { formatAdviceLine } from '../model/text/advice-steps.ts';
import { formatShortList } from '../model/text/format.ts';
import { joinText } from '../model/text/rich-text.ts';
import { type MachineRef, getShortName } from '../model/guests/guest-identities.ts';

/** @param stops - With `machines`, the message also has a part that the command does not stop. */
export function addDismissAdvice(
  message: NotificationMessage,
  machines: readonly MachineRef[],
  stops: 'all' | 'machines' = 'all',
): NotificationMessage {
  if (machines.length === 0) return message;
  const scope = stops === 'all' ? '' : ` about ${formatShortList([...new Set(machines.map(getShortName))])} only`;
  const advice = [{ text: `To stop reminders${scope}`, command: formatDismissCommand(machines) }];
  return {
    ...message,
    text: joinText([message.text, formatAdviceLine(advice)], '\n'),
    plain: [...(message.plain ?? []), { level: 'closing', headline: '', advice }],
  };
}

/** Words a start that is waiting or was refused, with the paragraphs that its mail has. */
import type { Paragraph } from '../../model/notifications/paragraph.ts';
import { formatList } from '../../model/text/format.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';
import { describeBlocker } from '../../notifications/plain/pause.ts';
import { buildParagraph } from '../../notifications/plain/sentences.ts';
import { groupSimilarFindings, isSubjectEvident } from '../../report/plan/findings.ts';
import type { LastStartAttempt } from '../../report/status/last-start.ts';
import { formatDateTime } from '../../report/terminal/time-format.ts';

/** Unlike a mail, it lists every blocker, because `proxroll check` cannot show one that has passed. */
export function describeLastStart({ state, trigger, atMs, findings }: LastStartAttempt): readonly Paragraph[] {
  const when = formatDateTime(atMs);
  const consequence = {
    waiting: `The run scheduled for ${when} is waiting`,
    interrupted: `The run scheduled for ${when} did not start`,
    refused: `The start ${trigger === 'timer' ? 'by the timer ' : ''}on ${when} was refused`,
  }[state];
  const blockers = groupSimilarFindings(findings).map((group, index): Paragraph => {
    const paragraph = describeBlocker(consequence, group[0], index);
    if (group.length === 1 && isSubjectEvident(group[0])) return paragraph;
    return { ...paragraph, details: [...(paragraph.details ?? []), `This concerns ${formatList(group.map(({ subject }) => subject))}.`] };
  });
  const ending = {
    waiting: [buildParagraph('minor', 'It starts once nothing is in the way', [], rich`to stop waiting, run: ${cmd`proxroll cancel`}`)],
    interrupted: [buildParagraph('minor', 'The service stopped while it was waiting', [], rich`to start now, run: ${cmd`proxroll run`}`)],
    refused: [],
  }[state];
  return [...(blockers.length === 0 ? [buildParagraph('important', consequence)] : blockers), ...ending];
}

/** Asks the questions of `proxroll setup` in the terminal. */
import { cmd, type RichText } from '../../model/text/rich-text.ts';
import { wrapText } from '../../report/terminal/text-layout.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import type { CliSession } from '../session.ts';

export function printParagraphs(session: CliSession, paragraphs: readonly RichText[]): void {
  for (const paragraph of paragraphs) session.print(wrapText(paragraph, session.textOptions().width).join('\n'));
}

export function printExplanation(session: CliSession, paragraphs: readonly RichText[]): void {
  if (paragraphs.length > 0) session.print('');
  printParagraphs(session, paragraphs);
}

/** @throws CommandRefusedError after Ctrl-C, or without a terminal. */
export async function askYesOrNo(session: CliSession, question: string, preset?: boolean): Promise<boolean> {
  if (!session.environment.interactive)
    throw new CommandRefusedError(
      `nothing was changed, because there is no terminal for the question "${question}"`,
      '',
      cmd`proxroll setup --guests yes --nodes manual`,
    );
  const choices = preset === undefined ? 'y/n' : preset ? 'Y/n' : 'y/N';
  for (;;) {
    const answer = (await prompt(session, `${question} [${choices}] `)).trim();
    if (/^(y|yes|n|no)$/i.test(answer)) return /^y/i.test(answer);
    if (answer === '' && preset !== undefined) return preset;
    session.print('Please answer y or n.');
  }
}

export async function prompt({ environment }: CliSession, question: string): Promise<string> {
  const answer = await environment.prompt(question);
  if (answer === undefined) throw new CommandRefusedError('the setup was cancelled, and nothing was changed', '', cmd`proxroll setup`);
  return answer;
}

/** Puts the answers to `proxroll setup` into the configuration file, all or nothing, and shows what has changed. */
import { formatEntryLine, formatSetupBlock, groupEntriesByLine, type SetupEntry } from '../../config/setup-entries.ts';
import { setupHeading } from '../../config/suggested-lines.ts';
import { decodeTextFile } from '../../model/text/encoding.ts';
import { cmd } from '../../model/text/rich-text.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import type { CliSession } from '../session.ts';
import type { SetupOutcome } from './ask-questions.ts';
import { readConfigFileText } from './config-file.ts';
import { rewriteBytes } from './owned-lines.ts';
import type { SetupActions } from './setup-actions.ts';

export async function writeAnswers(session: CliSession, actions: SetupActions, { draft, answers, target }: SetupOutcome): Promise<void> {
  const { entries, offered, start } = draft;
  const { file, text } = draft.survey.existing;
  const { rewriteFile } = session.environment;
  if (rewriteFile === undefined) throw new CommandRefusedError('the configuration cannot be changed here', '', cmd`proxroll setup`);
  const assertUnchanged = (present: string): void => {
    if (present !== start.text)
      throw new CommandRefusedError(`nothing was changed, because ${file} was edited meanwhile`, '', cmd`proxroll setup`);
  };
  const [before, after] = [listSettings(start.owned.record?.entries ?? []), listSettings(entries)];
  const isSame = before.join('\n') === after.join('\n');
  const writeConfig = async (): Promise<void> => {
    // Lines that the owner has appended stay below setup's until those change.
    if (text === start.text || (isSame && entries.length > 0 && start.text.includes(setupHeading))) return;
    await rewriteFile(file, (bytes) => (assertUnchanged(decodeTextFile(bytes)), rewriteBytes(bytes, start.owned, entries)));
  };
  const write = async (): Promise<void> => {
    const { secret } = target ?? {};
    if (secret === undefined) return writeConfig();
    let old: Uint8Array = new Uint8Array();
    await rewriteFile(secret.file, (bytes) => ((old = bytes), Buffer.from(`${secret.text}\n`)), 0o600);
    await writeConfig().catch(async (error: unknown) => {
      await rewriteFile(secret.file, () => old);
      throw error;
    });
  };
  const verify = async (): Promise<void> => assertUnchanged((await readConfigFileText(session)).text);
  await actions.changeSetup({ current: start.owned.record, pending: { answers, offered, entries } }, verify, write);
  if (isSame) return session.print(`\nThe settings in ${file} stay as they are.`);
  const removed = groupEntriesByLine(start.owned.record?.entries ?? [])
    .filter(([{ key, section }]) => !entries.some((entry) => entry.key === key && entry.section.join() === section.join()))
    .map(formatEntryLine);
  const paragraphs = [
    ...(removed.length === 0 ? [] : [[`Removed from ${file}:`, ...removed]]),
    ...(after.length === 0 ? [] : [[`Setup's lines in ${file} are now:`, ...after]]),
  ];
  session.printUnredacted(`\n${paragraphs.map((lines) => lines.join('\n    ')).join('\n')}\n`);
}

function listSettings(entries: readonly SetupEntry[]): readonly string[] {
  return formatSetupBlock(entries).filter((line) => !/^\s*(#|$)/.test(line));
}

import type { Command } from 'commander';
import { findClosestMatch } from '../../config/parsing/did-you-mean.ts';
import type { ProblemCodeExplanation } from '../../model/run/finding.ts';
import { pauseExplanations } from '../../report/status/pause-explanations.ts';
import { wrapWithIndent } from '../../report/terminal/text-layout.ts';
import { pveCheckExplanations } from '../../stages/pve/preflight-checks/explanations.ts';
import { releaseCheckExplanations } from '../../stages/pve/release-upgrade/explanations.ts';
import { Exit, exitCodeExplanations } from '../errors/exit-codes.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import type { CliSession } from '../session.ts';
import { cmd, replaceInText, rich, type RichText } from '../../model/text/rich-text.ts';
import { formatInlineYaml } from '../../config/format.ts';
import {
  findExplainedKey,
  findKeyByDescription,
  findKeyReferences,
  formatShortKey,
  listKeyReferences,
  listTopLevelKeys,
  type KeyReference,
} from '../../config/key-reference.ts';
import { formatList } from '../../model/text/format.ts';

export function addExplainCommand(program: Command, session: CliSession): void {
  program
    .command('explain')
    .description('explain a setting, or a check, pause or exit code and how to fix its problem')
    .argument('[code]', 'a key such as hooks or guests.patch, or a code such as root-space or 4; if omitted, list them')
    .action((word: string | undefined) => {
      const { width } = session.textOptions();
      const paragraphs = word === undefined ? listCodesAndKeys(width) : explainWord(word, width);
      session.print(
        paragraphs
          .filter((lines) => lines.join('') !== '')
          .map((lines) => lines.join('\n'))
          .join('\n\n'),
      );
    });
}

type Paragraphs = readonly (readonly string[])[];

function listCodesAndKeys(width: number): Paragraphs {
  const all = getProblemExplanationsByCode();
  const column = Math.max(...[...all.keys()].map(({ length }) => length)) + 2;
  return [
    [...all].flatMap(([name, { means }]) => wrapExplanation(name.padEnd(column), means, width)),
    wrapExplanation('Settings: ', [...listTopLevelKeys()].sort().join(', '), width),
    ['To see what a setting means: proxroll explain KEY'],
  ];
}

/** @throws CommandRefusedError if the word is neither a code nor a key. */
function explainWord(word: string, width: number): Paragraphs {
  const codes = getProblemExplanationsByCode();
  const [code, keys] = [codes.get(word), findKeyReferences(word)];
  if (code !== undefined) return [...explainKeys(keys, width), keys.length === 0 ? [] : [`The code ${word}`], ...explainCode(code, width)];
  if (keys.length > 0) return explainKeys(keys, width);
  const keyWords = listKeyReferences().flatMap(({ path }) => [formatShortKey(path), ...path.slice(-1)]);
  const suggestion =
    findClosestMatch(word, [...codes.keys(), ...keyWords]) ?? findExplainedKey((findKeyByDescription(word) ?? word).split('.'));
  const next =
    suggestion === undefined
      ? rich`see them all with: ${cmd`proxroll explain`}`
      : rich`did you mean: ${cmd`proxroll explain ${suggestion}`}`;
  throw new CommandRefusedError(`there is no setting or code ${word}`, '', next);
}

function explainCode({ means, fix, more = '' }: ProblemCodeExplanation, width: number): Paragraphs {
  return [wrapExplanation('', means, width), fix === '' ? [] : wrapExplanation('fix: ', fix, width), wrapExplanation('', more, width)];
}

/** Keys that mean the same in several sections share one paragraph. */
function explainKeys(keys: readonly KeyReference[], width: number): Paragraphs {
  const bodies = keys.map((key) => describeKey(key, width).join('\n'));
  return [...new Set(bodies)].map((body) => {
    const paths = keys.filter((_, at) => bodies[at] === body).map(({ path }) => path.join('.'));
    return [...wrapExplanation('', `The setting ${formatList(paths)}`, width), body];
  });
}

function describeKey({ path, description, defaultValue, values, nested }: KeyReference, width: number): readonly string[] {
  const formatRow = (label: string, text: string): readonly string[] =>
    text === '' ? [] : wrapExplanation(`  ${label.padEnd(9)}`, text, width);
  return [
    ...wrapExplanation('  ', description.replaceAll('`docs/', '`/usr/share/doc/proxroll/docs/'), width),
    ...formatRow('default:', defaultValue === undefined ? '' : formatInlineYaml(defaultValue)),
    ...formatRow('values:', values.join(', ')),
    ...nested.flatMap(({ kinds, keys }) => formatRow('keys:', `${kinds.length === 0 ? '' : `(${kinds.join(', ')}) `}${keys.join(', ')}`)),
    ...(nested.length === 0 ? [] : [`  For one of these keys: proxroll explain ${formatShortKey(path)}.KEY`]),
  ];
}

/** Leaves out the Markdown. A line may break inside a setting or an option, but not inside a command that a sentence mentions. */
function wrapExplanation(prefix: string, text: RichText, width: number): readonly string[] {
  const noBreakSpace = '\u00a0';
  const unquoted = replaceInText(text, (words) =>
    words
      .replaceAll(/\[([^\]]+)\]\([^)]*\)/g, '$1')
      .replaceAll(/`([^`]*)`/g, (_, quoted: string) => (/^-|: /.test(quoted) ? quoted : quoted.replaceAll(' ', noBreakSpace))),
  );
  return wrapWithIndent(prefix, unquoted, width).map((line) => line.replaceAll(noBreakSpace, ' '));
}

/** Maps each code that `proxroll explain` accepts to its explanation: first the check codes, then the pause codes, then the exit codes. */
export function getProblemExplanationsByCode(): ReadonlyMap<string, ProblemCodeExplanation> {
  const exits = Object.entries(Exit).map(([name, code]) => [String(code), exitCodeExplanations[name as keyof typeof Exit]] as const);
  return new Map([
    ...Object.entries({ ...pveCheckExplanations, ...releaseCheckExplanations }),
    ...Object.entries(pauseExplanations),
    ...exits,
  ]);
}

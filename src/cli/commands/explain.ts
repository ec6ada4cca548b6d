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

export function addExplainCommand(program: Command, session: CliSession): void {
  program
    .command('explain')
    .description('explain a check, pause or exit code, and how to fix the problem')
    .argument('[code]', 'a code such as root-space, reboot.deadline or 4; if omitted, list all codes')
    .action((code: string | undefined) => {
      const all = getProblemExplanationsByCode();
      const { width } = session.textOptions();
      const column = Math.max(...[...all.keys()].map(({ length }) => length)) + 2;
      if (code === undefined) {
        for (const [name, { means }] of all) session.print(wrapExplanation(name.padEnd(column), means, width).join('\n'));
        return;
      }
      const found = all.get(code);
      if (found === undefined) {
        const suggestion = findClosestMatch(code, [...all.keys()]);
        const next =
          suggestion === undefined
            ? rich`see all codes with: ${cmd`proxroll explain`}`
            : rich`did you mean: ${cmd`proxroll explain ${suggestion}`}`;
        throw new CommandRefusedError(`there is no code ${code}`, '', next);
      }
      const { means, fix, more = '' } = found;
      const parts = [
        wrapExplanation('', means, width),
        fix === '' ? [] : wrapExplanation('fix: ', fix, width),
        wrapExplanation('', more, width),
      ];
      session.print(
        parts
          .filter((lines) => lines.join('') !== '')
          .map((lines) => lines.join('\n'))
          .join('\n\n'),
      );
    });
}

/** Leaves out the backticks. A line may break inside a setting or an option, but not inside a command that a sentence mentions. */
function wrapExplanation(prefix: string, text: RichText, width: number): readonly string[] {
  const noBreakSpace = '\u00a0';
  const unquoted = replaceInText(text, (words) =>
    words.replaceAll(/`([^`]*)`/g, (_, quoted: string) => (/^-|: /.test(quoted) ? quoted : quoted.replaceAll(' ', noBreakSpace))),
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

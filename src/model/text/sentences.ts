/** Turns the clauses of causes and advice, which are in lower case, into sentences. */
import { formatAdviceLine, type AdviceStep } from './advice-steps.ts';
import { joinText, type RichText } from './rich-text.ts';

const programNames = new Set(['apk', 'apt', 'corosync', 'dnf', 'dpkg', 'proxroll', 'ssh', 'systemd', 'vzdump', 'zypper']);

/** Names, paths and the titles of guests keep their case. */
export function capitalize(text: string): string {
  const [word] = /^(?!(?:vm|ct) \d)[a-z']+(?=,? |$)/.exec(text) ?? [];
  return word === undefined || programNames.has(word) ? text : `${text.charAt(0).toUpperCase()}${text.slice(1)}`;
}

/** Gives each clause a sentence of its own. Within parentheses, clauses become a list. */
export function punctuate(text: string): string {
  let depth = 0;
  return text
    .split('; ')
    .map((clause, index) => {
      const joined = index === 0 ? clause : depth > 0 ? `, ${clause}` : `. ${capitalize(clause)}`;
      depth += clause.split('(').length - clause.split(')').length;
      return joined;
    })
    .join('');
}

export function toSentence(text: string): string {
  return `${capitalize(punctuate(text))}${/[.!?\u2026]$/.test(text) ? '' : '.'}`;
}

/** Advice gives a setting in parentheses. A reader without the manual also needs its file. */
function explainSettings(text: string): string {
  return text
    .replace(/\((?:set )?((?:guests|nodes)\.\S+: [^()]+?)(?: in \/etc\/proxroll\/config\.yaml)?\)/, '(set $1 in /etc/proxroll/config.yaml)')
    .replaceAll('), or ', '); or ');
}

export function toInstructions(steps: readonly AdviceStep[]): readonly AdviceStep[] {
  return steps
    .map((step) => ({ ...step, text: explainSettings(step.text) }))
    .map(({ text, command }, index) =>
      command === undefined ? { text: toSentence(text) } : { text: capitalize(punctuate(text)) || (index === 0 ? 'Run' : ''), command },
    );
}

/** Joins the result of `toInstructions`, in which only a step with a command lacks its full stop. */
export function formatInstructionLine(steps: readonly AdviceStep[]): RichText {
  const separators = ['', ...steps.map(({ command }) => (command === undefined ? ' ' : '; '))];
  return joinText(
    steps.flatMap((step, index) => [separators[index] ?? '', formatAdviceLine([step])]),
    '',
  );
}

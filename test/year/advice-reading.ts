/** Finds the commands in a mail as a reader does: by their indentation, and without any of proxroll's data. */

export interface Advice {
  /** The words that say which machines the advice is about. */
  readonly headline: string;
  /** The commands to type, in this order. */
  readonly commands: readonly string[];
}

const viewPattern =
  /^proxroll (?:(?:status|report|plan|check|changes|explain|history|guests|config check)\b|updates(?!.* --accept)|saves(?!.* --delete)|reject(?: --machine \S+)?$)/;
/** These give up on the problem instead of solving it. */
const resignationPattern = /^proxroll (?:dismiss|cancel|hold)\b| --accept\b/;

export function isView(command: string): boolean {
  return viewPattern.test(command);
}

export function isResignation(command: string): boolean {
  return resignationPattern.test(command);
}

/** Returns the advice of each paragraph. The commands of other programs are real repairs, which the end of an event stands for. */
export function readAdvice(mail: string): readonly Advice[] {
  const [title = '', ...paragraphs] = mail.split('\n\n');
  const subject = title
    .split('\n')
    .at(-1)
    ?.replace(/ \([^()]*\)$/, '');
  const all = listCommands(mail);
  const resignation = all.every((command) => isView(command) || isResignation(command)) ? all.find(isResignation) : undefined;
  const isWanted = (command: string): boolean => command.startsWith('proxroll ') && (!isResignation(command) || command === resignation);
  return paragraphs.flatMap((paragraph, index) => {
    const commands = listCommands(paragraph).filter(isWanted);
    const [sentence = ''] = paragraph.split(/[.:]\s/, paragraph.startsWith('Still open from before: ') ? 2 : 1).slice(-1);
    const headline = sentence.startsWith('proxroll wrote') ? '' : `${index === 0 ? `${subject}. ` : ''}${sentence}`;
    return commands.length === 0 ? [] : { headline, commands };
  });
}

function listCommands(text: string): readonly string[] {
  return [...text.matchAll(/^ {4}(\S.*)$/gm)].map(([, command = '']) => command);
}

/** Splits a command as a shell does, and drops the program's name. */
export function toArguments(command: string): readonly string[] {
  return (command.match(/(?:'[^']*'|[^\s'])+/g) ?? []).slice(1).map((word) => word.replaceAll("'", ''));
}

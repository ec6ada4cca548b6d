/** Generates the man pages: proxroll(8) from the command tree, and proxroll-config(5) from the schema. */
import { readFileSync } from 'node:fs';
import { Exit, exitCodeExplanations } from '../src/cli/errors/exit-codes.ts';
import { listConfigKeys, type ConfigKeyInfo } from '../src/config/schema-keys.ts';
import { formatInlineYaml } from '../src/config/format.ts';
import { buildCliCommandTree, type CliCommandInfo, type CliOptionInfo } from './command-tree.ts';
import { quantityExamples } from './value-notations.ts';

const renderHeader = (name: string, section: number) => `.TH ${name} ${section} "${readReleaseDate()}" "proxroll" "System administration"`;

/** The date comes from the newest entry in `debian/changelog`, so that a page does not depend on when it is generated. */
function readReleaseDate(): string {
  const changelog = readFileSync(new URL('../debian/changelog', import.meta.url), 'utf8');
  const signed = /^ -- .*>  (.*)$/m.exec(changelog)?.[1] ?? '';
  return new Date(signed).toISOString().slice(0, 10);
}

/** Escapes text for roff, so that dashes do not become hyphens and no line is read as a roff request. */
function escapeRoff(text: string): string {
  return text
    .replaceAll('\\', '\\e')
    .replaceAll('-', '\\-')
    .replaceAll(/`([^`]*)`/g, '\\fB$1\\fR')
    .replaceAll(/^([.'])/gm, '\\&$1');
}

function renderSentence(text: string): string {
  return escapeRoff(`${text.charAt(0).toUpperCase()}${text.slice(1)}.`);
}

const renderOption = ({ names, value, description }: CliOptionInfo) =>
  `.TP\n${names.map((name) => `\\fB${escapeRoff(name)}\\fR`).join(', ')}${value === undefined ? '' : ` \\fI${escapeRoff(value.slice(1, -1))}\\fR`}\n${renderSentence(description)}`;

/** The man page adds this text to the help text of a command. */
const extraCommandText: Readonly<Record<string, string>> = {
  rehearse: `The values of \\fB\\-\\-fail\\fR are
.IR NODE " never\\-returns" ,
.IR NODE " returns\\-after 40m" ,
.IR NODE " boots\\-old\\-kernel" ,
.IR NODE " hangs" ,
.IR NODE " down" ,
.RI "link cut " NODE ,
.RI "guest " VMID " refuses\\-migration" ,
.RI "guest " VMID " ignores\\-shutdown" ,
.RI "apt locked on " NODE ,
.RI "apt failing\\-postinst on " NODE .`,
};

/** Formats an argument for a synopsis, as in `RUN`, `[RUN]` or `[RECEIVER]...`. */
function renderArgument({ name, required, variadic }: CliCommandInfo['arguments'][number]): string {
  const word = `\\fI${escapeRoff(name)}\\fR`;
  return `${required ? word : `[${word}]`}${variadic ? '...' : ''}`;
}

function renderCommand(command: CliCommandInfo): string {
  const name = command.path.split(' ').at(-1) ?? '';
  const inside = [
    ...command.arguments.map((argument) => `.TP\n\\fI${escapeRoff(argument.name)}\\fR\n${renderSentence(argument.description)}`),
    ...command.options.filter((option) => !option.names.includes('--help')).map(renderOption),
    ...command.commands.map(renderCommand),
  ];
  return [
    '.TP',
    `.B ${escapeRoff(name)}`,
    ...(command.arguments.length === 0
      ? []
      : [`\\fBproxroll ${escapeRoff(command.path)}\\fR ${command.arguments.map(renderArgument).join(' ')}`, '.br']),
    renderSentence(command.description),
    ...(extraCommandText[command.path] === undefined ? [] : [extraCommandText[command.path] ?? '']),
    ...(inside.length === 0 ? [] : ['.RS', ...inside, '.RE']),
  ].join('\n');
}

export function renderProgramManPage(): string {
  const tree = buildCliCommandTree();
  const prose = readFileSync(new URL('proxroll.8.in', import.meta.url), 'utf8');
  return prose
    .replace('@HEAD@', renderHeader('PROXROLL', 8))
    .replace('@COMMANDS@', () => tree.commands.map(renderCommand).join('\n'))
    .replace('@OPTIONS@', () => tree.options.map(renderOption).join('\n'))
    .replace('@EXITS@', () =>
      Object.entries(Exit)
        .map(([name, code]) => `.TP\n.B ${code}\n${escapeRoff(exitCodeExplanations[name as keyof typeof Exit].means)}`)
        .join('\n'),
    );
}

export function renderConfigManPage(): string {
  return `${renderHeader('PROXROLL-CONFIG', 5)}
.SH NAME
proxroll\\-config \\- configuration of proxroll
.SH SYNOPSIS
.I /etc/proxroll/config.yaml
.SH DESCRIPTION
This YAML file is read at the start of every run. Another file can be given with
.BR "proxroll \\-c" .
The file and every key in it are optional. With an unknown key or a wrong value no command starts (exit status 2).
.I /usr/share/doc/proxroll/docs/configuration.md
has further details of the keys.
.PP
.B proxroll config check
checks the file and reports errors with line numbers,
.B proxroll config show
prints the settings that you changed.
.PP
Values may be written in several ways: numbers with a unit (${escapeRoff(quantityExamples)}), a single value instead of a
list, a command with its arguments in one string, a host with user and port (\\fBadmin@192.0.2.6:2222\\fR). An ambiguous value is
rejected with a suggestion.
.SH KEYS
${listConfigKeys().map(renderKey).join('\n')}
.SH SEE ALSO
.BR proxroll (8)
`;
}

function renderKey({ path, description, type, defaultValue, group }: ConfigKeyInfo): string {
  const facts = group ? [] : ['.br', escapeRoff(`Type: ${type}. Default: ${formatInlineYaml(defaultValue)}.`)];
  return ['.TP', `.B ${escapeRoff(path.join('.'))}`, escapeRoff(description), ...facts].join('\n');
}

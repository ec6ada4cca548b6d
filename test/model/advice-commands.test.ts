/**
 * Checks the commands in every message of the source, and in all the advice of the golden logs. A new message fails here if one of its
 * commands is not marked or recognised, or runs on into the sentence. `src/compat/command-syntax.ts` has the tables to extend.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import type { Command } from 'commander';
import type { CliEnvironment } from '../../src/cli/interfaces.ts';
import { buildCliProgram } from '../../src/cli/program.ts';
import { CliSession } from '../../src/cli/session.ts';
import { markOldAdvice } from '../../src/upgrade/advice/old-advice.ts';
import { listApparentCommands } from '../support/apparent-commands.ts';
import { requiredArguments } from '../../src/upgrade/advice/command-syntax.ts';
import { findCommandSpans } from '../../src/upgrade/advice/find-commands.ts';
import { wrapWithIndent } from '../../src/report/terminal/text-layout.ts';
import { listSourceStrings, placeholder } from '../support/source-strings.ts';
import { listCommands, rich } from '../../src/model/text/rich-text.ts';

const toSet = (...lines: readonly string[]) => new Set(lines.flatMap((line) => line.split(' ')));
const distinct = (texts: readonly string[]) => [...new Set(texts)];

/** These files hold scripts that proxroll runs, HTML, reference text, patterns, word lists, or commands that are never part of a sentence. */
const withoutAdvice =
  /^src\/(adapters|web|config\/sections)\/|\/clients\/|(release-upgrade\/steps|find-commands|command-syntax|public-words|retired-words)\.ts$/;
const sourceStrings = listSourceStrings();
const markedCommands = sourceStrings.flatMap(({ tag, text }) => (tag === 'cmd' ? text.replaceAll(placeholder, '9') : []));
const sourceMessages = distinct(
  sourceStrings.flatMap(({ file, text }) => (withoutAdvice.test(file) ? [] : text.replaceAll(placeholder, '9').split('\n'))),
).filter((text) => text.includes(' '));

const scenarios = new URL('../scenarios/', import.meta.url);
const loggedAdvice = distinct(
  readdirSync(scenarios).flatMap(
    (name) => readFileSync(new URL(`${name}/expected.log`, scenarios), 'utf8').match(/(?<=\b(?:next|by hand|undo it with): ).*/g) ?? [],
  ),
);

/** Every plain word that a command in the source contains. An English word in a command means that its end was not found. */
const commandWords = toSet(
  'cd clone manual schedule warning yes',
  'agent ahosts all apply approve autoremove bundle cancel certificates changes check chrony clean clear config corosync create delnode',
  'delsnapshot demo deploy destroy detail devices disable disabled dismiss do done drain dump edit enable err exec explain exporters format free fstrim generate',
  'get grep guests heal health help history hold ignored in info init install kernel key list loans logs lvmthin makestep mds metrics',
  'mgr migrate mon nginx node nodejs noout notify on oom osd out page pause pin ping plan policy pool proxlb proxpatch pvescheduler pvestatd',
  'qdevice reboot refresh rehearse reinstall reject release remove report restart restore resume revert rollback root run sed service set setup show',
  'sid sleep start started stat status stop sudoers suggest summary task tcp test tracking tree trust undrain unhold unifi uninstall unlock',
  'unmask unmount unpin unset update updatecerts updates upgrade volume web',
);

test('no command in a message runs on into its sentence', () => {
  const problems = sourceMessages.flatMap((text) =>
    listApparentCommands(text).flatMap((command) =>
      command
        .replaceAll(/'[^']*'/g, "''")
        .split(' ')
        .filter((word) => /^[a-z]+$/.test(word) && !commandWords.has(word) && !Object.hasOwn(requiredArguments, word))
        .map((word) => `add "${word}" to commandWords if it is an argument, or else to command-syntax.ts: ${text}`),
    ),
  );
  assert.deepEqual(problems, []);
});

test('a marked text leaves none of its commands unmarked', () => {
  // An inserted text brings its own marks, and an explanation only mentions what it puts between backticks.
  const hasOwnCommand = (text: string) =>
    listApparentCommands(text).some((command) => command !== placeholder && !text.includes(`\`${command}\``));
  const unmarked = sourceStrings.filter(({ tag, text }) => tag === 'rich' && hasOwnCommand(text));
  assert.deepEqual(unmarked, []);
});

/** The English words that follow where a command could. */
const proseWords = toSet(
  'a add cannot change connect correct either first if install it its load move nothing on once patched release run take the update without',
);
/** Values complete these commands when the message is built, so the source alone does not show them. */
const completedAtRunTime = [
  'on 9: diff 9 9',
  'proxroll 9config check',
  'on the machine: qm upgrade',
  'to plan it again: proxroll 9',
  'fix the cause, then: proxroll 9',
  'then: proxroll run9',
];
/** These name an option or a setting, not a command. */
const withoutCommand = ['option: proxroll --debug', 'node: guests.policy'];

function listMissedCommands(text: string): readonly string[] {
  const prose = findCommandSpans(text).reduceRight((rest, { start, end }) => `${rest.slice(0, start)}§${rest.slice(end)}`, text);
  const introduced = /(?:\b(?:on \S*\d|machine|node|with|then|running|yourself|again)|(?:^|[,;] |first )run):(?= ([a-z/][\w./-]*))/g;
  const withOption = /(?:: |\brun |&& |§; )(?=([a-z/][\w./-]*)(?: [a-z-]+)? --?[a-z])/g;
  const inShellConstruct = /(\bdo(?= §)|(?<=§; )(?:done|fi)\b|&&(?! 9$)|\|\|)/g;
  return [introduced, withOption, inShellConstruct]
    .flatMap((pattern) => [...prose.matchAll(pattern)])
    .flatMap(([, word = '']) => (proseWords.has(word) ? [] : [word]));
}

test('notices a program that the tables lack', () => {
  assert.deepEqual(listMissedCommands('on pve1: ifreload now'), ['ifreload']);
  assert.deepEqual(listMissedCommands('wait, and run smartctl -a on it'), ['smartctl']);
});

test('no command in a message is taken for prose', () => {
  const problems = [...sourceMessages, ...loggedAdvice]
    // That is the separator of a list of commands, not a message.
    .filter((text) => text !== ' && ')
    .filter((text) => ![...completedAtRunTime, ...withoutCommand].some((part) => text.includes(part)))
    .flatMap((text) => listMissedCommands(text).map((word) => `add "${word}" to command-syntax.ts, or else to proseWords: ${text}`));
  assert.deepEqual(problems, []);
});

test('a command that an explanation puts between backticks is found from the first to the last', () => {
  const problems = sourceMessages.flatMap((text) =>
    findCommandSpans(text).flatMap(({ start, end }) => (text[start - 1] === '`' && text[end] !== '`' && text[end] !== ';' ? [text] : [])),
  );
  assert.deepEqual(problems, []);
});

test('every command has a line of its own at every width, and no other line is too long', () => {
  assert.ok(loggedAdvice.length > 500);
  for (const advice of loggedAdvice)
    for (const width of [40, 57, 80]) {
      const marked = markOldAdvice(advice);
      const spans = listCommands(marked);
      for (const lines of [wrapWithIndent('    next: ', marked, width), wrapWithIndent('  pve1  ', rich`failed; next: ${marked}`, width)]) {
        const trimmed = lines.map((line) => line.trim());
        for (const command of spans) assert.ok(trimmed.includes(command), lines.join('\n'));
        const isBreakable = (line: string) => !spans.some((command) => line.includes(command)) && /\D [^`]*$/.test(line.slice(10).trim());
        assert.deepEqual(
          lines.filter((line) => line.length > width && isBreakable(line)),
          [],
        );
      }
    }
});

test('a shell accepts every command', () => {
  const script = distinct([...markedCommands, ...[...sourceMessages, ...loggedAdvice].flatMap(listApparentCommands)]).join('\n');
  // With -n, the shell only reads the commands.
  const check = 'while IFS= read -r line; do sh -n -c "$line" || printf "%s\\n" "$line"; done';
  const { status, stdout } = spawnSync('sh', ['-c', check], { input: `${script}\n`, encoding: 'utf8' });
  assert.deepEqual({ status, stdout }, { status: 0, stdout: '' });
});

/** Returns the words that the command line would reject. */
function listRejectedWords(command: Command, [word, ...rest]: readonly string[], operands = 0): readonly string[] {
  if (word === undefined) return [];
  const subcommand = command.commands.find((candidate) => candidate.name() === word);
  if (subcommand !== undefined) return listRejectedWords(subcommand, rest);
  const option = [command, command.parent].flatMap((owner) => owner?.options ?? []).find(({ long, short }) => [long, short].includes(word));
  if (option !== undefined) return listRejectedWords(command, rest.slice(option.required || option.optional ? 1 : 0), operands);
  const isOperand = !word.startsWith('-') && operands < command.registeredArguments.length;
  return isOperand ? listRejectedWords(command, rest, operands + 1) : [word];
}

test('proxroll accepts each of its own commands that a run has advised', () => {
  const program = buildCliProgram(new CliSession({ version: '0' } as CliEnvironment));
  const commands = distinct(loggedAdvice.flatMap(listApparentCommands)).filter((command) => command.startsWith('proxroll '));
  assert.deepEqual(listRejectedWords(program, ['pause', '--after-node', 'continues']), ['continues']);
  assert.deepEqual(
    commands.filter((command) => listRejectedWords(program, command.split(' ').slice(1)).length > 0),
    [],
  );
});

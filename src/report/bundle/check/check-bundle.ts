/** Builds the part of a support bundle from which `npm run replay` repeats `proxroll check`. */
import type { Config } from '../../../config/schema.ts';
import type { Finding } from '../../../model/run/finding.ts';
import type { RecordedCommand } from '../../../ports/recording-shell.ts';
import { formatRedactionCounts, type SupportBundle, type SupportBundleInput } from '../bundle.ts';
import { Placeholders } from '../placeholders.ts';
import { mapPrivateConfigStrings } from '../public-config.ts';
import { PublicFilter } from '../public-filter.ts';
import { isStandardName } from '../public-words.ts';
import { RunVocabulary } from '../run-vocabulary.ts';
import { removeFreeText } from './free-text.ts';
import { OutputFilter } from './output-filter.ts';
import { Pseudonyms } from './pseudonyms.ts';

export interface CheckRecording {
  readonly startedAtMs: number;
  readonly commands: readonly RecordedCommand[];
  readonly findings: readonly Finding[];
  /** The error that has ended the check before it had any findings. */
  readonly error?: Error;
}

/** The content of `result.json`. It has no evidence, which quotes output out of its context. A replay shows that. */
export interface BundledCheckResult {
  readonly startedAtMs: number;
  readonly findings: readonly Pick<Finding, 'check' | 'severity' | 'subject' | 'headline'>[];
  /** The class of the error. */
  readonly error: string | undefined;
}

const removedText = 'removed';

/** A form feed is white space that no argument contains. */
const argumentSeparator = '\f';

export function buildCheckBundle(
  recording: CheckRecording,
  { config, version, redact }: Omit<SupportBundleInput, 'run' | 'files'>,
): SupportBundle {
  const pseudonyms = new Pseudonyms();
  const filter = new OutputFilter(pseudonyms);
  const removed: string[] = [];
  const remove = (text: string): string => {
    if (text !== removedText) removed.push(text);
    return removedText;
  };
  for (const { host, isNode } of recording.commands) if (isNode) filter.nodes.add(host);
  const withoutFreeText = recording.commands.map((command) =>
    mapAnswer(command, (text, commandLine) => {
      const rest = removeFreeText(redact(text), commandLine, remove);
      filter.learn(rest, commandLine);
      return rest;
    }),
  );
  const publicConfig = filterConfig(config, filter, (text) => (redact(text) === text && /^[\w./*-]*$/.test(text) ? text : remove(text)));
  const commands = withoutFreeText.map((command): RecordedCommand => ({
    ...mapAnswer(command, (text, commandLine) => filter.filterText(text, commandLine)),
    host: command.isNode || /^\d+$/.test(command.host) ? command.host : filter.filterName(command.host),
    // The arguments are filtered together, because one can show that the next is a name.
    argv: filter.filterText(command.argv.map(redact).join(argumentSeparator)).split(argumentSeparator),
  }));
  const result = summarizeResult(recording, [...filter.nodes], [...filter.names, ...removed], redact);
  const counts = [...pseudonyms.counts, { what: 'text' as const, times: removed.length, different: new Set(removed).size }];
  const taken = counts.filter(({ times }) => times > 0);
  return {
    files: [
      { path: 'check/commands.jsonl', text: commands.map((command) => `${JSON.stringify(command)}\n`).join('') },
      { path: 'check/result.json', text: `${JSON.stringify(result, null, 2)}\n` },
      { path: 'check/config.json', text: `${JSON.stringify(publicConfig, null, 2)}\n` },
      { path: 'check/version.txt', text: `proxroll ${version}\n` },
      { path: 'check/taken-out.txt', text: formatRedactionCounts(taken) },
    ],
    taken,
  };
}

function mapAnswer(command: RecordedCommand, transform: (text: string, commandLine: string) => string): RecordedCommand {
  const { answer, argv } = command;
  const map = (text: string): string => (text === '' ? '' : transform(text, argv.join(' ')));
  if ('error' in answer) return { ...command, answer: { ...answer, detail: transform(answer.detail, '') } };
  const { exitCode, tookMs, stdout, stderr, failure } = answer;
  return {
    ...command,
    answer: {
      exitCode,
      tookMs,
      stdout: map(stdout),
      stderr: map(stderr),
      ...(failure === undefined ? {} : { failure: transform(failure, '') }),
    },
  };
}

/** Names and paths get the same replacements as in the commands, so that the settings still apply to the same guests and storages. */
function filterConfig(config: Config, filter: OutputFilter, removeUnlessName: (text: string) => string): unknown {
  return mapPrivateConfigStrings(config, (text) => {
    // Replacing a default would reveal what its words stand for in other names.
    if (isStandardName(text)) return text;
    if (removeUnlessName(text) !== text) return removedText;
    filter.learnName(text);
    return config.hold_paths.includes(text) ? filter.filterText(text) : filter.filterName(text);
  });
}

function summarizeResult(
  { startedAtMs, findings, error }: CheckRecording,
  nodes: readonly string[],
  privateValues: readonly string[],
  redact: (text: string) => string,
): BundledCheckResult {
  const vocabulary = new RunVocabulary();
  vocabulary.addDocument({ nodes: nodes.map((name) => ({ name })), findings: findings.map(({ subject }) => ({ subject })) });
  for (const value of privateValues) vocabulary.addPrivateValue(value);
  const filter = new PublicFilter(vocabulary, new Placeholders());
  return {
    startedAtMs,
    findings: findings.map(({ check, severity, subject, headline }) => ({
      check,
      severity,
      subject: filter.filterName(subject),
      headline: filter.filterMessage(redact(headline)),
    })),
    error: error?.name,
  };
}

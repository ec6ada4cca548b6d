/** Builds the files of a support bundle. They keep only what is listed as public, so a new field, word or file is private by default. */
import type { Config } from '../../config/schema.ts';
import { pluralize } from '../../model/text/format.ts';
import { Placeholders, type RedactionCount } from './placeholders.ts';
import { mapPrivateConfigStrings } from './public-config.ts';
import { PublicFilter } from './public-filter.ts';
import { RunVocabulary } from './run-vocabulary.ts';
import type { ArchiveFile } from './tar.ts';

export interface SupportBundle {
  readonly files: readonly ArchiveFile[];
  readonly taken: readonly RedactionCount[];
}

export interface SupportBundleInput {
  readonly run: string;
  /** The contents of the run's files, keyed by file name. */
  readonly files: Readonly<Record<string, string>>;
  readonly config: Config;
  readonly version: string;
  /** Replaces the configured secrets in a text. */
  readonly redact: (text: string) => string;
}

type RunFile =
  | { readonly kind: 'json'; readonly name: string; readonly documents: readonly unknown[] }
  | { readonly kind: 'text' | 'private'; readonly name: string; readonly text: string };

const jsonFiles: readonly string[] = ['journal.jsonl', 'plan.json', 'snapshot.json', 'kills.json'];

/** The report, and the logs of package managers and migrations. An application's updater and a guest's journal can contain anything. */
const textFilePattern = /^(report\.txt|(upgrade|repair|guest)-.*\.log)$/;

/** Messages quote this many of the last lines that a program has printed. */
const quotedLines = 3;

export function buildSupportBundle({ run, files, config, version, redact }: SupportBundleInput): SupportBundle {
  const runFiles = Object.entries(files).map(([name, text]) => parseRunFile(name, text, redact));
  const placeholders = new Placeholders();
  const filter = new PublicFilter(collectVocabulary(runFiles, config), placeholders);
  const filterContent = (file: RunFile): string => {
    if (file.kind === 'json') return file.documents.map((document) => `${JSON.stringify(filter.filterDocument(document))}\n`).join('');
    return file.kind === 'text' ? filter.filterMessage(file.text) : `${placeholders.replace(file.text, 'file')}\n`;
  };
  const publicFiles = runFiles.map((file) => ({ path: `${run}/${filterFileName(file, filter)}`, text: filterContent(file) }));
  const publicConfig = mapPrivateConfigStrings(config, (text) => filter.filterName(text));
  const { counts } = placeholders;
  // The journal's checksums are replaced too, so the copy in the bundle cannot be mistaken for the original.
  return {
    files: [
      ...publicFiles,
      { path: `${run}/config.json`, text: `${JSON.stringify(publicConfig, null, 2)}\n` },
      { path: `${run}/version.txt`, text: `proxroll ${version}\n` },
      { path: `${run}/taken-out.txt`, text: formatRedactionCounts(counts) },
    ],
    taken: counts,
  };
}

function parseRunFile(name: string, text: string, redact: (text: string) => string): RunFile {
  if (!jsonFiles.includes(name)) return { kind: textFilePattern.test(name) ? 'text' : 'private', name, text: redact(text) };
  const sources = name.endsWith('.jsonl') ? text.split('\n').filter((line) => line !== '') : [text];
  return { kind: 'json', name, documents: sources.map((source) => parseDocument(source, redact)) };
}

/** Damaged JSON, such as a torn last line of the journal, becomes a string outside any field, which is private. */
function parseDocument(source: string, redact: (text: string) => string): unknown {
  try {
    return JSON.parse(source, (field, value: unknown) => {
      // The positions would not fit the filtered texts, and would give away the lengths of private names.
      if (field === 'commandRanges') return undefined;
      return typeof value === 'string' ? redact(value) : value;
    });
  } catch (error) {
    if (error instanceof SyntaxError) return source;
    throw error;
  }
}

function collectVocabulary(files: readonly RunFile[], config: Config): RunVocabulary {
  const vocabulary = new RunVocabulary();
  for (const file of files) {
    if (file.kind === 'json') for (const document of file.documents) vocabulary.addDocument(document);
    if (file.kind === 'private' && file.name.endsWith('.log'))
      for (const line of file.text.trimEnd().split('\n').slice(-quotedLines)) vocabulary.addPrivateValue(line);
  }
  mapPrivateConfigStrings(config, (text) => {
    vocabulary.addPrivateValue(text);
    return text;
  });
  return vocabulary;
}

/** Turns `upgrade-ct-110-dns1.log` into `upgrade-ct-110.log`, and `upgrade-nas.log` into `upgrade-name-3.log`. */
function filterFileName({ kind, name }: RunFile, filter: PublicFilter): string {
  if (kind === 'json' || /^(report\.txt|guest-\d+-(\d+|ha)\.log)$/.test(name)) return name;
  const replace = (text: string): string => filter.filterName(text).replace(/^\[(\w+) (\d+)\]$/, '$1-$2');
  const [, action, guest, machine = ''] = /^(upgrade|update|repair|journal)-(?:((?:vm|ct)-\d{3,9})(?:-.*)?|(.+))\.log$/.exec(name) ?? [];
  return action === undefined ? replace(name) : `${action}-${guest ?? replace(machine)}.log`;
}

export function formatRedactionCounts(counts: SupportBundle['taken']): string {
  if (counts.length === 0) return 'No private data was found.\n';
  return counts
    .map(({ what, times, different }) => `removed: ${what}, ${pluralize(different, 'distinct value')} in ${pluralize(times, 'place')}\n`)
    .join('');
}

/** Reads and parses apt's source files in both formats: one entry per line (`.list`) and deb822 (`.sources`). Source: `man sources.list`. */
import { commandTimeoutsMs, readOnlyCommand } from '../../../../clients/core/command.ts';
import { createUnparsableOutputError, listProgramStderrLines, rawQuery, type Query } from '../../../../clients/core/query.ts';
import { redactUrlQueries } from '../../../../model/secrets/redact.ts';

export interface AptSourceFile {
  readonly path: string;
  /** The lines may contain passwords and control characters, so they must never be printed. */
  readonly lines: readonly string[];
}

/** An enabled line of a `.list` file, or an enabled stanza of a `.sources` file. */
export interface AptSourceEntry {
  /** Line numbers start at 1. */
  readonly firstLine: number;
  readonly lastLine: number;
  readonly types: readonly string[];
  /** The URIs have no credentials and no trailing slash. */
  readonly uris: readonly string[];
  readonly suites: readonly string[];
  readonly components: readonly string[];
  /** The keyring files and fingerprints of the `Signed-By` option. */
  readonly signedBy: readonly string[];
  /** The ASCII-armoured key, if the entry contains its own. */
  readonly embeddedKey?: string;
}

/** apt ignores subfolders, hidden files and names with other characters. */
const sourceFilePattern = /^\/etc\/apt\/sources\.list(\.d\/[\w:-][\w.:-]*\.(list|sources))?$/;

/** Returns the source files that apt reads, sorted by path. Empty files are left out. */
export const aptSourceFilesQuery: Query<readonly AptSourceFile[]> = rawQuery(
  {
    ...readOnlyCommand(
      commandTimeoutsMs.file,
      'grep',
      '-RaHZ',
      '--include=*.list',
      '--include=*.sources',
      '',
      '/etc/apt/sources.list',
      '/etc/apt/sources.list.d',
    ),
    maxOutputBytes: 1024 * 1024,
  },
  (result, source, fail) => {
    const errors = listProgramStderrLines(result, 'grep');
    const areFilesOnlyMissing = errors.length > 0 && errors.every((line) => line.endsWith('No such file or directory'));
    if (result.exitCode > 1 && !areFilesOnlyMissing) throw fail();
    if (result.exitCode === 0 && result.stdout === '') throw createUnparsableOutputError(source, "apt's source files", 'no output');
    const files = new Map<string, string[]>();
    // Each record is the path, a NUL byte and one line. The errors quote no output, because it may contain passwords.
    for (let start = 0; start < result.stdout.length;) {
      const pathEnd = result.stdout.indexOf('\0', start);
      const lineEnd = pathEnd === -1 ? -1 : result.stdout.indexOf('\n', pathEnd);
      if (lineEnd === -1) throw createUnparsableOutputError(source, "apt's source files", 'an incomplete line');
      const path = result.stdout.slice(start, pathEnd);
      const lines = files.get(path) ?? [];
      lines.push(result.stdout.slice(pathEnd + 1, lineEnd));
      files.set(path, lines);
      start = lineEnd + 1;
    }
    return [...files]
      .filter(([path]) => sourceFilePattern.test(path))
      .map(([path, lines]) => ({ path, lines }))
      .sort((a, b) => (a.path < b.path ? -1 : 1));
  },
);

export function isDeb822File({ path }: Pick<AptSourceFile, 'path'>): boolean {
  return path.endsWith('.sources');
}

/** Lists the enabled entries of a file. Malformed entries are left out, because apt reports them itself when it reads the file. */
export function parseAptSourceEntries(file: AptSourceFile): readonly AptSourceEntry[] {
  const entries = isDeb822File(file) ? parseStanzas(file.lines) : file.lines.flatMap(parseOneLineEntry);
  return entries.filter(({ uris, suites }) => uris.length > 0 && suites.length > 0);
}

function parseOneLineEntry(line: string, index: number): readonly AptSourceEntry[] {
  const [type = '', ...words] = splitWords(line.split('#', 1)[0] ?? '');
  if (type !== 'deb' && type !== 'deb-src') return [];
  const optionCount = words[0]?.startsWith('[') === true ? words.findIndex((word) => word.endsWith(']')) + 1 : 0;
  const options = words.slice(0, optionCount).map((word) => word.replace(/^\[|\]$/g, ''));
  const [uri, suite, ...components] = words.slice(optionCount);
  if (uri === undefined || suite === undefined) return [];
  const signedBy = options.flatMap((option) => (option.startsWith('signed-by=') ? option.slice('signed-by='.length).split(',') : []));
  return [
    { firstLine: index + 1, lastLine: index + 1, types: [type], uris: [normalizeAptUri(uri)], suites: [suite], components, signedBy },
  ];
}

interface Stanza {
  readonly firstLine: number;
  lastLine: number;
  /** The lines of each field's value, keyed by the lower-case field name. */
  readonly fields: Map<string, string[]>;
}

function parseStanzas(lines: readonly string[]): readonly AptSourceEntry[] {
  const stanzas: Stanza[] = [];
  let stanza: Stanza | undefined;
  let value: string[] = [];
  for (const [index, line] of lines.entries()) {
    if (line.startsWith('#')) continue;
    // A line that consists of spaces continues a field. Only an empty line ends a stanza.
    if (line === '' || line === '\r') {
      stanza = undefined;
      continue;
    }
    if (stanza === undefined) stanzas.push((stanza = { firstLine: index + 1, lastLine: index + 1, fields: new Map() }));
    stanza.lastLine = index + 1;
    const colon = line.indexOf(':');
    if (/^\s/.test(line)) value.push(line.trim());
    else stanza.fields.set(line.slice(0, colon).trim().toLowerCase(), (value = [line.slice(colon + 1).trim()]));
  }
  return stanzas.flatMap(toEnabledEntry);
}

function toEnabledEntry({ firstLine, lastLine, fields }: Stanza): readonly AptSourceEntry[] {
  const getWords = (field: string) => splitWords((fields.get(field) ?? []).join(' '));
  if (/^(no|false|without|off|disable|0)$/i.test(getWords('enabled').join(' '))) return [];
  const keyLines = fields.get('signed-by') ?? [];
  const key = keyLines.some((line) => line.startsWith('-----BEGIN PGP'))
    ? { signedBy: [], embeddedKey: `${keyLines.map((line) => (line === '.' ? '' : line)).join('\n')}\n` }
    : { signedBy: getWords('signed-by').flatMap((word) => word.split(',')) };
  const uris = getWords('uris').map(normalizeAptUri);
  return [{ firstLine, lastLine, types: getWords('types'), uris, suites: getWords('suites'), components: getWords('components'), ...key }];
}

function splitWords(text: string): readonly string[] {
  return text.split(/\s+/).filter((word) => word !== '');
}

/** Returns the URI as apt prints it in its messages: without credentials and without a trailing slash. Its query is masked. */
export function normalizeAptUri(uri: string): string {
  const authorityStart = uri.indexOf('//') + 2;
  // The last `@` is used, because a password may itself contain `@` or `/`.
  const credentialsEnd = uri.lastIndexOf('@');
  const hasCredentials = authorityStart > 1 && credentialsEnd > authorityStart && /^[^/]*[:@]/.test(uri.slice(authorityStart));
  const bare = hasCredentials ? uri.slice(0, authorityStart) + uri.slice(credentialsEnd + 1) : uri;
  return redactUrlQueries(bare.replace(':///', ':/').replace(/\/$/, ''));
}

/**
 * Translates a node's apt sources to the new release. The translation is a list of `sed` substitutions that contain nothing from the files.
 * Mirrors, options, passwords and comments therefore stay as they are, and are never part of a printed command.
 */
import type { RepositoryFacts } from '../../../model/cluster/node.ts';
import { isThirdPartyRepository } from '../../../model/packages/repository-origin.ts';
import { normalizeAptUri, parseAptSourceEntries, type AptSourceEntry, type AptSourceFile } from '../clients/release-upgrade/apt-sources.ts';
import { newRelease, oldRelease } from '../../../model/cluster/supported-upgrade.ts';

interface Substitution {
  /** A regular expression that means the same in JavaScript and in `sed -E`. */
  readonly pattern: string;
  readonly replacement: string;
}

export interface SourceEdit extends Substitution {
  readonly firstLine: number;
  readonly lastLine: number;
}

export interface ClassifiedSourceEntry extends AptSourceEntry {
  readonly path: string;
  /** True unless the repository is Debian's, Proxmox's or a mirror of one of them. */
  readonly isThirdParty: boolean;
}

export interface TranslatedSourceFile extends AptSourceFile {
  /** The edits that turn the node's file into `lines`. */
  readonly edits: readonly SourceEdit[];
  /** The entries that are enabled after the edits. */
  readonly entries: readonly ClassifiedSourceEntry[];
}

const renameSuite: Substitution = { pattern: `\\s${oldRelease.codename}`, replacement: ` ${newRelease.codename}` };
const commentOut: Substitution = { pattern: '^', replacement: '# ' };

/** Backports are dropped first, while their suite still has its old name. */
const officialSubstitutions: readonly Substitution[] = [
  { pattern: '\\s[a-z]+-backports(-sloppy)?', replacement: '' },
  renameSuite,
  { pattern: '\\s(old)?stable', replacement: ` ${newRelease.codename}` },
  { pattern: '\\spvetest', replacement: ' pve-test' },
  { pattern: '\\spbstest', replacement: ' pbs-test' },
  { pattern: 'ceph-(quincy|reef)', replacement: `ceph-${newRelease.cephName}` },
];

/**
 * Translates all source files of a node.
 *
 * @param known The repositories as apt reports them. Their origin tells a mirror from a third party.
 * @param unavailableUris The third-party repositories that do not offer the new release. Their entries are disabled.
 */
export function translateSources(
  files: readonly AptSourceFile[],
  known: readonly RepositoryFacts[],
  unavailableUris: readonly string[] = [],
): readonly TranslatedSourceFile[] {
  return files.map((file) => {
    const lines = [...file.lines];
    const edits: SourceEdit[] = [];
    const originals = parseAptSourceEntries(file).map((entry) => ({ ...entry, isThirdParty: isThirdPartyEntry(entry, known) }));
    for (const entry of originals)
      for (const substitution of chooseSubstitutions(entry, unavailableUris)) edits.push(...applySubstitution(lines, entry, substitution));
    // Edits never add or remove a line, so an entry can be recognised by its position.
    const thirdPartyLines = new Set(originals.flatMap(({ firstLine, isThirdParty }) => (isThirdParty ? [firstLine] : [])));
    const { path } = file;
    const entries = parseAptSourceEntries({ path, lines }).map((entry) => ({
      ...entry,
      path,
      isThirdParty: thirdPartyLines.has(entry.firstLine),
    }));
    return { path, lines, edits, entries };
  });
}

function chooseSubstitutions(
  { isThirdParty, uris, suites }: Omit<ClassifiedSourceEntry, 'path'>,
  unavailableUris: readonly string[],
): readonly Substitution[] {
  if (!isThirdParty) return suites.every((suite) => suite.includes('-backports')) ? [commentOut] : officialSubstitutions;
  if (!suites.includes(oldRelease.codename)) return [];
  return uris.some((uri) => unavailableUris.includes(uri)) ? [commentOut] : [renameSuite];
}

/** Changes the entry's lines in place, and returns an edit for the range of lines that have changed. */
function applySubstitution(lines: string[], entry: AptSourceEntry, substitution: Substitution): readonly SourceEdit[] {
  const expression = new RegExp(substitution.pattern, 'g');
  const changed: number[] = [];
  for (let number = entry.firstLine; number <= entry.lastLine; number++) {
    const line = lines[number - 1] ?? '';
    lines[number - 1] = line.replace(expression, substitution.replacement);
    if (lines[number - 1] !== line) changed.push(number);
  }
  const [firstLine] = changed;
  return firstLine === undefined ? [] : [{ ...substitution, firstLine, lastLine: changed.at(-1) ?? firstLine }];
}

function isThirdPartyEntry({ uris, suites, components }: AptSourceEntry, known: readonly RepositoryFacts[]): boolean {
  return uris.every((uri) => {
    const rows = known.filter((row) => normalizeAptUri(row.uri) === uri);
    const fetched = rows.filter((row) => row.trusted !== undefined);
    const exact = fetched.filter((row) => suites.includes(row.suite));
    // apt knows no origin for a source that it has not fetched, such as a `deb-src` entry. Its URI and component decide in that case.
    const candidates = [exact, fetched].find(({ length }) => length > 0) ?? [{ uri, suite: '', component: components[0] ?? '' }];
    return candidates.every(isThirdPartyRepository);
  });
}

/** Returns whether the node's files already name the new release and need no further edit. */
export function areSourcesSwitched(files: readonly TranslatedSourceFile[]): boolean {
  const hasNewSuite = files.some(({ entries }) =>
    entries.some(({ isThirdParty, suites }) => !isThirdParty && suites.includes(newRelease.codename)),
  );
  return hasNewSuite && files.every(({ edits }) => edits.length === 0);
}

/** Formats an edit as an expression for `sed -E`. */
export function formatSedExpression({ firstLine, lastLine, pattern, replacement }: SourceEdit): string {
  return `${firstLine}${lastLine === firstLine ? '' : `,${lastLine}`}s/${pattern}/${replacement}/g`;
}

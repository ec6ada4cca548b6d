/** `apt-get -s dist-upgrade`: what an upgrade would do now. */
import { isPackageChange, isPackageName } from '../model/foreign.ts';
import { bareName, type PackageChange, type PackageSet } from '../model/packages.ts';
import { withoutSecrets } from '../model/redact.ts';
import { installWords, unphased } from './apt.ts';
import type { Answer, Argv, Command } from '../ports/shell.ts';
import { CommandFailed, reads, noOption, deadlines } from './at.ts';
import { answerQuery, partsOf, textQuery, unparsable, type Query, type Source } from './query.ts';

/** Needs no lock. */
export const simulationQuery: Query<PackageSet> = wayQuery(
  reads(deadlines.aptSimulate, 'apt-get', '-s', ...unphased, 'dist-upgrade'),
  parseSimulation,
);

/** @param chosen `name=version`: only these packages */
export function chosenSimulationQuery(chosen: readonly string[]): Query<PackageSet> {
  return wayQuery(reads(deadlines.aptSimulate, 'apt-get', '-s', ...unphased, ...installWords(chosen)), (text, source) => ({
    ...parseSimulation(text, source),
    chosen,
  }));
}

/** apt found no way to install everything. It prints the conflicts on stdout, and on stderr only that there are some. */
class NoWay extends CommandFailed {
  constructor(host: string, argv: Argv, answer: Answer, conflicts: readonly string[]) {
    super(host, argv, answer);
    const more = conflicts.length > mostConflicts ? `; and ${conflicts.length - mostConflicts} more` : '';
    this.message = `apt finds no way: ${withoutSecrets(conflicts.slice(0, mostConflicts).join('; '))}${more} (${host}: ${argv.join(' ')})`;
  }
}

const mostConflicts = 5;

function wayQuery(command: Command, parse: (text: string, source: Source) => PackageSet): Query<PackageSet> {
  return answerQuery(command, (answer, source, fail) => {
    if (answer.exitCode === 0) return parse(answer.stdout, source);
    const conflicts = conflictsIn(answer.stdout);
    throw conflicts.length === 0 ? fail() : new NoWay(source.host, command.argv, answer, conflicts);
  });
}

/**
 * One entry a package, such as `pve-firmware : Conflicts: firmware-linux-free but 20240610-1 is to be installed`. Further dependencies that are not
 * met follow on lines of their own. Source: apt 2.6 and 3.0, ShowBroken in apt-private/private-output.cc.
 */
function conflictsIn(text: string): readonly string[] {
  const lines = text.split('\n');
  const start = lines.findIndex((line) => /^(The following packages have unmet dependencies|Unsatisfied dependencies):$/.test(line));
  const below = start === -1 ? [] : lines.slice(start + 1);
  const end = below.findIndex((line) => !line.startsWith(' '));
  const conflicts: string[][] = [];
  for (const line of below.slice(0, end === -1 ? undefined : end)) {
    const parts = conflicts.at(-1);
    if (line.includes(' : ') || parts === undefined) conflicts.push([line.trim()]);
    else parts.push(`${parts.at(-1)?.endsWith(' or') === true ? '' : ','} ${line.trim()}`);
  }
  return conflicts.map((parts) => parts.join(''));
}

/** Packages that were installed as dependencies and are no longer needed. @param kept these and what they need count as needed */
export function unusedQuery(kept: readonly string[] = []): Query<PackageSet> {
  const options = kept.flatMap((name) => ['-o', `APT::NeverAutoRemove::=^${bareName(name).replaceAll(/[.+]/g, '\\$&')}$`]);
  return textQuery(reads(deadlines.aptSimulate, 'apt-get', '-s', ...options, 'autoremove'), parseSimulation);
}

export function removalQuery(names: readonly string[]): Query<PackageSet> {
  return textQuery(reads(deadlines.aptSimulate, 'apt-get', '-s', 'remove', ...names.map(noOption)), parseSimulation);
}

/** How many bytes an upgrade has to download; archives in the cache are left out. Needs no lock. Source: `man apt-get` (--print-uris), seen with apt 2.6. */
export const fetchBytesQuery: Query<number> = textQuery(
  reads(deadlines.aptSimulate, 'apt-get', '--print-uris', ...unphased, 'dist-upgrade'),
  parseUris,
);

/** @param chosen `name=version`: only these packages */
export function chosenFetchBytesQuery(chosen: readonly string[]): Query<number> {
  return textQuery(reads(deadlines.aptSimulate, 'apt-get', '--print-uris', ...unphased, ...installWords(chosen)), parseUris);
}

/** `'ADDRESS' FILE BYTES HASH`, a line an archive. Their sum is compared with apt's own, which is rounded. */
function parseUris(text: string, source: Source): number {
  summary(text, source);
  const sizes = text
    .split('\n')
    // Archives in a `file:` repository are used where they are, and apt does not count them as fetched.
    .filter((line) => line.startsWith("'") && !line.startsWith("'file:"))
    .map((line) => {
      const bytes = /^'[^']+' \S+ (\d+)( |$)/.exec(line)?.[1];
      if (bytes === undefined) throw unparsable(source, 'an archive', line);
      return Number(bytes);
    });
  const sum = sizes.reduce((all, bytes) => all + bytes, 0);
  const [, number, unit] = /^Need to get ([\d.,]+) ([kMGT]?)B/m.exec(text) ?? [];
  if (number === undefined && sizes.length === 0) return 0;
  const said = Number(number?.replaceAll(',', '')) * 1000 ** ' kMGT'.indexOf(unit === '' ? ' ' : (unit ?? ''));
  if (!(Math.abs(said - sum) <= said * 0.06))
    throw unparsable(source, 'the sizes of the archives', `${sum} bytes, but its summary says ${number ?? 'nothing'} ${unit ?? ''}B`);
  return sum;
}

/** Compares the lines with apt's summary, so that a truncated text is not taken for a smaller set. @throws Unparsable */
export function parseSimulation(text: string, source: Source): PackageSet {
  const lines = text.split('\n');
  const changes = lines.flatMap((line) => (line.startsWith('Inst ') ? [change(line, source)] : []));
  const removals = lines.flatMap((line) => /^(?:Remv|Purg) (\S+)/.exec(line)?.[1] ?? []);
  const counts = summary(text, source);
  if (counts.changes !== changes.length)
    throw unparsable(source, 'Inst lines', `${changes.length}, but its summary says ${counts.changes}`);
  if (counts.removals !== removals.length)
    throw unparsable(source, 'Remv lines', `${removals.length}, but its summary says ${counts.removals}`);
  const phased = indentedAfter(lines, /deferred due to phasing:$/);
  const keptBack = [...indentedAfter(lines, /kept back:$/), ...phased];
  const odd = [...removals, ...keptBack].find((name) => !isPackageName(name));
  if (odd !== undefined) throw unparsable(source, 'the name of a package', odd);
  return { changes, removals, keptBack, ...(phased.length === 0 ? {} : { phased }) };
}

/** `Inst name [old] (new origin, origin [arch]) [what is unsettled meanwhile]`; the old version is missing for a new package. */
function change(line: string, source: Source): PackageChange {
  const [name, from, to, origin] = partsOf(
    line,
    /^Inst (\S+) (?:\[([^\]]*)\] )?\(([^\s[]+)(?:\s([^[]*))?\[[^\]]*\]\)/,
    'an Inst line',
    source,
  );
  const found = { name, ...(from === '' ? {} : { from }), to, origin: origin.trim() };
  if (!isPackageChange(found)) throw unparsable(source, 'the name and versions of a package', line);
  return found;
}

function summary(text: string, source: Source): { readonly changes: number; readonly removals: number } {
  const line = text.split('\n').find((one) => / to remove and \d+ not upgraded\.$/.test(one) && /\d upgraded, /.test(one));
  if (line === undefined) throw unparsable(source, 'the summary line', text.slice(-200));
  const count = (what: string) => Number(new RegExp(`(?<!\\d)(\\d+) ${what}`).exec(line)?.[1] ?? 0);
  return {
    changes: count('upgraded,') + count('newly installed') + count('reinstalled') + count('downgraded'),
    removals: count('to remove'),
  };
}

function indentedAfter(lines: readonly string[], heading: RegExp): readonly string[] {
  const start = lines.findIndex((line) => heading.test(line));
  if (start === -1) return [];
  const below = lines.slice(start + 1);
  const end = below.findIndex((line) => !line.startsWith('  '));
  return below.slice(0, end === -1 ? undefined : end).flatMap((line) => line.trim().split(/\s+/));
}

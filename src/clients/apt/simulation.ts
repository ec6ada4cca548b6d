/** `apt-get -s dist-upgrade`: what an upgrade would do now. */
import { isValidPackageChange, isValidPackageName } from '../../model/text/untrusted-text.ts';
import { stripArchitecture, type PackageChange, type PackageSet } from '../../model/packages/package-set.ts';
import { redactLikelySecrets } from '../../model/text/redact.ts';
import { buildOnlyUpgradeArgs, skipPhasedUpdatesOptions } from './apt-get.ts';
import type { CommandResult, Argv, ShellCommand } from '../../ports/shell.ts';
import { CommandFailedError, readOnlyCommand, assertNotOption, commandTimeoutsMs } from '../core/command.ts';
import { rawQuery, matchOrThrow, textQuery, unparsableOutput, type Query, type OutputOrigin } from '../core/query.ts';

/** Needs no lock. */
export const upgradeSimulationQuery: Query<PackageSet> = dependencyResolutionQuery(
  readOnlyCommand(commandTimeoutsMs.aptSimulate, 'apt-get', '-s', ...skipPhasedUpdatesOptions, 'dist-upgrade'),
  parseAptSimulation,
);

/** @param chosen `name=version`: only these packages */
export function partialUpgradeSimulationQuery(chosen: readonly string[]): Query<PackageSet> {
  return dependencyResolutionQuery(
    readOnlyCommand(commandTimeoutsMs.aptSimulate, 'apt-get', '-s', ...skipPhasedUpdatesOptions, ...buildOnlyUpgradeArgs(chosen)),
    (text, source) => ({
      ...parseAptSimulation(text, source),
      chosen,
    }),
  );
}

/** apt found no way to install everything. It prints the conflicts on stdout, and on stderr only that there are some. */
class UnmetDependenciesError extends CommandFailedError {
  constructor(host: string, argv: Argv, answer: CommandResult, conflicts: readonly string[]) {
    super(host, argv, answer);
    const more = conflicts.length > maxConflicts ? `; and ${conflicts.length - maxConflicts} more` : '';
    this.message = `apt finds no way: ${redactLikelySecrets(conflicts.slice(0, maxConflicts).join('; '))}${more} (${host}: ${argv.join(' ')})`;
  }
}

const maxConflicts = 5;

function dependencyResolutionQuery(command: ShellCommand, parse: (text: string, source: OutputOrigin) => PackageSet): Query<PackageSet> {
  return rawQuery(command, (answer, source, fail) => {
    if (answer.exitCode === 0) return parse(answer.stdout, source);
    const conflicts = parseConflicts(answer.stdout);
    throw conflicts.length === 0 ? fail() : new UnmetDependenciesError(source.host, command.argv, answer, conflicts);
  });
}

/**
 * One entry a package, such as `pve-firmware : Conflicts: firmware-linux-free but 20240610-1 is to be installed`. Further dependencies that are not
 * met follow on lines of their own. Source: apt 2.6 and 3.0, ShowBroken in apt-private/private-output.cc.
 */
function parseConflicts(text: string): readonly string[] {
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
export function unusedPackagesQuery(kept: readonly string[] = []): Query<PackageSet> {
  const options = kept.flatMap((name) => ['-o', `APT::NeverAutoRemove::=^${stripArchitecture(name).replaceAll(/[.+]/g, '\\$&')}$`]);
  return textQuery(readOnlyCommand(commandTimeoutsMs.aptSimulate, 'apt-get', '-s', ...options, 'autoremove'), parseAptSimulation);
}

export function removalSimulationQuery(names: readonly string[]): Query<PackageSet> {
  return textQuery(
    readOnlyCommand(commandTimeoutsMs.aptSimulate, 'apt-get', '-s', 'remove', ...names.map(assertNotOption)),
    parseAptSimulation,
  );
}

/** How many bytes an upgrade has to download; archives in the cache are left out. Needs no lock. Source: `man apt-get` (--print-uris), seen with apt 2.6. */
export const downloadSizeQuery: Query<number> = textQuery(
  readOnlyCommand(commandTimeoutsMs.aptSimulate, 'apt-get', '--print-uris', ...skipPhasedUpdatesOptions, 'dist-upgrade'),
  parseDownloadSize,
);

/** @param chosen `name=version`: only these packages */
export function partialDownloadSizeQuery(chosen: readonly string[]): Query<number> {
  return textQuery(
    readOnlyCommand(commandTimeoutsMs.aptSimulate, 'apt-get', '--print-uris', ...skipPhasedUpdatesOptions, ...buildOnlyUpgradeArgs(chosen)),
    parseDownloadSize,
  );
}

/** `'ADDRESS' FILE BYTES HASH`, a line an archive. Their sum is compared with apt's own, which is rounded. */
function parseDownloadSize(text: string, source: OutputOrigin): number {
  parseSummary(text, source);
  const sizes = text
    .split('\n')
    // Archives in a `file:` repository are used where they are, and apt does not count them as fetched.
    .filter((line) => line.startsWith("'") && !line.startsWith("'file:"))
    .map((line) => {
      const bytes = /^'[^']+' \S+ (\d+)( |$)/.exec(line)?.[1];
      if (bytes === undefined) throw unparsableOutput(source, 'an archive', line);
      return Number(bytes);
    });
  const sum = sizes.reduce((all, bytes) => all + bytes, 0);
  const [, number, unit] = /^Need to get ([\d.,]+) ([kMGT]?)B/m.exec(text) ?? [];
  if (number === undefined && sizes.length === 0) return 0;
  const said = Number(number?.replaceAll(',', '')) * 1000 ** ' kMGT'.indexOf(unit === '' ? ' ' : (unit ?? ''));
  if (!(Math.abs(said - sum) <= said * 0.06))
    throw unparsableOutput(source, 'the sizes of the archives', `${sum} bytes, but its summary says ${number ?? 'nothing'} ${unit ?? ''}B`);
  return sum;
}

/** Compares the lines with apt's summary, so that a truncated text is not taken for a smaller set. @throws UnparsableOutputError */
export function parseAptSimulation(text: string, source: OutputOrigin): PackageSet {
  const lines = text.split('\n');
  const changes = lines.flatMap((line) => (line.startsWith('Inst ') ? [parseInstLine(line, source)] : []));
  const removals = lines.flatMap((line) => /^(?:Remv|Purg) (\S+)/.exec(line)?.[1] ?? []);
  const counts = parseSummary(text, source);
  if (counts.changes !== changes.length)
    throw unparsableOutput(source, 'Inst lines', `${changes.length}, but its summary says ${counts.changes}`);
  if (counts.removals !== removals.length)
    throw unparsableOutput(source, 'Remv lines', `${removals.length}, but its summary says ${counts.removals}`);
  const phased = listPackagesAfter(lines, /deferred due to phasing:$/);
  const keptBack = [...listPackagesAfter(lines, /kept back:$/), ...phased];
  const odd = [...removals, ...keptBack].find((name) => !isValidPackageName(name));
  if (odd !== undefined) throw unparsableOutput(source, 'the name of a package', odd);
  return { changes, removals, keptBack, ...(phased.length === 0 ? {} : { phased }) };
}

/** `Inst name [old] (new origin, origin [arch]) [what is unsettled meanwhile]`; the old version is missing for a new package. */
function parseInstLine(line: string, source: OutputOrigin): PackageChange {
  const [name, from, to, origin] = matchOrThrow(
    line,
    /^Inst (\S+) (?:\[([^\]]*)\] )?\(([^\s[]+)(?:\s([^[]*))?\[[^\]]*\]\)/,
    'an Inst line',
    source,
  );
  const found = { name, ...(from === '' ? {} : { from }), to, origin: origin.trim() };
  if (!isValidPackageChange(found)) throw unparsableOutput(source, 'the name and versions of a package', line);
  return found;
}

function parseSummary(text: string, source: OutputOrigin): { readonly changes: number; readonly removals: number } {
  const line = text.split('\n').find((one) => / to remove and \d+ not upgraded\.$/.test(one) && /\d upgraded, /.test(one));
  if (line === undefined) throw unparsableOutput(source, 'the summary line', text.slice(-200));
  const count = (what: string) => Number(new RegExp(`(?<!\\d)(\\d+) ${what}`).exec(line)?.[1] ?? 0);
  return {
    changes: count('upgraded,') + count('newly installed') + count('reinstalled') + count('downgraded'),
    removals: count('to remove'),
  };
}

function listPackagesAfter(lines: readonly string[], heading: RegExp): readonly string[] {
  const start = lines.findIndex((line) => heading.test(line));
  if (start === -1) return [];
  const below = lines.slice(start + 1);
  const end = below.findIndex((line) => !line.startsWith('  '));
  return below.slice(0, end === -1 ? undefined : end).flatMap((line) => line.trim().split(/\s+/));
}

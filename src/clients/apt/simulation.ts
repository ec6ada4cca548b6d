/** Simulates apt-get operations to find out what they would change. */
import { isValidPackageChange, isValidPackageName } from '../../model/text/untrusted-text.ts';
import { stripArchitecture, type PackageChange, type PackageSet, type WithheldVersion } from '../../model/packages/package-set.ts';
import { redactLikelySecrets } from '../../model/secrets/redact.ts';
import { buildAptDowngradeArgs, buildAptOnlyUpgradeArgs, skipPhasedUpdatesOptions } from './apt-get.ts';
import type { CommandResult, Argv, ShellCommand } from '../../ports/shell.ts';
import { CommandFailedError, readOnlyCommand, assertNotCliOption, commandTimeoutsMs } from '../core/command.ts';
import {
  rawQuery,
  matchOutputOrThrow,
  textQuery,
  createUnparsableOutputError,
  type Query,
  type CommandOutputOrigin,
} from '../core/query.ts';
import { withAptPins } from './pins.ts';

/** Lists what `apt-get dist-upgrade` would change. The simulation does not take apt's lock, so it can run at any time. */
export const upgradeSimulationQuery: Query<PackageSet> = dependencyResolutionQuery(
  readOnlyCommand(commandTimeoutsMs.aptSimulate, 'apt-get', '-s', ...skipPhasedUpdatesOptions, 'dist-upgrade'),
  parseAptSimulation,
);

/** Checks whether the simulation fails because an installed package has unmet dependencies. Source: seen with apt 2.6 and 3.0. */
export const hasBrokenDependenciesQuery: Query<boolean> = rawQuery(
  upgradeSimulationQuery.command,
  ({ exitCode, stderr }, _source, fail) => {
    if (exitCode === 0) return false;
    if (!stderr.includes('--fix-broken install')) throw fail();
    return true;
  },
);

/**
 * Lists what an upgrade would change if these versions did not exist.
 *
 * @param operation `upgrade` leaves out everything that needs a removal.
 */
export function pinnedUpgradeSimulationQuery(operation: 'dist-upgrade' | 'upgrade', pins: readonly WithheldVersion[]): Query<PackageSet> {
  const options = operation === 'upgrade' ? ['--with-new-pkgs'] : [];
  return dependencyResolutionQuery(pinnedAptCommand(pins, '-s', ...options, ...skipPhasedUpdatesOptions, operation), parseAptSimulation);
}

function pinnedAptCommand(pins: readonly WithheldVersion[] | undefined, ...args: readonly string[]): ShellCommand {
  return readOnlyCommand(commandTimeoutsMs.aptSimulate, ...withAptPins(['apt-get', ...args], pins));
}

/**
 * Lists what upgrading only some packages would change.
 *
 * @param chosen The packages to upgrade, as `name=version`.
 */
export function partialUpgradeSimulationQuery(chosen: readonly string[], pins?: readonly WithheldVersion[]): Query<PackageSet> {
  return dependencyResolutionQuery(
    pinnedAptCommand(pins, '-s', ...skipPhasedUpdatesOptions, ...buildAptOnlyUpgradeArgs(chosen)),
    (text, source) => ({
      ...parseAptSimulation(text, source),
      chosen,
    }),
  );
}

/**
 * Lists what returning to older versions would change.
 *
 * @param chosen The versions, as `name=version`.
 */
export function downgradeSimulationQuery(chosen: readonly string[]): Query<PackageSet> {
  return dependencyResolutionQuery(
    readOnlyCommand(commandTimeoutsMs.aptSimulate, 'apt-get', '-s', ...skipPhasedUpdatesOptions, ...buildAptDowngradeArgs(chosen)),
    (text, source) => ({ ...parseAptSimulation(text, source), chosen, isDowngrade: true }),
  );
}

/**
 * Thrown if apt cannot satisfy all dependencies. The message lists the conflicts from apt's stdout, because its stderr gives no details.
 */
export class UnmetDependenciesError extends CommandFailedError {
  constructor(
    host: string,
    argv: Argv,
    result: CommandResult,
    readonly conflicts: readonly string[],
  ) {
    super(host, argv, result);
    const more = conflicts.length > maxConflicts ? `; and ${conflicts.length - maxConflicts} more` : '';
    this.message = `${host}: apt cannot resolve the dependencies: ${redactLikelySecrets(conflicts.slice(0, maxConflicts).join('; '))}${more}`;
  }
}

const maxConflicts = 5;

function dependencyResolutionQuery(
  command: ShellCommand,
  parse: (text: string, source: CommandOutputOrigin) => PackageSet,
): Query<PackageSet> {
  return rawQuery(command, (result, source, fail) => {
    if (result.exitCode === 0) return parse(result.stdout, source);
    const conflicts = parseConflicts(result.stdout);
    throw conflicts.length === 0 ? fail() : new UnmetDependenciesError(source.host, command.argv, result, conflicts);
  });
}

/**
 * Returns one entry per package, such as `pve-firmware : Conflicts: firmware-linux-free but 20240610-1 is to be installed`. apt prints
 * further unmet dependencies on continuation lines. Source: apt 2.6 and 3.0, ShowBroken in apt-private/private-output.cc.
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

/**
 * Lists packages that were installed as dependencies and are no longer needed.
 *
 * @param kept These packages and their dependencies are never listed.
 */
export function unusedPackagesQuery(kept: readonly string[] = []): Query<PackageSet> {
  const options = kept.flatMap((name) => ['-o', `APT::NeverAutoRemove::=^${stripArchitecture(name).replaceAll(/[.+]/g, '\\$&')}$`]);
  return textQuery(readOnlyCommand(commandTimeoutsMs.aptSimulate, 'apt-get', '-s', ...options, 'autoremove'), parseAptSimulation);
}

export function removalSimulationQuery(names: readonly string[]): Query<PackageSet> {
  return textQuery(
    readOnlyCommand(commandTimeoutsMs.aptSimulate, 'apt-get', '-s', 'remove', ...names.map(assertNotCliOption)),
    parseAptSimulation,
  );
}

/**
 * Returns how many bytes an upgrade has to download, excluding cached archives. It does not take apt's lock. Source: `man apt-get`
 * (--print-uris), seen with apt 2.6.
 */
export function upgradeDownloadSizeQuery({ chosen, pins }: Pick<PackageSet, 'chosen' | 'pins'>): Query<number> {
  const operation = chosen === undefined ? ['dist-upgrade'] : buildAptOnlyUpgradeArgs(chosen);
  return textQuery(pinnedAptCommand(pins, '--print-uris', ...skipPhasedUpdatesOptions, ...operation), parseDownloadSize);
}

/** Like `upgradeDownloadSizeQuery`, but also returns the size of all archives, which apt prints behind a slash if some are cached. */
export function upgradeArchiveSizesQuery(
  set: Pick<PackageSet, 'chosen' | 'pins'>,
): Query<{ readonly missingBytes: number; readonly totalBytes: number }> {
  return textQuery(upgradeDownloadSizeQuery(set).command, (text, source) => {
    const missingBytes = parseDownloadSize(text, source);
    const [, number, unit] = /^Need to get [\d.,]+ [kMGT]?B\/([\d.,]+) ([kMGT]?)B/m.exec(text) ?? [];
    const totalBytes = number === undefined ? missingBytes : parseAptSize(number, unit);
    if (!Number.isFinite(totalBytes)) throw createUnparsableOutputError(source, 'the size of all archives', number);
    return { missingBytes, totalBytes };
  });
}

function parseAptSize(number: string | undefined, unit: string | undefined): number {
  return Number(number?.replaceAll(',', '')) * 1000 ** ' kMGT'.indexOf(unit === '' ? ' ' : (unit ?? ''));
}

/**
 * Adds up the sizes in the output of `apt-get --print-uris`, which has one `'URL' FILE BYTES HASH` line per archive. The sum is checked
 * against the rounded total that apt prints.
 */
function parseDownloadSize(text: string, source: CommandOutputOrigin): number {
  parseSummary(text, source);
  const sizes = text
    .split('\n')
    // Archives in a local `file:` repository are skipped, because apt does not download them or count them in its total.
    .filter((line) => line.startsWith("'") && !line.startsWith("'file:"))
    .map((line) => {
      const bytes = /^'[^']+' \S+ (\d+)( |$)/.exec(line)?.[1];
      if (bytes === undefined) throw createUnparsableOutputError(source, 'an archive', line);
      return Number(bytes);
    });
  const sum = sizes.reduce((all, bytes) => all + bytes, 0);
  const [, number, unit] = /^Need to get ([\d.,]+) ([kMGT]?)B/m.exec(text) ?? [];
  if (number === undefined && sizes.length === 0) return 0;
  const reportedBytes = parseAptSize(number, unit);
  if (!(Math.abs(reportedBytes - sum) <= reportedBytes * 0.06))
    throw createUnparsableOutputError(
      source,
      'the sizes of the archives',
      `${sum} bytes, but its summary says ${number ?? 'nothing'} ${unit ?? ''}B`,
    );
  return sum;
}

/**
 * Parses the output of `apt-get -s`. The listed packages are compared with the counts in apt's summary line, so that truncated output is
 * not mistaken for a smaller upgrade.
 *
 * @throws UnparsableOutputError if the list and the summary disagree.
 */
export function parseAptSimulation(text: string, source: CommandOutputOrigin): PackageSet {
  const lines = text.split('\n');
  const changes = lines.flatMap((line) => (line.startsWith('Inst ') ? [parseInstLine(line, source)] : []));
  const removals = lines.flatMap((line) => /^(?:Remv|Purg) (\S+)/.exec(line)?.[1] ?? []);
  const counts = parseSummary(text, source);
  if (counts.changes !== changes.length)
    throw createUnparsableOutputError(source, 'Inst lines', `${changes.length}, but its summary says ${counts.changes}`);
  if (counts.removals !== removals.length)
    throw createUnparsableOutputError(source, 'Remv lines', `${removals.length}, but its summary says ${counts.removals}`);
  const phased = listPackagesAfter(lines, /deferred due to phasing:$/);
  const keptBack = [...listPackagesAfter(lines, /kept back:$/), ...phased];
  const invalid = [...removals, ...keptBack].find((name) => !isValidPackageName(name));
  if (invalid !== undefined) throw createUnparsableOutputError(source, 'a package name', invalid);
  return { changes, removals, keptBack, ...(phased.length === 0 ? {} : { phased }) };
}

/**
 * The format is `Inst name [old] (new origin, origin [arch]) [temporarily broken packages]`. A new package has no old version. An origin
 * contains the repository's label, which may have brackets too.
 */
function parseInstLine(line: string, source: CommandOutputOrigin): PackageChange {
  const [name, from, to, origin] = matchOutputOrThrow(
    line,
    /^Inst (\S+) (?:\[([^\]]*)\] )?\(([^\s[]+)(?:\s(.*))?\[[^[\]]*\]\)/,
    'an Inst line',
    source,
  );
  const change = { name, ...(from === '' ? {} : { from }), to, origin: origin.trim() };
  if (!isValidPackageChange(change)) throw createUnparsableOutputError(source, "a package's name and versions", line);
  return change;
}

function parseSummary(text: string, source: CommandOutputOrigin): { readonly changes: number; readonly removals: number } {
  const line = text
    .split('\n')
    .find((candidate) => / to remove and \d+ not upgraded\.$/.test(candidate) && /\d upgraded, /.test(candidate));
  if (line === undefined) throw createUnparsableOutputError(source, 'the summary line', text.slice(-200));
  const count = (label: string) => Number(new RegExp(`(?<!\\d)(\\d+) ${label}`).exec(line)?.[1] ?? 0);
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

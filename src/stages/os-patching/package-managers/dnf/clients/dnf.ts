/**
 * Asks dnf's solver what an upgrade would do, and builds the command that does it. Both have the same arguments, so version locks,
 * excludes, priorities and module streams apply to both. `repoquery` and `check-update` solve nothing, and a version that is named on the
 * command line overrides priorities. The parser is based on recorded output from dnf 4.14 and 5.4.
 */
import { assertNotCliOption, commandTimeoutsMs, readOnlyCommand } from '../../../../../clients/core/command.ts';
import {
  createUnparsableOutputError,
  matchOutputOrThrow,
  nonEmptyLines,
  rawQuery,
  type CommandOutputOrigin,
  type Query,
} from '../../../../../clients/core/query.ts';
import type { PackageChange } from '../../../../../model/packages/package-set.ts';
import { isValidPackageChange } from '../../../../../model/text/untrusted-text.ts';
import type { Argv } from '../../../../../ports/shell.ts';
import type { UpgradeRequest } from '../../upgrade-request.ts';

export interface DnfPackage extends Pick<PackageChange, 'name' | 'to' | 'origin'> {
  /** True for a new package that only comes because another one needs or recommends it. */
  readonly isDependency: boolean;
}

/** Removals are left out, because `dnf upgrade` removes only what it replaces: an obsolete package, or the oldest kernel. */
export interface DnfTransaction {
  /** A package that is installed for several architectures appears once. */
  readonly incoming: readonly DnfPackage[];
  /** The packages whose update cannot be installed. */
  readonly skipped: readonly string[];
}

/** Without this option, dnf 4 waits for a lock forever, and does not say who holds it. */
const exitOnLock = '--setopt=exit_on_lock=1';

export function dnfRefreshArgv(): Argv {
  return ['dnf', '-q', exitOnLock, 'makecache', '--refresh'];
}

export function dnfUpgradeArgv(request: UpgradeRequest): Argv {
  return ['dnf', '-y', exitOnLock, ...buildUpgradeArguments(request)];
}

export function dnfUpgradeSimulationQuery(request: UpgradeRequest): Query<DnfTransaction> {
  return buildSimulationQuery(buildUpgradeArguments(request));
}

/** Reads the size of an upgrade's packages from the summary of its simulation. dnf 4 prints `Total size` only if some need no download. */
export function dnfArchiveSizeQuery(request: UpgradeRequest): Query<number> {
  const simulation = dnfUpgradeSimulationQuery(request);
  return rawQuery(simulation.command, (result, source) => {
    if (simulation.parse(result, source.host).incoming.length === 0) return 0;
    const pattern = /^Total (?:size:|download size:|size of inbound packages is) (\d{1,15}(?:\.\d{1,6})?) ?([kKMGT]?)/m;
    const [number, unit] = matchOutputOrThrow(`${result.stdout}\n${result.stderr}`, pattern, 'the size of the packages', source);
    return Math.round(Number(number) * 1024 ** (unit === '' ? 0 : 1 + 'KMGT'.indexOf(unit.toUpperCase())));
  });
}

/** Lists the updates that fix a security advisory, with what they need. */
export const dnfSecuritySimulationQuery: Query<DnfTransaction> = buildSimulationQuery(['--nobest', 'upgrade', '--security']);

/** Without `--nobest`, dnf may refuse the whole upgrade if one update needs an ignored package. */
function buildUpgradeArguments({ ignored = [], chosen = [], mayKeepBack = false }: UpgradeRequest): readonly string[] {
  return [
    ...(mayKeepBack || ignored.length > 0 ? ['--nobest'] : []),
    ...ignored.map((name) => `--exclude=${assertNotCliOption(name)}`),
    'upgrade',
    ...chosen.map(assertNotCliOption),
  ];
}

/** dnf 4 prints no table with `-q` or a lower `debuglevel`. `--assumeno` overrides `assumeyes` in dnf.conf, and makes dnf exit with 1. */
function buildSimulationQuery(upgradeArguments: readonly string[]): Query<DnfTransaction> {
  const options = ['--assumeno', '--setopt=debuglevel=2', '--setopt=color=never'];
  return rawQuery(
    readOnlyCommand(commandTimeoutsMs.aptSimulate, 'dnf', ...options, ...upgradeArguments),
    ({ exitCode, stdout, stderr }, source, fail) => {
      const wasDeclined = exitCode === 1 && /^Operation aborted/m.test(`${stdout}\n${stderr}`);
      if (exitCode !== 0 && !wasDeclined) throw fail();
      const isComplete = (wasDeclined ? /^Transaction Summary/m : /^Nothing to do/m).test(stdout);
      const sections = parseTable(stdout);
      const incoming = sections.flatMap((section) => listIncomingPackages(section, source));
      if (!isComplete || wasDeclined === (sections.length === 0 || sections.every(isSkipped)))
        throw createUnparsableOutputError(source, 'the transaction', stdout);
      return {
        incoming: [...new Map(incoming.map((one) => [`${one.name} ${one.to}`, one])).values()],
        skipped: [...new Set(sections.filter(isSkipped).flatMap(({ rows }) => rows.map((row) => parseRow(row, source).name)))],
      };
    },
  );
}

interface Section {
  readonly heading: string;
  readonly rows: string[];
}

function isSkipped({ heading }: Section): boolean {
  return heading.startsWith('Skipping ');
}

/** A row begins with one space. A line with more continues a row that was too wide, or names a package that the row replaces. */
function parseTable(stdout: string): readonly Section[] {
  const lines = nonEmptyLines(stdout);
  const start = lines.findIndex((line) => /^ ?Package( +Arch|\s*$)/.test(line));
  const sections: Section[] = [];
  for (const line of start < 0 ? [] : lines.slice(start + 1)) {
    if (/^(Transaction Summary|Nothing to do)/.test(line)) break;
    const rows = sections.at(-1)?.rows;
    if (/^ \S/.test(line)) rows?.push(line);
    else if (line.startsWith(' ')) rows?.push(`${rows.pop() ?? ''}${line}`);
    // dnf 4 gives advice in parentheses below some headings.
    else if (!/^[=(]/.test(line)) sections.push({ heading: line.trim(), rows: [] });
  }
  return sections;
}

function listIncomingPackages(section: Section, source: CommandOutputOrigin): readonly DnfPackage[] {
  const { heading, rows } = section;
  if (/^(Upgrading|Downgrading|Installing( (weak )?dependencies| group\/module packages)?):$/.test(heading))
    return rows.map((row) => ({ ...parseRow(row, source), isDependency: heading.endsWith('dependencies:') }));
  if (isSkipped(section) || /^(Removing|Reinstalling|Changing reason)\b|\b(modules?|groups)\b/i.test(heading)) return [];
  throw createUnparsableOutputError(source, 'a heading', heading);
}

/** dnf 4 leaves out the epoch 0, which rpm's list has. */
function parseRow(row: string, source: CommandOutputOrigin): Pick<DnfPackage, 'name' | 'to' | 'origin'> {
  const [name = '', , version = '', origin = '', size = ''] = row.trim().split(/\s+/, 5);
  const to = version.includes(':') ? version : `0:${version}`;
  if (!/^\d+:[^-]+-[^-]+$/.test(to) || !/^\d/.test(size) || !isValidPackageChange({ name, to }))
    throw createUnparsableOutputError(source, 'a package', row);
  return { name, to, origin };
}

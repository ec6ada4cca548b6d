/** This file boots a single node for the apt situations, and has the functions that start a run on it and verify the outcome. */
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { LabCluster } from '../../cluster/lab-cluster.ts';
import { installProxroll } from '../../operator/install.ts';
import { runAsOperator } from '../../operator/terminal.ts';
import { listProxmoxPackages } from '../../packages/proxmox-packages.ts';
import { waitForServiceEnd } from '../../operator/service.ts';
import { readProxrollStatus } from '../../operator/resume.ts';
import { readRunJournals } from '../../verification/journal.ts';
import { createVerdict } from '../../verification/verdict.ts';
import { attachSimulatedCluster } from '../../cluster/simulated-cluster.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import type { DebianPackage } from '../../packages/proxmox-packages.ts';
import type { Suite } from '../../suite.ts';
import type { ReportedStatus } from '../../operator/resume.ts';
import type { LabNode } from '../../cluster/lab-cluster.ts';
import type { Verdict } from '../../verification/verdict.ts';
import type { AptOutcomeRow } from './outcomes.ts';

export interface AptFixture {
  readonly cluster: LabCluster;
  readonly node: LabNode;
  readonly suite: Suite;
  /** The path of the proxroll package. */
  readonly deb: string;
  /** The outcomes observed so far, one row for each call of `verifyAptOutcome`. */
  readonly rows: AptOutcomeRow[];
}

/** Boots one node without guests. Nothing is drained and reboots are turned off, so each situation takes only seconds. */
export async function createAptFixture(labRun: LabRun, deb: string, suite: Suite): Promise<AptFixture> {
  const cluster = await LabCluster.make({ suite, nodes: 1, firmwareMs: 2_000 }, labRun);
  await cluster.start();
  await attachSimulatedCluster(cluster, {});
  await installProxroll(cluster, { deb });
  const fixture: AptFixture = { cluster, node: cluster.node('pve1'), suite, deb, rows: [] };
  await writeAptFixtureConfig(fixture, []);
  return fixture;
}

export async function writeAptFixtureConfig({ node }: AptFixture, lines: readonly string[]): Promise<void> {
  await writeFile(join(node.host.root, 'etc/proxroll/config.yaml'), ['reboot: never', ...lines, ''].join('\n'));
}

/**
 * Runs a shell command on the node and returns its stdout.
 *
 * @throws Error if the command fails.
 */
export function runOnAptNode({ cluster, node }: AptFixture, script: string): Promise<string> {
  return cluster.ssh.run(node.address, script, 120_000);
}

/** Publishes a new version of a package and returns that version. The node sees it after the next `apt-get update`. */
export async function publishPackageVersion(
  { cluster, suite }: AptFixture,
  name: string,
  round: number,
  overrides: Partial<DebianPackage> = {},
): Promise<string> {
  const known = listProxmoxPackages(suite, 'v2').find((each) => each.name === name) ?? { name, version: '1.0' };
  const version = `${known.version}+round${round}`;
  await cluster.repository.add([{ ...known, version, ...overrides }]);
  return version;
}

export interface AptRunResult {
  /** The package versions that were installed before the run. */
  readonly before: ReadonlyMap<string, string>;
  readonly status: ReportedStatus;
  /** Everything that proxroll logged during this start of the service. */
  readonly log: string;
  /** The run's folder, or `undefined` if no run was started. */
  readonly folder: string | undefined;
}

/** The installed package versions and the position in the system journal before a run starts. */
export interface AptBaseline {
  readonly before: ReadonlyMap<string, string>;
  readonly cursor: string;
}

export async function captureAptBaseline(fixture: AptFixture): Promise<AptBaseline> {
  const cursor = (await runOnAptNode(fixture, 'journalctl -n 1 --show-cursor --quiet --no-pager | sed -n "s/^-- cursor: //p"')).trim();
  return { before: await readInstalledVersions(fixture), cursor };
}

/**
 * Starts the service and waits until the run finishes or pauses.
 *
 * @param baseline Pass this if the service has already been started.
 */
export async function runServiceOnAptNode(
  fixture: AptFixture,
  start = 'systemctl start proxroll.service',
  baseline?: AptBaseline,
): Promise<AptRunResult> {
  const { cluster, node } = fixture;
  const { before, cursor } = baseline ?? (await captureAptBaseline(fixture));
  await runAsOperator(cluster, start);
  await waitForServiceEnd(cluster);
  const log = await runOnAptNode(fixture, `journalctl --after-cursor='${cursor}' -u proxroll --no-pager --output=cat`);
  const run = (await readRunJournals(node)).at(-1)?.run;
  const folder = run === undefined ? undefined : join(node.host.root, 'var/lib/proxroll/runs', run);
  return { before, status: await readProxrollStatus(cluster), log, folder };
}

/** Reads a file from the run's folder. Returns `-` if the file does not exist. */
export async function readRunLogFile({ folder }: AptRunResult, name: string): Promise<string> {
  if (folder === undefined || !(await readdir(folder)).includes(name)) return '-';
  return readFile(join(folder, name), 'utf8');
}

/** The outcome that an apt situation must have. */
export interface ExpectedAptOutcome {
  /** The expected phase of the run. `blocked` means that no run was started. */
  readonly phase: string;
  /** The expected pause code. */
  readonly code?: string;
  /** A pattern that must match a line of the log, or of `said` if that is set. */
  readonly says: RegExp;
  /** The output to search instead of the log. */
  readonly said?: string;
  /** The expected versions by package name. `-` means that the package is not installed. */
  readonly versions: Readonly<Record<string, string>>;
}

/** Verifies proxroll's message, its decision and the final package state, and adds a row to the table of outcomes. */
export async function verifyAptOutcome(
  fixture: AptFixture,
  situation: string,
  result: AptRunResult,
  wanted: ExpectedAptOutcome,
): Promise<readonly Verdict[]> {
  const { phase, paused } = result.status;
  const blocked = /^nothing was started/m.test(result.log);
  const decided = blocked ? 'blocked' : `${phase}${paused === undefined ? '' : ` ${paused.code}`}`;
  const asked = `${wanted.phase}${wanted.code === undefined ? '' : ` ${wanted.code}`}`;
  const finding = findNormalizedLine(wanted.said ?? result.log, wanted.says);
  const now = await readInstalledVersions(fixture);
  const audit = (await runOnAptNode(fixture, 'dpkg --audit')).trim();
  const wrong = Object.entries(wanted.versions).flatMap(([name, version]) =>
    (now.get(name) ?? '-') === version ? [] : [`${name} is ${now.get(name) ?? '-'}, not ${version}`],
  );
  fixture.rows.push({
    situation,
    finding: finding ?? 'nothing',
    decision: decided,
    end: describePackageChanges(result.before, now, audit),
  });
  const expectsBrokenPackages = wanted.code === 'upgrade.failed';
  const versions = Object.entries(wanted.versions).map((pair) => pair.join(' '));
  return [
    createVerdict(
      `${situation}: it is ${asked}`,
      decided === asked ? [] : [`${decided}: ${paused?.headline ?? ''}; ${paused?.evidence ?? ''}; ${result.log.slice(-600)}`],
    ),
    createVerdict(
      `${situation}: proxroll says ${wanted.says.source}`,
      finding === undefined ? [(wanted.said ?? result.log).slice(-1500)] : [],
    ),
    createVerdict(`${situation}: the installed versions are ${versions.join(', ') || 'unchanged'}`, wrong),
    expectsBrokenPackages
      ? createVerdict(`${situation}: dpkg --audit lists the half-installed packages`, audit === '' ? ['it says nothing'] : [])
      : createVerdict(`${situation}: dpkg --audit is clean`, audit === '' ? [] : [audit]),
  ];
}

/** Returns the version of every package that is fully or partly installed. */
async function readInstalledVersions(fixture: AptFixture): Promise<ReadonlyMap<string, string>> {
  const lines = (await runOnAptNode(fixture, "dpkg-query -W -f='${db:Status-Abbrev}\t${Package}\t${Version}\n'")).split('\n');
  return new Map(
    lines.flatMap((line): [string, string][] => {
      const [status, name, version] = line.split('\t');
      return status === undefined || name === undefined || version === undefined || /^.[nc]/.test(status) ? [] : [[name, version]];
    }),
  );
}

/** Returns the first matching line, without the parts that differ from run to run. */
function findNormalizedLine(text: string, says: RegExp): string | undefined {
  const line = text.split('\n').find((each) => says.test(each));
  return line
    ?.trim()
    .replace(/^(blocker|warning|info): /, '')
    .replace(/^pve1:? +/, '')
    .replace(/^run paused at \S+ /, '')
    .replace(/^run paused /, '')
    .replace(/^\[[a-z.-]+\]: /, '')
    .replace(/; (next|left): .*$/, '')
    .replace(/: \(Reading database .*$/, ')')
    .replaceAll(/\d\S*(\+round\d+)/g, 'VERSION$1')
    .replaceAll(/bookworm|trixie/g, 'SUITE')
    .replaceAll(/proxmox-kernel-\S*-pve/g, 'proxmox-kernel-VERSION-pve');
}

function describePackageChanges(before: ReadonlyMap<string, string>, now: ReadonlyMap<string, string>, audit: string): string {
  const names = [...now.keys()];
  const upgraded = names.filter((name) => before.has(name) && before.get(name) !== now.get(name));
  const fresh = names.filter((name) => !before.has(name));
  const gone = [...before.keys()].filter((name) => !now.has(name));
  const half = [...audit.matchAll(/^ ([a-z0-9][a-z0-9.+-]+)/gm)].map((match) => match[1]);
  return [
    ...describePackages(upgraded, 'upgraded'),
    ...describePackages(fresh, 'installed'),
    ...describePackages(gone, 'removed'),
    ...(upgraded.length + fresh.length + gone.length === 0 ? ['nothing changed'] : []),
    audit === '' ? 'dpkg whole' : `half configured: ${half.join(', ')}`,
  ].join('; ');
}

function describePackages(names: readonly string[], what: string): readonly string[] {
  if (names.length === 0) return [];
  return [names.length > 3 ? `${names.length} packages ${what}` : `${names.join(', ').replaceAll(/\d\S*-pve/g, 'VERSION-pve')} ${what}`];
}

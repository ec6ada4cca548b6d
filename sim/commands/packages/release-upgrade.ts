/**
 * Simulates what the release check runs on a node: `pve8to9`, the apt trial, and the reads of apt's sources and of interface names. A world
 * can replace the report of `pve8to9` with the file `/pve8to9-report`, and the sources with files below `/etc/apt`.
 */
import { aptTrialUpdateMarker } from '../../../src/stages/pve/clients/release-upgrade/apt-trial.ts';
import { parseAptSourceEntries } from '../../../src/stages/pve/clients/release-upgrade/apt-sources.ts';
import type { SimNode } from '../../hosts/node.ts';
import type { SimProcess } from '../../hosts/process.ts';

export function simulatePve8to9(process: SimProcess): number {
  const { node, world } = process;
  const report = node.files.get('/pve8to9-report');
  if (report !== undefined) {
    process.write(report);
    return 0;
  }
  const running = world.guests.upOn(node.name).length;
  const guests = running === 0 ? 'PASS: no running guest detected.' : `WARN: ${running} running guest(s) detected`;
  const warnings = running === 0 ? 0 : 1;
  process.out('= CHECKING VERSION INFORMATION FOR PVE PACKAGES =', '', 'Checking for package updates..', 'PASS: up to date', '');
  process.out('= VIRTUAL GUEST CHECKS =', '', 'INFO: Checking for running guests..', guests, '', '= SUMMARY =', '');
  process.out('TOTAL:    2', `PASSED:   ${2 - warnings}`, 'SKIPPED:  0', `WARNINGS: ${warnings}`, 'FAILURES: 0');
  return 0;
}

/** Prints the source files as `grep -RHZ ''` does. Without any file, the node's repositories are the lines of `sources.list`. */
export function printAptSourceFiles(process: SimProcess): number {
  const { files, repositories } = process.node;
  const given = [...files].filter(([path]) => path.startsWith('/etc/apt/sources.list'));
  const generated = repositories.map(({ uri, suite, component }) => `deb ${uri} ${suite} ${component}\n`).join('');
  for (const [path, text] of given.length > 0 ? given : [['/etc/apt/sources.list', generated] as const])
    process.out(...(text.match(/[^\n]*\n/g) ?? []).map((line) => `${path}\0${line.slice(0, -1)}`));
  return 0;
}

/** The packages that each kind of repository upgrades, if its suite is trixie. */
const trixieUpgrades = [
  { component: /^main$/, versions: { 'base-files': '13.8+deb13u1', libc6: '2.41-12' } },
  { component: /^pve-/, versions: { 'proxmox-ve': '9.0.0', 'pve-manager': '9.0.10' } },
];

/** A repository fails if `brokenRepositories` has its URI. The trial removes the packages in the node's `removals`. */
export function simulateAptTrial(process: SimProcess): number {
  const { apt } = process.node;
  const selectLines = (prefix: string) => process.stdin.split('\n').flatMap((line) => (line.startsWith(prefix) ? [line.slice(1)] : []));
  const entries = [
    ...parseAptSourceEntries({ path: 'trial.list', lines: selectLines('L') }),
    ...parseAptSourceEntries({ path: 'trial.sources', lines: selectLines('S') }),
  ];
  let exitCode = 0;
  for (const [index, { uris, suites }] of entries.entries()) {
    const error = apt.brokenRepositories.get(`${uris[0] ?? ''}/`);
    process.out(`${error === undefined ? 'Get' : 'Err'}:${index + 1} ${uris[0] ?? ''} ${suites[0] ?? ''} InRelease`);
    if (error !== undefined) process.out(`  ${error}`);
    if (error !== undefined) exitCode = 100;
  }
  process.out('Reading package lists...', `${aptTrialUpdateMarker} ${exitCode}`);
  if (exitCode !== 0) return 0;
  const components = entries.flatMap((entry) => (entry.suites.includes('trixie') ? entry.components : []));
  const upgrades = trixieUpgrades
    .flatMap(({ component, versions }) => (components.some((name) => component.test(name)) ? Object.entries(versions) : []))
    .filter(([name]) => !apt.held.includes(name) && !apt.removals.includes(name));
  process.out(`${upgrades.length} upgraded, 0 newly installed, ${apt.removals.length} to remove and 0 not upgraded.`);
  process.out(...apt.removals.map((name) => `Remv ${name} [${apt.installed.get(name) ?? '0'}]`));
  process.out(...upgrades.map(([name, to]) => `Inst ${name} [${apt.installed.get(name) ?? '0'}] (${to} stable [amd64])`));
  if (process.argv.includes('with-sizes'))
    process.out('Need to get 180 MB of archives.', 'After this operation, 352 MB of additional disk space will be used.');
  return 0;
}

/** A world gives a guest applications with the file `/release-survey`, which has the lines that the script would print. */
export function printReleaseSurvey(process: SimProcess): number {
  process.write(`${process.node.files.get('/release-survey') ?? ''}architecture\tamd64\nend\n`);
  return 0;
}

export function listPhysicalInterfaces({ links }: SimNode): readonly string[] {
  return links.filter((name) => /^(en|eth|nic)[^.]*$/.test(name));
}

/** Prints the `Name` lines of the node's `.link` files, as `grep -Rh` does. */
export function printLinkFileNames(process: SimProcess): number {
  const lines = [...process.node.files].flatMap(([path, text]) => (path.endsWith('.link') ? (text.match(/^.*Name.*$/gm) ?? []) : []));
  process.out(...lines);
  return lines.length > 0 ? 0 : 1;
}

/** Simulates `dnf` and `rpm` in a Fedora guest (recordings `dnf5-*` and `rpm-dnf5`). It has `best=True`, as RHEL's relatives do. */
import { writePackage } from '../../guests/disk-writes.ts';
import { applyPackageInstall } from '../../packages/apt.ts';
import type { SimPendingPackage } from '../../packages/apt-state.ts';
import type { SimProcess } from '../../hosts/process.ts';

export function simulateDnf(process: SimProcess): number | Promise<number> {
  const { argv, world } = process;
  // A lock is reported as dnf 4.14 does it.
  const holder = process.node.apt.lockedBy;
  if (holder !== undefined && argv.includes('--setopt=exit_on_lock=1'))
    return process.fail(200, `metadata already locked by ${holder.pid}`, `  The application with PID ${holder.pid} is: ${holder.program}`);
  if (argv.includes('makecache')) return process.wait(world.latencies.aptUpdateMs).then((alive) => (alive ? 0 : 143));
  if (argv.includes('updateinfo')) return printAdvisories(process);
  if (argv.includes('repoquery') && argv.includes('filesystem')) return printBaseRepositories(process);
  if (!argv.includes('upgrade')) return process.fail(2, `Unknown argument "${argv.at(-1) ?? ''}" for command "dnf5".`);
  process.err('Updating and loading repositories:', 'Repositories loaded.');
  const { incoming, skipped, problem } = solveUpgrade(process);
  if (problem !== undefined && !argv.includes('--nobest')) return process.fail(1, 'Failed to resolve the transaction:', problem);
  if (argv.includes('-y') && incoming.length > 0) return runUpgrade(process, incoming);
  printTable(process, incoming, skipped);
  if (incoming.length > 0) return process.fail(1, 'Operation aborted by the user.');
  process.out('Nothing to do.');
  return 0;
}

function isCentosStream({ node }: SimProcess): boolean {
  return /^ID="?centos"?$/m.test(node.files.get('/etc/os-release') ?? '');
}

function listBaseRepositories({ node }: SimProcess): readonly string[] {
  return /^ID_LIKE=.*rhel/m.test(node.files.get('/etc/os-release') ?? '') ? ['baseos'] : ['fedora', 'updates'];
}

function printBaseRepositories(process: SimProcess): number {
  for (const id of listBaseRepositories(process)) {
    const builtAtMs = process.node.apt.publishedAtMs.get(id) ?? (id === 'fedora' ? Date.UTC(2025, 9, 1) : process.world.timers.now());
    process.out(`${id} kernel ${Math.floor(builtAtMs / 1000)}`);
  }
  return 0;
}

/** EPEL and the distributions publish advisories, except CentOS Stream. Any origin that is not named here is a vendor's, without them. */
function hasAdvisory(process: SimProcess, origin: string): boolean {
  if (origin.startsWith('epel')) return !process.argv.some((word) => word.startsWith('--repo='));
  return !isCentosStream(process) && /security|^(Debian|updates|baseos|appstream|low-priority)/i.test(origin);
}

function printAdvisories(process: SimProcess): number {
  const { pending, upgradeLog } = process.node.apt;
  const past = { name: 'tzdata', to: '2026a-1', origin: 'updates' };
  for (const { name, to, origin } of [past, ...upgradeLog.values(), ...pending]) {
    const isFix = /security/i.test(origin);
    if (!hasAdvisory(process, origin) || (!isFix && process.argv.includes('--security'))) continue;
    const version = withEpoch(to).replace(/^0:/, '');
    process.out(`FEDORA-2026-0123456789 ${isFix ? 'security Important' : 'bugfix None'} ${name}-${version}.x86_64 2026-02-01 12:00:00`);
  }
  return 0;
}

interface Solution {
  readonly incoming: readonly SimPendingPackage[];
  readonly skipped: readonly SimPendingPackage[];
  readonly problem: string | undefined;
}

/** A package on hold has a version lock. One from a repository with a low priority is taken only if its version is named. */
function solveUpgrade({ argv, node }: SimProcess): Solution {
  const { pending, upgradable, held } = node.apt;
  const operands = argv.slice(argv.indexOf('upgrade') + 1).filter((word) => !word.startsWith('-'));
  const isNamedWithVersion = ({ name, to }: SimPendingPackage): boolean => operands.includes(`${name}-${withEpoch(to)}`);
  const usable = pending.filter(
    (item) =>
      !argv.includes(`--exclude=${item.name}`) && (upgradable.includes(item) || (isNamedWithVersion(item) && !held.includes(item.name))),
  );
  const listWithNeeds = (item: SimPendingPackage, found = new Set<SimPendingPackage>()): ReadonlySet<SimPendingPackage> => {
    found.add(item);
    for (const needed of pending) if (item.needs.includes(needed.name) && !found.has(needed)) listWithNeeds(needed, found);
    return found;
  };
  const findMissing = (item: SimPendingPackage): SimPendingPackage | undefined =>
    [...listWithNeeds(item)].find((one) => !usable.includes(one));
  const wanted = usable
    .filter((item) => (operands.length === 0 ? !isDependency(item, pending) : operands.includes(item.name) || isNamedWithVersion(item)))
    .filter(({ origin }) => !argv.includes('--security') || /security/i.test(origin));
  const skipped = wanted.filter((item) => findMissing(item) !== undefined);
  const taken = new Set(wanted.flatMap((item) => (skipped.includes(item) ? [] : [...listWithNeeds(item)])));
  const missing = skipped[0] && findMissing(skipped[0]);
  return {
    incoming: usable.filter((item) => taken.has(item)),
    skipped,
    problem: missing && `  - package ${missing.name}-${missing.to} is filtered out by exclude filtering`,
  };
}

function isDependency({ name, from }: SimPendingPackage, others: readonly SimPendingPackage[]): boolean {
  return from === undefined && others.some(({ needs }) => needs.includes(name));
}

function printTable(process: SimProcess, incoming: readonly SimPendingPackage[], skipped: readonly SimPendingPackage[]): void {
  if (incoming.length + skipped.length === 0) return;
  const added = incoming.filter(({ from }) => from === undefined);
  const upgraded = incoming.filter((item) => !added.includes(item));
  const sections = {
    'Upgrading:': upgraded,
    'Installing:': added.filter((item) => !isDependency(item, incoming)),
    'Installing dependencies:': added.filter((item) => isDependency(item, incoming)),
    'Skipping packages with broken dependencies:': skipped,
  };
  const listRows = (item: SimPendingPackage, isUpgrade: boolean): readonly (readonly string[])[] => [
    [` ${item.name}`, 'x86_64', withEpoch(item.to), 'updates'],
    ...(isUpgrade ? [[`   replacing ${item.name}`, 'x86_64', withEpoch(item.from ?? ''), '<unknown>']] : []),
  ];
  const header = ['Package', 'Arch', 'Version', 'Repository'];
  const all = [header, ...[...incoming, ...skipped].flatMap((item) => listRows(item, upgraded.includes(item)))];
  const widths = header.map((_, column) => Math.max(...all.map((row) => row[column]?.length ?? 0)));
  const format = (row: readonly string[]): string => row.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join(' ');
  process.out(`${format(header)}      Size`);
  for (const [heading, items] of Object.entries(sections).filter(([, { length }]) => length > 0))
    process.out(heading, ...items.flatMap((item) => listRows(item, items === upgraded)).map((row) => `${format(row)}   0.0   B`));
  process.out('', ...(incoming.length === 0 ? [] : ['Transaction Summary:', '']));
  const size = `${Math.ceil(incoming.reduce((sum, { bytes }) => sum + bytes, 0) / 1024)} KiB`;
  if (incoming.length > 0) process.err(`Total size of inbound packages is ${size}. Need to download ${size}.`);
}

/** A package counts as installed even if its scriptlet fails. */
async function runUpgrade(process: SimProcess, wanted: readonly SimPendingPackage[]): Promise<number> {
  const { node, world } = process;
  world.log.recordCommand({ action: 'upgrade', machine: node.name });
  for (const pending of wanted) {
    const result = await writePackage(process, pending.bytes);
    if (result === 'killed') return 143;
    if (result === 'no-space')
      return process.fail(
        1,
        `>>> [RPM] unpacking of archive failed: cpio: write failed - No space left on device`,
        'Transaction failed: Rpm transaction failed.',
      );
    applyPackageInstall(world, node, pending);
    if (node.apt.failing.has(pending.name)) process.err(`>>> [RPM] %post(${pending.name}) scriptlet failed, exit status 3`);
  }
  return wanted.some(({ name }) => node.apt.failing.has(name)) ? process.fail(1, 'Transaction failed: Rpm transaction failed.') : 0;
}

export function simulateRpm(process: SimProcess): number {
  const { apt, bootedAtMs } = process.node;
  for (const [name, version] of apt.installed)
    process.out(
      `${name} ${withEpoch(version)} ${Math.floor(((apt.installedAtMs.get(name) ?? bootedAtMs - 86_400_000) + (apt.clockOffsetsAtInstallMs.get(name) ?? 0)) / 1000)}`,
    );
  return 0;
}

/** Adds the epoch and release that an RPM version has and a Debian version may lack. */
function withEpoch(version: string): string {
  const whole = version.includes('-') ? version : `${version}-1`;
  return /^\d+:/.test(whole) ? whole : `0:${whole}`;
}

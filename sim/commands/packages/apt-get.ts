/**
 * Simulates `apt-get` with `update`, `dist-upgrade` (also with `-s`, `--download-only` and `--print-uris`), `install`,
 * `indextargets`, `clean`, `autoclean`, `autoremove` and `remove`.
 */
import {
  getArchiveFileName,
  downloadArchives,
  installPackages,
  refreshPackageLists,
  removePackage,
  acquireDpkgLock,
} from '../../packages/apt.ts';
import { toSimPendingPackage, type SimPendingPackage } from '../../packages/apt-state.ts';
import { findExporterPackage } from '../../services/exporters.ts';
import type { SimProcess } from '../../hosts/process.ts';
import { parsePreferences, resolveUpgrade, type SimResolution } from '../../packages/resolver.ts';
import { findDowngradeError, resolveDowngrade } from '../../packages/downgrade.ts';
import { compareVersions } from '../../../src/model/packages/version.ts';
import { findRepositoryError, findRepositoryOf, listRepositories } from '../../packages/repositories.ts';
import { deleteArchive, getCacheFreeBytes } from '../../packages/archive-cache.ts';

export function simulateAptGet(process: SimProcess): number | Promise<number> {
  const { argv } = process;
  if (argv.includes('update')) return runUpdate(process);
  if (argv.includes('clean')) return runClean(process);
  if (argv.includes('autoclean')) return runAutoclean(process);
  if (argv.includes('autoremove') || argv.includes('remove')) return runRemove(process);
  if (argv.includes('indextargets')) return printIndexTargets(process);
  if (!argv.includes('dist-upgrade') && !argv.includes('full-upgrade') && !argv.includes('upgrade') && !argv.includes('install'))
    return process.fail(100, `E: Invalid operation ${argv.at(-1) ?? ''}`);
  const refusal = argv.includes('--allow-downgrades') ? findDowngradeError(process.node.apt, argv) : undefined;
  if (refusal !== undefined) return process.fail(100, refusal);
  if (argv.includes('--print-uris')) return printUris(process);
  if (argv.includes('-s') || argv.includes('--simulate')) return runSimulation(process);
  return runDistUpgrade(process);
}

async function runUpdate(process: SimProcess): Promise<number> {
  const { world, node } = process;
  world.log.record({ type: 'apt.started', node: node.name, what: 'update', guests: [] });
  const alive = await process.wait(world.around('apt', world.latencies.aptUpdateMs));
  const exitCode = alive ? finishUpdate(process) : 143;
  node.apt.lastUpdateAtMs = world.timers.now();
  world.log.record({ type: 'apt.ended', node: node.name, what: 'update', exitCode });
  return exitCode;
}

function finishUpdate(process: SimProcess): number {
  const { node } = process;
  const { apt } = node;
  if (apt.listsLockedBy !== undefined) return failWithHeldLock(process, '/var/lib/apt/lists/', apt.listsLockedBy);
  for (const [index, { uri, suite }] of listRepositories(node).entries()) {
    const broken = findRepositoryError(uri, node);
    if (broken === undefined || releaseChangedPattern.test(broken)) process.out(`Hit:${index + 1} ${uri} ${suite} InRelease`);
    else process.out(`Err:${index + 1} ${uri} ${suite} InRelease`, `  ${broken}`);
  }
  // A broken repository keeps its old lists.
  const hidden = apt.unseen.filter((item) => findRepositoryError(findRepositoryOf(item, node)?.uri, node) !== undefined);
  apt.unseen = apt.unseen.filter((item) => !hidden.includes(item));
  refreshPackageLists(apt);
  apt.unseen = hidden;
  process.out('Reading package lists...');
  if (apt.brokenRepositories.size === 0) return 0;
  const strict = process.argv.includes('--error-on=any');
  for (const { uri, suite } of listRepositories(node)) {
    const error = findRepositoryError(uri, node) ?? '';
    // This is the wording of apt 2.6 and 3.0 (acquire-item.cc). The old package lists stay in place.
    if (releaseChangedPattern.test(error))
      return process.fail(
        100,
        `E: Repository '${uri} ${suite} InRelease' ${error}`,
        'N: This must be accepted explicitly before updates for this repository can be applied. See apt-secure(8) manpage for details.',
      );
  }
  for (const { uri, suite } of listRepositories(node)) {
    const broken = findRepositoryError(uri, node);
    if (broken !== undefined) process.err(`${strict ? 'E' : 'W'}: Failed to fetch ${uri}dists/${suite}/InRelease  ${broken}`);
  }
  process.err(`${strict ? 'E' : 'W'}: Some index files failed to download. They have been ignored, or old ones used instead.`);
  return strict ? 100 : 0;
}

const releaseChangedPattern = /^changed its '/;

/** apt fails immediately on the list and archive locks, regardless of `DPkg::Lock::Timeout` (seen in recordings). */
function failWithHeldLock(
  process: SimProcess,
  folder: string,
  { pid, program }: { readonly pid: number; readonly program: string },
): number {
  return process.fail(
    100,
    `E: Could not get lock ${folder}lock. It is held by process ${pid} (${program})`,
    `E: Unable to lock directory ${folder}`,
  );
}

/** Only commands that take the lock print this error. A simulation with `-s` still succeeds (seen with apt 2.6). */
const dpkgInterruptedMessage = "E: dpkg was interrupted, you must manually run 'dpkg --configure -a' to correct the problem. ";

function resolve({ node, argv, aptPreferences }: SimProcess): SimResolution {
  if (argv.includes('--allow-downgrades')) return resolveDowngrade(node.apt, argv);
  return resolveUpgrade(node.apt, parsePreferences(aptPreferences), !argv.includes('upgrade'));
}

/** Returns the packages that the call affects: all upgrades, or the named packages with their new dependencies. */
function listRequestedPackages(process: SimProcess): readonly SimPendingPackage[] {
  const { node, argv } = process;
  const { apt } = node;
  const all = resolve(process).packages;
  if (argv.includes('--allow-downgrades')) return all;
  // Packages named after `dist-upgrade` are added to the set. A half-unpacked new package can only be installed this way.
  const again = argv.includes('--reinstall')
    ? apt.pending.filter((candidate) => !all.includes(candidate) && argv.includes(getArchiveFileName(candidate)))
    : [];
  const index = argv.indexOf('install');
  if (index === -1) return [...again, ...all];
  const args = argv.slice(index + 1);
  // A half-unpacked new package counts as installed.
  const wanted = args
    .flatMap((arg) => findExporterPackage(arg, node) ?? [])
    .filter(({ name }) => !apt.installed.has(name) || argv.includes('--reinstall'));
  if (wanted.length > 0) return wanted.map((packageSpec) => toSimPendingPackage(packageSpec, new Map()));
  // A version that is named on the command line is installed in spite of any pin.
  const forced = apt.upgradable.filter((item) => ![...again, ...all].includes(item) && args.includes(getArchiveFileName(item)));
  // A new package comes with the update that needs it. Kernel images, and those that no update claims, come with a kernel's metapackage.
  const isPulledIn = (name: string): boolean => {
    const owners = name.includes('kernel') ? [] : all.filter(({ needs }) => needs.includes(name));
    if (owners.length > 0) return owners.some((owner) => args.includes(`${owner.name}=${owner.to}`));
    return args.some((arg) => /^proxmox-(default-kernel|kernel-\d+\.\d+)=/.test(arg));
  };
  return [...again, ...forced, ...all].filter(
    ({ name, to, from }) => args.includes(`${name}=${to}`) || (from === undefined && isPulledIn(name)),
  );
}

function runSimulation(process: SimProcess): number {
  const { apt } = process.node;
  const packages = listRequestedPackages(process);
  printSummary(process);
  for (const name of resolve(process).removals) process.out(`Remv ${name} [${apt.installed.get(name) ?? '0'}]`);
  for (const pending of packages)
    process.out(`Inst ${pending.name} ${pending.from === undefined ? '' : `[${pending.from}] `}(${formatCandidate(pending)})`);
  for (const pending of packages) process.out(`Conf ${pending.name} (${formatCandidate(pending)})`);
  return 0;
}

function runClean(process: SimProcess): number {
  const { apt } = process.node;
  const holder = apt.archivesLockedBy ?? apt.lockedBy;
  if (holder !== undefined) return failWithHeldLock(process, '/var/cache/apt/archives/', holder);
  for (const archive of apt.fetched.keys()) deleteArchive(process.node, archive);
  return 0;
}

/** Deletes the cached archives that are no longer offered, and keeps those of pending packages. */
function runAutoclean(process: SimProcess): number {
  const { apt } = process.node;
  const holder = apt.archivesLockedBy ?? apt.lockedBy;
  if (holder !== undefined) return failWithHeldLock(process, '/var/cache/apt/archives/', holder);
  const offered = new Set(apt.pending.map(getArchiveFileName));
  for (const archive of [...apt.fetched.keys()].filter((candidate) => !offered.has(candidate))) {
    deleteArchive(process.node, archive);
    process.out(`Del ${archive.replace('=', ' ')} [1,500 kB]`);
  }
  return 0;
}

/** Handles `-s autoremove`, `-s remove NAME …` and `remove NAME …`. */
function runRemove(process: SimProcess): number | Promise<number> {
  const { node, argv } = process;
  const { apt } = node;
  const index = argv.indexOf('remove');
  const kept = argv.flatMap((arg) => /^APT::NeverAutoRemove::=(.*)$/.exec(arg)?.[1] ?? []).map((pattern) => new RegExp(pattern));
  const names =
    index === -1
      ? apt.unused.filter((name) => !kept.some((pattern) => pattern.test(name)))
      : argv.slice(index + 1).filter((name) => apt.installed.has(name));
  process.out('Reading package lists...', 'Building dependency tree...', 'Reading state information...');
  printPackageList(process, 'The following packages will be REMOVED:', names);
  process.out(`0 upgraded, 0 newly installed, ${names.length} to remove and ${apt.pending.length} not upgraded.`);
  if (!argv.includes('-s')) return removePackages(process, names);
  for (const name of names) process.out(`Remv ${name} [${apt.installed.get(name) ?? '0'}]`);
  return 0;
}

async function removePackages(process: SimProcess, names: readonly string[]): Promise<number> {
  const { world, node } = process;
  const timeoutS = Number(/DPkg::Lock::Timeout=(\d+)/.exec(process.argv.join(' '))?.[1] ?? '0');
  if (!(await acquireDpkgLock(process, timeoutS * 1000))) return 100;
  try {
    for (const name of names) {
      if (!(await process.wait(world.around('apt', world.latencies.packageMs)))) return 143;
      process.out(`Removing ${name} (${node.apt.installed.get(name) ?? '0'}) ...`);
      removePackage(world, node, name);
    }
    return runPostInvokeHook(process);
  } finally {
    node.apt.unlock();
  }
}

/** `--print-uris` takes no lock, so it also works while apt is busy or dpkg was interrupted. */
function printUris(process: SimProcess): number {
  const { apt } = process.node;
  const missing = listRequestedPackages(process).filter((pending) => !apt.fetched.has(getArchiveFileName(pending)));
  printSummary(process);
  const sum = missing.reduce((all, { bytes }) => all + bytes, 0);
  const total = listRequestedPackages(process).reduce((all, { bytes }) => all + bytes, 0);
  const sizes = [...new Set([sum, total])].map((bytes) => `${formatAptSize(bytes)}B`);
  if (listRequestedPackages(process).length > 0) process.out(`Need to get ${sizes.join('/')} of archives.`);
  for (const { name, to, bytes } of missing) {
    const file = `${name}_${to.replaceAll(':', '%3a')}_amd64.deb`;
    process.out(`'http://download.proxmox.com/debian/pve/pool/${file}' ${file} ${bytes} SHA256:${'0'.repeat(64)}`);
  }
  return 0;
}

/** Formats a size as apt does, with at most three digits and a unit prefix. */
function formatAptSize(bytes: number): string {
  const unit = bytes < 1000 ? 0 : bytes < 1e6 ? 1 : bytes < 1e9 ? 2 : 3;
  const number = bytes / 1000 ** unit;
  return `${unit === 0 || number >= 100 ? Math.round(number) : number.toFixed(1)} ${['', 'k', 'M', 'G'][unit] ?? ''}`;
}

function formatCandidate({ to, origin }: SimPendingPackage): string {
  return `${to} ${origin} [amd64]`;
}

function printSummary(process: SimProcess): void {
  const { apt } = process.node;
  const packages = listRequestedPackages(process);
  const fresh = packages.filter(({ from }) => from === undefined);
  const { removals, keptBack } = resolve(process);
  // apt lists kept-back packages only for a full upgrade. For named packages it only counts them.
  const everything = /^(dist-upgrade|full-upgrade|upgrade)$/.test(
    process.argv.find((arg) => !arg.startsWith('-') && arg !== 'apt-get' && !arg.includes('=')) ?? '',
  );
  process.out('Reading package lists...', 'Building dependency tree...', 'Reading state information...');
  const kept = (everything ? keptBack : apt.pending.map(({ name }) => name)).filter((name) => !packages.some((item) => item.name === name));
  if (everything) process.out('Calculating upgrade...');
  printPackageList(process, 'The following packages will be REMOVED:', removals);
  printPackageList(
    process,
    'The following NEW packages will be installed:',
    fresh.map(({ name }) => name),
  );
  printPackageList(process, 'The following packages have been kept back:', everything ? kept : []);
  printPackageList(
    process,
    'The following packages will be upgraded:',
    packages.filter(({ from }) => from !== undefined).map(({ name }) => name),
  );
  const older = packages.filter(({ from, to }) => from !== undefined && compareVersions(to, from) < 0).length;
  process.out(
    `${packages.length - fresh.length - older} upgraded, ${fresh.length} newly installed, ${older === 0 ? '' : `${older} downgraded, `}${removals.length} to remove and ${kept.length} not upgraded.`,
  );
}

function printPackageList(process: SimProcess, title: string, names: readonly string[]): void {
  if (names.length === 0) return;
  process.out(title);
  let line = ' ';
  for (const name of names) {
    if (line.length + 1 + name.length > 79) {
      process.out(line);
      line = ' ';
    }
    line += ` ${name}`;
  }
  process.out(line);
}

async function runDistUpgrade(process: SimProcess): Promise<number> {
  const { world, node, argv } = process;
  const fetchOnly = argv.includes('--download-only') || argv.includes('-d');
  const installKind = argv.at(-1) === 'qemu-guest-agent' ? 'agent' : 'install';
  const what = fetchOnly ? 'fetch' : argv.includes('--no-install-recommends') ? installKind : 'upgrade';
  if (what === 'upgrade') world.log.recordCommand({ action: 'upgrade', machine: node.name });
  world.log.record({ type: 'apt.started', node: node.name, what, guests: world.guests.upOn(node.name).map(({ vmid }) => vmid) });
  const exitCode = process.killed ? 143 : await upgradeUnderLock(process, fetchOnly);
  world.log.record({ type: 'apt.ended', node: node.name, what, exitCode });
  return exitCode;
}

async function upgradeUnderLock(process: SimProcess, fetchOnly: boolean): Promise<number> {
  const { apt } = process.node;
  const timeoutS = Number(/DPkg::Lock::Timeout=(\d+)/.exec(process.argv.join(' '))?.[1] ?? '0');
  if (!(await acquireDpkgLock(process, timeoutS * 1000))) return 100;
  try {
    if (apt.interrupted) return process.fail(100, dpkgInterruptedMessage);
    if (process.node.fileSystems['/']?.freeBytes === 0)
      return process.fail(
        100,
        'E: Write error - write (28: No space left on device)',
        'E: IO Error saving source cache',
        'E: The package lists or status file could not be parsed or opened.',
      );
    printSummary(process);
    const packages = listRequestedPackages(process);
    if (apt.archivesLockedBy !== undefined) return failWithHeldLock(process, '/var/cache/apt/archives/', apt.archivesLockedBy);
    if (apt.removals.includes('proxmox-ve') && !fetchOnly) return failInPveAptHook(process);
    const missing = packages.filter((pending) => !apt.fetched.has(getArchiveFileName(pending)));
    if (missing.reduce((sum, { bytes }) => sum + bytes, 0) > getCacheFreeBytes(process.node))
      return process.fail(100, "E: You don't have enough free space in /var/cache/apt/archives/.");
    for (const candidate of missing) {
      const error = findMirrorError(process, candidate);
      if (error !== undefined) return failDownload(process, candidate, error);
    }
    const download = await downloadArchives(process, packages);
    if (download === 'killed') return 143;
    if (download === 'no-space' && missing[0] !== undefined)
      return failDownload(process, missing[0], 'Error writing to file - write (28: No space left on device)');
    if (fetchOnly) {
      process.out('Download complete and in download only mode');
      return 0;
    }
    const asking = packages.find(({ name }) => apt.askingConffile.has(name));
    if (asking !== undefined && !process.argv.join(' ').includes('--force-conf')) return failAtConffilePrompt(process, asking);
    const exitCode = await installPackages(process, packages, resolve(process).removals);
    return exitCode === 0 ? runPostInvokeHook(process) : exitCode;
  } finally {
    apt.unlock();
  }
}

/** Returns apt's error if the package's repository cannot be reached. */
function findMirrorError({ node }: SimProcess, item: SimPendingPackage): string | undefined {
  const error = findRepositoryError(findRepositoryOf(item, node)?.uri, node);
  return releaseChangedPattern.test(error ?? '') ? undefined : error;
}

/** Fails with the wording of apt 2.6 and 3.0. Nothing is installed after a failed download. */
function failDownload(process: SimProcess, { name, to }: SimPendingPackage, error: string): number {
  const uri = `http://deb.debian.org/debian/pool/main/${name.slice(0, 1)}/${name}/${name}_${to.replaceAll(':', '%3a')}_amd64.deb`;
  process.out(`Err:1 http://deb.debian.org/debian trixie/main amd64 ${name} amd64 ${to}`, `  ${error}`);
  return process.fail(
    100,
    `E: Failed to fetch ${uri}  ${error}`,
    'E: Unable to fetch some archives, maybe run apt-get update or try with --fix-missing?',
  );
}

/** A `DPkg::Post-Invoke` hook that runs `false` makes apt fail after dpkg has done all its work (seen with apt 2.6 and 3.0). */
function runPostInvokeHook(process: SimProcess): number {
  const fails = [...process.node.files].some(([path, text]) => path.startsWith('/etc/apt/apt.conf.d/') && /Post-Invoke\W+false/.test(text));
  if (!fails) return 0;
  return process.fail(100, "E: Problem executing scripts DPkg::Post-Invoke 'false'", 'E: Sub-process returned an error code');
}

/** The apt hook of proxmox-ve aborts before dpkg has changed anything. */
function failInPveAptHook(process: SimProcess): number {
  process.err('W: (pve-apt-hook) !! WARNING !!', "W: (pve-apt-hook) You are attempting to remove the meta-package 'proxmox-ve'!");
  return process.fail(100, 'E: Sub-process /usr/share/proxmox-ve/pve-apt-hook returned an error code (1)');
}

/** Fails as dpkg does when a conffile prompt reaches the end of stdin. */
function failAtConffilePrompt(process: SimProcess, { name }: SimPendingPackage): number {
  process.node.apt.states.set(name, 'iU ');
  process.err(
    `dpkg: error processing package ${name} (--configure):`,
    ' end of file on stdin at conffile prompt',
    'E: Sub-process /usr/bin/dpkg returned an error code (1)',
  );
  return 100;
}

/**
 * Prints one line per package list in the requested format. A repository that has always denied access appears only with
 * `--no-release-info`, which limits every line to the configured fields (seen with apt 2.6).
 */
function printIndexTargets(process: SimProcess): number {
  const { node, argv } = process;
  const format = argv[argv.indexOf('--format') + 1] ?? '$(REPO_URI)';
  const bare = argv.includes('--no-release-info');
  for (const { uri, suite, component, trusted, origin = findOfficialOrigin(uri) } of node.repositories) {
    if (!bare && !node.subscribed && /\/\/enterprise\.proxmox\.com\//.test(uri)) continue;
    const values: Readonly<Record<string, string>> = {
      REPO_URI: uri,
      SITE: uri,
      RELEASE: suite,
      COMPONENT: component,
      ...(bare
        ? {}
        : {
            CODENAME: suite.replace(/^stable/, node.codename),
            SUITE: suite.replace(node.codename, node.pve === 8 ? 'oldstable' : 'stable'),
            TRUSTED: trusted === false ? 'no' : 'yes',
            ...(origin === undefined ? {} : { ORIGIN: origin }),
          }),
    };
    process.out(format.replace(/\$\((\w+)\)/g, (whole, key: string) => values[key] ?? whole));
  }
  return 0;
}

export function printReleaseDates(process: SimProcess): number {
  const { node, world } = process;
  for (const { uri, suite } of node.repositories) {
    const file = `${uri.replace(/^\w+:\/\/([^/]*@)?/, '').replace(/\/?$/, '/')}dists/${suite}/InRelease`.replaceAll('/', '_');
    process.out(`${file}:Date: ${new Date(node.apt.publishedAtMs.get(uri) ?? world.timers.now()).toUTCString().replace('GMT', 'UTC')}`);
  }
  return 0;
}

function findOfficialOrigin(uri: string): string | undefined {
  if (/\bdebian\.org\b/.test(uri)) return 'Debian';
  return /\bproxmox\.com\b/.test(uri) ? 'Proxmox' : undefined;
}

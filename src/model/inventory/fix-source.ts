/**
 * Decides whether a machine has every source of security fixes that it needs, and whether each still publishes. Without one, its package
 * manager offers nothing and reports no error, so an empty list of updates proves nothing. A repository is judged by what it says of itself,
 * because any address may be a mirror. Vendors' repositories and a release's base archive may be quiet for years, so their age is not judged.
 */
import type { RepositoryFacts } from '../cluster/node.ts';
import { isProxmoxVeRepository } from '../packages/repository-origin.ts';
import { compareVersions, getMajorVersion } from '../packages/version.ts';
import { formatList } from '../text/format.ts';
import { cmd, rich, type RichText } from '../text/rich-text.ts';
import type { OsVersion } from './end-of-support.ts';
import type { InventoryRow, MissingFixSource } from './inventory.ts';

/** When a repository last published its release file. */
export interface ReleaseDate {
  /** The name of that file in apt's lists, without its ending. It consists of the repository's address and suite. */
  readonly listName: string;
  readonly atMs: number;
  /** True if apt reads it only for other architectures than the machine's. */
  readonly isForeign?: boolean;
}

export interface AptSources {
  readonly os: OsVersion;
  /** Only those whose package lists apt has. */
  readonly repositories: readonly RepositoryFacts[];
  /** These include the components that are still empty, of which apt keeps no list. */
  readonly configured: readonly RepositoryFacts[];
  readonly dates: readonly ReleaseDate[];
  /** The version of each installed package. */
  readonly installed: Readonly<Record<string, string>>;
  readonly kind: InventoryRow['kind'];
  /** True if the configuration calls the machine a Proxmox Backup Server. */
  readonly isBackupServer?: boolean | undefined;
}

/** The distributions that publish their fixes in a suite of its own, by their `Origin`. */
const officialUris = {
  Debian: { base: 'http://deb.debian.org/debian', security: 'http://deb.debian.org/debian-security' },
  Ubuntu: { base: 'http://archive.ubuntu.com/ubuntu', security: 'http://security.ubuntu.com/ubuntu' },
  Devuan: { base: 'http://deb.devuan.org/merged', security: 'http://deb.devuan.org/merged' },
};
type Distribution = keyof typeof officialUris;
const distributions = Object.keys(officialUris) as readonly Distribution[];

/** For how long a healthy source may publish nothing. */
const maxQuietDays = {
  /** A security suite is published at least weekly. The limit leaves room for a mirror that is synchronized monthly. */
  security: 35,
  /** Both products ship Proxmox's kernel, whose changelog has pauses of up to 60 days. The enterprise repositories may skip a version. */
  proxmox: 120,
  /** The changelog of Proxmox's Ceph has a pause of 264 days within the support of Reef, and the enterprise repository follows later. */
  ceph: 330,
  /** dnf and apk are judged by their newest build of a package. A build precedes its release, and point releases interrupt the updates. */
  builds: 90,
};

/** Returns the most important source that fails. The newest of several repositories counts, because a current one makes up for the others. */
export function findMissingAptSource(sources: AptSources, machine: string, nowMs: number): MissingFixSource | undefined {
  const { kind, installed, isBackupServer = false } = sources;
  return (
    findMissingDistributionSource(sources, machine, nowMs) ??
    (kind === 'node' ? findMissingProxmoxSource('pve', sources, machine, nowMs) : undefined) ??
    (isBackupServer || 'proxmox-backup-server' in installed ? findMissingProxmoxSource('pbs', sources, machine, nowMs) : undefined) ??
    findMissingCephSource(sources, machine, nowMs) ??
    findMissingMicrocodeSource(sources, machine)
  );
}

/** Returns a clause if even the latest of these times is too long ago. */
function describeSilence(name: string, times: readonly { readonly atMs: number }[], maxDays: number, nowMs: number): string | undefined {
  const newestMs = times.reduce((newest, { atMs }) => Math.max(newest, atMs), 0);
  if (times.length === 0 || nowMs - newestMs <= maxDays * 86_400_000) return undefined;
  return `its ${name} repository has published nothing since ${new Date(newestMs).toISOString().slice(0, 10)}`;
}

/** Proxmox's repositories share their origin and suite, so only the address tells their dates apart. apt escapes its punctuation. */
function listDates(repositories: readonly RepositoryFacts[], dates: readonly ReleaseDate[]): readonly ReleaseDate[] {
  const simplify = (name: string): string => name.replaceAll(/%(25)*[\da-f]{2}|[^a-z\d]/gi, '');
  const names = new Set(repositories.map(({ uri, suite }) => simplify(`${uri.replace(/^[^:]*:/, '')}/dists/${suite}`)));
  return dates.filter(({ listName }) => names.has(simplify(listName)));
}

function findMissingDistributionSource(sources: AptSources, machine: string, nowMs: number): MissingFixSource | undefined {
  const { os, repositories, dates } = sources;
  const distribution = findDistribution(os, repositories);
  const { base, security } = listDistributionRepositories(distribution, os, repositories);
  const release = os.base?.codename ?? os.codename;
  const forRelease = release === undefined ? '' : ` for ${release}`;
  const hasMain = ({ component }: RepositoryFacts): boolean => /^((updates\/)?main)?$/.test(component);
  const fix = adviseAptSource(distribution, 'security', sources, machine);
  if (!security.some(hasMain)) return { why: `it has no security repository${forRelease}`, fix };
  const hasUniverse = ({ origin, component }: RepositoryFacts): boolean => origin === 'Ubuntu' && component === 'universe';
  if (repositories.some(hasUniverse) && !security.some(hasUniverse))
    return { why: 'its security repository lacks the component universe', fix };
  const published = listDates(security, dates);
  if (published.length > 0 && published.every(({ isForeign }) => isForeign === true))
    return { why: 'its security repository is for another architecture', fix };
  const why = describeSilence('security', published, maxQuietDays.security, nowMs);
  if (why !== undefined) return { why, fix };
  // Point releases bring the lesser fixes, and a fix may need a package that is not installed yet.
  if (base.some(hasMain)) return undefined;
  return { why: `it has no main repository${forRelease}`, fix: adviseAptSource(distribution, 'base', sources, machine) };
}

/** Returns `undefined` for a distribution that publishes everything in one suite of its own, such as Kali or Raspbian. */
function findDistribution({ id, base }: OsVersion, repositories: readonly RepositoryFacts[]): Distribution | undefined {
  const named = distributions.find((name) => name.toLowerCase() === (base?.id ?? id));
  if (named !== undefined || repositories.some((repository) => isPublishedBy(id, repository))) return named;
  return distributions.find((name) => repositories.some(({ origin }) => origin === name));
}

function isPublishedBy(id: string, { origin = '' }: RepositoryFacts): boolean {
  return origin.toLowerCase().replaceAll(' ', '').startsWith(id);
}

function listDistributionRepositories(
  distribution: Distribution | undefined,
  os: OsVersion,
  repositories: readonly RepositoryFacts[],
): Readonly<Record<'base' | 'security', readonly RepositoryFacts[]>> {
  const releases = [os.codename, os.base?.codename].filter((name) => name !== undefined);
  const isOfOwnRelease = ({ suite, codename = suite }: RepositoryFacts): boolean =>
    releases.length === 0 || releases.includes(codename) || releases.includes(codename.replace(/[-/].*/s, ''));
  if (distribution === undefined) {
    const own = repositories.filter((one) => isPublishedBy(os.id, one) && isOfOwnRelease(one));
    return { base: own, security: own };
  }
  const official = repositories.filter(({ origin }) => origin === distribution);
  // Testing and unstable get their fixes as ordinary updates. They have no version number until shortly before a release.
  const isRolling = os.versionId === undefined || official.every(({ suite }) => /^(testing|unstable|sid|ceres|experimental)\b/.test(suite));
  if (isRolling && official.length > 0 && distribution !== 'Ubuntu') return { base: official, security: official };
  // A mirror that signs with its own key replaces every origin. Otherwise the origin tells the distribution's suite from a vendor's.
  const own = (official.length > 0 ? official : repositories).filter(isOfOwnRelease);
  const isNamed = ({ suite, codename = '' }: RepositoryFacts, pattern: RegExp): boolean => pattern.test(suite) || pattern.test(codename);
  return {
    base: own.filter((one) => !isNamed(one, /[-/](security|updates|backports|proposed)$/)),
    // Ubuntu copies each security fix to the updates suite too.
    security: own.filter((one) => isNamed(one, one.origin === 'Ubuntu' ? /-(security|updates)$/ : /(-security|\/updates)$/)),
  };
}

function adviseAptSource(
  distribution: Distribution | undefined,
  archive: 'base' | 'security',
  { os, repositories }: AptSources,
  machine: string,
): RichText {
  const release = os.base?.codename ?? os.codename;
  // A derivative that does not name its base has a code name which the base does not know.
  if (distribution?.toLowerCase() !== (os.base?.id ?? os.id) || distribution === undefined || release === undefined)
    return `on ${machine}, restore the apt sources of its distribution`;
  const isPort = distribution === 'Ubuntu' && repositories.some(({ uri }) => /ubuntu-ports|ports\.ubuntu\.com/.test(uri));
  const uri = isPort ? 'http://ports.ubuntu.com/ubuntu-ports' : officialUris[distribution][archive];
  const used = repositories.filter(({ origin }) => origin === distribution).map(({ component }) => component);
  const others = ['contrib', 'non-free', 'non-free-firmware', 'restricted', 'universe', 'multiverse'].filter((name) => used.includes(name));
  const entry = `${uri} ${archive === 'base' ? release : `${release}-security`} ${['main', ...others].join(' ')}`;
  return rich`to add the official one, run on ${machine}: ${formatAddSourceCommand(entry, archive)}`;
}

/** apt rejects an entry without `Signed-By` that follows one with it for the same suite, so the file's name sorts first. */
function formatAddSourceCommand(entry: string, name: string): RichText {
  return cmd`echo 'deb ${entry}' > /etc/apt/sources.list.d/00-${name}.list`;
}

function findMissingProxmoxSource(
  product: 'pve' | 'pbs',
  { os: { codename }, repositories, dates }: AptSources,
  machine: string,
  nowMs: number,
): MissingFixSource | undefined {
  if (codename === undefined) return undefined;
  const name = product === 'pve' ? 'Proxmox VE' : 'Proxmox Backup Server';
  const isOfProduct = (one: RepositoryFacts): boolean =>
    product === 'pve' ? isProxmoxVeRepository(one) : one.component.startsWith('pbs') || /\/debian\/pbs\/?$/.test(one.uri);
  const own = repositories.filter((one) => isOfProduct(one) && [one.suite, one.codename].includes(codename));
  if (own.length === 0)
    return {
      why: `it has no ${name} repository for ${codename}`,
      fix: adviseProxmoxSource(product, `${product}-no-subscription`, codename, machine),
    };
  const why = describeSilence(name, listDates(own, dates), maxQuietDays.proxmox, nowMs);
  return why === undefined ? undefined : { why, fix: adviseCurrentMirror(machine, '/etc/apt') };
}

function adviseProxmoxSource(path: string, component: string, codename: string, machine: string): RichText {
  const key = codename === 'bookworm' ? '' : '[signed-by=/usr/share/keyrings/proxmox-archive-keyring.gpg] ';
  const command = formatAddSourceCommand(`${key}http://download.proxmox.com/debian/${path} ${codename} ${component}`, path);
  return rich`enable the enterprise repository or, without a subscription, run on ${machine}: ${command}`;
}

function adviseCurrentMirror(machine: string, place: string): string {
  return `synchronize that mirror, or name a current one in ${place} on ${machine}`;
}

const cephReleases: Readonly<Record<string, number>> = { quincy: 17, reef: 18, squid: 19, tentacle: 20 };

/** Only the daemons need it, all of which depend on `ceph-base`. The client comes with Proxmox VE, and Debian fixes its own build. */
function findMissingCephSource(sources: AptSources, machine: string, nowMs: number): MissingFixSource | undefined {
  const { os, repositories, dates, installed } = sources;
  const [version = '', codename] = [installed['ceph-base'], os.codename];
  const major = getMajorVersion(version);
  if (!version.includes('pve') || major === undefined || codename === undefined) return undefined;
  const own = repositories.filter(({ uri, suite, component, origin, codename: other }) => {
    const [, release = ''] = /ceph[-_]([a-z]+)[^a-z]*$/.exec(uri) ?? [];
    // A mirror may have any path. Proxmox's other repositories have the product's name in their component.
    const isCeph = /[^/]\/[^/]*ceph/.test(uri) || (origin === 'Proxmox' && /^(enterprise|no-subscription|test)$/.test(component));
    return isCeph && [suite, other].includes(codename) && (cephReleases[release] ?? major) >= major;
  });
  if (own.length === 0) {
    const release = Object.keys(cephReleases).find((name) => cephReleases[name] === major);
    const fix =
      release === undefined
        ? `add it to the apt sources of ${machine}`
        : adviseProxmoxSource(`ceph-${release}`, 'no-subscription', codename, machine);
    return { why: `it has no repository of Ceph ${major} for ${codename}`, fix, onlyFor: 'ceph' };
  }
  const why = describeSilence('Ceph', listDates(own, dates), maxQuietDays.ceph, nowMs);
  const fix = `upgrade Ceph if the support of its release has ended. Otherwise, ${adviseCurrentMirror(machine, '/etc/apt')}`;
  return why === undefined ? undefined : { why, fix, onlyFor: 'ceph' };
}

/** A guest loads no microcode. Debian publishes it in both archives, and Ubuntu has it in `main`. */
function findMissingMicrocodeSource(sources: AptSources, machine: string): MissingFixSource | undefined {
  const { os, repositories, configured, installed, kind } = sources;
  const name = ['intel-microcode', 'amd64-microcode'].find((one) => one in installed);
  if (name === undefined || kind === 'guest' || findDistribution(os, repositories) !== 'Debian') return undefined;
  const needed = /^(buster|bullseye)$/.test(os.base?.codename ?? os.codename ?? '') ? 'non-free' : 'non-free-firmware';
  const offering = configured.filter(({ component }) => component.replace('updates/', '') === needed).map(({ suite }) => suite);
  const lacking = Object.values(listDistributionRepositories('Debian', os, repositories))
    .filter((archive) => !archive.some(({ suite }) => offering.includes(suite)))
    .flatMap((archive) => archive[0]?.suite ?? []);
  if (lacking.length === 0) return undefined;
  return {
    why: `it gets no fixes for ${name} without the component ${needed}`,
    fix: `in /etc/apt on ${machine}, add ${needed} to the components of Debian's ${formatList([...new Set(lacking)])}`,
    onlyFor: 'microcode',
  };
}

/** The newest build that a repository of dnf has of the packages by which a part of the distribution is recognised. */
export interface DnfRepository {
  readonly id: string;
  readonly part: 'base' | 'applications';
  readonly atMs: number;
}

export function findMissingDnfSource(
  os: OsVersion,
  repositories: readonly DnfRepository[],
  machine: string,
  nowMs: number,
): MissingFixSource | undefined {
  const select = (wanted: DnfRepository['part']) => repositories.filter(({ part }) => part === wanted);
  // The repository `fedora` never changes after the release. Its fixes come from `updates`.
  if (select('base').every(({ id }) => id === 'fedora'))
    return {
      why: 'none of its repositories updates the base system',
      fix: `on ${machine}, set enabled=1 for ${os.id === 'fedora' ? 'the repositories fedora and updates' : 'the BaseOS repository'} in /etc/yum.repos.d`,
    };
  const [why] = [select('base'), select('applications')].flatMap((own) => {
    const [newest] = [...own].sort((a, b) => b.atMs - a.atMs);
    return describeSilence(newest?.id ?? '', own, maxQuietDays.builds, nowMs) ?? [];
  });
  if (why === undefined) return undefined;
  return { why, fix: `${adviseCurrentMirror(machine, '/etc/yum.repos.d')}. If releasever pins it to an old release, raise that` };
}

/** An Alpine repository that offers an installed package. `branch` is missing if its address names no release, as with `edge`. */
export interface ApkRepository {
  readonly name: string;
  readonly branch?: string;
}

/** The newest build in an index that apk has fetched. Only that of `main` shows its branch. */
export interface ApkIndex extends ApkRepository {
  readonly atMs: number;
}

export interface ApkSources {
  readonly os: OsVersion;
  readonly repositories: readonly ApkRepository[];
  readonly indexes: readonly ApkIndex[];
}

export function findMissingApkSource(
  { os, repositories, indexes }: ApkSources,
  machine: string,
  nowMs: number,
): MissingFixSource | undefined {
  const own = /^\d+\.\d+/.exec(os.versionId ?? '')?.[0] ?? '0';
  if (!repositories.some(({ name, branch = own }) => name === 'main' && compareVersions(branch, own) >= 0)) {
    const branch = /^\d+\.\d+[\d.]*$/.test(os.versionId ?? '') ? `v${own}` : 'edge';
    const command = cmd`echo https://dl-cdn.alpinelinux.org/alpine/${branch}/main >> /etc/apk/repositories`;
    return { why: `it has no main repository for ${branch}`, fix: rich`to add the official one, run on ${machine}: ${command}` };
  }
  const [why] = ['main', 'community'].flatMap((used) => {
    const fetched = indexes.filter(({ name, branch = own }) => name === used && branch === own);
    return (repositories.some(({ name }) => name === used) && describeSilence(used, fetched, maxQuietDays.builds, nowMs)) || [];
  });
  return why === undefined ? undefined : { why, fix: adviseCurrentMirror(machine, '/etc/apk/repositories') };
}

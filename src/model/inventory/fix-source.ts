/**
 * Decides whether a machine has a source of security fixes for its release. Without one, its package manager offers nothing and reports no
 * error, so an empty list of updates proves nothing. A repository is judged by what it says of itself, because any address may be a mirror.
 */
import type { RepositoryFacts } from '../cluster/node.ts';
import { isProxmoxVeRepository } from '../packages/repository-origin.ts';
import { compareVersions } from '../packages/version.ts';
import { cmd, rich, type RichText } from '../text/rich-text.ts';
import type { OsVersion } from './end-of-support.ts';
import type { MissingFixSource } from './inventory.ts';

export type ProxmoxProduct = 'Proxmox VE' | 'Proxmox Backup Server';

/** When a repository last published its release file. */
export interface ReleaseDate {
  /** The suite as configured. */
  readonly suite: string;
  readonly origin: string;
  readonly atMs: number;
  /** True if apt reads it only for other architectures than the machine's. */
  readonly isForeign?: boolean;
}

export interface AptSources {
  readonly os: OsVersion;
  /** Only those whose package lists apt has. */
  readonly repositories: readonly RepositoryFacts[];
  readonly dates: readonly ReleaseDate[];
  readonly product?: ProxmoxProduct | undefined;
}

/** The distributions that publish their fixes in a suite of its own, by their `Origin`. */
const securityUris = {
  Debian: 'http://deb.debian.org/debian-security',
  Ubuntu: 'http://security.ubuntu.com/ubuntu',
  Devuan: 'http://deb.devuan.org/merged',
};
type Distribution = keyof typeof securityUris;
const distributions = Object.keys(securityUris) as readonly Distribution[];

/** A security suite is published at least weekly. The limit leaves room for a mirror that is synchronized monthly. */
const maxReleaseAgeMs = 35 * 86_400_000;

export function findMissingAptSource(sources: AptSources, machine: string, nowMs: number): MissingFixSource | undefined {
  const { os, repositories, dates } = sources;
  const distribution = findDistribution(os, repositories);
  const own = listFixRepositories(distribution, os, repositories);
  const release = os.base?.codename ?? os.codename;
  const fix = adviseAptSource(distribution, sources, machine);
  if (!own.some(({ component }) => /^((updates\/)?main)?$/.test(component)))
    return { why: `it has no security repository${release === undefined ? '' : ` for ${release}`}`, fix };
  // Ubuntu copies each security fix to the updates suite too.
  const universe = repositories.filter(({ origin, component }) => origin === 'Ubuntu' && component === 'universe');
  if (universe.length > 0 && !universe.some(({ suite }) => /-(security|updates)$/.test(suite)))
    return { why: 'its security repository lacks the component universe', fix };
  const published = dates.filter((date) => own.some(({ suite, origin = '' }) => suite === date.suite && origin === date.origin));
  if (published.length > 0 && published.every(({ isForeign }) => isForeign === true))
    return { why: 'its security repository is for another architecture', fix };
  const newestMs = published.reduce((newest, { atMs }) => Math.max(newest, atMs), 0);
  if (published.length > 0 && nowMs - newestMs > maxReleaseAgeMs)
    return { why: `its security repository has published nothing since ${new Date(newestMs).toISOString().slice(0, 10)}`, fix };
  return findMissingProxmoxSource(sources, machine);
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

function listFixRepositories(
  distribution: Distribution | undefined,
  os: OsVersion,
  repositories: readonly RepositoryFacts[],
): readonly RepositoryFacts[] {
  const releases = [os.codename, os.base?.codename].filter((name) => name !== undefined);
  const isOfOwnRelease = ({ suite, codename = suite }: RepositoryFacts): boolean =>
    releases.length === 0 || releases.includes(codename) || releases.includes(codename.replace(/[-/].*/s, ''));
  if (distribution === undefined) return repositories.filter((one) => isPublishedBy(os.id, one) && isOfOwnRelease(one));
  const official = repositories.filter(({ origin }) => origin === distribution);
  // Testing and unstable get their fixes as ordinary updates. They have no version number until shortly before a release.
  const isRolling = os.versionId === undefined || official.every(({ suite }) => /^(testing|unstable|sid|ceres|experimental)\b/.test(suite));
  if (isRolling && official.length > 0 && distribution !== 'Ubuntu') return official;
  // A mirror that signs with its own key replaces every origin. Otherwise the origin tells the distribution's suite from a vendor's.
  return (official.length > 0 ? official : repositories).filter(
    (one) => isOfOwnRelease(one) && [one.suite, one.codename ?? ''].some((name) => /(-security|\/updates)$/.test(name)),
  );
}

function adviseAptSource(distribution: Distribution | undefined, { os, repositories }: AptSources, machine: string): RichText {
  const release = os.base?.codename ?? os.codename;
  // A derivative that does not name its base has a code name which the base does not know.
  if (distribution?.toLowerCase() !== (os.base?.id ?? os.id) || distribution === undefined || release === undefined)
    return `on ${machine}, restore the apt sources of its distribution`;
  const isPort = distribution === 'Ubuntu' && repositories.some(({ uri }) => /ubuntu-ports|ports\.ubuntu\.com/.test(uri));
  const uri = isPort ? 'http://ports.ubuntu.com/ubuntu-ports' : securityUris[distribution];
  const used = repositories.filter(({ origin }) => origin === distribution).map(({ component }) => component);
  const others = ['contrib', 'non-free', 'non-free-firmware', 'restricted', 'universe', 'multiverse'].filter((name) => used.includes(name));
  const entry = `${uri} ${release}-security ${['main', ...others].join(' ')}`;
  return rich`to add the official one, run on ${machine}: ${formatAddSourceCommand(entry, 'security')}`;
}

/** apt rejects an entry without `Signed-By` that follows one with it for the same suite, so the file's name sorts first. */
function formatAddSourceCommand(entry: string, name: string): RichText {
  return cmd`echo 'deb ${entry}' > /etc/apt/sources.list.d/00-${name}.list`;
}

function findMissingProxmoxSource({ os, repositories, product }: AptSources, machine: string): MissingFixSource | undefined {
  if (product === undefined || os.codename === undefined) return undefined;
  const short = product === 'Proxmox VE' ? 'pve' : 'pbs';
  const isOfProduct = (one: RepositoryFacts): boolean =>
    short === 'pve' ? isProxmoxVeRepository(one) : one.component.startsWith('pbs') || /\/debian\/pbs\/?$/.test(one.uri);
  if (repositories.some((one) => isOfProduct(one) && [one.suite, one.codename].includes(os.codename))) return undefined;
  const key = os.codename === 'bookworm' ? '' : '[signed-by=/usr/share/keyrings/proxmox-archive-keyring.gpg] ';
  const entry = `${key}http://download.proxmox.com/debian/${short} ${os.codename} ${short}-no-subscription`;
  return {
    why: `it has no ${product} repository for ${os.codename}`,
    fix: rich`enable the enterprise repository or, without a subscription, run on ${machine}: ${formatAddSourceCommand(entry, short)}`,
  };
}

export interface DnfSources {
  readonly os: OsVersion;
  /** The ids of the enabled repositories that offer the base system. */
  readonly baseRepositories: readonly string[];
  readonly hasAdvisories: boolean;
}

/** The repository `fedora` never changes after the release. Its fixes come from `updates`, with advisories. */
export function findMissingDnfSource({ os, baseRepositories, hasAdvisories }: DnfSources, machine: string): MissingFixSource | undefined {
  if (baseRepositories.some((id) => id !== 'fedora' || hasAdvisories)) return undefined;
  return {
    why: 'none of its repositories updates the base system',
    fix: `on ${machine}, set enabled=1 for ${os.id === 'fedora' ? 'the repositories fedora and updates' : 'the BaseOS repository'} in /etc/yum.repos.d`,
  };
}

/** An Alpine repository that offers an installed package. `branch` is missing if its address names no release, as with `edge`. */
export interface ApkRepository {
  readonly name: string;
  readonly branch?: string;
}

export function findMissingApkSource(os: OsVersion, repositories: readonly ApkRepository[], machine: string): MissingFixSource | undefined {
  const own = /^\d+\.\d+/.exec(os.versionId ?? '')?.[0] ?? '0';
  if (repositories.some(({ name, branch = own }) => name === 'main' && compareVersions(branch, own) >= 0)) return undefined;
  const branch = /^\d+\.\d+[\d.]*$/.test(os.versionId ?? '') ? `v${own}` : 'edge';
  const command = cmd`echo https://dl-cdn.alpinelinux.org/alpine/${branch}/main >> /etc/apk/repositories`;
  return { why: `it has no main repository for ${branch}`, fix: rich`to add the official one, run on ${machine}: ${command}` };
}

/** Learns whether an application has a newer version, without changing anything. The requests come from the machine itself. */
import type { HostShell } from '../../../clients/core/command.ts';
import { runQueryList, tryQuery } from '../../../clients/core/query.ts';
import { joinVersions } from '../../../model/applications/composite-version.ts';
import { compareVersions } from '../../../model/packages/version.ts';
import { ShellError } from '../../../ports/shell.ts';
import type { ComposeContainer } from './clients/installed.ts';
import { imageDigestsQuery, parseImageTag, type ImageDigest } from './clients/registry.ts';
import { releaseChecksQuery, releaseQuery, type HttpStatus, type Release, type ReleaseCheck } from './clients/releases.ts';
import { formatImage, formatPiholeVersions, isFileOfScript, stripVersionPrefix, type FoundApplication } from './find-applications.ts';

/** `mayPass` distinguishes a check that has failed from an application that cannot say. */
export type VersionAnswer =
  | { readonly state: 'current' }
  | { readonly state: 'outdated'; readonly version: string }
  | { readonly state: 'unknown'; readonly why: string; readonly mayPass?: true };

const current: VersionAnswer = { state: 'current' };

export async function checkVersions(hostShell: HostShell, applications: readonly FoundApplication[]): Promise<readonly VersionAnswer[]> {
  try {
    const digests = await readDigests(
      hostShell,
      applications.flatMap((one) => (one.kind === 'compose' ? one.containers : [])),
    );
    const answers: VersionAnswer[] = [];
    for (const one of applications)
      if (one.kind === 'compose') answers.push(combineAnswers(one.containers.map((container) => judgeImage(container, digests))));
      else answers.push(one.kind === 'pihole' ? judgePihole(one.versions) : await checkScript(hostShell, one.name, one.url));
    return answers;
  } catch (error) {
    if (!(error instanceof ShellError)) throw error;
    return applications.map(() => describeFailedCheck(error.detail));
  }
}

function describeFailedCheck(why: string): VersionAnswer {
  return { state: 'unknown', why: `the check has failed: ${why}`, mayPass: true };
}

function describeStatus(status: HttpStatus, server: string): VersionAnswer {
  if (status === 'none') return { state: 'unknown', why: 'the check needs curl on the machine' };
  if (status === '000') return describeFailedCheck(`${server} does not answer`);
  if (status === '429') return describeFailedCheck(`${server} has reached its rate limit`);
  if (status.startsWith('5')) return describeFailedCheck(`${server} answers with HTTP ${status}`);
  return { state: 'unknown', why: status === '401' ? `${server} needs a login` : `${server} names no version (HTTP ${status})` };
}

/** One newer part is enough for an update, whereas "up to date" needs an answer for every part. */
function combineAnswers(answers: readonly VersionAnswer[]): VersionAnswer {
  const version = joinVersions(answers.flatMap((answer) => (answer.state === 'outdated' ? answer.version : [])));
  const unknown = answers.filter((answer) => answer.state === 'unknown');
  // The part whose check has failed would make the same update look like another version.
  const failed = unknown.find(({ mayPass }) => mayPass);
  return failed ?? (version === undefined ? (unknown[0] ?? current) : { state: 'outdated', version });
}

function judgePihole(versions: ReadonlyMap<string, string>): VersionAnswer {
  const [installed, version] = [formatPiholeVersions(versions, ''), formatPiholeVersions(versions, 'GITHUB_')];
  const parts = ['CORE', 'FTL', 'WEB'];
  if (installed === undefined || parts.some((part) => versions.get(`${part}_BRANCH`) !== 'master'))
    return { state: 'unknown', why: "Pi-hole's own check names no release" };
  if (versions.has('IS_STALE')) return { state: 'unknown', why: "Pi-hole's own check has not run for three days" };
  if (version === undefined) return describeFailedCheck('GitHub has not answered Pi-hole');
  const isOlder = (part: string): boolean =>
    compareVersions(versions.get(`${part}_VERSION`) ?? '', versions.get(`GITHUB_${part}_VERSION`) ?? '') < 0;
  return parts.some(isOlder) ? { state: 'outdated', version } : current;
}

async function readDigests(hostShell: HostShell, containers: readonly ComposeContainer[]): Promise<ReadonlyMap<string, ImageDigest>> {
  const tags = new Map(
    containers.flatMap(({ image, digests }) => {
      const tag = parseImageTag(image);
      return tag === undefined || digests.length === 0 ? [] : [[image, tag] as const];
    }),
  );
  if (tags.size === 0) return new Map();
  const answers = await tryQuery(hostShell, imageDigestsQuery([...tags.values()]));
  const silent = { status: '000', digest: undefined };
  return new Map([...tags.keys()].map((image, index) => [image, (answers.known ? answers.value[index] : undefined) ?? silent]));
}

/** An image without a digest was built on the machine, or has lost its name to a newer image that somebody has pulled. */
function judgeImage({ image, digests }: ComposeContainer, answers: ReadonlyMap<string, ImageDigest>): VersionAnswer {
  const [tag, answer] = [parseImageTag(image), answers.get(image)];
  if (tag === undefined) return current;
  if (answer === undefined) return { state: 'unknown', why: `the image of ${image} has no digest from a registry` };
  if (answer.digest === undefined) return describeStatus(answer.status, tag.registry);
  return digests.includes(answer.digest) ? current : { state: 'outdated', version: formatImage(image, answer.digest) };
}

async function checkScript(hostShell: HostShell, name: string, url: string): Promise<VersionAnswer> {
  if (!/^https?:\/\//.test(url) || !URL.canParse(url)) return { state: 'unknown', why: '/usr/bin/update does not name its script' };
  const script = await tryQuery(hostShell, releaseChecksQuery(url));
  if (!script.known) return describeFailedCheck(script.why);
  const { status, checks } = script.value;
  if (status !== '200') return describeStatus(status, new URL(url).host);
  if (checks.length === 0) return { state: 'unknown', why: 'its script has no version check' };
  const parts: { readonly check: ReleaseCheck; readonly release: Release }[] = [];
  for (const [index, release] of (await runQueryList(hostShell, checks.map(releaseQuery))).entries()) {
    if (!release.known) return describeFailedCheck(release.why);
    parts.push({ check: checks[index] ?? { file: '' }, release: release.value });
  }
  // A script also checks optional parts, which have a version file only if they are installed.
  const isUsed = ({ check, release }: (typeof parts)[number]): boolean =>
    release.installed !== undefined || check.file === '' || isFileOfScript(check.file, name);
  return combineAnswers(
    (parts.some(isUsed) ? parts.filter(isUsed) : parts).map(({ check, release }) => judgeRelease(check, release, name)),
  );
}

function judgeRelease({ file, release }: ReleaseCheck, { status, latestTag, installed = '' }: Release, script: string): VersionAnswer {
  if (release === undefined) return { state: 'unknown', why: 'only running its script shows which release it takes' };
  const own = stripVersionPrefix(installed);
  const offer = (tag: string): VersionAnswer => ({
    state: 'outdated',
    version: `${isFileOfScript(file, script) ? '' : `${file.slice(1)} `}${stripVersionPrefix(tag)}`,
  });
  if (own === '') return { state: 'unknown', why: 'its script has not recorded the installed version' };
  if ('pinned' in release) return stripVersionPrefix(release.pinned) === own ? current : offer(release.pinned);
  if (latestTag === undefined) return describeStatus(status, new URL(release.latestUrl).host);
  if (!latestTag.startsWith(release.prefix)) return { state: 'unknown', why: `its script stays on the releases named ${release.prefix}*` };
  const latest = stripVersionPrefix(latestTag);
  // The scripts do not go back to an older release. A suffix may mark a prerelease, so only plain numbers are compared.
  const isAhead = [own, latest].every((version) => /^\d+(\.\d+)+$/.test(version)) && compareVersions(own, latest) > 0;
  return latest === own || isAhead ? current : offer(latestTag);
}

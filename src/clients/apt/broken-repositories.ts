/**
 * Finds the repositories that `apt-get update` could not use. apt refreshes the others all the same, and keeps the last verified lists of
 * the broken ones. Source: seen with apt 2.6 and 3.0.
 */
import { redactLikelySecrets } from '../../model/secrets/redact.ts';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import { assertNotCliOption, commandTimeoutsMs, readOnlyCommand } from '../core/command.ts';
import { nonEmptyLines, textQuery, type Query } from '../core/query.ts';
import { classifyAptFailure, stripCredentials } from './apt-get.ts';
import { parseOfferedVersion } from './offered-versions.ts';

export interface BrokenRepositories {
  /** Each is a URI and a suite, such as `https://apt.example.org stable`. */
  readonly names: readonly string[];
  readonly areOthersRefreshed: boolean;
  /** Set if one of them has changed a field of its release file, such as its codename. */
  readonly renamed?: { readonly repository: string; readonly field: string };
}

const maxBrokenRepositories = 50;

/** Each captures a URI and a suite, which is empty for a flat repository. apt prints no `Err` line for a release file that it refuses. */
const repositoryErrorPatterns: readonly RegExp[] = [
  /^Err:\d+ (\S+) (\S*) /,
  /^E: (?:The repository|Repository) '(\S+) (\S*) /,
  /^E: Release file for (\S+?)\/(?:dists\/([^\s/]+)\S*\/|(\.)\/)?(?:In)?Release is /,
];
const followUpErrorPattern = /^E: (?:Failed to fetch |Some index files failed |GPG error: |OpenPGP signature verification failed: )/;

/** Returns `undefined` if the refresh has failed for a reason on the machine itself, such as a lock, a full disk or a malformed source. */
export function findBrokenRepositories(log: string): BrokenRepositories | undefined {
  const failure = classifyAptFailure({ stdout: log, stderr: '' });
  if (failure.kind === 'no-space') return undefined;
  const [broken, answered] = [new Set<string>(), new Set<string>()];
  for (const line of nonEmptyLines(log).map((text) => text.slice(0, 1000))) {
    const error = repositoryErrorPatterns.map((pattern) => pattern.exec(line)).find((match) => match !== null);
    const release = /^(?:Hit|Get):\d+ (\S+) (\S*) (?:In)?Release\b/.exec(line);
    if (error !== undefined) broken.add(formatRepository(error[1], error[2] ?? error[3]));
    else if (release !== null) answered.add(formatRepository(release[1], release[2]));
    else if (line.startsWith('E: ') && !followUpErrorPattern.test(line)) return undefined;
  }
  if (broken.size === 0 || broken.size > maxBrokenRepositories) return undefined;
  return {
    names: [...broken].sort(),
    areOthersRefreshed: [...answered].some((name) => !broken.has(name)),
    ...(failure.kind === 'renamed'
      ? { renamed: { repository: formatRepository(...failure.repository.split(' ', 2)), field: toSingleLine(failure.field, 20) } }
      : {}),
  };
}

/** Lists the versions of these packages that only the broken repositories offer. */
export function brokenRepositoryVersionsQuery(
  packages: readonly string[],
  broken: readonly string[],
): Query<readonly { readonly name: string; readonly version: string }[]> {
  const command = readOnlyCommand(commandTimeoutsMs.aptSimulate, 'apt-cache', 'madison', ...packages.map(assertNotCliOption));
  return textQuery(command, (text, source) => {
    const offers = nonEmptyLines(text).flatMap((line) => parseOfferedVersion(line, source) ?? []);
    const working = offers.filter(({ origin }) => !broken.includes(formatRepository(...origin.split(' ', 2))));
    const usable = new Set(working.map(({ name, version }) => `${name}=${version}`));
    return offers.flatMap(({ name, version }) => (usable.has(`${name}=${version}`) ? [] : { name, version }));
  });
}

/** Lists the repositories that offer any version of these packages. */
export function packageRepositoriesQuery(
  packages: readonly string[],
): Query<readonly { readonly name: string; readonly repository: string }[]> {
  const command = readOnlyCommand(commandTimeoutsMs.aptSimulate, 'apt-cache', 'madison', ...packages.map(assertNotCliOption));
  return textQuery(command, (text, source) =>
    nonEmptyLines(text)
      .flatMap((line) => parseOfferedVersion(line, source) ?? [])
      .map(({ name, origin }) => ({ name, repository: formatRepository(...origin.split(' ', 2)) })),
  );
}

/** @param suite - It may be followed by a slash and a component. */
export function formatRepository(uri: string = '', suite: string = ''): string {
  return toSingleLine(redactLikelySecrets(`${stripCredentials(uri).replace(/\/$/, '')} ${suite.replace(/\/.*/, '')}`.trim()), 200);
}

/** Command lines of apt-get, and what its answers mean. */
import { isValidPackageName } from '../../model/text/untrusted-text.ts';
import type { RepositoryFacts } from '../../model/cluster/node.ts';
import type { CommandResult, Argv, ShellCommand } from '../../ports/shell.ts';
import { mutatingCommand, readOnlyCommand, assertNotOption, splitArgv, commandTimeoutsMs } from '../core/command.ts';
import { nonEmptyLines, textQuery, unparsableOutput, type Query, type OutputOrigin } from '../core/query.ts';

/** Refreshes the package lists. Fails if one repository fails. Safe to repeat. */
export function aptUpdateArgv(): Argv {
  // Without error-on=any apt calls a failed download a warning and exits 0.
  return ['apt-get', '-q', '--error-on=any', 'update'];
}

/**
 * `locked` passes by itself. `unauthorised`: the repository needs a subscription. `renamed`: it changed a field of its release file, which a person
 * has to accept.
 */
export type AptFailure =
  | { readonly kind: 'locked'; readonly by: string }
  | { readonly kind: 'interrupted' }
  | { readonly kind: 'unauthorised'; readonly repository: string }
  | { readonly kind: 'no-space' }
  /** `field` in apt's words: `Label`, `Origin`, `Codename`, `Suite`, `Version`. */
  | { readonly kind: 'renamed'; readonly repository: string; readonly field: string; readonly from: string; readonly to: string }
  | { readonly kind: 'other' };

/** Source: apt's messages under `LC_ALL=C`, as an answer or in the log of its unit. */
export function classifyAptFailure(answer: Pick<CommandResult, 'stdout' | 'stderr'>): AptFailure {
  const text = `${answer.stdout}\n${answer.stderr}`;
  if (lockErrorPattern.test(text)) return { kind: 'locked', by: findLockHolder(text) ?? 'another process' };
  if (/dpkg was interrupted/.test(text)) return { kind: 'interrupted' };
  const [, refused] = /^(?:[EW]: (?:Failed to fetch )?|Err:\d+ )(\S+) .*\b401 +Unauthorized/m.exec(text) ?? [];
  if (refused !== undefined || /401 +Unauthorized/.test(text))
    return { kind: 'unauthorised', repository: stripCredentials(refused ?? 'unnamed') };
  // apt prints a notice instead for a change that it accepts.
  const [, repository, field, from, to] =
    /^E: Repository '([^'\n]+)' changed its '(\w+)' value from '([^'\n]*)' to '([^'\n]*)'$/m.exec(text) ?? [];
  if (repository !== undefined && field !== undefined && from !== undefined && to !== undefined)
    return { kind: 'renamed', repository: stripCredentials(repository.replace(/ (InRelease|Release)$/, '')), field, from, to };
  if (/No space left on device|don't have enough free space/.test(text)) return { kind: 'no-space' };
  return { kind: 'other' };
}

/** Only final errors of apt and dpkg: while apt waits for a lock it says so in a line without `E:`, and may get it. */
const lockErrorPattern =
  /^(?:E: (?:Could not get lock|Unable to acquire the dpkg frontend lock|Unable to lock directory)|dpkg: error: dpkg \S+ lock was locked by)/m;

function findLockHolder(text: string): string | undefined {
  const [, byApt] = /It is held by (process \d+ \([^()]*\))/.exec(text) ?? [];
  const [, byDpkg] = /lock was locked by (?:another )?(process with pid \d+)/.exec(text) ?? [];
  return byApt ?? byDpkg;
}

/** Fields of `man apt-get`, indextargets. */
const targetFormat = '$(REPO_URI)|$(RELEASE) $(CODENAME)|$(COMPONENT)|$(TRUSTED)|$(ORIGIN)';

/** Repositories that apt has lists of, sorted, without logins in their addresses. Source: `man apt-get`, seen with apt 2.6. */
export const fetchedRepositoriesQuery: Query<readonly RepositoryFacts[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.dpkg, 'apt-get', 'indextargets', '--format', targetFormat, 'Created-By: Packages'),
  (text, source) =>
    parseRepositories(text, source, (trusted, origin) => ({
      trusted: trusted === 'yes',
      ...(emptyIfUnexpanded(origin) === '' ? {} : { origin }),
    })),
);

/**
 * All configured repositories. Without `--no-release-info` apt leaves out those that it could never read, such as the enterprise repository of a
 * node without a key. With it, apt does not tell which are trusted, nor their origin.
 */
export const configuredRepositoriesQuery: Query<readonly RepositoryFacts[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.dpkg, 'apt-get', 'indextargets', '--no-release-info', '--format', targetFormat, 'Created-By: Packages'),
  (text, source) => parseRepositories(text, source, () => ({})),
);

export function mergeRepositoryLists(
  configured: readonly RepositoryFacts[],
  fetched: readonly RepositoryFacts[],
): readonly RepositoryFacts[] {
  const known = new Map(fetched.map((repository) => [getRepositoryKey(repository), repository]));
  return configured.map((repository) => known.get(getRepositoryKey(repository)) ?? repository);
}

function parseRepositories(
  text: string,
  source: OutputOrigin,
  releaseInfo: (trusted: string, origin: string) => Pick<RepositoryFacts, 'trusted' | 'origin'>,
): readonly RepositoryFacts[] {
  const found = nonEmptyLines(text).map((line): RepositoryFacts => {
    const [uri, release, component, trusted, ...origin] = line.split('|');
    if (uri === undefined || uri === '' || release === undefined || component === undefined || trusted === undefined || origin.length === 0)
      throw unparsableOutput(source, 'a repository', line);
    const [suite = '', codename = ''] = release.split(' ').map(emptyIfUnexpanded);
    const meant = codename === '' || codename === suite ? {} : { codename };
    // A flat repository has no component; apt then prints the field's name.
    return {
      uri: stripCredentials(uri),
      suite,
      component: emptyIfUnexpanded(component),
      ...meant,
      ...releaseInfo(trusted, origin.join('|')),
    };
  });
  const byText = new Map(found.map((repository) => [getRepositoryKey(repository), repository]));
  return [...byText].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, repository]) => repository);
}

function getRepositoryKey({ uri, suite, component }: RepositoryFacts): string {
  return `${uri} ${suite} ${component}`;
}

/** Packages on hold, sorted. Source: `man apt-mark`. */
export const heldPackagesQuery: Query<readonly string[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.dpkg, 'apt-mark', 'showhold'),
  (text, source) => {
    const names = nonEmptyLines(text).map((line) => line.trim());
    const odd = names.find((name) => !isValidPackageName(name));
    if (odd !== undefined) throw unparsableOutput(source, 'the name of a package', odd);
    return names.sort();
  },
);

/** No questions, no pager, and needrestart only lists. */
export const aptUpgradeEnvironment = {
  LC_ALL: 'C',
  DEBIAN_FRONTEND: 'noninteractive',
  APT_LISTCHANGES_FRONTEND: 'none',
  DEBIAN_PRIORITY: 'critical',
  NEEDRESTART_MODE: 'l',
  // ucf handles files that dpkg does not know, and has its own questions.
  UCF_FORCE_CONFFOLD: '1',
} as const;

/**
 * Which machines get a phased update depends on the machine's id, but apt installs it everywhere if it believes to be in a chroot, as in the
 * service's sandbox (seen with apt 3.0). All nodes must get the same packages, and those that were simulated.
 */
export const skipPhasedUpdatesOptions: readonly string[] = ['-o', 'APT::Get::Never-Include-Phased-Updates=true'];

const nonInteractiveAptArgv = splitArgv(
  [
    'apt-get -q -y -o DPkg::Lock::Timeout=300',
    '-o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold -o Dpkg::Use-Pty=0',
    // Even if the configuration of the host allows it.
    '-o APT::Get::AllowUnauthenticated=false -o APT::Get::allow-downgrades=false',
    ...skipPhasedUpdatesOptions,
  ].join(' '),
);

/**
 * Installs one package with what it depends on, and removes nothing for it. @param again it was interrupted while it was unpacked, and apt takes it
 * for installed
 */
export function aptInstallArgv(name: string, again = false): Argv {
  return [
    ...nonInteractiveAptArgv,
    '--no-install-recommends',
    '--no-remove',
    ...(again ? ['--reinstall'] : []),
    'install',
    assertNotOption(name),
  ];
}

/**
 * apt marks packages named on its command line as manually installed, so `autoremove` would never remove them. With this option the mark stays as it
 * was. Source: pkgDepCache::MarkInstall_StateChange; apt before 2.1 ignores it.
 */
const keepAutoMarkOptions = ['-o', 'APT::Get::Mark-Auto=true'] as const;

/**
 * Configuration files that the administrator changed are kept. @param chosen `name=version`: only these, with what they need; everything if missing
 * @param again `name=version`: reinstalled even if apt takes them for installed
 */
export function distUpgradeArgv(what: 'everything' | 'download-only', chosen?: readonly string[], again: readonly string[] = []): Argv {
  return [
    ...nonInteractiveAptArgv,
    ...(what === 'download-only' ? ['--download-only'] : []),
    ...(again.length === 0 ? [] : ['--reinstall']),
    ...(chosen === undefined && again.length === 0 ? [] : keepAutoMarkOptions),
    ...(chosen === undefined ? ['dist-upgrade', ...again.map(assertNotOption)] : buildOnlyUpgradeArgs([...new Set([...chosen, ...again])])),
  ];
}

/** Upgrades installed packages only, and installs what their new versions need. */
export function buildOnlyUpgradeArgs(chosen: readonly string[]): readonly string[] {
  return ['--only-upgrade', 'install', ...chosen.map(assertNotOption)];
}

/** Keeps their configuration files. */
export function aptRemoveArgv(names: readonly string[]): Argv {
  return [...splitArgv('apt-get -q -y -o DPkg::Lock::Timeout=300 -o Dpkg::Use-Pty=0 remove'), ...names.map(assertNotOption)];
}

/** Removes downloaded archives that no repository offers any more. */
export function aptAutocleanCommand(): ShellCommand {
  return mutatingCommand(commandTimeoutsMs.aptClean, 'apt-get', '-q', 'autoclean');
}

/** Finishes what dpkg left half done. Source: `man dpkg`. */
export function dpkgConfigureArgv(): Argv {
  return ['dpkg', '--force-confdef', '--force-confold', '--configure', '-a'];
}

function emptyIfUnexpanded(field: string): string {
  return field.startsWith('$(') ? '' : field;
}

function stripCredentials(uri: string): string {
  return uri.replace(/\/\/[^/\s]*@/, '//');
}

/** Builds apt-get command lines and interprets their output. */
import { redactUrlQueries } from '../../model/secrets/redact.ts';
import { isValidPackageName } from '../../model/text/untrusted-text.ts';
import type { RepositoryFacts } from '../../model/cluster/node.ts';
import type { CommandResult, Argv, ShellCommand } from '../../ports/shell.ts';
import { mutatingCommand, readOnlyCommand, assertNotCliOption, splitCommandLineAtSpaces, commandTimeoutsMs } from '../core/command.ts';
import { nonEmptyLines, textQuery, createUnparsableOutputError, type Query, type CommandOutputOrigin } from '../core/query.ts';

/** Refreshes the package lists, and fails if any repository fails. It is safe to repeat. */
export function aptUpdateArgv(): Argv {
  // Without --error-on=any, apt reports a failed download as a warning and exits with 0.
  return ['apt-get', '-q', '--error-on=any', 'update'];
}

/**
 * Describes why apt failed.
 *
 * - `locked`: Another process holds apt's lock, so a later attempt may succeed.
 * - `unauthorised`: The repository requires a subscription.
 * - `renamed`: The repository changed a field of its release file, and the administrator has to accept the change.
 */
export type AptFailure =
  | { readonly kind: 'locked'; readonly by: string }
  | { readonly kind: 'interrupted' }
  | { readonly kind: 'unauthorised'; readonly repository: string }
  | { readonly kind: 'no-space' }
  /** `field` names the changed field of the repository's release file: `Label`, `Origin`, `Codename`, `Suite` or `Version`. */
  | { readonly kind: 'renamed'; readonly repository: string; readonly field: string; readonly from: string; readonly to: string }
  | { readonly kind: 'other' };

/** Determines why apt failed from its English (`LC_ALL=C`) messages. The text may be a command's output or the log of a systemd unit. */
export function classifyAptFailure(result: Pick<CommandResult, 'stdout' | 'stderr'>): AptFailure {
  const text = `${result.stdout}\n${result.stderr}`;
  if (lockErrorPattern.test(text)) return { kind: 'locked', by: findLockHolder(text) ?? 'another process' };
  if (/dpkg was interrupted/.test(text)) return { kind: 'interrupted' };
  const [, refused] = /^(?:[EW]: (?:Failed to fetch )?|Err:\d+ )(\S+) .*\b401 +Unauthorized/m.exec(text) ?? [];
  if (refused !== undefined || /401 +Unauthorized/.test(text))
    return { kind: 'unauthorised', repository: stripCredentials(refused ?? 'unnamed') };
  // Only the error line (`E:`) is matched. If apt accepts a change to a repository's release file, it prints a notice instead.
  const [, repository, field, from, to] =
    /^E: Repository '([^'\n]+)' changed its '(\w+)' value from '([^'\n]*)' to '([^'\n]*)'$/m.exec(text) ?? [];
  if (repository !== undefined && field !== undefined && from !== undefined && to !== undefined)
    return { kind: 'renamed', repository: stripCredentials(repository.replace(/ (InRelease|Release)$/, '')), field, from, to };
  if (/No space left on device|don't have enough free space/.test(text)) return { kind: 'no-space' };
  return { kind: 'other' };
}

/** Matches only fatal lock errors. While apt waits for a lock it prints a similar line without `E:`, and it may still get the lock. */
const lockErrorPattern =
  /^(?:E: (?:Could not get lock|Unable to acquire the dpkg frontend lock|Unable to lock directory)|dpkg: error: dpkg \S+ lock was locked by)/m;

function findLockHolder(text: string): string | undefined {
  const [, byApt] = /It is held by (process \d+ \([^()]*\))/.exec(text) ?? [];
  const [, byDpkg] = /lock was locked by (?:another )?(process with pid \d+)/.exec(text) ?? [];
  return byApt ?? byDpkg;
}

/** These fields are documented in `man apt-get`, under indextargets. */
const targetFormat = '$(REPO_URI)|$(RELEASE) $(CODENAME)|$(COMPONENT)|$(TRUSTED)|$(ORIGIN)';

/**
 * Lists the repositories whose package lists apt has downloaded, sorted and without credentials in their URLs. Source: `man apt-get`, seen
 * with apt 2.6.
 */
export const fetchedRepositoriesQuery: Query<readonly RepositoryFacts[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.dpkg, 'apt-get', 'indextargets', '--format', targetFormat, 'Created-By: Packages'),
  (text, source) =>
    parseRepositories(text, source, (trusted, origin) => ({
      trusted: trusted === 'yes',
      ...(emptyIfUnexpanded(origin) === '' ? {} : { origin }),
    })),
);

/**
 * Lists all configured repositories. `--no-release-info` is needed to include those that apt has never fetched, such as the enterprise
 * repository on a node without a subscription. The drawback is that apt then reports neither a repository's origin nor whether it is
 * trusted.
 */
export const configuredRepositoriesQuery: Query<readonly RepositoryFacts[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.dpkg, 'apt-get', 'indextargets', '--no-release-info', '--format', targetFormat, 'Created-By: Packages'),
  (text, source) => parseRepositories(text, source, () => ({})),
);

export function mergeConfiguredAndFetchedRepositories(
  configured: readonly RepositoryFacts[],
  fetched: readonly RepositoryFacts[],
): readonly RepositoryFacts[] {
  const fetchedByKey = new Map(fetched.map((repository) => [getRepositoryKey(repository), repository]));
  return configured.map((repository) => fetchedByKey.get(getRepositoryKey(repository)) ?? repository);
}

function parseRepositories(
  text: string,
  source: CommandOutputOrigin,
  releaseInfo: (trusted: string, origin: string) => Pick<RepositoryFacts, 'trusted' | 'origin'>,
): readonly RepositoryFacts[] {
  const repositories = nonEmptyLines(text).map((line): RepositoryFacts => {
    const [uri, release, component, trusted, ...origin] = line.split('|');
    if (uri === undefined || uri === '' || release === undefined || component === undefined || trusted === undefined || origin.length === 0)
      throw createUnparsableOutputError(source, 'a repository', line);
    const [suite = '', codename = ''] = release.split(' ').map(emptyIfUnexpanded);
    const codenameField = codename === '' || codename === suite ? {} : { codename };
    // A flat repository has no component. For such a repository, apt prints the literal placeholder `$(COMPONENT)`.
    return {
      uri: stripCredentials(uri),
      suite,
      component: emptyIfUnexpanded(component),
      ...codenameField,
      ...releaseInfo(trusted, origin.join('|')),
    };
  });
  const byKey = new Map(repositories.map((repository) => [getRepositoryKey(repository), repository]));
  return [...byKey].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, repository]) => repository);
}

function getRepositoryKey({ uri, suite, component }: RepositoryFacts): string {
  return `${uri} ${suite} ${component}`;
}

/** Lists the packages that are held with `apt-mark hold`, sorted by name. */
export const heldPackagesQuery: Query<readonly string[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.dpkg, 'apt-mark', 'showhold'),
  (text, source) => {
    const names = nonEmptyLines(text).map((line) => line.trim());
    const invalid = names.find((name) => !isValidPackageName(name));
    if (invalid !== undefined) throw createUnparsableOutputError(source, 'a package name', invalid);
    return names.sort();
  },
);

/**
 * These variables disable prompts and pagers, and make needrestart list services instead of restarting them. ucf then keeps edited files
 * without asking. `UCF_FORCE_CONFFOLD` must not be set, because Debian 12's ucf would also keep the files that nobody has edited.
 */
export const aptUpgradeEnvironment = {
  LC_ALL: 'C',
  DEBIAN_FRONTEND: 'noninteractive',
  APT_LISTCHANGES_FRONTEND: 'none',
  DEBIAN_PRIORITY: 'critical',
  NEEDRESTART_MODE: 'l',
} as const;

/**
 * These options exclude phased updates, so that every node installs exactly the packages that the simulation listed. Normally the machine
 * id decides whether a host gets a phased update. However, apt always installs phased updates in a chroot, and it mistakes the sandbox of
 * proxroll.service for a chroot (seen with apt 3.0).
 */
export const skipPhasedUpdatesOptions: readonly string[] = ['-o', 'APT::Get::Never-Include-Phased-Updates=true'];

const nonInteractiveAptArgv = splitCommandLineAtSpaces(
  [
    'apt-get -q -y -o DPkg::Lock::Timeout=300',
    '-o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold -o Dpkg::Use-Pty=0',
    // Unauthenticated packages and downgrades are refused even if the host's apt configuration allows them.
    '-o APT::Get::AllowUnauthenticated=false -o APT::Get::allow-downgrades=false',
    ...skipPhasedUpdatesOptions,
  ].join(' '),
);

/**
 * Installs one package and its dependencies without removing anything.
 *
 * @param reinstall Set this if unpacking was interrupted, because apt then considers the package installed.
 */
export function aptInstallArgv(name: string, reinstall = false): Argv {
  return [
    ...nonInteractiveAptArgv,
    '--no-install-recommends',
    '--no-remove',
    ...(reinstall ? ['--reinstall'] : []),
    'install',
    assertNotCliOption(name),
  ];
}

/**
 * These options keep a package marked as automatically installed. By default, apt marks every package named on its command line as manually
 * installed, so that `autoremove` never removes it. apt before 2.1 ignores the option. Source: pkgDepCache::MarkInstall_StateChange.
 */
const keepAutoMarkOptions = ['-o', 'APT::Get::Mark-Auto=true'] as const;

/**
 * Upgrades packages and keeps configuration files that the administrator has changed.
 *
 * @param chosen Limits the upgrade to these `name=version` entries and their dependencies. By default everything is upgraded.
 * @param reinstall These `name=version` entries are reinstalled even if apt considers them installed.
 */
export function distUpgradeArgv(mode: 'everything' | 'download-only', chosen?: readonly string[], reinstall: readonly string[] = []): Argv {
  return [
    ...nonInteractiveAptArgv,
    ...(mode === 'download-only' ? ['--download-only'] : []),
    ...(reinstall.length === 0 ? [] : ['--reinstall']),
    ...(chosen === undefined && reinstall.length === 0 ? [] : keepAutoMarkOptions),
    ...(chosen === undefined
      ? ['dist-upgrade', ...reinstall.map(assertNotCliOption)]
      : buildAptOnlyUpgradeArgs([...new Set([...chosen, ...reinstall])])),
  ];
}

/**
 * Installs older versions, and fails instead of removing anything.
 *
 * @param chosen The versions as `name=version`. None may be installed already, because apt would mark that package as manually installed.
 * @param reinstall These `name=version` entries are reinstalled even if apt considers them installed.
 */
export function downgradeArgv(mode: 'everything' | 'download-only', chosen: readonly string[], reinstall: readonly string[] = []): Argv {
  return [
    ...nonInteractiveAptArgv,
    ...(mode === 'download-only' ? ['--download-only'] : []),
    ...(reinstall.length === 0 ? [] : ['--reinstall']),
    ...keepAutoMarkOptions,
    '--no-remove',
    ...buildAptDowngradeArgs([...new Set([...chosen, ...reinstall])]),
  ];
}

export function buildAptDowngradeArgs(chosen: readonly string[]): readonly string[] {
  return ['--allow-downgrades', 'install', ...chosen.map(assertNotCliOption)];
}

/** Upgrades only packages that are already installed, plus any new dependencies they need. */
export function buildAptOnlyUpgradeArgs(chosen: readonly string[]): readonly string[] {
  return ['--only-upgrade', 'install', ...chosen.map(assertNotCliOption)];
}

/** Removes packages but keeps their configuration files. */
export function aptRemoveArgv(names: readonly string[]): Argv {
  return [
    ...splitCommandLineAtSpaces('apt-get -q -y -o DPkg::Lock::Timeout=300 -o Dpkg::Use-Pty=0 remove'),
    ...names.map(assertNotCliOption),
  ];
}

/** Removes downloaded archives that no repository offers any more. */
export function aptAutocleanCommand(): ShellCommand {
  return mutatingCommand(commandTimeoutsMs.aptClean, 'apt-get', '-q', 'autoclean');
}

/** Finishes configuring the packages that an interrupted dpkg run left behind. Source: `man dpkg`. */
export function dpkgConfigureArgv(): Argv {
  return ['dpkg', '--force-confdef', '--force-confold', '--configure', '-a'];
}

function emptyIfUnexpanded(field: string): string {
  return field.startsWith('$(') ? '' : field;
}

export function stripCredentials(uri: string): string {
  return redactUrlQueries(uri.replace(/\/\/[^/\s]*@/, '//'));
}

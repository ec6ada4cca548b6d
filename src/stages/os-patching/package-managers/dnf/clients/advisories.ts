/** Reads where dnf gets fixes from, and which versions its advisories name. Source: seen with dnf 4.14, and advisory_list.cpp of dnf 5. */
import { assertNotCliOption, commandTimeoutsMs, readOnlyCommand } from '../../../../../clients/core/command.ts';
import {
  createUnparsableOutputError,
  matchOutputOrThrow,
  nonEmptyLines,
  textQuery,
  type Query,
} from '../../../../../clients/core/query.ts';
import type { SecurityFix } from '../../../../../model/cves/security-fixes.ts';
import type { DnfRepository } from '../../../../../model/inventory/fix-source.ts';
import { isValidPackageChange } from '../../../../../model/text/untrusted-text.ts';

const packagePattern = /^(\S{1,200})-(\d{1,9}:)?([^\s:-]{1,100}-[^\s:-]{1,100})\.[a-z]\w{1,15}$/;

/** An exclude would hide the package's advisories. dnf 4 turns them off with `all`, and dnf 5 with `*`. */
const options = ['-q', '--setopt=color=never', '--setopt=disable_excludes=all,*'];

export const dnfSecurityAdvisoriesQuery = buildAdvisoriesQuery('--security');

/** It includes bug fixes and enhancements, so it is empty only if the repositories publish no advisories. */
export const dnfAdvisoriesQuery = buildAdvisoriesQuery();

export function dnfRepositoryAdvisoriesQuery(ids: readonly string[]): Query<readonly SecurityFix[]> {
  return buildAdvisoriesQuery(...ids.map((id) => `--repo=${assertNotCliOption(id)}`));
}

/**
 * Every system has `filesystem`, and one of the other base packages is rebuilt about monthly. So is Firefox, which stands for AppStream.
 * Listing all packages would take megabytes, and a mirror may renew the date of its index without getting anything new.
 */
const basePackages = ['filesystem', 'kernel', 'kernel-headers', 'glibc', 'systemd', 'openssl-libs', 'selinux-policy', 'tzdata'];
const queryFormat = '%{repoid} %{name} %{buildtime}\\n';

/** Lists the enabled repositories of the distribution. dnf 4 prints a time in UTC and adds a line break, and dnf 5 prints seconds. */
export const dnfRepositoriesQuery: Query<readonly DnfRepository[]> = textQuery(
  readOnlyCommand(
    commandTimeoutsMs.aptSimulate,
    'dnf',
    ...options,
    'repoquery',
    '--available',
    '--qf',
    queryFormat,
    ...basePackages,
    'firefox',
  ),
  (text, source) => {
    const pattern = /^(\w[\w.:-]{0,300}) (\S{1,200}) (\d{1,11}|\d{4}-\d\d-\d\d \d\d:\d\d)$/;
    const builds = nonEmptyLines(text).map((line): DnfRepository => {
      const [id, name, time] = matchOutputOrThrow(line.trim(), pattern, 'a repository', source);
      const atMs = time.includes(' ') ? Date.parse(`${time.replace(' ', 'T')}Z`) : Number(time) * 1000;
      if (Number.isNaN(atMs)) throw createUnparsableOutputError(source, 'a build time', line);
      return { id, part: basePackages.includes(name) ? 'base' : 'applications', atMs };
    });
    return [...new Map(builds.sort((a, b) => a.atMs - b.atMs).map((build) => [`${build.id} ${build.part}`, build])).values()];
  },
);

/** It covers older and newer versions of the installed packages, even locked ones. dnf 4 and 5 have the package in different columns. */
function buildAdvisoriesQuery(...filters: readonly string[]): Query<readonly SecurityFix[]> {
  const command = readOnlyCommand(commandTimeoutsMs.aptSimulate, 'dnf', ...options, 'updateinfo', 'list', '--all', ...filters);
  return textQuery(command, (text, source) => {
    const fixes = nonEmptyLines(text)
      .flatMap((line) => line.split(/\s+/, 8))
      .flatMap((word) => {
        const [, name = '', epoch = '0:', version = ''] = packagePattern.exec(word) ?? [];
        return isValidPackageChange({ name, to: version }) ? { name, version: `${epoch}${version}` } : [];
      });
    // Without advisories, dnf prints at most the heading of its table.
    if (fixes.length === 0 && nonEmptyLines(text).some((line) => !/^Name\s+Type\s/.test(line)))
      throw createUnparsableOutputError(source, 'the advisories', text);
    return fixes;
  });
}

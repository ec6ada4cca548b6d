/** Reads where dnf gets fixes from, and which versions its advisories name. Source: seen with dnf 4.14, and advisory_list.cpp of dnf 5. */
import { commandTimeoutsMs, readOnlyCommand } from '../../../../../clients/core/command.ts';
import {
  createUnparsableOutputError,
  matchOutputOrThrow,
  nonEmptyLines,
  textQuery,
  type Query,
} from '../../../../../clients/core/query.ts';
import type { SecurityFix } from '../../../../../model/cves/security-fixes.ts';
import { isValidPackageChange } from '../../../../../model/text/untrusted-text.ts';

const packagePattern = /^(\S{1,200})-(\d{1,9}:)?([^\s:-]{1,100}-[^\s:-]{1,100})\.[a-z]\w{1,15}$/;

/** An exclude would hide the package's advisories. dnf 4 turns them off with `all`, and dnf 5 with `*`. */
const options = ['-q', '--setopt=color=never', '--setopt=disable_excludes=all,*'];

export const dnfSecurityAdvisoriesQuery = buildAdvisoriesQuery('--security');

/** It includes bug fixes and enhancements, so it is empty only if the repositories publish no advisories. */
export const dnfAdvisoriesQuery = buildAdvisoriesQuery();

/** Lists the ids of the enabled repositories that offer `filesystem`, which every system has. dnf 4 adds a line break of its own. */
export const dnfBaseRepositoriesQuery: Query<readonly string[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.aptSimulate, 'dnf', ...options, 'repoquery', '--available', '--qf', '%{repoid}\\n', 'filesystem'),
  (text, source) => nonEmptyLines(text).map((line) => matchOutputOrThrow(line.trim(), /^([\w.:-]{1,300})$/, 'a repository', source)[0]),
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

/** Finds the repositories that offer the installed packages. An index says nothing of itself, but every mirror keeps Alpine's paths. */
import { commandTimeoutsMs, readOnlyCommand } from '../../../../../clients/core/command.ts';
import { createUnparsableOutputError, nonEmptyLines, textQuery, type Query } from '../../../../../clients/core/query.ts';
import type { ApkRepository } from '../../../../../model/inventory/fix-source.ts';
import { omitUndefined } from '../../../../../model/omit-undefined.ts';

export const apkRepositoriesScript = 'names=$(apk info) && apk policy $names';

/**
 * Below each version of a package, a line with four spaces names a repository that has it. A repository with a tag is left out, because it
 * supplies only the packages that ask for it. Source: apk's app_policy.c.
 */
export const apkRepositoriesQuery: Query<readonly ApkRepository[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.aptSimulate, 'sh', '-c', apkRepositoriesScript, 'apk-policy'),
  (text, source) => {
    if (!text.includes(' policy:')) throw createUnparsableOutputError(source, "the packages' repositories", text);
    return [...new Set(nonEmptyLines(text).filter((line) => /^ {4}[^@\s]/.test(line)))].flatMap((line) => {
      const [, branch, name] = /(?:\/v(\d{1,3}\.\d{1,3}))?\/(main|community)(?:\/\w{1,20}\/[\w.]{1,20}|\/)?$/.exec(line.trimEnd()) ?? [];
      return name === undefined ? [] : { name, ...omitUndefined({ branch }) };
    });
  },
);

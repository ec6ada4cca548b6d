/** Finds the repositories that offer the installed packages, and their age. Every mirror keeps Alpine's paths. */
import { commandTimeoutsMs, readOnlyCommand } from '../../../../../clients/core/command.ts';
import {
  createUnparsableOutputError,
  matchOutputOrThrow,
  nonEmptyLines,
  textQuery,
  type Query,
} from '../../../../../clients/core/query.ts';
import type { ApkIndex, ApkRepository } from '../../../../../model/inventory/fix-source.ts';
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

/**
 * apk prints no dates, and each of its versions names a cached index after another hash of the address. So an index is recognised by a
 * package: `alpine-base` is in main and has the version of its branch, and `docker` is in community. A local repository is not cached.
 */
export const apkIndexesScript = `arch=$(apk --print-arch) || exit
for file in /var/cache/apk/APKINDEX.* /etc/apk/cache/APKINDEX.* $(sed -n "s|^/.*|&/$arch/APKINDEX.tar.gz|p" /etc/apk/repositories); do
  [ ! -f "$file" ] || tar -xzOf "$file" APKINDEX | grep -E '^[PVt]:' | awk -F: '
    $1 == "t" && $2 + 0 > newest + 0 { newest = $2 }
    $1 == "V" && name == "alpine-base" { kind = "main " $2 }
    $1 == "P" { name = $2; if (name == "docker" && !kind) kind = "community" }
    END { if (kind && newest) print newest, kind }'
done`;

export const apkIndexesQuery: Query<readonly ApkIndex[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.aptSimulate, 'sh', '-c', apkIndexesScript, 'apk-indexes'),
  (text, source) =>
    nonEmptyLines(text).map((line) => {
      const [seconds, name, branch] = matchOutputOrThrow(
        line,
        /^(\d{1,11}) (main|community)(?: (\d{1,3}\.\d{1,3})\S*)?$/,
        'an index',
        source,
      );
      return { name, atMs: Number(seconds) * 1000, ...(branch === '' ? {} : { branch }) };
    }),
);

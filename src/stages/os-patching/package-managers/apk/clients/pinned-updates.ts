/** Finds the updates that a version constraint in apk's world keeps away. `apk upgrade` does not mention them. */
import { commandTimeoutsMs, readOnlyCommand } from '../../../../../clients/core/command.ts';
import { createUnparsableOutputError, nonEmptyLines, textQuery, type Query } from '../../../../../clients/core/query.ts';
import type { KeptBackFix } from '../../../../../model/inventory/inventory.ts';
import { isValidPackageChange } from '../../../../../model/text/untrusted-text.ts';

const worldPath = '/etc/apk/world';

/** A lower bound keeps nothing away, and a name that begins with a dot is a virtual package. Source: `man apk-world`. */
export const apkPinnedUpdatesScript = `world=$(tr ' ' '\\n' < ${worldPath}) || exit
names=$(printf '%s\\n' "$world" | sed -nE 's/^([A-Za-z0-9][A-Za-z0-9._+-]*)(@[^<>=~]*)?([<=~]|><).*/\\1/p')
[ -z "$names" ] || apk version -l '<' $names`;

/** A line reads `nginx-1.28.0-r1 < 1.28.0-r2`, and may end with a repository's tag. Source: apk's app_version.c. */
export const apkPinnedUpdatesQuery: Query<readonly KeptBackFix[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.aptSimulate, 'sh', '-c', apkPinnedUpdatesScript, 'apk-pins'),
  (text, source) =>
    nonEmptyLines(text)
      .filter((line) => !/^(Installed:|WARNING: |fetch )/.test(line))
      .map((line) => {
        const [, name = '', from = '', to = ''] = /^(\S{1,200}?)-(\d[^\s<-]{0,200}(?:-r\d{1,9})?) *< ([^\s@]{1,200})/.exec(line) ?? [];
        if (!isValidPackageChange({ name, from, to })) throw createUnparsableOutputError(source, 'a package', line);
        return { name, from, to, pinnedIn: worldPath };
      }),
);

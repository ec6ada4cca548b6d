/**
 * Reads which packages were upgraded lately, whoever did it, and whether their installed changelog calls that a security fix.
 * Source: `man dpkg` (--log) and `man deb-changelog`, seen with dpkg 1.21.
 */
import { compareVersions } from '../../model/packages/version.ts';
import { isValidPackageChange } from '../../model/text/untrusted-text.ts';
import { commandTimeoutsMs, readOnlyCommand } from '../core/command.ts';
import { createUnparsableOutputError, nonEmptyLines, textQuery, type Query } from '../core/query.ts';

/**
 * Prints a line for each upgrade: the package, both versions, and the versions of the latest changelog entries. An entry that names a CVE
 * or a security suite is followed by `!`. The period is at least 26 hours, which reaches back to the previous daily refresh.
 */
export const pastUpgradesScript = `seconds=0
[ "$1" = day ] || seconds=$(cut -d. -f1 /proc/uptime) || exit
since=$(date -d "$((seconds > 93600 ? seconds : 93600)) seconds ago" '+%F %T') || exit
gzip -dcf /var/log/dpkg.log* 2>/dev/null |
  awk -v since="$since" 'NF == 6 && $3 == "upgrade" && $1 " " $2 >= since && $5 "" != $6 "" { sub(/:.*/, "", $4); print }' |
  sort | tail -n 1000 | while read -r day time action name from to; do
  printf '%s %s %s' "$name" "$from" "$to"
  file=/usr/share/doc/$name/changelog.Debian.gz
  [ -f "$file" ] || file=/usr/share/doc/$name/changelog.gz
  gzip -dc "$file" 2>/dev/null | awk '
    NR > 5000 { exit }
    /^[a-z0-9][^ ]* [(][0-9][^ ()]*[)] .*;/ { if (++entries > 20) exit; printf " %s", substr($2, 2, length($2) - 2); unmarked = 1 }
    unmarked && /CVE-[0-9]+-[0-9]|^[a-z0-9].*-security;/ { printf "!"; unmarked = 0 }'
  echo
done`;

export interface PastUpgrade {
  readonly name: string;
  readonly from: string;
  readonly to: string;
  readonly namesFix: boolean;
}

export function pastUpgradesQuery(isSinceBoot: boolean): Query<readonly PastUpgrade[]> {
  const command = readOnlyCommand(
    commandTimeoutsMs.aptSimulate,
    'sh',
    '-c',
    pastUpgradesScript,
    'past-upgrades',
    isSinceBoot ? 'boot' : 'day',
  );
  return textQuery(command, (text, source) =>
    nonEmptyLines(text).flatMap((line) => {
      const [name = '', from = '', to = '', ...entries] = line.split(' ', 23);
      if (!isValidPackageChange({ name, from, to })) throw createUnparsableOutputError(source, 'an upgrade', line);
      // dpkg logs a downgrade as an upgrade too.
      return compareVersions(to, from) > 0 ? { name, from, to, namesFix: entries.some((entry) => isFixBetween(entry, from, to)) } : [];
    }),
  );
}

/** A changelog has the versions of the source package, whose epoch may differ. */
function isFixBetween(entry: string, from: string, to: string): boolean {
  const compareTo = (version: string): number => compareVersions(entry.replace(/^\d+:|!$/g, ''), version.replace(/^\d+:/, ''));
  return entry.endsWith('!') && compareTo(from) > 0 && compareTo(to) <= 0;
}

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
 *
 * The log may be missing or cut short. dpkg also rewrites a package's file list, so a package that has changed since the boot without a
 * line in the log is printed with `@` and the time in place of its old version. Its checksums must be new too, because
 * another package rewrites that list if it restores a shared folder.
 */
export const pastUpgradesScript = `uptime=$(cut -d. -f1 /proc/uptime) || exit
seconds=93600
[ "$1" = day ] || seconds=$((uptime > seconds ? uptime : seconds))
since=$(date -d "$seconds seconds ago" '+%F %T') || exit
begin="$((uptime < seconds ? uptime : seconds)) seconds ago"
changed=$(find /var/lib/dpkg/info -name '*.list' -newermt "$begin" -printf 'changed %f %Ts\\n' -o -name '*.md5sums' -newerct "$begin" -printf 'unpacked %f\\n') || exit
{
  gzip -dcf /var/log/dpkg.log* 2>/dev/null
  printf '\\n%s\\n' "$changed"
  [ -z "$changed" ] || dpkg-query -W -f='\${db:Status-Status} \${Package} \${Version}\\n'
} | awk -v since="$since" '
  NF == 6 && ($3 == "upgrade" || $3 == "install") { sub(/:.*/, "", $4); logged[$4, $6] = 1 }
  NF == 6 && $3 == "upgrade" && $1 " " $2 >= since && $5 "" != $6 ""
  $1 == "changed" { sub(/(:.*)?[.]list$/, "", $2); changed[$2] = $3 }
  $1 == "unpacked" { sub(/(:.*)?[.]md5sums$/, "", $2); unpacked[$2] = 1 }
  $1 == "installed" && $2 in changed && $2 in unpacked && !logged[$2, $3]++ { print 0, 0, "unlogged", $2, "@" changed[$2], $3 }' |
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
  /** It is missing if the log lacks the upgrade, which then has `unloggedAtMs`. */
  readonly from?: string;
  readonly unloggedAtMs?: number;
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
    nonEmptyLines(text).flatMap((line): PastUpgrade | readonly [] => {
      const [name = '', from = '', to = '', ...entries] = line.split(' ', 23);
      if (/^@\d{1,12}$/.test(from) && isValidPackageChange({ name, to })) {
        const namesFix = entries.some((entry) => stripEpoch(entry) === `${stripEpoch(to)}!`);
        return { name, to, namesFix, unloggedAtMs: Number(from.slice(1)) * 1000 };
      }
      if (!isValidPackageChange({ name, from, to })) throw createUnparsableOutputError(source, 'an upgrade', line);
      // dpkg logs a downgrade as an upgrade too.
      return compareVersions(to, from) > 0 ? { name, from, to, namesFix: entries.some((entry) => isFixBetween(entry, from, to)) } : [];
    }),
  );
}

/** A changelog has the versions of the source package, whose epoch may differ. */
function stripEpoch(version: string): string {
  return version.replace(/^\d+:/, '');
}

function isFixBetween(entry: string, from: string, to: string): boolean {
  const compareTo = (version: string): number => compareVersions(stripEpoch(entry).slice(0, -1), stripEpoch(version));
  return entry.endsWith('!') && compareTo(from) > 0 && compareTo(to) <= 0;
}

/** Fetches the changelog of a pending package, either from its archive or from the repository's changelog server. */
import { maxChangelogBytes, selectNewChangelogEntries } from '../../model/cves/changelog.ts';
import type { PackageVersionChange } from '../../model/cves/source-updates.ts';
import { stripArchitecture } from '../../model/packages/package-set.ts';
import { unknownValue, type QueryResult } from '../../model/query-result.ts';
import { redactLikelySecrets } from '../../model/secrets/redact.ts';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import { assertNotCliOption, readOnlyCommand } from '../core/command.ts';
import { rawQuery, type Query } from '../core/query.ts';

export const changelogScriptExitCodes = { noSpace: 90, notInArchive: 91 } as const;

/**
 * Prints a changelog from the top down to the entry header of the installed version. If apt has not cached the .deb file, the script
 * downloads it into a temporary folder. This needs no apt lock, and nothing is unpacked to disk. Only Debian-native packages call their
 * Debian changelog `changelog.gz`; in other packages that file is the upstream changelog. Source: `man apt-get` (download, changelog), seen
 * with apt 2.6.
 *
 * A timeout ends the script with SIGKILL, which runs no trap, so a detached process also removes the folder.
 */
export const changelogScript = `method=$1 package=$2 archive_prefix=$3 needed_kib=$4 installed_version=$5
print_new_entries() {
  head -c ${maxChangelogBytes} | awk -v last="($installed_version)" '{ print } /^[a-z0-9]/ && $2 == last { exit } END { exit NR == 0 }'
}
fetch() {
  apt-get -qq -o Acquire::Retries=0 -o Acquire::http::Timeout=10 -o Acquire::https::Timeout=10 "$@" -- "$package"
}
set -- /var/cache/apt/archives/"$archive_prefix"*.deb
if [ "$method" = server ] || [ ! -f "$1" ]; then
  find /var/cache/apt -maxdepth 1 -name 'proxroll-changelog.*' -mmin +60 -exec rm -rf {} +
  [ "$(df -Pk /var/cache/apt | awk 'NR == 2 { print $4 }')" -ge "$needed_kib" ] || exit ${changelogScriptExitCodes.noSpace}
  folder=$(mktemp -d /var/cache/apt/proxroll-changelog.XXXXXX) || exit 1
  trap 'rm -rf "$folder"' EXIT
  trap 'exit 143' HUP INT PIPE TERM
  setsid sh -c 'tail -s 0.2 --pid="$1" -f /dev/null && rm -rf "$2" &' sh $$ "$folder" </dev/null >/dev/null 2>&1
  chown _apt "$folder" 2>/dev/null
  cd "$folder" || exit 1
  if [ "$method" = server ]; then
    (ulimit -f 65536 && fetch --download-only changelog) >/dev/null || exit 1
    cat ./*.changelog | print_new_entries
    exit
  fi
  fetch download >/dev/null || exit 1
  set -- ./*.deb
fi
for name in changelog.Debian.gz changelog.gz; do
  { dpkg-deb --fsys-tarfile "$1" | tar -xO --occurrence --wildcards --no-wildcards-match-slash "./usr/share/doc/*/$name" | gzip -dc; } 2>/dev/null |
    print_new_entries && exit
done
exit ${changelogScriptExitCodes.notInArchive}`;

/** Nothing is downloaded unless this much disk space remains free afterwards. */
const reservedBytes = 256 * 1024 * 1024;

export interface ChangelogRequest {
  readonly change: PackageVersionChange;
  /** The size of the package's archive. If it is missing, the changelog is requested from the repository's changelog server instead. */
  readonly archiveBytes?: number;
  /** The installed source version. Without it, only the newest entry is returned. */
  readonly sinceVersion: string | undefined;
}

export interface ChangelogResult {
  /** The entries that are newer than the installed version. */
  readonly entries: QueryResult<string>;
  /**
   * True if fetching the changelog failed, in which case a retry may succeed. A defect in the changelog itself is permanent, so it is not
   * worth a retry.
   */
  readonly isTransient: boolean;
}

export function changelogQuery({ change: { name, to }, archiveBytes, sinceVersion }: ChangelogRequest): Query<ChangelogResult> {
  // In file names, apt encodes the colon after a version's epoch as `%3a`.
  const archivePrefix = `${stripArchitecture(name)}_${to.replaceAll(':', '%3a')}_`;
  const neededKib = Math.ceil(((archiveBytes ?? 0) + reservedBytes) / 1024);
  const args = [archiveBytes === undefined ? 'server' : 'archive', `${assertNotCliOption(name)}=${to}`, archivePrefix, `${neededKib}`];
  // The timeout allows for a download at 1 MB/s.
  const timeoutMs = 30_000 + Math.ceil((archiveBytes ?? 0) / 1000);
  const command = readOnlyCommand(timeoutMs, 'sh', '-c', changelogScript, 'changelog', ...args, sinceVersion ?? '');
  const query = rawQuery(command, ({ exitCode, stdout, stderr }): ChangelogResult => {
    if (exitCode === 0) return { entries: selectNewChangelogEntries(stdout, sinceVersion), isTransient: false };
    if (exitCode === changelogScriptExitCodes.notInArchive)
      return { entries: unknownValue('the package contains no readable changelog'), isTransient: false };
    const why =
      exitCode === changelogScriptExitCodes.noSpace ? 'too little free space in /var/cache/apt to download it' : extractAptError(stderr);
    return { entries: unknownValue(why), isTransient: true };
  });
  // Long lines must not be shortened, because the parser detects a truncated changelog by comparing the output size with the size limit.
  return { ...query, keepsLongLines: true };
}

/** Extracts apt's error message without the URL that it tried. */
function extractAptError(stderr: string): string {
  const lines = stderr.slice(0, 4000).trim().split('\n');
  const line = lines.find((each) => each.startsWith('E: ')) ?? lines[0] ?? '';
  const message =
    /Changelog unavailable for \S+ \((.*)\)/.exec(line)?.[1] ?? line.replace(/^E: /, '').replace(/^Failed to fetch \S+\s+/, '');
  return toSingleLine(redactLikelySecrets(message), 200) || 'the download failed';
}

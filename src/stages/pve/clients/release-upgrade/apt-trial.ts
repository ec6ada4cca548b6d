/** Tries a set of apt sources in a scratch directory, without changing the host's own sources, package lists or caches. */
import { skipPhasedUpdatesOptions } from '../../../../clients/apt/apt-get.ts';
import { upgradeSimulationQuery } from '../../../../clients/apt/simulation.ts';
import { readOnlyCommand } from '../../../../clients/core/command.ts';
import { createUnparsableOutputError, parseQueryCommandResult, rawQuery, type Query } from '../../../../clients/core/query.ts';
import type { PackageSet } from '../../../../model/packages/package-set.ts';
import { unknownValue, type QueryResult } from '../../../../model/query-result.ts';
import { redactLikelySecrets } from '../../../../model/secrets/redact.ts';
import { toSingleLine } from '../../../../model/text/untrusted-text.ts';
import { isDeb822File, normalizeAptUri, type AptSourceFile } from './apt-sources.ts';

export interface AptTrialResult {
  /** The repositories that apt could not use, or that lack a configured component. */
  readonly failures: readonly RepositoryFailure[];
  /** The URIs of the repositories whose key is only in `/etc/apt/trusted.gpg`. */
  readonly legacyKeyUris: readonly string[];
  /** What `dist-upgrade` would change. It is unknown if the package lists could not be fetched. */
  readonly upgrade: QueryResult<PackageSet>;
  /** This is read only on request, because apt has to resolve the upgrade once more. */
  readonly sizes?: UpgradeSizes;
}

export interface UpgradeSizes {
  readonly downloadBytes: number;
  readonly growthBytes: number;
}

export interface RepositoryFailure {
  readonly uri: string;
  readonly suite: string;
  readonly reason: string;
}

const updateTimeoutS = 300;
const simulationTimeoutS = 120;

/** This line separates the output of `apt-get update` from the simulation, and ends with the exit code of the update. */
export const aptTrialUpdateMarker = 'proxroll: apt-get update exited with';

/**
 * The sources arrive on stdin, because they may contain passwords. Each line starts with `L` for the one-line format or `S` for deb822.
 *
 * A trap does not run after SIGKILL, so a detached process also removes the directory once the script has ended. The directory is
 * world-readable because apt downloads as the user `_apt`. The update hooks are cleared, because they rebuild caches of other programs.
 */
export const aptTrialScript = `dir=$(mktemp -d /tmp/proxroll-apt-trial.XXXXXXXX) || exit
trap 'rm -rf "$dir"' EXIT
setsid -f sh -c 'tail --pid="$1" -f /dev/null; rm -rf "$2"' sh $$ "$dir" </dev/null >/dev/null 2>&1
set -e
umask 022
chmod 755 "$dir"
mkdir -p "$dir/lists/partial" "$dir/cache/archives/partial"
mkdir -m 700 "$dir/sources"
cat >"$dir/sources/input"
sed -n 's/^L//p' "$dir/sources/input" >"$dir/sources/trial.list"
sed -n 's/^S//p' "$dir/sources/input" >"$dir/sources/trial.sources"
rm "$dir/sources/input"
cat >"$dir/apt.conf" <<END
#clear APT::Update::Pre-Invoke;
#clear APT::Update::Post-Invoke;
#clear APT::Update::Post-Invoke-Success;
Dir::Etc::SourceList "/dev/null";
Dir::Etc::SourceParts "$dir/sources";
Dir::State::Lists "$dir/lists";
Dir::Cache "$dir/cache";
Dir::Cache::archives "$dir/cache/archives";
Dir::Cache::pkgcache "";
Dir::Cache::srcpkgcache "";
Dir::Log::Planner "";
END
status=0
timeout --foreground ${updateTimeoutS} apt-get -c "$dir/apt.conf" -q -o Acquire::Languages=none --error-on=any update 2>&1 || status=$?
echo "${aptTrialUpdateMarker} $status"
[ $status != 0 ] || timeout --foreground ${simulationTimeoutS} apt-get -c "$dir/apt.conf" -s ${skipPhasedUpdatesOptions.join(' ')} dist-upgrade
[ "$status $1" != '0 with-sizes' ] || timeout --foreground ${simulationTimeoutS} apt-get -c "$dir/apt.conf" --print-uris dist-upgrade | sed -n '/^Need to get /p; /^After this /p'
`;

/** Fetches the package lists of these sources, and simulates `apt-get dist-upgrade` with them. */
export function aptTrialQuery(files: readonly AptSourceFile[], detail?: 'with-sizes'): Query<AptTrialResult> {
  // The empty line after each file ends its last stanza.
  const stdin = files.flatMap((file) => [...file.lines, ''].map((line) => `${isDeb822File(file) ? 'S' : 'L'}${line}\n`)).join('');
  const args = detail === undefined ? [] : ['sh', detail];
  const command = { ...readOnlyCommand((updateTimeoutS + 2 * simulationTimeoutS + 30) * 1000, 'sh', '-c', aptTrialScript, ...args), stdin };
  return rawQuery(command, (result, source, fail) => {
    const lines = result.stdout.split('\n');
    const markerIndex = lines.findIndex((line) => line.startsWith(`${aptTrialUpdateMarker} `));
    if (markerIndex === -1) throw result.exitCode === 0 ? createUnparsableOutputError(source, "apt's exit code", result.stdout) : fail();
    const updateLines = lines.slice(0, markerIndex);
    const updateExitCode = lines[markerIndex]?.slice(aptTrialUpdateMarker.length + 1) ?? '';
    const simulation = { ...result, stdout: lines.slice(markerIndex + 1).join('\n') };
    return {
      // apt also prints errors from which it recovers, such as the failure of one mirror out of several.
      failures: listRepositoryFailures(updateExitCode === '0' ? updateLines.filter((line) => !line.startsWith('Err:')) : updateLines),
      legacyKeyUris: updateLines.flatMap(findLegacyKeyUri),
      ...parseSizes(simulation.stdout),
      upgrade:
        updateExitCode === '0'
          ? parseQueryCommandResult(upgradeSimulationQuery, simulation, source.host)
          : unknownValue(describeFailedUpdate(updateExitCode, updateLines)),
    };
  });
}

function parseSizes(text: string): Pick<AptTrialResult, 'sizes'> {
  const download = /^Need to get (\d[\d.,]*) ([kMG]?)B/m.exec(text);
  const growth = /^After this operation, (\d[\d.,]*) ([kMG]?)B (of additional)?/m.exec(text);
  if (download === null || growth === null) return {};
  const toBytes = ([, number = '', unit = '']: RegExpExecArray): number =>
    Number.parseFloat(number.replaceAll(',', '')) * 1000 ** ['', 'k', 'M', 'G'].indexOf(unit);
  return { sizes: { downloadBytes: toBytes(download), growthBytes: growth[3] === undefined ? 0 : toBytes(growth) } };
}

/** apt only warns about a missing component, even with `--error-on=any` (seen with apt 2.6). */
const missingComponentPattern =
  /^W: Skipping acquire of configured file '[^']+' as repository '(\S+) (\S+) \w+' (doesn't have the component '[^']+')/;

function listRepositoryFailures(lines: readonly string[]): readonly RepositoryFailure[] {
  const failures = lines.flatMap((line, index) => {
    // The reason for an `Err:` line is on the next line.
    const [, uri, suite, reason = lines[index + 1] ?? ''] =
      /^Err:\d+ (\S+) ([^\s/]+)/.exec(line) ?? missingComponentPattern.exec(line) ?? [];
    if (uri === undefined || suite === undefined) return [];
    return [{ uri: sanitize(normalizeAptUri(uri)), suite: sanitize(suite), reason: sanitize(reason.split(' [IP: ')[0] ?? '') }];
  });
  return [...new Map(failures.map((failure) => [`${failure.uri} ${failure.suite}`, failure])).values()];
}

function findLegacyKeyUri(line: string): readonly string[] {
  const url = /^W: (\S+): Key is stored in legacy trusted\.gpg keyring/.exec(line)?.[1];
  return url === undefined ? [] : [sanitize(normalizeAptUri(url.split('/dists/')[0] ?? url))];
}

function describeFailedUpdate(exitCode: string, lines: readonly string[]): string {
  if (exitCode === '124') return `apt-get update did not finish within ${updateTimeoutS / 60} minutes`;
  const errors = lines.filter((line) => line.startsWith('E: ')).slice(0, 3);
  return `apt-get update failed: ${errors.map(sanitize).join(' / ') || `exit code ${sanitize(exitCode)}`}`;
}

function sanitize(text: string): string {
  return toSingleLine(redactLikelySecrets(text.slice(0, 2000)).replace(/ +/g, ' '), 300);
}

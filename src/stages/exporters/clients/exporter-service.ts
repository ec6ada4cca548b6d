/** Queries and controls an exporter from Debian: its package, its settings files, its service and its metrics endpoint. */
import { getExporterPackageName, type ExporterName } from '../../../model/packages/exporter.ts';
import type { ShellCommand } from '../../../ports/shell.ts';
import {
  mutatingCommand,
  readOnlyCommand,
  runCommandOrThrow,
  assertNotCliOption,
  commandTimeoutsMs,
  type HostShell,
} from '../../../clients/core/command.ts';
import {
  rawQuery,
  nonEmptyLines,
  matchOutputOrThrow,
  optionalFileQuery,
  textQuery,
  createUnparsableOutputError,
  type Query,
} from '../../../clients/core/query.ts';

import { parseUnitProperties } from '../../../clients/linux/systemd/systemd.ts';

/** The installation state of an exporter's package. The state `half` means that dpkg has not finished installing the package. */
export interface ExporterPackageState {
  readonly status: 'whole' | 'half' | 'absent';
  readonly version?: string;
}

const packageFormat = '-f=${db:Status-Abbrev}\\t${Package}\\t${Version}\\n';

/**
 * Reads whether the exporter's package is installed. Being listed by dpkg is not enough, because dpkg also lists a removed package while
 * its configuration files exist. Source: `man dpkg-query`.
 */
export function exporterPackageQuery(kind: ExporterName): Query<ExporterPackageState> {
  return rawQuery(
    readOnlyCommand(commandTimeoutsMs.dpkg, 'dpkg-query', '-W', packageFormat, getExporterPackageName(kind)),
    ({ exitCode, stdout, stderr }, source, fail) => {
      if (exitCode === 1 && /no packages found matching/.test(stderr)) return { status: 'absent' };
      if (exitCode !== 0) throw fail();
      const [state, version] = matchOutputOrThrow(stdout, /^(\S+) *\t\S+\t(\S*)$/m, 'the state of a package', source);
      if (/^.[nc]$/.test(state)) return { status: 'absent' };
      return { status: /^.i$/.test(state) ? 'whole' : 'half', version };
    },
  );
}

export function getExporterDefaultsPath(kind: ExporterName): string {
  return `/etc/default/${getExporterPackageName(kind)}`;
}

/**
 * Returns the path of the systemd drop-in that adds a delay between restarts. Without it, systemd restarts a failing exporter five times
 * within a second and then gives up.
 */
export function getExporterRestartDropInPath(kind: ExporterName): string {
  return `/etc/systemd/system/${getExporterPackageName(kind)}.service.d/proxroll.conf`;
}

export const exporterRestartDropInContent = `# Made by proxroll: at a start of the machine its address may not be there yet.
[Service]
Restart=on-failure
RestartSec=5s
`;

export function fileContentQuery(path: string): Query<string | undefined> {
  return {
    ...optionalFileQuery(readOnlyCommand(commandTimeoutsMs.file, 'cat', assertNotCliOption(path)), undefined, (text) => text),
    keepsLongLines: true,
  };
}

export interface ExporterServiceState {
  /** The state of the service. `trying` means that its process has exited and systemd is about to restart it. */
  readonly status: 'running' | 'trying' | 'failed' | 'down';
  /** Whether the service starts at boot. A masked service cannot be started at all. */
  readonly starts: 'yes' | 'no' | 'masked';
  readonly pid: number;
}

/**
 * Reads the state of the exporter's systemd service. The properties are described in `man systemctl` and were verified with systemd 252 and
 * 257.
 */
export function exporterServiceQuery(kind: ExporterName): Query<ExporterServiceState> {
  const properties = 'LoadState,ActiveState,SubState,MainPID,UnitFileState';
  return textQuery(
    readOnlyCommand(commandTimeoutsMs.systemd, 'systemctl', 'show', getExporterPackageName(kind), `--property=${properties}`),
    (text, source) => {
      const { LoadState: load = '', ActiveState: active = '', MainPID: pid = '', UnitFileState: state = '' } = parseUnitProperties(text);
      if (load === '' || active === '' || !/^\d+$/.test(pid)) throw createUnparsableOutputError(source, 'the state of a service', text);
      return {
        status: active === 'active' ? 'running' : active === 'failed' ? 'failed' : active === 'inactive' ? 'down' : 'trying',
        starts: load === 'masked' || /^masked/.test(state) ? 'masked' : state === 'enabled' ? 'yes' : 'no',
        pid: Number(pid),
      };
    },
  );
}

/** Reads the command line of a process. The result is empty if the process has exited. Source: `man ps`. */
export function processCommandLineQuery(pid: number): Query<string> {
  return rawQuery(
    readOnlyCommand(commandTimeoutsMs.file, 'ps', '-w', '-w', '-o', 'args=', '-p', `${pid}`),
    ({ exitCode, stdout }, _source, fail) => {
      if (exitCode > 1) throw fail();
      return stdout.trim();
    },
  );
}

/**
 * The script fetches the metrics with bash, because a minimal Debian has no curl. It prints only the status line and the metric that
 * identifies the exporter.
 */
export const fetchMetricsScript =
  'exec 3<>"/dev/tcp/$1/$2" || exit 7; printf "GET /metrics HTTP/1.0\\r\\nHost: %s\\r\\n\\r\\n" "$1" >&3; IFS= read -r first <&3; printf "%s\\n" "$first"; grep -a "^$3{" <&3; exit 0';

export interface ExporterMetricsResponse {
  /** The HTTP status, or 0 if there was no response. */
  readonly status: number;
  readonly isExpectedExporter: boolean;
}

export function exporterMetricsQuery(kind: ExporterName, address: string, port: number): Query<ExporterMetricsResponse> {
  const name = `${kind}_exporter_build_info`;
  const argv = ['timeout', '10', 'bash', '-c', fetchMetricsScript, 'metrics', assertNotCliOption(address), `${port}`, name] as const;
  return rawQuery(readOnlyCommand(commandTimeoutsMs.file, ...argv), ({ exitCode, stdout }, _source, fail) => {
    if (exitCode === 7 || exitCode === 124) return { status: 0, isExpectedExporter: false };
    if (exitCode !== 0) throw fail();
    const [first = '', ...rest] = nonEmptyLines(stdout);
    return {
      status: Number(/^HTTP\/\S+ (\d{3})/.exec(first)?.[1] ?? 0),
      isExpectedExporter: rest.some((line) => line.startsWith(`${name}{`)),
    };
  });
}

/**
 * The file is replaced by a rename, so an interruption leaves either the old text or the new one.
 *
 * @throws CommandFailedError, ShellError
 */
export async function replaceFileOnHost(hostShell: HostShell, path: string, text: string): Promise<void> {
  const temporaryPath = `${assertNotCliOption(path)}.proxroll-new`;
  await runCommandOrThrow(hostShell, mutatingCommand(commandTimeoutsMs.file, 'mkdir', '-p', path.replace(/\/[^/]*$/, '')));
  await runCommandOrThrow(hostShell, { ...mutatingCommand(commandTimeoutsMs.file, 'tee', temporaryPath), stdin: text });
  await runCommandOrThrow(hostShell, mutatingCommand(commandTimeoutsMs.file, 'mv', '-f', temporaryPath, path));
}

export function removeFileCommand(path: string): ShellCommand {
  return mutatingCommand(commandTimeoutsMs.file, 'rm', '-f', assertNotCliOption(path));
}

export const daemonReloadCommand = mutatingCommand(commandTimeoutsMs.systemd, 'systemctl', 'daemon-reload');

export function exporterServiceCommand(
  kind: ExporterName,
  action: 'enable' | 'disable' | 'reset-failed' | 'restart' | 'stop',
): ShellCommand {
  return mutatingCommand(
    action === 'stop' || action === 'restart' ? commandTimeoutsMs.systemdStop : commandTimeoutsMs.systemd,
    'systemctl',
    action,
    getExporterPackageName(kind),
  );
}

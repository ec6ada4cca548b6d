/** An exporter from Debian: its package, its settings, its service and its answer. */
import { exporterPackage, type ExporterName } from '../../../model/exporter.ts';
import type { Command } from '../../../ports/shell.ts';
import { changes, reads, mustRun, noOption, deadlines, type At } from '../../../clients/at.ts';
import { answerQuery, filledLines, partsOf, unlessMissing, textQuery, unparsable, type Query } from '../../../clients/query.ts';

import { propertiesIn } from '../../../clients/systemd.ts';

/** `half`: not completely installed. */
export interface PackageFacts {
  readonly is: 'whole' | 'half' | 'absent';
  readonly version?: string;
}

const packageShape = '-f=${db:Status-Abbrev}\\t${Package}\\t${Version}\\n';

/** A removed package still has a row while its settings exist. Source: `man dpkg-query`. */
export function packageQuery(kind: ExporterName): Query<PackageFacts> {
  return answerQuery(
    reads(deadlines.dpkg, 'dpkg-query', '-W', packageShape, exporterPackage(kind)),
    ({ exitCode, stdout, stderr }, source, fail) => {
      if (exitCode === 1 && /no packages found matching/.test(stderr)) return { is: 'absent' };
      if (exitCode !== 0) throw fail();
      const [state, version] = partsOf(stdout, /^(\S+) *\t\S+\t(\S*)$/m, 'the state of a package', source);
      if (/^.[nc]$/.test(state)) return { is: 'absent' };
      return { is: /^.i$/.test(state) ? 'whole' : 'half', version };
    },
  );
}

export function defaultsPath(kind: ExporterName): string {
  return `/etc/default/${exporterPackage(kind)}`;
}

/** A drop-in: Debian's services are started five times within a second, and then no more. */
export function patiencePath(kind: ExporterName): string {
  return `/etc/systemd/system/${exporterPackage(kind)}.service.d/proxroll.conf`;
}

export const patience = `# Made by proxroll: at a start of the machine its address may not be there yet.
[Service]
Restart=on-failure
RestartSec=5s
`;

export function fileQuery(path: string): Query<string | undefined> {
  return { ...unlessMissing(reads(deadlines.file, 'cat', noOption(path)), undefined, (text) => text), keepsLongLines: true };
}

export interface ServiceFacts {
  /** `trying`: it has ended and will be started again. */
  readonly is: 'running' | 'trying' | 'failed' | 'down';
  /** A masked service never starts. */
  readonly starts: 'yes' | 'no' | 'masked';
  readonly pid: number;
}

/** Source: `man systemctl`, seen with systemd 252 and 257. */
export function exporterServiceQuery(kind: ExporterName): Query<ServiceFacts> {
  const properties = 'LoadState,ActiveState,SubState,MainPID,UnitFileState';
  return textQuery(reads(deadlines.systemd, 'systemctl', 'show', exporterPackage(kind), `--property=${properties}`), (text, source) => {
    const { LoadState: load = '', ActiveState: active = '', MainPID: pid = '', UnitFileState: state = '' } = propertiesIn(text);
    if (load === '' || active === '' || !/^\d+$/.test(pid)) throw unparsable(source, 'the state of a service', text);
    return {
      is: active === 'active' ? 'running' : active === 'failed' ? 'failed' : active === 'inactive' ? 'down' : 'trying',
      starts: load === 'masked' || /^masked/.test(state) ? 'masked' : state === 'enabled' ? 'yes' : 'no',
      pid: Number(pid),
    };
  });
}

/** Empty if the process has ended. Source: `man ps`. */
export function commandLineQuery(pid: number): Query<string> {
  return answerQuery(reads(deadlines.file, 'ps', '-w', '-w', '-o', 'args=', '-p', `${pid}`), ({ exitCode, stdout }, _source, fail) => {
    if (exitCode > 1) throw fail();
    return stdout.trim();
  });
}

/** Gets the metrics with bash, because a small Debian has no curl. Prints only the status line and the line that names the exporter. */
export const metricsScript =
  'exec 3<>"/dev/tcp/$1/$2" || exit 7; printf "GET /metrics HTTP/1.0\\r\\nHost: %s\\r\\n\\r\\n" "$1" >&3; IFS= read -r first <&3; printf "%s\\n" "$first"; grep -a "^$3{" <&3; exit 0';

export interface MetricsAnswer {
  /** Of HTTP; 0 without an answer. */
  readonly status: number;
  /** It is an exporter of this kind. */
  readonly isOurs: boolean;
}

/* */
export function metricsQuery(kind: ExporterName, address: string, port: number): Query<MetricsAnswer> {
  const name = `${kind}_exporter_build_info`;
  const argv = ['timeout', '10', 'bash', '-c', metricsScript, 'metrics', noOption(address), `${port}`, name] as const;
  return answerQuery(reads(deadlines.file, ...argv), ({ exitCode, stdout }, _source, fail) => {
    if (exitCode === 7 || exitCode === 124) return { status: 0, isOurs: false };
    if (exitCode !== 0) throw fail();
    const [first = '', ...rest] = filledLines(stdout);
    return { status: Number(/^HTTP\/\S+ (\d{3})/.exec(first)?.[1] ?? 0), isOurs: rest.some((line) => line.startsWith(`${name}{`)) };
  });
}

/** An interruption leaves either the old text or the new one. @throws CommandFailed, ShellFailure */
export async function writeFile(on: At, path: string, text: string): Promise<void> {
  const beside = `${noOption(path)}.proxroll-new`;
  await mustRun(on, changes(deadlines.file, 'mkdir', '-p', path.replace(/\/[^/]*$/, '')));
  await mustRun(on, { ...changes(deadlines.file, 'tee', beside), stdin: text });
  await mustRun(on, changes(deadlines.file, 'mv', '-f', beside, path));
}

export function removeFileCommand(path: string): Command {
  return changes(deadlines.file, 'rm', '-f', noOption(path));
}

export const readUnitsAnewCommand = changes(deadlines.systemd, 'systemctl', 'daemon-reload');

/** @param how `reset-failed`: otherwise systemd would not start it for a while */
export function exporterServiceCommand(kind: ExporterName, how: 'enable' | 'disable' | 'reset-failed' | 'restart' | 'stop'): Command {
  return changes(how === 'stop' || how === 'restart' ? deadlines.systemdStop : deadlines.systemd, 'systemctl', how, exporterPackage(kind));
}

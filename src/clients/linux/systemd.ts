/** systemd on one machine: units, transient ones that run without us, and their logs. */
import type { Argv, ShellCommand } from '../../ports/shell.ts';
import {
  mutatingCommand,
  CommandFailedError,
  runOrThrow,
  assertNotOption,
  readOnlyCommand,
  commandTimeoutsMs,
  type HostShell,
} from '../core/command.ts';
import { redactLikelySecrets } from '../../model/text/redact.ts';
import { rawQuery, runQuery, nonEmptyLines, textQuery, unparsableOutput, type Query, type OutputOrigin } from '../core/query.ts';
import { proxrollUnitPattern, rebootUnitName } from './unit-names.ts';

export interface TransientUnit {
  /** Without a suffix; see `unit-names.ts`. */
  readonly unit: string;
  readonly environment: Readonly<Record<string, string>>;
  readonly argv: Argv;
}

/** The unit stays after its program has ended, until `stopSimUnit` or `resetFailedUnit`, so that its result can be read. */
export function startUnitCommand({ unit, environment, argv }: TransientUnit): ShellCommand {
  const settings = Object.entries(environment).map(([name, value]) => `--setenv=${name}=${value}`);
  const shape = ['--service-type=exec', '--remain-after-exit', '--quiet'];
  return mutatingCommand(commandTimeoutsMs.systemd, 'systemd-run', `--unit=${unit}`, ...shape, ...settings, '--', ...argv);
}

/**
 * Starts a program as a transient unit, and does not wait for its end. A unit with this name from before a broken connection is left alone. @throws
 * CommandFailed if it could not be started, ShellFailure
 */
export async function startTransientUnit(at: HostShell, unit: TransientUnit): Promise<'started' | 'already-there'> {
  const command = startUnitCommand(unit);
  const answer = await at.shell.run(at.host, command);
  if (answer.exitCode === 0) return 'started';
  const state = await runQuery(at, unitStateQuery(unit.unit));
  if (state.kind === 'absent') throw new CommandFailedError(at.host.name, command.argv, answer);
  return 'already-there';
}

/** `absent`: never started, or gone after a reboot. */
export type UnitState =
  | { readonly kind: 'absent' }
  | { readonly kind: 'working' }
  | { readonly kind: 'succeeded' }
  /** `result` in systemd's words: `exit-code`, `signal`, `oom-kill`, … */
  | { readonly kind: 'failed'; readonly result: string; readonly exitStatus: number };

/** Source: `man systemctl`, `man systemd.exec`. */
export function unitStateQuery(unit: string): Query<UnitState> {
  const properties = 'LoadState,ActiveState,SubState,Result,ExecMainStatus';
  return textQuery(
    readOnlyCommand(commandTimeoutsMs.systemd, 'systemctl', 'show', assertNotOption(unit), `--property=${properties}`),
    parseUnitState,
  );
}

/** The output of `systemctl show`. */
export function parseUnitProperties(text: string): Readonly<Record<string, string | undefined>> {
  return Object.fromEntries(Array.from(text.matchAll(/^([^=\n\r\u2028\u2029]+)=(.*)$/gm), ([, name = '', value = '']) => [name, value]));
}

function parseUnitState(text: string, source: OutputOrigin): UnitState {
  const {
    LoadState: load,
    ActiveState: active = '',
    SubState: sub,
    Result: result = '',
    ExecMainStatus: status = '0',
  } = parseUnitProperties(text);
  const failed = { kind: 'failed', result, exitStatus: Number(status) } as const;
  if (load === undefined) throw unparsableOutput(source, 'LoadState', text);
  if (load === 'not-found') return { kind: 'absent' };
  switch (active) {
    // It was stopped by hand, so its result is unknown.
    case 'inactive':
      return { kind: 'absent' };
    case 'activating':
    case 'deactivating':
    case 'reloading':
    case 'refreshing':
      return { kind: 'working' };
    case 'active':
      if (sub !== 'exited') return { kind: 'working' };
      return result === 'success' ? { kind: 'succeeded' } : failed;
    case 'failed':
      return failed;
    default:
      throw unparsableOutput(source, 'ActiveState', active);
  }
}

/** The exit code of `timeout`. */
const timeoutExitCode = 124;

/**
 * Waits for up to a minute until the program of the unit has ended. `tail` checks ten times a second (`man tail`, --pid), which costs the host less
 * than one question over ssh.
 */
export const waitForUnitScript =
  'pid=$(systemctl show "$1" --property=MainPID --value) && [ "${pid:-0}" -gt 0 ] && exec timeout 60 tail --pid="$pid" -s 0.1 -f /dev/null';

/** `unknown`: its program had already ended, or waiting is not possible on this host. */
export function waitForUnitQuery(unit: string): Query<'ended' | 'at-work' | 'unknown'> {
  return rawQuery(
    readOnlyCommand(commandTimeoutsMs.unitEnd, 'sh', '-c', waitForUnitScript, 'unit-end', assertNotOption(unit)),
    ({ exitCode }) => (exitCode === 0 ? 'ended' : exitCode === timeoutExitCode ? 'at-work' : 'unknown'),
  );
}

/** In bytes. An upgrade of two thousand packages writes half of it. */
export const maxLogBytes = 1_000_000;

/** Removes the first line if `tail -c` has cut it: half a secret is not recognised. */
export function sanitizeLogTail(text: string): string {
  const isWhole = Buffer.byteLength(text) < maxLogBytes;
  return redactLikelySecrets(isWhole ? text : text.slice(text.indexOf('\n') + 1));
}

/** `tail` limits the output of a program that repeats itself for ever. */
export const unitLogScript = 'journalctl "$1" "$2" --output=cat --no-pager | tail -c "$3"';

/** The end of a unit's log, without times and secrets. */
export function unitLogQuery(unit: string, lines: number): Query<string> {
  return textQuery(
    readOnlyCommand(
      commandTimeoutsMs.journal,
      'sh',
      '-c',
      unitLogScript,
      'unit-log',
      `--unit=${unit}`,
      `--lines=${lines}`,
      `${maxLogBytes}`,
    ),
    sanitizeLogTail,
  );
}

export const newUnitLogLinesScript = 'journalctl "$1" --output=cat --no-pager --quiet | tail -n "+$2" | head -c "$3"';

/** What a unit has written since, without secrets. @param known so many lines of it */
export function newUnitLogLinesQuery(unit: string, known: number): Query<string> {
  return textQuery(
    readOnlyCommand(
      commandTimeoutsMs.journal,
      'sh',
      '-c',
      newUnitLogLinesScript,
      'unit-log',
      `--unit=${unit}`,
      `${known + 1}`,
      `${maxLogBytes}`,
    ),
    redactLikelySecrets,
  );
}

/** The journal also has earlier units with this name. systemd logs the start before the unit can write. @param log of `unitLogQuery` */
export function getLogSinceLastStart(log: string, unit: string): string {
  const lines = log.split('\n');
  const last = (word: string) => lines.map((line) => line.startsWith(`${word} ${unit}.service`)).lastIndexOf(true);
  const starting = last('Starting');
  return lines.slice((starting === -1 ? last('Started') : starting) + 1).join('\n');
}

/** Ends a unit and its program. No error if there is none. */
export async function stopUnit(at: HostShell, unit: string): Promise<void> {
  await runUnlessAbsent(at, mutatingCommand(commandTimeoutsMs.systemdStop, 'systemctl', 'stop', assertNotOption(unit)));
}

/** Removes a unit that has succeeded. Nothing of it runs, so this does not wait. */
export async function removeSucceededUnit(at: HostShell, unit: string): Promise<void> {
  await runUnlessAbsent(at, mutatingCommand(commandTimeoutsMs.systemd, 'systemctl', 'stop', assertNotOption(unit)));
}

/** Removes a unit that has failed, so that its name can be used again. No error if there is none. */
export async function resetFailedUnit(at: HostShell, unit: string): Promise<void> {
  await runUnlessAbsent(at, mutatingCommand(commandTimeoutsMs.systemd, 'systemctl', 'reset-failed', assertNotOption(unit)));
}

/** Our transient units, sorted; services without suffix, timers with it. */
export const proxrollUnitsQuery: Query<readonly string[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.systemd, 'systemctl', 'list-units', '--all', '--plain', '--no-legend', '--no-pager', 'proxroll-*'),
  (text) =>
    parseUnitNames(text)
      .filter((name) => proxrollUnitPattern.test(name))
      .map((name) => name.replace(/\.service$/, '')),
);

const systemStates = /^(initializing|starting|running|degraded|maintenance|stopping)$/;

/** Source: `man systemctl`, is-system-running; it exits 0 only for `running`. */
export const isShuttingDownQuery: Query<boolean> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.systemd, 'systemctl', 'is-system-running'),
  (answer, source) => {
    const word = answer.stdout.trim();
    if (!systemStates.test(word)) throw unparsableOutput(source, 'the state of the system', word || answer.stderr);
    return word === 'stopping';
  },
);

/** Whether systemd is the init system. `systemctl` answers `offline` where it is installed but another program is the first process. */
export const runsSystemdQuery: Query<boolean> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.systemd, 'systemctl', 'is-system-running'),
  ({ exitCode, stdout, stderr }, source) => {
    const word = stdout.trim();
    if (exitCode === 127 || word === 'offline') return false;
    if (!systemStates.test(word)) throw unparsableOutput(source, 'the state of the system', word || stderr);
    return true;
  },
);

/** Sorted, including our own. */
export const failedUnitsQuery: Query<readonly string[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.systemd, 'systemctl', 'list-units', '--failed', '--plain', '--no-legend', '--no-pager'),
  parseUnitNames,
);

/** Services that a node needs. corosync is inactive on a lone node. */
const nodeServices = [
  'pve-cluster',
  'corosync',
  'pvedaemon',
  'pveproxy',
  'pvestatd',
  'pvescheduler',
  'pve-ha-lrm',
  'pve-ha-crm',
  // Active after all guests that start with the node were started.
  'pve-guests',
] as const;

/** `active`, `inactive`, `failed`, … for each of `nodeServices`. The exit code is 0 only if all are active. */
export const nodeServicesQuery: Query<Readonly<Record<string, string>>> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.systemd, 'systemctl', 'is-active', ...nodeServices),
  (answer, source) => {
    const words = nonEmptyLines(answer.stdout).map((line) => line.trim());
    if (words.length !== nodeServices.length) throw unparsableOutput(source, 'one word for each unit', answer.stdout || answer.stderr);
    return Object.fromEntries(nodeServices.map((name, index) => [name, words[index] ?? '']));
  },
);

const rebootVerbs = { normal: 'reboot', soft: 'soft-reboot', quick: 'kexec' } as const;

/** Reboots after half a second, so that this command is still answered. */
export function rebootCommand(run: string, by: keyof typeof rebootVerbs = 'normal'): ShellCommand {
  const timer = ['--on-active=500ms', '--timer-property=AccuracySec=100ms', '--quiet', '--collect'];
  return mutatingCommand(
    commandTimeoutsMs.systemd,
    'systemd-run',
    `--unit=${rebootUnitName(run)}`,
    ...timer,
    '--',
    'systemctl',
    rebootVerbs[by],
  );
}

/** Sets the timer. The node may run on for minutes while its guests shut down; only a new boot id proves the reboot. */
export async function scheduleReboot(at: HostShell, run: string, by?: keyof typeof rebootVerbs): Promise<void> {
  await runOrThrow(at, rebootCommand(run, by));
}

/** Some versions print a mark before the name of a failed unit. */
function parseUnitNames(text: string): readonly string[] {
  return nonEmptyLines(text)
    .flatMap(
      (line) =>
        line
          .trim()
          .split(/\s+/, 2)
          .find((word) => /\.\w+$/.test(word)) ?? [],
    )
    .sort();
}

async function runUnlessAbsent(at: HostShell, command: ShellCommand): Promise<void> {
  const answer = await at.shell.run(at.host, command);
  if (answer.exitCode === 0 || /not loaded|not found|could not be found/i.test(answer.stderr)) return;
  throw new CommandFailedError(at.host.name, command.argv, answer);
}

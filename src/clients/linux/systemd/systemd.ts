/**
 * Starts and inspects systemd units on a machine. Long jobs run as transient units, so that they continue if proxroll loses its connection.
 */
import type { Argv, ShellCommand } from '../../../ports/shell.ts';
import {
  mutatingCommand,
  CommandFailedError,
  runCommandOrThrow,
  assertNotCliOption,
  readOnlyCommand,
  commandTimeoutsMs,
  type HostShell,
} from '../../core/command.ts';
import { redactLikelySecrets } from '../../../model/secrets/redact.ts';
import {
  rawQuery,
  runQuery,
  nonEmptyLines,
  textQuery,
  createUnparsableOutputError,
  type Query,
  type CommandOutputOrigin,
} from '../../core/query.ts';
import { proxrollUnitPattern, rebootUnitName } from './unit-names.ts';

export interface TransientUnit {
  /** The unit's name without the `.service` suffix, as built by the functions in `unit-names.ts`. */
  readonly unit: string;
  readonly environment: Readonly<Record<string, string>>;
  readonly argv: Argv;
}

/**
 * Builds the command that starts a transient unit. The unit remains after its program exits, so that its result can be read. `stopUnit` or
 * `resetFailedUnit` removes it.
 */
export function startUnitCommand({ unit, environment, argv }: TransientUnit): ShellCommand {
  const settings = Object.entries(environment).map(([name, value]) => `--setenv=${name}=${value}`);
  const unitOptions = ['--service-type=exec', '--remain-after-exit', '--quiet'];
  return mutatingCommand(commandTimeoutsMs.systemd, 'systemd-run', `--unit=${unit}`, ...unitOptions, ...settings, '--', ...argv);
}

/**
 * Starts a program as a transient unit without waiting for it to finish. If the unit already exists, for example from before a lost
 * connection, it is left alone.
 *
 * @throws CommandFailedError if the unit could not be started.
 * @throws ShellError if the host does not respond.
 */
export async function startTransientUnit(hostShell: HostShell, unit: TransientUnit): Promise<'started' | 'already-there'> {
  const command = startUnitCommand(unit);
  const result = await hostShell.shell.run(hostShell.host, command);
  if (result.exitCode === 0) return 'started';
  const state = await runQuery(hostShell, unitStateQuery(unit.unit));
  if (state.kind === 'absent') throw new CommandFailedError(hostShell.host.name, command.argv, result);
  return 'already-there';
}

/** Describes the state of a systemd unit. `absent` means that the unit was never started, or no longer exists after a reboot. */
export type SystemdUnitState =
  | { readonly kind: 'absent' }
  | { readonly kind: 'working' }
  | { readonly kind: 'succeeded' }
  /** `result` is systemd's term for the failure, such as `exit-code`, `signal` or `oom-kill`. */
  | { readonly kind: 'failed'; readonly result: string; readonly exitStatus: number };

/** Reads whether a systemd unit is running, has succeeded, has failed or does not exist. Source: `man systemctl`, `man systemd.exec`. */
export function unitStateQuery(unit: string): Query<SystemdUnitState> {
  const properties = 'LoadState,ActiveState,SubState,Result,ExecMainStatus';
  return textQuery(
    readOnlyCommand(commandTimeoutsMs.systemd, 'systemctl', 'show', assertNotCliOption(unit), `--property=${properties}`),
    parseUnitState,
  );
}

/** Parses the `NAME=value` lines that `systemctl show` prints. */
export function parseUnitProperties(text: string): Readonly<Record<string, string | undefined>> {
  return Object.fromEntries(Array.from(text.matchAll(/^([^=\n\r\u2028\u2029]+)=(.*)$/gm), ([, name = '', value = '']) => [name, value]));
}

function parseUnitState(text: string, source: CommandOutputOrigin): SystemdUnitState {
  const {
    LoadState: load,
    ActiveState: active = '',
    SubState: sub,
    Result: result = '',
    ExecMainStatus: status = '0',
  } = parseUnitProperties(text);
  const failed = { kind: 'failed', result, exitStatus: Number(status) } as const;
  if (load === undefined) throw createUnparsableOutputError(source, 'LoadState', text);
  if (load === 'not-found') return { kind: 'absent' };
  switch (active) {
    // An inactive unit was stopped manually. Its result is unknown, so it is treated like a unit that does not exist.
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
      throw createUnparsableOutputError(source, 'ActiveState', active);
  }
}

/** The `timeout` program exits with this code when its time limit expires. */
const timeoutExitCode = 124;

/** Takes a unit and a number of seconds. `tail --pid` checks ten times per second, which costs the host less than polling over SSH. */
export const waitForUnitScript =
  'pid=$(systemctl show "$1" --property=MainPID --value) && [ "${pid:-0}" -gt 0 ] && exec timeout "$2" tail --pid="$pid" -s 0.1 -f /dev/null';

/**
 * Waits for a unit's program to exit. The result is `unknown` if the program had already exited, or if the host lacks the
 * tools for waiting.
 */
export function waitForUnitQuery(unit: string, maxWaitS = 60): Query<'ended' | 'at-work' | 'unknown'> {
  const argv: Argv = ['sh', '-c', waitForUnitScript, 'unit-end', assertNotCliOption(unit), `${maxWaitS}`];
  return rawQuery({ ...readOnlyCommand(commandTimeoutsMs.systemd + maxWaitS * 1000, ...argv), isIdle: true }, ({ exitCode }) =>
    exitCode === 0 ? 'ended' : exitCode === timeoutExitCode ? 'at-work' : 'unknown',
  );
}

/** The size limit for reading a unit's log. An upgrade of two thousand packages writes about half as much. */
export const maxUnitLogBytes = 1_000_000;

/**
 * Redacts the secrets in a log. If the log was cut to its size limit, the incomplete first line is dropped, because a partial secret would
 * not be recognised.
 */
export function sanitizeLogTail(text: string): string {
  const isComplete = Buffer.byteLength(text) < maxUnitLogBytes;
  return redactLikelySecrets(isComplete ? text : text.slice(text.indexOf('\n') + 1));
}

/** This script prints a unit's log. `tail` limits its size, in case the unit's program prints messages in an endless loop. */
export const unitLogScript = 'journalctl "$1" "$2" --output=cat --no-pager | tail -c "$3"';

/** Returns the end of a unit's log, without timestamps and with secrets redacted. */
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
      `${maxUnitLogBytes}`,
    ),
    sanitizeLogTail,
  );
}

export const newUnitLogLinesScript = 'journalctl "$1" --output=cat --no-pager --quiet | tail -n "+$2" | head -c "$3"';

/**
 * Returns the log lines that the caller has not seen yet, with secrets redacted.
 *
 * @param skipLines The number of lines that were already read.
 */
export function newUnitLogLinesQuery(unit: string, skipLines: number): Query<string> {
  return textQuery(
    readOnlyCommand(
      commandTimeoutsMs.journal,
      'sh',
      '-c',
      newUnitLogLinesScript,
      'unit-log',
      `--unit=${unit}`,
      `${skipLines + 1}`,
      `${maxUnitLogBytes}`,
    ),
    redactLikelySecrets,
  );
}

/**
 * Returns the part of a unit's log since its latest start, which omits the output of earlier units with the same name. This assumes that
 * systemd logs the start before the unit writes any output.
 *
 * @param log The result of `unitLogQuery`.
 */
export function getLogSinceLastStart(log: string, unit: string): string {
  const lines = log.split('\n');
  const findLast = (word: string) => lines.map((line) => line.startsWith(`${word} ${unit}.service`)).lastIndexOf(true);
  const starting = findLast('Starting');
  return lines.slice((starting === -1 ? findLast('Started') : starting) + 1).join('\n');
}

/** Stops a unit and its program. It succeeds even if the unit does not exist. */
export async function stopUnit(hostShell: HostShell, unit: string): Promise<void> {
  await runUnlessAbsent(hostShell, mutatingCommand(commandTimeoutsMs.systemdStop, 'systemctl', 'stop', assertNotCliOption(unit)));
}

/** Stops a transient timer. Returns false if it no longer exists, as is the case once it has fired. */
export function stopTimer(hostShell: HostShell, unit: string): Promise<boolean> {
  const timer = assertNotCliOption(`${unit}.timer`);
  return runUnlessAbsent(hostShell, mutatingCommand(commandTimeoutsMs.systemdStop, 'systemctl', 'stop', timer));
}

/**
 * Removes a unit whose program has exited successfully. The timeout is shorter than in `stopUnit`, because there is no process left to wait
 * for.
 */
export async function removeSucceededUnit(hostShell: HostShell, unit: string): Promise<void> {
  await runUnlessAbsent(hostShell, mutatingCommand(commandTimeoutsMs.systemd, 'systemctl', 'stop', assertNotCliOption(unit)));
}

/** Removes a failed unit so that its name can be reused. It succeeds even if the unit does not exist. */
export async function resetFailedUnit(hostShell: HostShell, unit: string): Promise<void> {
  await runUnlessAbsent(hostShell, mutatingCommand(commandTimeoutsMs.systemd, 'systemctl', 'reset-failed', assertNotCliOption(unit)));
}

export interface ProxrollUnit {
  /** The `.timer` suffix is kept, and the `.service` suffix is removed. */
  readonly name: string;
  /** True only for a service whose job has exited or failed. A timer, or a unit in any other state, may still do something. */
  readonly hasFinished: boolean;
}

/** Lists proxroll's transient systemd units, sorted by name. */
export const proxrollUnitsQuery: Query<readonly ProxrollUnit[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.systemd, 'systemctl', 'list-units', '--all', '--plain', '--no-legend', '--no-pager', 'proxroll-*'),
  (text) =>
    parseUnitRows(text)
      .filter(({ name }) => proxrollUnitPattern.test(name))
      .map(({ name, state }) => ({
        name: name.replace(/\.service$/, ''),
        hasFinished: name.endsWith('.service') && (state === 'active exited' || state === 'failed failed'),
      })),
);

const systemStates = /^(initializing|starting|running|degraded|maintenance|stopping)$/;

/**
 * Checks whether the host is shutting down. The exit code of `systemctl is-system-running` is ignored, because it is 0 only in the state
 * `running`. Source: `man systemctl`.
 */
export const isShuttingDownQuery: Query<boolean> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.systemd, 'systemctl', 'is-system-running'),
  (result, source) => {
    const word = result.stdout.trim();
    if (!systemStates.test(word)) throw createUnparsableOutputError(source, 'the state of the system', word || result.stderr);
    return word === 'stopping';
  },
);

/** Checks whether systemd has finished the boot, whether or not every unit has started. */
export const hasBootedQuery: Query<boolean> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.systemd, 'systemctl', 'is-system-running'),
  (result, source) => {
    const word = result.stdout.trim();
    if (!systemStates.test(word)) throw createUnparsableOutputError(source, 'the state of the system', word || result.stderr);
    return word === 'running' || word === 'degraded';
  },
);

/** Checks whether systemd is the init system. `systemctl` prints `offline` if it is installed but process 1 is another program. */
export const runsSystemdQuery: Query<boolean> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.systemd, 'systemctl', 'is-system-running'),
  ({ exitCode, stdout, stderr }, source) => {
    const word = stdout.trim();
    if (exitCode === 127 || word === 'offline') return false;
    if (!systemStates.test(word)) throw createUnparsableOutputError(source, 'the state of the system', word || stderr);
    return true;
  },
);

/** Lists the failed systemd units, sorted by name and including proxroll's own. */
export const failedUnitsQuery: Query<readonly string[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.systemd, 'systemctl', 'list-units', '--failed', '--plain', '--no-legend', '--no-pager'),
  (text) => parseUnitRows(text).map(({ name }) => name),
);

const rebootVerbs = { normal: 'reboot', soft: 'soft-reboot', quick: 'kexec' } as const;

/** Builds the command that reboots a host. The reboot is delayed by half a second, so that the command can still return its result. */
export function rebootCommand(run: string, method: keyof typeof rebootVerbs = 'normal'): ShellCommand {
  const timer = ['--on-active=500ms', '--timer-property=AccuracySec=100ms', '--quiet', '--collect'];
  return mutatingCommand(
    commandTimeoutsMs.systemd,
    'systemd-run',
    `--unit=${rebootUnitName(run)}`,
    ...timer,
    '--',
    'systemctl',
    rebootVerbs[method],
  );
}

/**
 * Tells the node to reboot, without waiting for it. The node may stay up for minutes while its guests shut down. Only a new boot id proves
 * that it has rebooted.
 */
export async function scheduleReboot(hostShell: HostShell, run: string, method?: keyof typeof rebootVerbs): Promise<void> {
  await runCommandOrThrow(hostShell, rebootCommand(run, method));
}

/**
 * Parses the rows `UNIT LOAD ACTIVE SUB DESCRIPTION` of `systemctl list-units`, and sorts them by name. Some systemd versions print a
 * bullet before the name of a failed unit.
 */
function parseUnitRows(text: string): readonly { readonly name: string; readonly state: string }[] {
  return nonEmptyLines(text)
    .flatMap((line) => {
      const words = line.trim().split(/\s+/, 5);
      const [name = '', , active = '', sub = ''] = unitSuffix.test(words[0] ?? '') ? words : words.slice(1);
      return unitSuffix.test(name) ? [{ name, state: `${active} ${sub}` }] : [];
    })
    .sort((first, second) => Number(first.name > second.name) - Number(first.name < second.name));
}

const unitSuffix = /\.\w+$/;

/** Returns whether the unit existed. */
async function runUnlessAbsent(hostShell: HostShell, command: ShellCommand): Promise<boolean> {
  const result = await hostShell.shell.run(hostShell.host, command);
  if (result.exitCode === 0) return true;
  if (/not loaded|not found|could not be found/i.test(result.stderr)) return false;
  throw new CommandFailedError(hostShell.host.name, command.argv, result);
}

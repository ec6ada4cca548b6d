/** systemd on one machine: units, transient ones that run without us, and their logs. */
import type { Argv, Command } from '../ports/shell.ts';
import { changes, CommandFailed, mustRun, noOption, reads, deadlines, type At } from './at.ts';
import { withoutSecrets } from '../model/redact.ts';
import { answerQuery, ask, filledLines, textQuery, unparsable, type Query, type Source } from './query.ts';
import { ownUnit, rebootUnit } from './unit-names.ts';

export interface TransientUnit {
  /** Without a suffix; see `unit-names.ts`. */
  readonly unit: string;
  readonly environment: Readonly<Record<string, string>>;
  readonly argv: Argv;
}

/** The unit stays after its program has ended, until `stopUnit` or `forgetUnit`, so that its result can be read. */
export function startUnitCommand({ unit, environment, argv }: TransientUnit): Command {
  const settings = Object.entries(environment).map(([name, value]) => `--setenv=${name}=${value}`);
  const shape = ['--service-type=exec', '--remain-after-exit', '--quiet'];
  return changes(deadlines.systemd, 'systemd-run', `--unit=${unit}`, ...shape, ...settings, '--', ...argv);
}

/**
 * Starts a program as a transient unit, and does not wait for its end. A unit with this name from before a broken connection is left alone. @throws
 * CommandFailed if it could not be started, ShellFailure
 */
export async function startUnit(at: At, unit: TransientUnit): Promise<'started' | 'already-there'> {
  const command = startUnitCommand(unit);
  const answer = await at.shell.run(at.host, command);
  if (answer.exitCode === 0) return 'started';
  const state = await ask(at, unitStateQuery(unit.unit));
  if (state.kind === 'absent') throw new CommandFailed(at.host.name, command.argv, answer);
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
  return textQuery(reads(deadlines.systemd, 'systemctl', 'show', noOption(unit), `--property=${properties}`), parseUnitState);
}

/** The output of `systemctl show`. */
export function propertiesIn(text: string): Readonly<Record<string, string | undefined>> {
  return Object.fromEntries(Array.from(text.matchAll(/^([^=\n\r\u2028\u2029]+)=(.*)$/gm), ([, name = '', value = '']) => [name, value]));
}

function parseUnitState(text: string, source: Source): UnitState {
  const {
    LoadState: load,
    ActiveState: active = '',
    SubState: sub,
    Result: result = '',
    ExecMainStatus: status = '0',
  } = propertiesIn(text);
  const failed = { kind: 'failed', result, exitStatus: Number(status) } as const;
  if (load === undefined) throw unparsable(source, 'LoadState', text);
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
      throw unparsable(source, 'ActiveState', active);
  }
}

/** The exit code of `timeout`. */
const stillThere = 124;

/**
 * Waits for up to a minute until the program of the unit has ended. `tail` checks ten times a second (`man tail`, --pid), which costs the host less
 * than one question over ssh.
 */
export const unitEndScript =
  'pid=$(systemctl show "$1" --property=MainPID --value) && [ "${pid:-0}" -gt 0 ] && exec timeout 60 tail --pid="$pid" -s 0.1 -f /dev/null';

/** `unknown`: its program had already ended, or waiting is not possible on this host. */
export function unitEndQuery(unit: string): Query<'ended' | 'at-work' | 'unknown'> {
  return answerQuery(reads(deadlines.unitEnd, 'sh', '-c', unitEndScript, 'unit-end', noOption(unit)), ({ exitCode }) =>
    exitCode === 0 ? 'ended' : exitCode === stillThere ? 'at-work' : 'unknown',
  );
}

/** In bytes. An upgrade of two thousand packages writes half of it. */
export const longestLog = 1_000_000;

/** Removes the first line if `tail -c` has cut it: half a secret is not recognised. */
export function endOfLog(text: string): string {
  const isWhole = Buffer.byteLength(text) < longestLog;
  return withoutSecrets(isWhole ? text : text.slice(text.indexOf('\n') + 1));
}

/** `tail` limits the output of a program that repeats itself for ever. */
export const unitLogScript = 'journalctl "$1" "$2" --output=cat --no-pager | tail -c "$3"';

/** The end of a unit's log, without times and secrets. */
export function unitLogQuery(unit: string, lines: number): Query<string> {
  return textQuery(
    reads(deadlines.journal, 'sh', '-c', unitLogScript, 'unit-log', `--unit=${unit}`, `--lines=${lines}`, `${longestLog}`),
    endOfLog,
  );
}

export const unitLogPartScript = 'journalctl "$1" --output=cat --no-pager --quiet | tail -n "+$2" | head -c "$3"';

/** What a unit has written since, without secrets. @param known so many lines of it */
export function unitLogPartQuery(unit: string, known: number): Query<string> {
  return textQuery(
    reads(deadlines.journal, 'sh', '-c', unitLogPartScript, 'unit-log', `--unit=${unit}`, `${known + 1}`, `${longestLog}`),
    withoutSecrets,
  );
}

/** The journal also has earlier units with this name. systemd logs the start before the unit can write. @param log of `unitLogQuery` */
export function sinceLastStart(log: string, unit: string): string {
  const lines = log.split('\n');
  const last = (word: string) => lines.map((line) => line.startsWith(`${word} ${unit}.service`)).lastIndexOf(true);
  const starting = last('Starting');
  return lines.slice((starting === -1 ? last('Started') : starting) + 1).join('\n');
}

/** Ends a unit and its program. No error if there is none. */
export async function stopUnit(at: At, unit: string): Promise<void> {
  await runUnlessAbsent(at, changes(deadlines.systemdStop, 'systemctl', 'stop', noOption(unit)));
}

/** Removes a unit that has succeeded. Nothing of it runs, so this does not wait. */
export async function dropUnit(at: At, unit: string): Promise<void> {
  await runUnlessAbsent(at, changes(deadlines.systemd, 'systemctl', 'stop', noOption(unit)));
}

/** Removes a unit that has failed, so that its name can be used again. No error if there is none. */
export async function forgetUnit(at: At, unit: string): Promise<void> {
  await runUnlessAbsent(at, changes(deadlines.systemd, 'systemctl', 'reset-failed', noOption(unit)));
}

/** Our transient units, sorted; services without suffix, timers with it. */
export const ownUnitsQuery: Query<readonly string[]> = textQuery(
  reads(deadlines.systemd, 'systemctl', 'list-units', '--all', '--plain', '--no-legend', '--no-pager', 'proxroll-*'),
  (text) =>
    unitNames(text)
      .filter((name) => ownUnit.test(name))
      .map((name) => name.replace(/\.service$/, '')),
);

const systemStates = /^(initializing|starting|running|degraded|maintenance|stopping)$/;

/** Source: `man systemctl`, is-system-running; it exits 0 only for `running`. */
export const stoppingQuery: Query<boolean> = answerQuery(reads(deadlines.systemd, 'systemctl', 'is-system-running'), (answer, source) => {
  const word = answer.stdout.trim();
  if (!systemStates.test(word)) throw unparsable(source, 'the state of the system', word || answer.stderr);
  return word === 'stopping';
});

/** Whether systemd is the init system. `systemctl` answers `offline` where it is installed but another program is the first process. */
export const runsSystemdQuery: Query<boolean> = answerQuery(
  reads(deadlines.systemd, 'systemctl', 'is-system-running'),
  ({ exitCode, stdout, stderr }, source) => {
    const word = stdout.trim();
    if (exitCode === 127 || word === 'offline') return false;
    if (!systemStates.test(word)) throw unparsable(source, 'the state of the system', word || stderr);
    return true;
  },
);

/** Sorted, including our own. */
export const failedUnitsQuery: Query<readonly string[]> = textQuery(
  reads(deadlines.systemd, 'systemctl', 'list-units', '--failed', '--plain', '--no-legend', '--no-pager'),
  unitNames,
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
export const nodeServicesQuery: Query<Readonly<Record<string, string>>> = answerQuery(
  reads(deadlines.systemd, 'systemctl', 'is-active', ...nodeServices),
  (answer, source) => {
    const words = filledLines(answer.stdout).map((line) => line.trim());
    if (words.length !== nodeServices.length) throw unparsable(source, 'one word for each unit', answer.stdout || answer.stderr);
    return Object.fromEntries(nodeServices.map((name, index) => [name, words[index] ?? '']));
  },
);

const rebootVerbs = { normal: 'reboot', soft: 'soft-reboot', quick: 'kexec' } as const;

/** Reboots after half a second, so that this command is still answered. */
export function rebootCommand(run: string, by: keyof typeof rebootVerbs = 'normal'): Command {
  const timer = ['--on-active=500ms', '--timer-property=AccuracySec=100ms', '--quiet', '--collect'];
  return changes(deadlines.systemd, 'systemd-run', `--unit=${rebootUnit(run)}`, ...timer, '--', 'systemctl', rebootVerbs[by]);
}

/** Sets the timer. The node may run on for minutes while its guests shut down; only a new boot id proves the reboot. */
export async function reboot(at: At, run: string, by?: keyof typeof rebootVerbs): Promise<void> {
  await mustRun(at, rebootCommand(run, by));
}

/** Some versions print a mark before the name of a failed unit. */
function unitNames(text: string): readonly string[] {
  return filledLines(text)
    .flatMap(
      (line) =>
        line
          .trim()
          .split(/\s+/, 2)
          .find((word) => /\.\w+$/.test(word)) ?? [],
    )
    .sort();
}

async function runUnlessAbsent(at: At, command: Command): Promise<void> {
  const answer = await at.shell.run(at.host, command);
  if (answer.exitCode === 0 || /not loaded|not found|could not be found/i.test(answer.stderr)) return;
  throw new CommandFailed(at.host.name, command.argv, answer);
}

/** Asks systemd about its loaded units, which unlike the list of unit files include the instances of templates. Source: `man systemctl`. */
import { computeWorkloadFingerprint } from '../../../model/health/fingerprint.ts';
import type { UnitFacts } from '../../../model/health/systemd-units.ts';
import type { Argv, ShellCommand } from '../../../ports/shell.ts';
import { assertNotCliOption, commandTimeoutsMs, readOnlyCommand } from '../../core/command.ts';
import {
  createUnparsableOutputError,
  matchOutputOrThrow,
  nonEmptyLines,
  textQuery,
  type CommandOutputOrigin,
  type Query,
} from '../../core/query.ts';

const dependencyProperties = ['WantedBy', 'RequiredBy', 'BoundBy', 'UpheldBy'];
/**
 * A daemon that replaces its own process, as nginx does in an upgrade, changes only `ExecMainStartTimestamp`. A start that a condition of
 * the unit refuses changes only `ConditionTimestamp`.
 */
const startProperties = ['InactiveExitTimestamp', 'ActiveEnterTimestamp', 'ExecMainStartTimestamp', 'ConditionTimestamp'];
const properties = [
  'Id,Names,Description,LoadState,ActiveState,SubState,UnitFileState,FragmentPath,Type,ExecMainCode,ExecMainStatus,NRestarts,TriggeredBy',
  ...dependencyProperties,
  ...startProperties,
].join();

const unitNamePattern = /^[\w:.\\@-]{1,256}$/;
const maxUnits = 5000;

/** A user's manager answers only that user. Unlike `runuser` and `--machine`, `setpriv` opens no login session. */
export function buildSystemctlArgv(uid: number | undefined, ...args: readonly string[]): Argv {
  const program =
    uid === undefined
      ? ['systemctl']
      : [`XDG_RUNTIME_DIR=/run/user/${uid}`, 'setpriv', `--reuid=${uid}`, '--regid=65534', '--clear-groups', 'systemctl', '--user'];
  return ['env', 'TZ=UTC0', ...program, ...args];
}

function buildSystemctlCommand(uid: number | undefined, ...args: readonly string[]): ShellCommand {
  return readOnlyCommand(commandTimeoutsMs.systemd, ...buildSystemctlArgv(uid, ...args));
}

/**
 * Reads the state and the history of units. A pattern such as `*.service` matches the units that are not inactive.
 *
 * @param uid - The user whose manager is asked instead of the system's.
 */
export function unitFactsQuery(names: readonly string[], uid?: number): Query<readonly UnitFacts[]> {
  return textQuery(buildSystemctlCommand(uid, 'show', `--property=${properties}`, ...names.map(assertNotCliOption)), parseUnitFacts);
}

export function parseUnitFacts(text: string, source: CommandOutputOrigin): readonly UnitFacts[] {
  const blocks = text.trim().split('\n\n');
  if (blocks.length > maxUnits) throw createUnparsableOutputError(source, `at most ${maxUnits} units`, `${blocks.length} units`);
  return blocks.map((block) => parseUnit(block, source));
}

function parseUnit(block: string, source: CommandOutputOrigin): UnitFacts {
  const fields = new Map(block.split('\n').map((line) => [line.slice(0, line.indexOf('=')), line.slice(line.indexOf('=') + 1)]));
  const get = (name: string): string => fields.get(name) ?? '';
  const getValid = (name: string, pattern: RegExp): string => {
    if (!pattern.test(get(name))) throw createUnparsableOutputError(source, `the ${name} of a unit`, get(name));
    return get(name);
  };
  // In a list, a name with a backslash is quoted as for a shell.
  const getUnits = (name: string): readonly string[] =>
    get(name)
      .split(' ')
      .map((word) => (word.startsWith('"') ? word.slice(1, -1).replaceAll('\\\\', '\\') : word))
      .filter((word) => unitNamePattern.test(word));
  const id = getValid('Id', unitNamePattern);
  const starts = startProperties.map((name) => parseTimestamp(get(name))).filter(Number.isFinite);
  return {
    id,
    aliases: getUnits('Names').filter((name) => name !== id),
    fingerprint: computeWorkloadFingerprint(get('Description')),
    loadState: getValid('LoadState', /^[a-z-]+$/),
    activeState: getValid('ActiveState', /^[a-z-]+$/),
    subState: getValid('SubState', /^[a-z-]+$/),
    unitFileState: get('UnitFileState'),
    isLocal: get('FragmentPath').startsWith('/etc/'),
    type: get('Type'),
    // The code 1 is CLD_EXITED.
    hasExitedCleanly: get('ExecMainCode') === '1' && get('ExecMainStatus') === '0',
    restarts: Number(getValid('NRestarts', /^\d{0,10}$/)),
    startedAtMs: starts.length === 0 ? undefined : Math.max(...starts),
    triggeredBy: getUnits('TriggeredBy'),
    pulledInBy: dependencyProperties.flatMap(getUnits),
  };
}

/** Parses `Thu 2026-12-31 20:21:48 UTC`. The time of something that has never happened is empty or `n/a`, which yields NaN. */
function parseTimestamp(text: string): number {
  const [, date, time] = /^\w+ ([\d-]{10}) ([\d:]{8}) UTC$/.exec(text) ?? [];
  return date === undefined ? Number.NaN : Date.parse(`${date}T${time}Z`);
}

/** Checks whether a unit runs a command when it is stopped. */
export function hasStopCommandQuery(name: string, uid?: number): Query<boolean> {
  return textQuery(buildSystemctlCommand(uid, 'show', '--property=ExecStop', assertNotCliOption(name)), (text) =>
    /^ExecStop=\S/m.test(text),
  );
}

/** Lists the sockets, timers and paths that are ready to start their services. */
export function activeTriggersQuery(uid?: number): Query<readonly string[]> {
  const options = ['--type=socket,timer,path', '--state=active', '--full', '--plain', '--no-legend', '--no-pager'];
  return textQuery(buildSystemctlCommand(uid, 'list-units', ...options), (text, source) =>
    nonEmptyLines(text).map((line) => matchOutputOrThrow(line, /^(\S+\.(?:socket|timer|path))\s/, 'a unit', source)[0]),
  );
}

/** Checks whether a user's manager starts at boot, instead of lasting only while the user is logged in. Source: `man loginctl`. */
export function userLingersQuery(uid: number): Query<boolean> {
  return textQuery(
    readOnlyCommand(commandTimeoutsMs.systemd, 'loginctl', 'show-user', '--property=Linger', `${uid}`),
    (text, source) => matchOutputOrThrow(text.trim(), /^Linger=(yes|no)$/, 'Linger', source)[0] === 'yes',
  );
}

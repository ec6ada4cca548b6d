import { readFile } from 'node:fs/promises';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import { runLocalProgram } from './local-program.ts';

/** Linux reports this value as the login uid of a process that belongs to no login session, such as a service (`audit_loginuid_unset`). */
const unsetLoginUid = 4294967295;
const maxNameLength = 100;

/**
 * Identifies who ran this command: the user who invoked `sudo`, or else the logged-in user. For an SSH session, the client address is
 * added.
 *
 * @param read Reads a file.
 * @returns `undefined` if proxroll runs as a service.
 */
export async function identifyInvokingUser(
  env: Readonly<Record<string, string | undefined>>,
  read: (file: string) => Promise<string> = (file) => readFile(file, 'utf8'),
): Promise<string | undefined> {
  const name = env['SUDO_USER'] ?? (await readLoginName(read));
  if (name === undefined) return undefined;
  const from = env['SSH_CONNECTION']?.split(' ')[0];
  return toSingleLine(from === undefined ? name : `${name} from ${from}`, maxNameLength);
}

async function readLoginName(read: (file: string) => Promise<string>): Promise<string | undefined> {
  // Read errors are ignored, because a kernel without audit support has no loginuid file. Users from a directory service, such as LDAP, are
  // not listed in /etc/passwd.
  const [uid, users] = await Promise.all(['/proc/self/loginuid', '/etc/passwd'].map((file) => read(file).catch(() => '')));
  if (uid === undefined || uid.trim() === '' || Number(uid) === unsetLoginUid) return undefined;
  const line = users?.split('\n').find((user) => user.split(':')[2] === uid.trim());
  return line?.split(':')[0] ?? `user ${uid.trim()}`;
}

export type UnitInterface = 'Timer' | 'Unit';
type ReadUnitTimestamp = (unit: string, kind: UnitInterface, property: string) => Promise<number>;

/** A start that the timer has triggered may wait this long for the units that the service is ordered after. */
const maxStartDelayUs = 120_000_000;

/**
 * Returns whether a timer, rather than a user, started this service. The `TRIGGER_UNIT` variable does not prove that: once a timer has
 * started a service, systemd sets the variable to that timer for every later start, whether by hand or by another timer. Source:
 * `unit_start` in src/core/unit.c of systemd 257, confirmed by testing.
 *
 * A start of unknown origin is `possibly` the timer's, unless a command has requested one. That is the safe choice, because the timer keeps
 * to its schedule's targets and approval, and never resumes a run that is waiting for the administrator.
 *
 * @param isRequested True if a proxroll command has asked for a start of the service.
 * @param read Reads a systemd timestamp, in microseconds since boot.
 */
export async function wasStartedByTimer(
  env: Readonly<Record<string, string | undefined>>,
  isRequested: boolean,
  read: ReadUnitTimestamp = readUnitTimestamp,
): Promise<boolean | 'possibly'> {
  const timer = env['TRIGGER_UNIT'];
  if (timer === undefined) return false;
  const timers = [...new Set([timer, 'proxroll.timer', 'proxroll-queue.timer'])];
  const times = await Promise.all([
    read('proxroll.service', 'Unit', 'InactiveEnterTimestampMonotonic'),
    read('proxroll.service', 'Unit', 'InactiveExitTimestampMonotonic'),
    Promise.all(timers.map((unit) => read(unit, 'Timer', 'LastTriggerUSecMonotonic'))),
  ]).catch(() => undefined);
  // This is read last, so that it includes a restart of the timer that has cleared one of the answers above.
  const timerStoppedUs = await read('proxroll.timer', 'Unit', 'ActiveExitTimestampMonotonic').catch(() => undefined);
  if (times === undefined) return !isRequested && 'possibly';
  const [previousEndUs, startUs, triggersUs] = times;
  if ([...triggersUs, Number(env['TRIGGER_TIMER_MONOTONIC_USEC'] ?? 0)].some((us) => us > previousEndUs)) return true;
  // A timer forgets its last trigger when it is started again, as `config apply` does. Source: `timer_start` in src/core/timer.c.
  const mayHaveForgotten = timerStoppedUs === undefined || timerStoppedUs > Math.max(previousEndUs, startUs - maxStartDelayUs);
  return mayHaveForgotten && !isRequested && 'possibly';
}

/** Returns the service, object and interface under which systemd offers a unit's properties on the bus. */
export function listBusObjectArgs(unit: string, kind: UnitInterface): readonly string[] {
  const escaped = unit.replaceAll(/[^A-Za-z0-9]/g, (letter) => `_${letter.charCodeAt(0).toString(16).padStart(2, '0')}`);
  return ['org.freedesktop.systemd1', `/org/freedesktop/systemd1/unit/${escaped}`, `org.freedesktop.systemd1.${kind}`];
}

async function readUnitTimestamp(unit: string, kind: UnitInterface, property: string): Promise<number> {
  const { stdout } = await runLocalProgram(['busctl', 'get-property', ...listBusObjectArgs(unit, kind), property], { timeoutMs: 10_000 });
  const [, digits] = /^t (\d+)$/.exec(stdout.trim()) ?? [];
  if (digits === undefined) throw new Error(`busctl printed no time: ${stdout}`);
  return Number(digits);
}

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

type ReadUnitTimestamp = (unit: string, kind: 'Timer' | 'Unit', property: string) => Promise<number>;

/**
 * Returns whether a timer, rather than a user, started this service. The `TRIGGER_UNIT` variable does not prove that: once a timer has
 * started a service, systemd sets the variable to that timer for every later start, whether by hand or by another timer. Source:
 * `unit_start` in src/core/unit.c of systemd 257, confirmed by testing.
 *
 * @param read Reads a systemd timestamp, in microseconds since boot.
 */
export async function wasStartedByTimer(
  env: Readonly<Record<string, string | undefined>>,
  read: ReadUnitTimestamp = readUnitTimestamp,
): Promise<boolean> {
  const timer = env['TRIGGER_UNIT'];
  if (timer === undefined) return false;
  const timers = [...new Set([timer, 'proxroll.timer', 'proxroll-queue.timer'])];
  const times = [
    read('proxroll.service', 'Unit', 'InactiveEnterTimestampMonotonic'),
    ...timers.map((unit) => read(unit, 'Timer', 'LastTriggerUSecMonotonic')),
  ] as const;
  // If systemd does not respond, a start by the timer is assumed. That is the safe choice, because the timer never resumes a run that is
  // waiting for the administrator.
  const [ended, ...triggered] = await Promise.all(times).catch(() => [0, 1] as const);
  return triggered.some((time) => time > ended);
}

async function readUnitTimestamp(unit: string, kind: 'Timer' | 'Unit', property: string): Promise<number> {
  const escaped = unit.replaceAll(/[^A-Za-z0-9]/g, (letter) => `_${letter.charCodeAt(0).toString(16).padStart(2, '0')}`);
  const objectArgs = ['org.freedesktop.systemd1', `/org/freedesktop/systemd1/unit/${escaped}`, `org.freedesktop.systemd1.${kind}`];
  const { stdout } = await runLocalProgram(['busctl', 'get-property', ...objectArgs, property], { timeoutMs: 10_000 });
  const [, digits] = /^t (\d+)$/.exec(stdout.trim()) ?? [];
  if (digits === undefined) throw new Error(`busctl printed no time: ${stdout}`);
  return Number(digits);
}

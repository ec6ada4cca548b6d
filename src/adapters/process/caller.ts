import { readFile } from 'node:fs/promises';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import { runLocalProgram } from './local-program.ts';

/** What a login without a person has (`audit_loginuid_unset` in Linux). */
const unsetLoginUid = 4294967295;
const maxNameLength = 100;

/**
 * Who calls this command: the user behind `sudo`, else the one that logged in, and where from, if it was over ssh.
 * @param read a file @returns nothing for a service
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
  // A kernel without audit has no such file, and a user of a directory service is not in passwd.
  const [uid, users] = await Promise.all(['/proc/self/loginuid', '/etc/passwd'].map((file) => read(file).catch(() => '')));
  if (uid === undefined || uid.trim() === '' || Number(uid) === unsetLoginUid) return undefined;
  const line = users?.split('\n').find((user) => user.split(':')[2] === uid.trim());
  return line?.split(':')[0] ?? `user ${uid.trim()}`;
}

type ReadUnitTimestamp = (unit: string, kind: 'Timer' | 'Unit', property: string) => Promise<number>;

/**
 * Whether a timer has started this service, and not a person. `TRIGGER_UNIT` alone does not tell: once a timer has started a service, systemd gives it
 * to every later start, whoever asks for that. Source: `unit_start` in src/core/unit.c of systemd 257; seen in the lab.
 * @param read a time of systemd, in microseconds since boot
 */
export async function wasStartedByTimer(
  env: Readonly<Record<string, string | undefined>>,
  read: ReadUnitTimestamp = readUnitTimestamp,
): Promise<boolean> {
  const timer = env['TRIGGER_UNIT'];
  if (timer === undefined) return false;
  const times = [
    read(timer, 'Timer', 'LastTriggerUSecMonotonic'),
    read('proxroll.service', 'Unit', 'InactiveEnterTimestampMonotonic'),
  ] as const;
  // Without an answer a run that waits for a person goes on waiting.
  const [triggered, ended] = await Promise.all(times).catch(() => [1, 0] as const);
  return triggered > ended;
}

async function readUnitTimestamp(unit: string, kind: 'Timer' | 'Unit', property: string): Promise<number> {
  const escaped = unit.replaceAll(/[^A-Za-z0-9]/g, (letter) => `_${letter.charCodeAt(0).toString(16).padStart(2, '0')}`);
  const place = ['org.freedesktop.systemd1', `/org/freedesktop/systemd1/unit/${escaped}`, `org.freedesktop.systemd1.${kind}`];
  const { stdout } = await runLocalProgram(['busctl', 'get-property', ...place, property], { timeoutMs: 10_000 });
  const [, digits] = /^t (\d+)$/.exec(stdout.trim()) ?? [];
  if (digits === undefined) throw new Error(`busctl printed no time: ${stdout}`);
  return Number(digits);
}

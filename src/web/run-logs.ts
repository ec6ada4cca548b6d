/** Reads the output of other programs, such as apt, that a run has saved in its folder. */
import { redactLikelySecrets } from '../model/secrets/redact.ts';
import { stripControlCharacters } from '../model/text/untrusted-text.ts';
import type { StateStore } from '../ports/store.ts';

export const maxShownLogLines = 1000;
const maxReadBytes = 256 * 1024;

export interface RunLog {
  readonly lines: readonly string[];
  readonly isCut: boolean;
}

export async function listRunLogs(store: StateStore, run: string): Promise<readonly string[]> {
  return (await store.list(`runs/${run}`)).filter((name) => /^[\w.-]+\.log$/.test(name));
}

/** Returns the end of a log. The run has masked the configured secrets, and this masks whatever else looks like one. */
export async function readRunLog(store: StateStore, run: string, name: string): Promise<RunLog | undefined> {
  if (!(await listRunLogs(store, run)).includes(name)) return undefined;
  const tail = (await store.readPart(`runs/${run}/${name}`, 'end', maxReadBytes)) ?? '';
  const isPart = Buffer.byteLength(tail) >= maxReadBytes;
  // A secret that the cut has torn apart would not be recognised.
  const whole = isPart ? tail.replace(/^(?:(?:(?!-----BEGIN )[^])*?-----END [^\n]*|[^\n]*)/, '') : tail;
  const lines = redactLikelySecrets(whole)
    .trimEnd()
    .split(/\r*\n|\r/);
  return { lines: lines.slice(-maxShownLogLines).map(stripControlCharacters), isCut: isPart || lines.length > maxShownLogLines };
}

/** The name of a machine's log ends with its title, with hyphens for other characters, as in `upgrade-ct-110-dns1.log`. */
export function isLogOfMachine(name: string, title: string): boolean {
  return name.replace(/^[a-z]+-/, '') === `${title.replaceAll(/[^A-Za-z0-9.-]+/g, '-').replace(/-$/, '')}.log`;
}

/** Programs that some tests need: `build.sh test` brings them, a plain `npm test` does without and says so. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';

/** @returns why a test is left out, or nothing when all are there. Under CI nothing is left out: the test fails instead. */
export function without(...programs: readonly string[]): string | false {
  const missing = programs.filter((program) => findOnPath(program) === undefined);
  return missing.length === 0 || process.env['CI'] === 'true' ? false : `not installed: ${missing.join(', ')}`;
}

export function findOnPath(program: string): string | undefined {
  const folders = (process.env['PATH'] ?? '').split(':');
  return folders.map((folder) => join(folder, program)).find((path) => existsSync(path));
}

/** Some tests need external programs. `build.sh test slow` installs them, while a plain `npm test` skips those tests and says why. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';

/** Returns the reason to skip a test, or false if all programs are installed. In CI, the test is never skipped and fails instead. */
export function skipUnlessInstalled(...programs: readonly string[]): string | false {
  const missing = programs.filter((program) => findOnPath(program) === undefined);
  return missing.length === 0 || process.env['CI'] === 'true' ? false : `not installed: ${missing.join(', ')}`;
}

export function findOnPath(program: string): string | undefined {
  const folders = (process.env['PATH'] ?? '').split(':');
  return folders.map((folder) => join(folder, program)).find((path) => existsSync(path));
}

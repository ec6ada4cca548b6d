/** The source files that are mutated, and the unit tests that must notice each mutant. */
import { existsSync, readdirSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const root = fileURLToPath(new URL('..', import.meta.url));

export interface Area {
  /** `gates/admission` for `src/gates/admission.ts`. */
  readonly name: string;
  readonly source: string;
  readonly tests: readonly string[];
}

/** Safety decisions outside `src/gates/`. Every file in that folder is an area without being listed. */
const otherSources = ['src/model/plan/plan-facts.ts', 'src/web/auth/permissions.ts', 'src/stages/debian/kernel-retention.ts'];

export function listAreas(): readonly Area[] {
  return [...listFiles('src/gates', '.ts'), ...otherSources].map((source) => {
    const name = source.replace(/^src\/|\.ts$/g, '');
    return { name, source, tests: findTests(name) };
  });
}

/** Selects by full name (`gates/admission`), file name (`admission`) or folder (`gates`). */
export function matchesArea({ name }: Pick<Area, 'name'>, word: string): boolean {
  return name === word || basename(name) === word || name.startsWith(`${word}/`);
}

/** A part of a gate that has no test file of its own is tested through the gates that use it. */
function findTests(name: string): readonly string[] {
  const own = `test/${name}.test.ts`;
  if (existsSync(join(root, own))) return [own];
  if (!name.startsWith('gates/')) return [];
  const siblings = listFiles(dirname(own), '.test.ts');
  return siblings.length > 0 ? siblings : listFiles('test/gates', '.test.ts');
}

function listFiles(folder: string, suffix: string): readonly string[] {
  if (!existsSync(join(root, folder))) return [];
  return readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith(suffix))
    .map((path) => `${folder}/${path}`)
    .sort();
}

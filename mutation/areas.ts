/** The source files that are mutated, and the tests that must notice each mutant. */
import { existsSync, readdirSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { extraTestsByArea } from './extra-tests.ts';

export const root = fileURLToPath(new URL('..', import.meta.url));

export interface Area {
  /** `gates/admission` for `src/gates/admission.ts`. */
  readonly name: string;
  readonly source: string;
  /** The paths of test files, and the names of scenarios. */
  readonly tests: readonly string[];
  /** True if the text of messages is not mutated. */
  readonly excludesWording: boolean;
}

/** Every file in these folders is an area without being listed. */
const folders = ['src/gates', 'src/engine/safety', 'src/engine/planning', 'src/engine/steps', 'src/stages/pve/guest-decisions'];

/** Safety decisions outside those folders. */
const otherSources = [
  'src/model/plan/plan-facts.ts',
  'src/model/plan/step-disruption.ts',
  'src/web/auth/permissions.ts',
  'src/stages/debian/kernel-retention.ts',
];

export function listAreas(): readonly Area[] {
  return [...folders.flatMap((folder) => listFiles(folder, '.ts')), ...otherSources].map((source) => {
    const name = source.replace(/^src\/|\.ts$/g, '');
    return {
      name,
      source,
      tests: [...new Set([...findTests(name), ...(extraTestsByArea[name] ?? [])])],
      excludesWording: name.startsWith('engine/') || name.startsWith('stages/'),
    };
  });
}

/** Selects by full name (`gates/admission`), file name (`admission`) or folder (`gates`). */
export function matchesArea({ name }: Pick<Area, 'name'>, word: string): boolean {
  return name === word || basename(name) === word || name.startsWith(`${word}/`);
}

export function isTestFile(test: string): boolean {
  return test.endsWith('.test.ts');
}

export function listScenarios(): readonly string[] {
  return readdirSync(join(root, 'test/scenarios')).sort();
}

/** A part of a gate that has no test file of its own is tested through the gates that use it. */
function findTests(name: string): readonly string[] {
  const own = `test/${name}.test.ts`;
  // The decisions about guests are one state machine, whose tables cover several files at once.
  if (name.startsWith('stages/pve/guest-decisions/')) return listFiles(dirname(own), '.test.ts');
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

/** Finds the tests of a source file from names and imports, so that no list has to be kept. */
import { readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { listFiles, root } from './areas.ts';

/** The text of each source file and test file, by its path. */
export type FileTexts = ReadonlyMap<string, string>;

export function readFileTexts(): FileTexts {
  const paths = [...listFiles('src', '.ts'), ...listFiles('test', '.test.ts')];
  return new Map(paths.map((path) => [path, readFileSync(join(root, path), 'utf8')]));
}

/**
 * Returns the test files that import the source or have its name. A source without any gets those of its folder, and those of the
 * nearest files that use it.
 */
export function findTestFiles(source: string, texts: FileTexts): readonly string[] {
  const listImporters = (target: string): readonly string[] =>
    [...texts].flatMap(([path, text]) => (text.includes(`/${basename(target)}'`) && listImports(path, text).includes(target) ? path : []));
  const listTests = (target: string): readonly string[] => {
    const name = target.replace(/^src\/(.*)\.ts$/, '$1.test.ts');
    const namesakes = [...texts.keys()].filter((path) => path.startsWith('test/') && basename(path) === basename(name));
    const own = namesakes.includes(`test/${name}`) ? [`test/${name}`] : namesakes;
    return [...own, ...listImporters(target).filter((path) => path.startsWith('test/'))];
  };
  const listRunnable = (paths: readonly string[]) => paths.filter((path) => canRunAlone(texts.get(path) ?? ''));
  const direct = listRunnable(listTests(source));
  if (direct.length > 0) return [...new Set(direct)].sort();
  // A set is iterated up to its latest member, so the nearest users come first.
  const users = new Set([source]);
  let ofUser: readonly string[] = [];
  for (const user of users) {
    const importers = listImporters(user).filter((path) => path.startsWith('src/'));
    ofUser = listRunnable(importers.flatMap(listTests));
    if (ofUser.length > 0) break;
    for (const importer of importers) users.add(importer);
  }
  const folder = dirname(source).replace(/^src/, 'test');
  return [...new Set([...ofUser, ...listRunnable([...texts.keys()].filter((path) => dirname(path) === folder))])].sort();
}

/** An import of types runs nothing. */
function listImports(path: string, text: string): readonly string[] {
  return [...text.matchAll(/^import (?!type )[^;]*?'(\.[^']+)';$/gm)].map(([, target = '']) => join(dirname(path), target));
}

/** `test-registry.ts` has only `test` and `beforeEach`. */
export function canRunAlone(testText: string): boolean {
  const [, names = ''] = /^import \{([^}]*)\} from 'node:test';$/m.exec(testText) ?? [];
  return names.split(',').every((name) => /^(test|beforeEach|type \w+)$/.test(name.trim()));
}

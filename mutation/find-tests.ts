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
 * Returns the test files that import the source or have its name. A source without any is tested through the files that import it, and
 * so gets theirs.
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
  const users = listImporters(source).filter((path) => path.startsWith('src/'));
  const direct = listTests(source);
  return [...new Set(direct.length > 0 ? direct : users.flatMap(listTests))].filter((path) => canRunAlone(texts.get(path) ?? '')).sort();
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

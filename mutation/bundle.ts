/** Bundles an instrumented source file with its tests. The bundle is one function, so calling it again gives fresh module state. */
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build, type BuildOptions } from 'esbuild';
import { inlineShippedRecipes } from '../src/model/recipes/shipped-recipes.mjs';
import { isTestFile, root } from './areas.ts';
import { MutationError } from './stryker.ts';
import type { RegisteredTest } from './test-registry.ts';

/** Evaluates the program again, and returns a function for each test file or scenario that loads its tests. */
export type BundleFactory = (
  onReached: (...mutantIds: readonly string[]) => void,
  isActive: (mutantId: string) => boolean,
) => Promise<Readonly<Record<string, () => Promise<readonly RegisteredTest[]>>>>;

const options = { bundle: true, format: 'esm', platform: 'node', target: 'node18.19', packages: 'external', logLevel: 'silent' } as const;
const importStatement = /^import (?:[^;"]+ from )?"[^"]+";$/gm;

/** @throws MutationError if the tests cannot be bundled. */
export async function writeTestBundle(source: string, tests: readonly string[], instrumentedCode: string, outfile: string): Promise<void> {
  const loaders = tests.map((name) => {
    const load = isTestFile(name)
      ? `import(${JSON.stringify(`./${name}`)})`
      : `import('./mutation/scenario-test.ts').then((module) => module.registerScenario(${JSON.stringify(name)}))`;
    return `${JSON.stringify(name)}: () => collectTests(() => ${load})`;
  });
  const code = await bundle({
    stdin: { contents: `import { collectTests } from 'node:test';\nbundledLoaders = { ${loaders.join(',\n')} };`, resolveDir: root },
    plugins: [
      {
        name: 'instrumented-source',
        setup(bundler) {
          bundler.onResolve({ filter: /^node:test$/ }, () => ({ path: join(root, 'mutation/test-registry.ts') }));
          bundler.onLoad({ filter: /\.ts$/ }, async ({ path }) => {
            const text = path === join(root, source) ? instrumentedCode : await readFile(path, 'utf8');
            // Tests find their fixtures relative to their own file.
            return { contents: text.replaceAll('import.meta.url', JSON.stringify(pathToFileURL(path).href)), loader: 'ts' };
          });
        },
      },
    ],
  });
  const lines = [
    ...(code.match(importStatement) ?? []),
    'export async function evaluateBundle(stryCov_9fa48, stryMutAct_9fa48) {',
    'let bundledLoaders;',
    code.replaceAll(importStatement, ''),
    'return bundledLoaders;',
    '}',
  ];
  await writeOutput(outfile, lines.join('\n'));
}

/** A worker thread does not inherit the loader that strips types. */
export async function writeWorkerBundle(outfile: string): Promise<void> {
  await writeOutput(outfile, await bundle({ entryPoints: [join(root, 'mutation/worker.ts')] }));
}

async function bundle({ plugins = [], ...input }: Pick<BuildOptions, 'stdin' | 'plugins' | 'entryPoints'>): Promise<string> {
  const { outputFiles } = await build({ ...options, ...input, plugins: [inlineShippedRecipes, ...plugins], write: false }).catch(
    (error: unknown) => {
      throw new MutationError(`Cannot bundle the tests: ${String(error)}`, { cause: error });
    },
  );
  return outputFiles.map(({ text }) => text).join('');
}

async function writeOutput(path: string, text: string): Promise<void> {
  await mkdir(dirname(path), { recursive: true });
  await writeFile(path, text);
}

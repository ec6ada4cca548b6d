// Stryker's build command: `node bundle.mjs SOURCE TEST...`, run in its sandbox, which holds nothing but the instrumented SOURCE.
// The tests start once per mutant. As one bundle they start in a fraction of the time that a TypeScript loader needs.
import { readFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { build } from 'esbuild';

const root = fileURLToPath(new URL('..', import.meta.url));
const [source, ...tests] = process.argv.slice(2);

await build({
  stdin: { contents: tests.map((test) => `import './${test}';`).join('\n'), resolveDir: root },
  outfile: resolve('tests.mjs'),
  bundle: true,
  format: 'esm',
  platform: 'node',
  target: 'node18.19',
  // These load files of their own at run time.
  external: ['esbuild', 'playwright-core', 'ssh2'],
  banner: { js: "import { createRequire as requireFrom } from 'node:module'; const require = requireFrom(import.meta.url);" },
  logLevel: 'error',
  plugins: [
    {
      name: 'instrumented-source',
      setup(bundler) {
        bundler.onLoad({ filter: /\.ts$/ }, async ({ path }) => {
          const text = await readFile(path === join(root, source) ? resolve(source) : path, 'utf8');
          // Tests find their fixtures relative to their own file.
          return { contents: text.replaceAll('import.meta.url', JSON.stringify(pathToFileURL(path).href)), loader: 'ts' };
        });
      },
    },
  ],
});

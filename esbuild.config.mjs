// Bundles the program and every library it uses into dist/program.js, builds its launcher dist/proxroll.cjs, and collects the
// licences of those libraries into dist/third-party.copyright (Debian's machine-readable format; debian/rules appends it to the package's copyright file).
// Same sources, same bytes: nothing of the machine, the path or the time gets in.
import { chmod, mkdir, readFile, readdir, rm, writeFile } from 'node:fs/promises';
import { isBuiltin } from 'node:module';
import { basename } from 'node:path';
import { build } from 'esbuild';
import { inlineShippedRecipes } from './src/model/recipes/shipped-recipes.mjs';
import { inlineWebAssets } from './src/web/bundle-assets.mjs';

const { version } = JSON.parse(await readFile('package.json', 'utf8'));

// ssh2 tries two native addons and goes on without them. Ours is a package for all architectures, and a stray copy that
// Node might find on the machine must not be loaded: so the attempt fails inside the bundle.
const withoutNativeAddons = {
  name: 'without-native-addons',
  setup(api) {
    api.onResolve({ filter: /^cpu-features$|\.node$/ }, ({ path }) => ({ path, namespace: 'left-out' }));
    api.onLoad({ filter: /.*/, namespace: 'left-out' }, ({ path }) => ({
      contents: `throw new Error(${JSON.stringify(`${path} is not part of this build`)});`,
    }));
  },
};

// zod's name for itself drags its messages in some fifty languages along, a fifth of the bundle; we speak English.
const englishOnly = {
  name: 'english-only',
  setup(api) {
    api.onLoad({ filter: /\/zod\/v4\/locales\/index\.js$/ }, () => ({ contents: `export { default as en } from './en.js';` }));
  },
};

// prom-client asks for these for summaries and for traces beside samples; our figures are gauges, and never touch them.
const gaugesOnly = {
  name: 'gauges-only',
  setup(api) {
    api.onResolve({ filter: /^(@opentelemetry\/api|tdigest)$/ }, ({ path }) => ({ path, namespace: 'not-needed' }));
    api.onLoad({ filter: /.*/, namespace: 'not-needed' }, () => ({ contents: 'module.exports = {};' }));
  },
};

// string-width creates its segmenter when it is imported, which loads ICU data that costs about 10 ms and 2 MiB. Plain ASCII never needs it.
const lazySegmenter = {
  name: 'lazy-segmenter',
  setup(api) {
    api.onLoad({ filter: /\/string-width\/index\.js$/ }, async ({ path }) => {
      const source = await readFile(path, 'utf8');
      const eager = 'const segmenter = new Intl.Segmenter();';
      if (!source.includes(eager)) throw new Error('string-width has changed: update or remove the lazy-segmenter plugin');
      const lazy = 'let created; const segmenter = { segment: (text) => (created ??= new Intl.Segmenter()).segment(text) };';
      return { contents: source.replace(eager, lazy) };
    });
  },
};

// CommonJS libraries inside an ES module still expect these three names. The bundle stays one file, lazy imports included:
// an upgrade of the package may replace it while a run is in progress, and a chunk read late would be of another version.
const banner = `import { createRequire as __createRequire } from 'node:module';
import { fileURLToPath as __fileURLToPath } from 'node:url';
const require = __createRequire(import.meta.url), __filename = __fileURLToPath(import.meta.url), __dirname = __filename.replace(/\\/[^/]*$/, '');`;

// A script cannot import, so Node's own modules are loaded with `require`.
const requireBuiltins = {
  name: 'require-builtins',
  setup(api) {
    api.onResolve({ filter: /^[a-z][\w:/]*$/ }, ({ path, kind }) =>
      isBuiltin(path) && kind !== 'require-call' ? { path, namespace: 'builtin' } : undefined,
    );
    api.onLoad({ filter: /.*/, namespace: 'builtin' }, ({ path }) => ({ contents: `module.exports = require(${JSON.stringify(path)});` }));
  },
};

const bundled = (entry, outfile) => ({
  entryPoints: [entry],
  outfile,
  bundle: true,
  platform: 'node',
  format: 'esm',
  target: 'node18.19',
  define: { __PROXROLL_VERSION__: JSON.stringify(version) },
  plugins: [withoutNativeAddons, englishOnly, gaugesOnly, lazySegmenter, inlineShippedRecipes, inlineWebAssets],
  banner: { js: banner },
  // Names stay as they are, for readable stacks, but for the few that two files share (keepNames would have every function told its name
  // again at each start, 4 MiB of them); comments go, their licences are kept below.
  minifySyntax: true,
  minifyWhitespace: true,
  minifyIdentifiers: false,
  legalComments: 'none',
  // Node reads a file of plain ASCII a good deal faster.
  charset: 'ascii',
  // node_modules may be a link when the package is built in a copy of the tree; its target's path would get into the bundle.
  preserveSymlinks: true,
  metafile: true,
  logLevel: 'warning',
});

/** Imports a generator that is written in TypeScript, by way of a temporary bundle. */
async function importGenerator(entry) {
  const outfile = `dist/${basename(entry, '.ts')}.mjs`;
  await build(bundled(entry, outfile));
  const generator = await import(`./${outfile}`);
  await rm(outfile);
  return generator;
}

// An installed program has no source files in which to find the words that a support bundle may keep.
const inlineSourceWords = {
  name: 'inline-source-words',
  setup(api) {
    api.onLoad({ filter: /\/report\/bundle\/source-words\.ts$/ }, async () => {
      const { collectSourceWords, readSources } = await importGenerator('src/report/bundle/scan-sources.ts');
      return { contents: `export const getSourceWords = () => (${JSON.stringify(collectSourceWords(readSources('.')))});` };
    });
  },
};

// Node.js 18 and 20 have a code cache only for scripts. esbuild's CommonJS format has no top-level `await`, so the program is built as a
// module without imports, and becomes the body of an async function, which src/adapters/process/code-cache.ts calls.
const program = bundled('src/bundle-main.ts', 'dist/program.js');
const { metafile } = await build({
  ...program,
  plugins: [requireBuiltins, inlineSourceWords, ...program.plugins],
  define: { ...program.define, 'import.meta.url': '__importMetaUrl' },
  banner: {
    js: `(async function(require,__filename,__dirname){'use strict';const __importMetaUrl=require('node:url').pathToFileURL(__filename).href;`,
  },
  footer: { js: '})' },
});
// Its libraries are among those of the program.
await build(bundled('src/page-main.ts', 'dist/page.mjs'));
// One other character makes Node keep all of it in two bytes a character, 2.7 MiB more for as long as it runs. A template is not escaped.
const strange = /.{0,40}[^\x00-\x7f]/.exec(await readFile('dist/program.js', 'latin1'));
if (strange !== null) throw new Error(`dist/program.js is not plain ASCII at: ${strange[0]}`);
await build({
  ...bundled('src/launcher.ts', 'dist/proxroll.cjs'),
  format: 'cjs',
  banner: { js: '#!/usr/bin/env node' },
  minifySyntax: false,
  minifyWhitespace: false,
});
// npm's command and the units of `proxroll service install` keep this name, so that they still work right after an update with npm.
await writeFile(
  'dist/proxroll.mjs',
  `#!/usr/bin/env node\nimport { createRequire } from 'node:module';\ncreateRequire(import.meta.url)('./proxroll.cjs');\n`,
);
for (const file of ['dist/proxroll.cjs', 'dist/proxroll.mjs']) await chmod(file, 0o755);

// The JSON Schemas come from the program's zod schemas.
const { renderSchemaFiles } = await importGenerator('docgen/schema-files.ts');
await rm('dist/schemas', { recursive: true, force: true });
await mkdir('dist/schemas');
for (const [name, text] of renderSchemaFiles()) await writeFile(`dist/schemas/${name}`, text);

const { renderManual } = await importGenerator('docgen/manual/manual.ts');
await writeFile('dist/manual.html', renderManual('.'));

const folders = Object.keys(metafile.inputs).map((input) => /^node_modules\/(?:.*\/node_modules\/)?(?:@[^/]+\/)?[^/]+/.exec(input)?.[0]);
const libraries = await Promise.all(
  [...new Set(folders)]
    .filter((folder) => folder !== undefined)
    .sort()
    .map(library),
);
await writeFile('dist/third-party.copyright', libraries.map((text) => `\n${text}\n`).join(''));

/** The `Files` paragraph of one bundled library, its licence word for word. @throws when it names no licence: we could not ship it */
async function library(folder) {
  const { name, version: itsVersion, author, license, licenses } = JSON.parse(await readFile(`${folder}/package.json`, 'utf8'));
  const file = (await readdir(folder)).find((entry) => /^licen[cs]e(-mit)?(\.(md|txt))?$/i.test(entry));
  const id = license ?? licenses?.[0]?.type;
  if (file === undefined || id === undefined) throw new Error(`${folder} says nothing of its licence: proxroll cannot ship it`);
  const lines = (await readFile(`${folder}/${file}`, 'utf8')).trim().split(/\r?\n/);
  const claim = /^[\s>]*copyright (?:notice )?(?=.*(?:\d{4}|\(c\)|©|@))(?:\(c\)|©)?\s*/i;
  const holders = lines.filter((line) => claim.test(line)).map((line) => line.replace(claim, '').trim());
  if (holders.length === 0) holders.push(author?.name ?? author ?? `the authors of ${name}`);
  return [
    `Files: ${folder}/*`,
    `Comment: ${name} ${itsVersion}, part of /usr/share/proxroll/program.js`,
    `Copyright: ${holders.join('\n           ')}`,
    `License: ${id === 'MIT' ? 'Expat' : id}`,
    // Every Debian system has the Apache licence already.
    ...(id === 'Apache-2.0' ? ['On Debian systems, its text is in /usr/share/common-licenses/Apache-2.0.'] : lines).map(
      (line) => ` ${line.trimEnd() || '.'}`,
    ),
  ].join('\n');
}

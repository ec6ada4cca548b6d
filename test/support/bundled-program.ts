/** Loading proxroll's modules one by one costs a child process several seconds, so tests that start many of them run a bundle. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { build, type Plugin } from 'esbuild';

const root = fileURLToPath(new URL('../..', import.meta.url));
const bundleByEntry = new Map<string, Promise<string>>();

/** Modules find their data files beside their source. */
const keepSourceUrls: Plugin = {
  name: 'keep-source-urls',
  setup(api) {
    api.onLoad({ filter: /\.(ts|mjs)$/ }, ({ path }) => ({
      contents: readFileSync(path, 'utf8').replaceAll('import.meta.url', () => JSON.stringify(pathToFileURL(path).href)),
      loader: 'ts',
    }));
  },
};

/**
 * Returns the path of a program that Node.js runs without a loader. It is built once, and removed when this process ends.
 *
 * @param entry The path from the root of the repository.
 */
export function bundleProgram(entry: string): Promise<string> {
  const bundle = bundleByEntry.get(entry) ?? buildBundle(entry);
  bundleByEntry.set(entry, bundle);
  return bundle;
}

async function buildBundle(entry: string): Promise<string> {
  // Libraries are not bundled, so the file must lie where it finds node_modules.
  mkdirSync(join(root, 'build'), { recursive: true });
  const folder = mkdtempSync(join(root, 'build/program-'));
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  const outfile = join(folder, 'program.mjs');
  await build({
    entryPoints: [join(root, entry)],
    outfile,
    bundle: true,
    packages: 'external',
    platform: 'node',
    format: 'esm',
    target: 'node18.19',
    plugins: [keepSourceUrls],
  });
  return outfile;
}

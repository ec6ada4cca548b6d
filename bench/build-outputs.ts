/** Locates the build outputs that benchmarks measure: the bundle and the Debian package. */
import { existsSync, readFileSync, readdirSync, statSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));

/**
 * Returns the Node arguments that start the built program. For size `tiny`, they start an empty Node process instead.
 * @throws Error if the program has not been built.
 */
export function getBuiltProgramArgs(size: 'whole' | 'tiny'): readonly string[] {
  return size === 'tiny' ? ['-e', '0'] : [getBundlePath()];
}

function getBundlePath(): string {
  const path = `${root}dist/proxroll.cjs`;
  if (!existsSync(path)) throw new Error('dist/proxroll.cjs is missing; run `npm run build` first');
  return path;
}

/** Returns the settings that reduce the service's memory use: the V8 flags in the bundle and the environment in the systemd unit. */
export function readServiceMemorySettings(): { readonly flags: readonly string[]; readonly env: Readonly<Record<string, string>> } {
  const flags = /\bserviceFlags = \[([^\]]+)\]/.exec(readFileSync(getBundlePath(), 'utf8'))?.[1]?.match(/--[^"]+/g);
  const assignments = /^Environment=(.*MALLOC.*)$/m
    .exec(readFileSync(`${root}systemd/proxroll.service`, 'utf8'))?.[1]
    ?.match(/"[^"]+"|\S+/g);
  if (!flags || !assignments)
    throw new Error('cannot find the memory settings of the service in dist/proxroll.cjs and systemd/proxroll.service');
  return {
    flags,
    env: Object.fromEntries(assignments.map((assignment) => assignment.replaceAll('"', '').split(/=(.*)/))) as Record<string, string>,
  };
}

/** Returns the size of the bundle, or undefined before the first build. */
export function getBundleSizeBytes(): number | undefined {
  return statSync(`${root}dist/program.js`, { throwIfNoEntry: false })?.size;
}

/** Returns the newest Debian package in the working tree, or undefined before the first `./build.sh`. */
export function findNewestDebianPackage(): { readonly name: string; readonly bytes: number } | undefined {
  const packages = readdirSync(root).filter((name) => /^proxroll_.*\.deb$/.test(name));
  const found = packages.map((name) => ({ name, stat: statSync(root + name) })).sort((a, b) => b.stat.mtimeMs - a.stat.mtimeMs)[0];
  return found === undefined ? undefined : { name: found.name, bytes: found.stat.size };
}

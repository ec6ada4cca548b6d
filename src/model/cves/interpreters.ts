/**
 * Decides whether a process may still run the old version of an interpreted package. Scripts do not appear in a memory map, and a program
 * can import any of them, so every process of that language counts if it is older than the package.
 */

export interface LoadedFile {
  readonly path: string;
  /** When the oldest process that has this file in memory started, by the machine's clock. */
  readonly sinceMs: number;
}

/** `files` matches the name of the interpreter's program, and that of the library by which other programs embed it. */
const languages: readonly { readonly packages: RegExp; readonly files: RegExp }[] = [
  { packages: /^(lib)?python/, files: /^(lib)?(python|pypy)(?![a-z_])/ },
  { packages: /^(lib)?perl|-perl$/, files: /^(lib)?perl(?![a-z_])/ },
  { packages: /^php/, files: /^(lib|ls)?php(?![a-z_])/ },
  { packages: /^(lib)?ruby/, files: /^(lib)?ruby(?![a-z_])/ },
  { packages: /^node-/, files: /^(lib)?node(js)?(?![a-z_-])/ },
  { packages: /-java$/, files: /^libjvm\./ },
];

/** Samba's bindings cannot be imported without their compiled part, so the memory maps show exactly which processes use them. */
const compiledModulePattern = /^python3-(samba|ldb|tdb|talloc)$/;

/** @param installTimesS When each package was installed, in seconds since the epoch by the machine's clock. */
export function listPackagesNewerThanInterpreter(
  installTimesS: Readonly<Record<string, number>>,
  loaded: readonly LoadedFile[],
): readonly string[] {
  return languages.flatMap(({ packages, files }) => {
    const oldestMs = loaded
      .filter(({ path }) => files.test(path.slice(path.lastIndexOf('/') + 1)))
      .reduce((oldest, { sinceMs }) => Math.min(oldest, sinceMs), Number.POSITIVE_INFINITY);
    return Object.entries(installTimesS)
      .filter(([name, installedAtS]) => installedAtS * 1000 > oldestMs && packages.test(name) && !compiledModulePattern.test(name))
      .map(([name]) => name);
  });
}

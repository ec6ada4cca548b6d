/** Reads which kernel modules DKMS has built, and which modules are loaded. The output was checked against dkms 3.0.10 and 3.2.2. */
import { deadlines, reads, words, type At } from '../../../clients/at.ts';
import type { InstalledVersions } from '../../../clients/dpkg.ts';
import { askNamed, filledLines, partsOf, textQuery, type Query } from '../../../clients/query.ts';
import { kernelsWithHeaders, type DkmsBuild, type DkmsFacts } from '../../../model/boot.ts';
import { known, type Reading } from '../../../model/reading.ts';

/** Names end up in commands that the administrator is advised to run, so they may contain no shell syntax. */
const statusRow = /^(\w[\w.+-]{0,99})\/([\w.+~:-]{1,100})(?:, ([\w.+~-]{1,100}), \w{1,20})?: ([a-z-]{1,20})( \(.*)?$/;

/** dkms 3.0 begins these remarks with `WARNING!`. Its other remark, that it has saved an original module, is harmless. */
const damaged = /WARNING!|Differences between|modules are missing/;

export const dkmsStatusQuery: Query<readonly DkmsBuild[]> = textQuery(reads(deadlines.aptSimulate, 'dkms', 'status'), (text, source) =>
  filledLines(text).map((line) => {
    const [name, version, kernel, state, remarks] = partsOf(line, statusRow, 'a module', source);
    return { name, version, ...(kernel === '' ? {} : { kernel }), installed: state.startsWith('installed') && !damaged.test(remarks) };
  }),
);

/** DKMS keeps each build as `NAME/VERSION/KERNEL/ARCHITECTURE/module/MODULE.ko`, which may be compressed. */
export const dkmsModulesQuery: Query<DkmsFacts['modules']> = textQuery(
  reads(deadlines.file, ...words('find /var/lib/dkms -mindepth 6 -maxdepth 6 -path */module/*.ko* -printf %P\\n')),
  (text, source) =>
    filledLines(text).map((line) => {
      const [dkmsName, module] = partsOf(line, /^([^/]+)\/(?:[^/]+\/){3}module\/([^/]+?)\.ko/, 'a module file', source);
      return { dkmsName, module };
    }),
);

/** A row ends with the module's taint flags, if it has any; `O` means out of tree. */
export const outOfTreeModulesQuery: Query<readonly string[]> = textQuery(reads(deadlines.file, 'cat', '/proc/modules'), (text, source) =>
  filledLines(text).flatMap((line) => {
    const [name, taints] = partsOf(line, /^(\S+) \d+ \S+ \S+ \w+ \w+(?: \((\S*)\))?$/, 'a loaded module', source);
    return taints.includes('O') ? [name] : [];
  }),
);

/**
 * @returns `undefined` if dkms is not installed.
 * @throws ShellFailure
 */
export async function readDkms(at: At, installed: Reading<InstalledVersions>): Promise<Reading<DkmsFacts> | undefined> {
  if (!installed.known) return installed;
  if (installed.value['dkms'] === undefined) return undefined;
  const { builds, modules, loaded } = await askNamed(at, {
    builds: dkmsStatusQuery,
    modules: dkmsModulesQuery,
    loaded: outOfTreeModulesQuery,
  });
  if (!builds.known) return builds;
  if (!modules.known) return modules;
  if (!loaded.known) return loaded;
  const headers = kernelsWithHeaders(Object.keys(installed.value));
  return known({ builds: builds.value, modules: modules.value, loaded: loaded.value, headers });
}

/** Finds the source packages from which installed and available packages were built. */
import type { AvailablePackage, InstalledSourceVersions } from '../../model/cves/source-updates.ts';
import { isValidPackageChange } from '../../model/text/untrusted-text.ts';
import { assertNotCliOption, commandTimeoutsMs, readOnlyCommand } from '../core/command.ts';
import { createUnparsableOutputError, nonEmptyLines, rawQuery, textQuery, type Query } from '../core/query.ts';

/** Lists the fully installed packages. A package that is only unpacked or half-configured is left out. Source: `man dpkg-query`. */
export const installedSourceVersionsQuery: Query<InstalledSourceVersions> = textQuery(
  readOnlyCommand(commandTimeoutsMs.dpkg, 'dpkg-query', '-W', '-f=${db:Status-Abbrev}\\t${Package}\\t${Version}\\t${source:Version}\\n'),
  (text, source) => {
    const lines = nonEmptyLines(text);
    if (lines.length === 0) throw createUnparsableOutputError(source, 'the package list', text);
    return new Map(
      lines.flatMap((line) => {
        const [status = '', name = '', version = '', sourceVersion] = line.split('\t');
        if (sourceVersion === undefined) throw createUnparsableOutputError(source, 'a package', line);
        // In the second status letter, `i` means installed, and `t` and `W` mean that only triggers remain.
        if (!/^.[itW]/.test(status)) return [];
        if (!isValidPackageChange({ name, from: version, to: sourceVersion })) throw createUnparsableOutputError(source, 'a package', line);
        return [[name, { version, sourceVersion }] as const];
      }),
    );
  },
);

/**
 * Looks packages up in apt's lists. A package that the lists do not have is left out. Source: `man apt-cache`, seen with apt 2.6.
 *
 * @param specs - Each is `name=version`, or only a name for the version that apt would install.
 */
export function availablePackagesQuery(specs: readonly string[]): Query<readonly AvailablePackage[]> {
  return rawQuery(
    readOnlyCommand(commandTimeoutsMs.aptSimulate, 'apt-cache', 'show', '--no-all-versions', ...specs.map(assertNotCliOption)),
    ({ exitCode, stdout }, origin, fail) => {
      if (exitCode !== 0 && stdout.trim() === '') throw fail();
      return stdout
        .split('\n\n')
        .filter((stanza) => stanza.trim() !== '')
        .map((stanza) => {
          const readField = (field: string) => new RegExp(`^${field}: (.*)$`, 'm').exec(stanza)?.[1];
          const [name = '', version = '', size = '0'] = ['Package', 'Version', 'Size'].map(readField);
          // apt omits the `Source` field if the source package has the same name as the binary package. It omits the version within that
          // field if both packages have the same version.
          const [, source = name, sourceVersion = version] = /^(\S+)(?: \((\S+)\))?$/.exec(readField('Source') ?? '') ?? [];
          if (
            !isValidPackageChange({ name, to: version }) ||
            !isValidPackageChange({ name: source, to: sourceVersion }) ||
            !/^\d{1,12}$/.test(size)
          )
            throw createUnparsableOutputError(origin, 'a package', stanza);
          return { name, version, source, sourceVersion, archiveBytes: Number(size) };
        });
    },
  );
}

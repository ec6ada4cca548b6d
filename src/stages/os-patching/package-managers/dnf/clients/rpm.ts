/** Reads the installed packages from rpm. */
import { readOnlyCommand, commandTimeoutsMs } from '../../../../../clients/core/command.ts';
import { nonEmptyLines, textQuery, createUnparsableOutputError, type Query } from '../../../../../clients/core/query.ts';
import { isValidPackageChange } from '../../../../../model/text/untrusted-text.ts';

export interface RpmPackage {
  readonly name: string;
  /** The version includes the epoch, as in `1:1.26.3-1.fc41`. */
  readonly version: string;
  readonly installedAtS: number;
}

/**
 * Lists the installed RPM packages. A kernel package appears once for each installed version. The parser is based on `man rpm` and on
 * recorded output from rpm.
 */
export const rpmInstalledQuery: Query<readonly RpmPackage[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.dpkg, 'rpm', '-qa', '--qf', '%{NAME} %{EPOCHNUM}:%{VERSION}-%{RELEASE} %{INSTALLTIME}\\n'),
  (text, source) => {
    const packages = nonEmptyLines(text).map((line) => {
      const [, name, version, seconds] = /^(\S+) (\d+:[^\s-]+-[^\s-]+) (\d+)$/.exec(line) ?? [];
      if (name === undefined || version === undefined || !isValidPackageChange({ name, to: version }))
        throw createUnparsableOutputError(source, 'a package', line);
      return { name, version, installedAtS: Number(seconds) };
    });
    if (packages.length === 0) throw createUnparsableOutputError(source, 'the package list', text);
    return packages;
  },
);

/**
 * Finds the packages of the running kernel and its modules by their version, because the names vary: Oracle has `kernel-uek`, and ELRepo
 * has `kernel-ml` and `kernel-lt`.
 *
 * @param running The output of `uname -r`, which ends with the architecture.
 */
export function findRunningKernelRpms(installed: readonly Pick<RpmPackage, 'name' | 'version'>[], running: string): readonly string[] {
  const isKernel = (name: string) =>
    /^kernel(-|$)/.test(name) && !/-(headers|devel|devel-matched|doc|srpm-macros|tools|tools-libs)$/.test(name);
  return installed.flatMap(({ name, version }) =>
    isKernel(name) && running.startsWith(`${version.slice(version.indexOf(':') + 1)}.`) ? [name] : [],
  );
}

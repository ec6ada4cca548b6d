/** Reads kernel settings from a file in the format of `man sysctl.conf`. */
import { commandTimeoutsMs, readOnlyCommand } from '../../../../clients/core/command.ts';
import { nonEmptyLines, optionalFileQuery, type Query } from '../../../../clients/core/query.ts';
import { toSingleLine } from '../../../../model/text/untrusted-text.ts';

/** Lists the names of the settings in `/etc/sysctl.conf`, which Debian 13 no longer reads. */
export const sysctlConfKeysQuery = settingNamesQuery('/etc/sysctl.conf');

/** Lists the names of the settings in the file to which the upgrade to Debian 13 renames a modified `/etc/sysctl.conf`. */
export const renamedSysctlConfKeysQuery = settingNamesQuery('/etc/sysctl.conf.dpkg-bak');

function settingNamesQuery(path: string): Query<readonly string[]> {
  return optionalFileQuery(readOnlyCommand(commandTimeoutsMs.file, 'cat', path), [], (text) =>
    nonEmptyLines(text)
      .filter((line) => !/^[#;]/.test(line.trim()))
      .map((line) => toSingleLine(line.split('=', 1)[0] ?? '', 100)),
  );
}

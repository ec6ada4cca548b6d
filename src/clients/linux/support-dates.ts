/** Reads which release a machine runs, and when Debian and Ubuntu stop supporting their releases. */
import { z } from 'zod';
import type { OsVersion, SupportEndDates } from '../../model/inventory/end-of-support.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { commandTimeoutsMs, readOnlyCommand } from '../core/command.ts';
import { createUnparsableOutputError, nonEmptyLines, optionalFileQuery, textQuery, type Query } from '../core/query.ts';

const daySchema = z.iso.date();

/** Source: `man os-release`. */
export const osVersionQuery: Query<OsVersion> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/etc/os-release'),
  (text, source) => {
    const readField = (key: string) => new RegExp(`^${key}=(["']?)([\\w.-]{1,64})\\1$`, 'm').exec(text)?.[2];
    const id = readField('ID');
    if (id === undefined) throw createUnparsableOutputError(source, 'ID', text);
    const [base] = (['ubuntu', 'debian'] as const).flatMap((name) => {
      const codename = readField(`${name.toUpperCase()}_CODENAME`);
      return codename === undefined ? [] : { id: name, codename };
    });
    const supportEnd = daySchema.safeParse(readField('SUPPORT_END')).data;
    return { id, ...omitUndefined({ versionId: readField('VERSION_ID'), codename: readField('VERSION_CODENAME'), base, supportEnd }) };
  },
);

/** These CSV columns hold the dates on which free security support ends. The columns after them describe paid extended support. */
const supportEndColumns = ['eol', 'eol-lts', 'eol-server'];

/** Reads a table of the `distro-info-data` package. The result is empty if the package is not installed. */
export function distroInfoQuery(distribution: 'debian' | 'ubuntu'): Query<SupportEndDates> {
  const command = readOnlyCommand(commandTimeoutsMs.file, 'cat', `/usr/share/distro-info/${distribution}.csv`);
  return optionalFileQuery(command, new Map<string, string>(), (text, source) => {
    const [header = [], ...rows] = nonEmptyLines(text).map((line) => line.split(','));
    if (header[0] !== 'version' || !header.includes('eol')) throw createUnparsableOutputError(source, 'the column names', text);
    const columns = supportEndColumns.map((name) => header.indexOf(name));
    return new Map(
      rows.flatMap((cells) => {
        // A row ends early if its dates are not known yet, and Ubuntu writes a version as `24.04 LTS`.
        const lastDay = columns
          .flatMap((index) => daySchema.safeParse(cells[index]).data ?? [])
          .sort()
          .at(-1);
        return lastDay === undefined ? [] : [[`${distribution} ${cells[0]?.split(' ')[0]}`, lastDay] as const];
      }),
    );
  });
}

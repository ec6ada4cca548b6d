/** Reads when apk has changed packages. It records no times, but an upgrade rewrites each file of a package. */
import { commandTimeoutsMs, readOnlyCommand } from '../../../../../clients/core/command.ts';
import { matchOutputOrThrow, nonEmptyLines, textQuery, type Query } from '../../../../../clients/core/query.ts';

/**
 * Prints the change time of apk's database, and that of one script of each package that has any in an interpreter's library. In the
 * database, `P` is a package, `F` one of its folders, and `R` a file in that folder.
 */
export const apkChangeTimesScript = `cd / && stat -c %Z lib/apk/db/installed || exit
awk '
  /^P:/ { name = substr($0, 3) }
  /^F:/ { folder = substr($0, 3) }
  /^R:.*[.](py|pm|rb)$/ && folder ~ "^usr/(lib|share)/(python|perl|ruby)" && !seen[name]++ {
    match(folder, /python|perl|ruby/)
    print name, substr(folder, RSTART, RLENGTH), folder "/" substr($0, 3)
  }' lib/apk/db/installed | while read -r name language file; do
  [ ! -e "$file" ] || stat -c "%Z $language $name" "$file"
done`;

export interface ApkChangeTimes {
  readonly databaseAtS: number;
  readonly scripts: readonly { readonly name: string; readonly language: string; readonly atS: number }[];
}

export const apkChangeTimesQuery: Query<ApkChangeTimes> = textQuery(
  readOnlyCommand(commandTimeoutsMs.dpkg, 'sh', '-c', apkChangeTimesScript, 'apk-times'),
  (text, source) => {
    const [header = '', ...lines] = nonEmptyLines(text);
    return {
      databaseAtS: Number(matchOutputOrThrow(header, /^(\d{1,12})$/, 'a time', source)[0]),
      scripts: lines.map((line) => {
        const [seconds, language, name] = matchOutputOrThrow(line, /^(\d{1,12}) ([a-z]{1,9}) (\w[\w.+-]{0,199})$/, 'a package', source);
        return { name, language, atS: Number(seconds) };
      }),
    };
  },
);

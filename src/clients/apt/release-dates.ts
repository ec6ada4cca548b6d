/** Reads when each repository last published. apt notices a frozen one only by `Valid-Until`, which Ubuntu lacks and owners turn off. */
import type { ReleaseDate } from '../../model/inventory/fix-source.ts';
import { commandTimeoutsMs, readOnlyCommand } from '../core/command.ts';
import { matchOutputOrThrow, nonEmptyLines, textQuery, type Query } from '../core/query.ts';

/** It adds the field `Foreign` to a repository without a list for the machine's architecture. grep exits with 1 if no file has a date. */
export const releaseDatesScript = `lists= arch=
eval "$(apt-config shell lists Dir::State::lists/d arch APT::Architecture)"
cd "$lists" || exit
set -- *_dists_*Release
exists() { [ -e "$1" ]; }
for file; do
  [ ! -e "$file" ] || exists "\${file%_*Release}"_*_binary-"$arch"_Packages* || echo "$file:Foreign:"
done
[ ! -e "$1" ] || grep -H '^Date:' -- "$@" || [ $? = 1 ]`;

/** apt names a release file after its address, with `_` for each slash. Source: seen with apt 2.6. */
export const releaseDatesQuery: Query<readonly ReleaseDate[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'sh', '-c', releaseDatesScript, 'apt-dates'),
  (text, source) => {
    const fields = nonEmptyLines(text).map((line) =>
      matchOutputOrThrow(line.slice(0, 1000), /^(.+)_(?:In)?Release:(Date|Foreign):(.*)$/s, 'a release file', source),
    );
    const foreign = new Set(fields.flatMap(([file, field]) => (field === 'Foreign' ? file : [])));
    return fields.flatMap(([file, field, value]) => {
      const atMs = field === 'Date' ? Date.parse(value.trim()) : Number.NaN;
      return Number.isNaN(atMs) ? [] : { listName: file, atMs, ...(foreign.has(file) ? { isForeign: true } : {}) };
    });
  },
);

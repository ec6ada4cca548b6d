/**
 * Finds the possible fixes that the machine's own apt preferences hide. No simulation mentions them, because they are not candidates.
 * proxroll's pins exist only within its own calls of apt, so they do not show here. Source: `man apt_preferences`, seen with apt 2.6.
 */
import { selectPinnedUpdates, type AptPolicy, type PinnedUpdate, type PolicyRepository } from '../../model/packages/apt-policy.ts';
import { isValidPackageChange } from '../../model/text/untrusted-text.ts';
import { commandTimeoutsMs, readOnlyCommand } from '../core/command.ts';
import {
  createUnparsableOutputError,
  matchOutputOrThrow,
  nonEmptyLines,
  textQuery,
  type CommandOutputOrigin,
  type Query,
} from '../core/query.ts';

/**
 * Prints nothing on a machine without pins. Otherwise it prints four sections: the pins, the release's code names, the repositories, and
 * the version table of each installed package whose candidate is not its newest version.
 */
export const aptPolicyScript = `main= parts= release=
settings=$(apt-config shell main Dir::Etc::Preferences/f parts Dir::Etc::PreferencesParts/d release APT::Default-Release) || exit
eval "$settings"
pins=$(for file in "$main" "$parts"*; do
  case \${file##*/} in *[!A-Za-z0-9_.:-]*) continue;; *.pref) ;; *.*) continue;; esac
  [ ! -f "$file" ] || grep -Hi '^Package:' "$file"
done; [ -z "$release" ] || echo 'APT::Default-Release:Package: *')
[ -n "$pins" ] || exit 0
printf '%s\\n' "$pins" ==
grep CODENAME= /etc/os-release
repositories=$(apt-cache policy) && names=$(dpkg-query -W -f='\${binary:Package}\\n') && tables=$(apt-cache policy $names) || exit
printf '%s\\n' == "$repositories" | sed '/^Pinned packages:/,$d'
echo ==
printf '%s\\n' "$tables" | awk '
  /^[^ ]/ { name = $0; line = 0 }
  ++line == 2 { installed = $2 }
  line == 3 { candidate = $2 }
  line == 5 { shown = installed != "(none)" && $1 != "***" && $1 "" != candidate ""; if (shown) print name, installed, candidate }
  line >= 5 && shown'`;

/** No real machine has this many, and each costs time and room in the inventory. */
const maxPinnedUpdates = 5000;

export const pinnedFixesQuery: Query<readonly PinnedUpdate[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.aptSimulate, 'sh', '-c', aptPolicyScript, 'apt-policy'),
  (text, source) => {
    const updates = text.trim() === '' ? [] : selectPinnedUpdates(parsePolicy(text, source));
    if (updates.length > maxPinnedUpdates) throw createUnparsableOutputError(source, `at most ${maxPinnedUpdates} pinned updates`, text);
    return updates;
  },
);

/** A derivative has two or three, and each offered version is compared with all of them. */
const maxCodenames = 8;

function parsePolicy(text: string, source: CommandOutputOrigin): AptPolicy {
  const [pins = '', release = '', repositoryList = '', tables] = text.split(/^==$/m);
  if (tables === undefined) throw createUnparsableOutputError(source, "apt's priorities", text);
  const repositories = parseRepositories(repositoryList);
  return {
    pins: nonEmptyLines(pins).map((line) => {
      const [place, patterns] = matchOutputOrThrow(line.trim(), /^([\w./:-]{1,300}):Package:(.*)$/i, 'a pin', source);
      return { place, patterns: patterns.trim().split(/\s+/) };
    }),
    codenames: Array.from(release.matchAll(/CODENAME=["']?([a-z]+)/g), ([, name = '']) => name).slice(0, maxCodenames),
    packages: tables
      .split(/\n(?=\S)/)
      .filter((table) => table.trim() !== '')
      .map((table) => parseVersionTable(table, repositories, source)),
  };
}

/** The key is the text by which a version table refers to the repository. */
function parseRepositories(text: string): ReadonlyMap<string, PolicyRepository> {
  return new Map(
    Array.from(text.matchAll(/^ {0,3}(-?\d{1,6}) (.* Packages)\n(?: {5}release (.*))?/gm), ([, priority, key = '', release = '']) => {
      const readField = (letter: string): string =>
        release
          .split(',')
          .find((field) => field.startsWith(`${letter}=`))
          ?.slice(2) ?? '';
      return [
        key,
        { priority: Number(priority), origin: readField('o'), suite: readField('a'), codename: readField('n'), label: readField('l') },
      ];
    }),
  );
}

function parseVersionTable(
  table: string,
  known: ReadonlyMap<string, PolicyRepository>,
  source: CommandOutputOrigin,
): AptPolicy['packages'][number] {
  const [header = '', ...lines] = nonEmptyLines(table);
  const [name, installed, candidate] = matchOutputOrThrow(header, /^(\S{1,200}): (\S{1,200}) (\S{1,200})$/, 'a package', source);
  let version = '';
  const offers = lines.flatMap((line) => {
    version = /^ (?:\*{3}| {3}) (\S{1,200}) -?\d/.exec(line)?.[1] ?? version;
    if (!isValidPackageChange({ name, from: installed, to: version })) throw createUnparsableOutputError(source, 'a version', line);
    const repository = known.get(line.replace(/^ +-?\d+ /, ''));
    return repository === undefined ? [] : { version, repository };
  });
  return { name, installed, candidate: candidate === '(none)' ? installed : candidate, offers };
}

/** Finds what in a guest depends on Debian 12's versions of Python, PHP and PostgreSQL. It prints names, and never a file's contents. */
import { commandTimeoutsMs, readOnlyCommand } from '../../../clients/core/command.ts';
import { createUnparsableOutputError, nonEmptyLines, textQuery, type Query } from '../../../clients/core/query.ts';
import { isValidPackageName, toSingleLine } from '../../../model/text/untrusted-text.ts';

export interface ReleaseSurvey {
  readonly architecture: string;
  /**
   * The virtual environments with modules for Debian's Python 3.11, each with the unit and cron files that name it. The version in
   * `pyvenv.cfg` is ignored, because a repair changes it before it has installed anything.
   */
  readonly venvs: readonly { readonly path: string; readonly usedBy: readonly string[]; readonly usesSystemPackages: boolean }[];
  readonly hasSearchTimedOut: boolean;
  /** What pip has installed outside any virtual environment. */
  readonly pipPackages: readonly string[];
  /** The files of web servers, units and cron jobs that name PHP 8.2. */
  readonly phpReferences: readonly string[];
  /** The files below `/etc/php/8.2` that the administrator has added or changed. */
  readonly phpSettings: readonly string[];
  readonly clusters: readonly PostgresCluster[];
  readonly hasCommunityScript: boolean;
}

export interface PostgresCluster {
  readonly version: string;
  readonly name: string;
  /** The databases that sort text by glibc 2.36, or `undefined` if the cluster gave no answer. */
  readonly collatedDatabases: readonly string[] | undefined;
}

const searchTimeoutS = 120;

/** `to_jsonb` lets the query run before PostgreSQL 15, which records no version of a database's collation. */
const collatedDatabasesSql = `select datname from pg_database d where datallowconn and datcollate !~ '^(C|POSIX)([.]|$)'
  and coalesce(to_jsonb(d)->>'datcollversion', '2.36') = '2.36' order by 1`;

/** Each line is a kind and its fields, separated by tabs. dpkg and ucf both record the checksums of the files that they have installed. */
export const releaseSurveyScript = String.raw`cd /
emit() { head -n 200 | while IFS= read -r line; do printf '%s\t' "$@"; printf '%s\n' "$line"; done; }
jobs='/etc/systemd/system /etc/crontab /etc/cron.* /var/spool/cron/crontabs /etc/supervisor'
dpkg --print-architecture | emit architecture

found=$(timeout ${searchTimeoutS} find / /opt /srv /home /var /usr/local -xdev -maxdepth 8 \( -path /var/lib/docker -o -path /var/lib/containerd \
  -o -path '*/containers/storage' -o -name node_modules -o -name site-packages -o -name .cache -o -name .git \) -prune \
  -o -type f -name pyvenv.cfg -printf '%h\n' 2>/dev/null)
[ $? != 124 ] || echo timeout
printf '%s\n' "$found" | sort -u | while IFS= read -r venv; do
  grep -Eqs '^home *= *(/usr)?/bin/?$' "$venv/pyvenv.cfg" && [ -d "$venv/lib/python3.11/site-packages" ] || continue
  printf 'venv\t%s\n' "$venv"
  ! grep -Eiq '^include-system-site-packages *= *true' "$venv/pyvenv.cfg" || printf 'venv-system\t%s\n' "$venv"
  grep -rlsF -e "$venv/" $jobs /lib/systemd/system | sort | emit venv-user "$venv"
done
ls /usr/local/lib/python3.11/dist-packages 2>/dev/null | sed -En 's/-[^-]*\.(dist|egg)-info$//p' | emit pip

grep -RlsE -D skip --exclude-dir='*-available' --exclude-dir='*.wants' '^[^#]*php8\.2' \
  /etc/nginx /etc/apache2 /etc/caddy /etc/lighttpd $jobs | sort | emit php-reference
find /etc/php/8.2 -type f \( -name '*.ini' -o -name '*.conf' \) -exec md5sum {} + 2>/dev/null | while read -r sum path; do
  grep -qsxF -e "$sum  $path" -e " $path $sum" /var/lib/ucf/hashfile /var/lib/dpkg/status || printf '%s\n' "$path"
done | sort | emit php-setting

pg_lsclusters --no-header 2>/dev/null | while read -r version name rest; do
  printf 'cluster\t%s\t%s\n' "$version" "$name"
  names=$(timeout 20 runuser -u postgres -- psql --cluster "$version/$name" -XAtw -c "$1" </dev/null 2>/dev/null) || continue
  printf 'answered\t%s\n' "$version/$name"
  printf '%s\n' "$names" | grep . | emit database "$version/$name"
done

! grep -qs -e community-scripts -e tteck /usr/bin/update || echo community-script
echo end`;

const maxRecords = 2000;

export const releaseSurveyQuery: Query<ReleaseSurvey> = textQuery(
  readOnlyCommand((searchTimeoutS + 120) * 1000, 'sh', '-c', releaseSurveyScript, 'sh', collatedDatabasesSql),
  (text, source) => {
    const records = nonEmptyLines(text)
      .slice(0, maxRecords)
      .map((line) => line.split('\t', 3).map((field) => toSingleLine(field, 300)));
    const select = (wanted: string): readonly (readonly [string, string])[] =>
      records.filter(([kind]) => kind === wanted).map(([, first = '', second = '']) => [first, second]);
    const list = (kind: string): readonly string[] => select(kind).map(([first]) => first);
    const listFor = (kind: string, owner: string): readonly string[] =>
      select(kind).flatMap(([first, second]) => (first === owner ? second : []));
    const [architecture] = list('architecture');
    if (architecture === undefined || records.at(-1)?.[0] !== 'end')
      throw createUnparsableOutputError(source, 'a complete list of applications', text);
    return {
      architecture,
      venvs: list('venv').map((path) => ({
        path,
        usedBy: listFor('venv-user', path),
        usesSystemPackages: list('venv-system').includes(path),
      })),
      hasSearchTimedOut: list('timeout').length > 0,
      pipPackages: list('pip'),
      phpReferences: list('php-reference'),
      phpSettings: list('php-setting'),
      clusters: select('cluster').map(([version, name]) => ({
        version,
        name,
        collatedDatabases: list('answered').includes(`${version}/${name}`) ? listFor('database', `${version}/${name}`) : undefined,
      })),
      hasCommunityScript: list('community-script').length > 0,
    };
  },
);

/** Lists the packages that were asked for, and not only installed as a dependency. */
export const manualPackagesQuery: Query<readonly string[]> = textQuery(
  readOnlyCommand(commandTimeoutsMs.dpkg, 'apt-mark', 'showmanual'),
  (text, source) => {
    const names = nonEmptyLines(text);
    if (names.length === 0 || !names.every(isValidPackageName)) throw createUnparsableOutputError(source, 'package names', text);
    return names;
  },
);

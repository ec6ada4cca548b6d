/**
 * Names what Debian 13 breaks in a guest although apt succeeds. These are warnings, because they can only be repaired after the upgrade.
 * The same checks run then, and list the repairs that remain.
 */
import type { InstalledVersions } from '../../../clients/apt/dpkg.ts';
import { formatList, formatShortList } from '../../../model/text/format.ts';
import { posixQuote, posixQuoteAll } from '../../../model/text/posix-quote.ts';
import type { ReleaseProblem } from '../../pve/release-upgrade/problems.ts';
import type { PostgresCluster, ReleaseSurvey } from '../clients/release-survey.ts';
import { cmd, rich, type RichText } from '../../../model/text/rich-text.ts';

/** @param removals - The packages that the upgrade has yet to remove. */
export function checkApplications(
  survey: ReleaseSurvey,
  installed: InstalledVersions,
  removals: readonly string[],
): readonly ReleaseProblem[] {
  // A vendor's repository can offer PHP 8.2 for Debian 13 too.
  const oldPhp = ['php8.2-fpm', 'php8.2-cli', 'php8.2-cgi', 'libapache2-mod-php8.2'].filter((name) => installed[name] !== undefined);
  const keepsOldPhp = oldPhp.length > 0 && !oldPhp.some((name) => removals.includes(name));
  return [
    ...survey.venvs.map(describeVenv),
    ...checkOtherPythonModules(survey),
    ...(keepsOldPhp ? [] : checkPhp(survey)),
    ...survey.clusters.flatMap((cluster) => [...checkClusterVersion(cluster, installed), ...checkCollation(cluster)]),
  ];
}

function buildWarning(headline: string, evidence: string, advice: RichText): ReleaseProblem {
  return { check: 'release-applications', severity: 'warning', headline, evidence, advice };
}

function warnOfAny(names: readonly string[], headline: string, advice: string): readonly ReleaseProblem[] {
  return names.length === 0 ? [] : [buildWarning(headline, formatList(names), advice)];
}

/** The command can be repeated after a failure. Only its last step takes the environment out of the survey. */
function formatVenvRepair({ path, usesSystemPackages }: ReleaseSurvey['venvs'][number]): RichText {
  const commands = [
    `cd ${posixQuote(path)}`,
    // Nothing is changed before the upgrade, or without the package python3-venv.
    'python3.13 -m ensurepip --version',
    // venv keeps existing links, even if their target is gone. Scripts and units may name any of the three.
    'rm -f bin/python bin/python3',
    'ln -sf python3 bin/python3.11',
    `python3.13 -m venv --upgrade ${usesSystemPackages ? '--system-site-packages ' : ''}"$PWD"`,
    // The setuptools that Python 3.11 puts into each environment does not run on 3.13.
    'bin/pip freeze --exclude setuptools --path lib/python3.11/site-packages >modules-3.11.txt',
    'bin/pip install -r modules-3.11.txt',
    'mv lib/python3.11 lib/python3.11.old',
  ];
  return cmd`${commands.join(' && ')}`;
}

function describeVenv(venv: ReleaseSurvey['venvs'][number]): ReleaseProblem {
  const { path, usedBy } = venv;
  return buildWarning(
    `the virtual environment ${path} loses its modules with Python 3.13`,
    usedBy.length === 0 ? 'it was made with Python 3.11' : `it is used by ${formatList(usedBy)}`,
    rich`after the upgrade, reinstall its application in a new environment, or install python3-venv and rebuild this one as its owner by running: ${formatVenvRepair(venv)}`,
  );
}

function checkOtherPythonModules({ pipPackages, hasSearchTimedOut }: ReleaseSurvey): readonly ReleaseProblem[] {
  const advice = 'look for files named pyvenv.cfg, and rebuild their environments after the upgrade';
  return [
    ...warnOfAny(
      pipPackages,
      'Python 3.13 does not find the modules that pip has installed for 3.11',
      'after the upgrade, install them again, and delete /usr/local/lib/python3.11',
    ),
    ...(hasSearchTimedOut
      ? [buildWarning('more virtual environments may lose their modules', 'the search for them took too long', advice)]
      : []),
  ];
}

function checkPhp({ phpReferences, phpSettings }: ReleaseSurvey): readonly ReleaseProblem[] {
  const isApacheLink = (path: string): boolean => /^\/etc\/apache2\/(mods|conf)-enabled\/php8\.2/.test(path);
  return [
    ...warnOfAny(
      phpReferences.filter((path) => !isApacheLink(path)),
      'web sites or jobs name the socket or program of PHP 8.2, which Debian 13 removes',
      'after the upgrade, replace php8.2 with php8.4 in these files, and restart their services',
    ),
    ...warnOfAny(
      phpReferences.filter(isApacheLink),
      'Apache uses PHP 8.2, which Debian 13 removes',
      'after the upgrade, disable these, enable those of PHP 8.4 with a2enmod or a2enconf, and restart Apache',
    ),
    ...warnOfAny(
      phpSettings,
      'PHP 8.4 starts with default settings, and ignores yours for 8.2',
      'after the upgrade, repeat your changes below /etc/php/8.4, restart PHP, and delete the old files',
    ),
  ];
}

function checkClusterVersion({ version, name }: PostgresCluster, installed: InstalledVersions): readonly ReleaseProblem[] {
  // PostgreSQL's own repository has every version for every release.
  if (Number(version) >= 17 || installed[`postgresql-${version}`]?.includes('pgdg') === true) return [];
  const migrate = cmd`pg_upgradecluster ${posixQuoteAll([version, name])}`;
  return [
    buildWarning(
      `the cluster ${version}/${name} stays on PostgreSQL ${version}, which Debian 13 does not update`,
      'Debian 13 has PostgreSQL 17, and moves no data to it',
      rich`after the upgrade, install postgresql-17 with your extensions, and move the data by running: ${migrate}; drop the old cluster once the new one works`,
    ),
  ];
}

function checkCollation({ version, name, collatedDatabases }: PostgresCluster): readonly ReleaseProblem[] {
  if (collatedDatabases?.length === 0) return [];
  return [
    buildWarning(
      `the indexes in the cluster ${version}/${name} ${collatedDatabases === undefined ? 'may need' : 'need'} a rebuild for Debian 13's collation`,
      collatedDatabases === undefined ? 'its databases could not be listed' : `sorted by glibc 2.36: ${formatShortList(collatedDatabases)}`,
      'moving the data to a new version rebuilds them; otherwise, after the upgrade, execute REINDEX DATABASE NAME and ALTER DATABASE NAME REFRESH COLLATION VERSION in each database',
    ),
  ];
}

// npm runs this `prepare` script before it packs the project, which it also does for `npm install git+URL`. The script builds dist/ and
// works around two faults of global installations from git. Both arise because npm prepares its temporary clone with a nested
// `npm install` that inherits `--global`.
import { execFileSync } from 'node:child_process';
import { existsSync, lstatSync, mkdirSync, realpathSync, unlinkSync } from 'node:fs';
import { join } from 'node:path';
import { hideDependencies } from './npm-manifest.mjs';

const isTemporaryClone = /\/_cacache\/tmp\/git-clone[^/]*$/.test(process.cwd());
// `npm ci` and `npm install` in a checkout run this script too.
const isPacking = isTemporaryClone || ['pack', 'publish'].includes(process.env.npm_command);

installBuildDependencies();
await import('./esbuild.config.mjs');
replaceLinkToTemporaryClone();
if (isPacking) hideDependencies();

/** The nested `npm install --global` installs no dependencies. Install scripts are skipped, because ssh2's would look for a compiler. */
function installBuildDependencies() {
  if (existsSync('node_modules/esbuild')) return;
  const overrides = ['--global=false', '--location=project', '--include=dev', '--include=optional', '--dry-run=false'];
  // The output goes to stderr, because `npm pack` prints the name of the tarball on stdout.
  execFileSync(process.execPath, [process.env.npm_execpath, 'ci', '--ignore-scripts', ...overrides], { stdio: ['ignore', 2, 2] });
}

/**
 * Since npm 9.5, the nested `npm install --global` replaces the destination folder with a link to the temporary clone. npm would then
 * unpack proxroll through that link, delete the clone and report success.
 */
function replaceLinkToTemporaryClone() {
  const { npm_config_global_prefix: prefix, _PACOTE_NO_PREPARE_: isNestedInstall } = process.env;
  // The nested command still needs its link. A link to any other folder was made on purpose, for example by `npm link`.
  if (prefix === undefined || isNestedInstall !== undefined || !isTemporaryClone) return;
  const destination = join(prefix, 'lib/node_modules/proxroll');
  if (!existsSync(destination) || !lstatSync(destination).isSymbolicLink() || realpathSync(destination) !== process.cwd()) return;
  unlinkSync(destination);
  mkdirSync(destination);
}

/**
 * Follows the README's commands in a new, minimal Debian system without Node.js. Unlike a proof, this needs the network: it uses this
 * machine's apt mirror, npm registry and local certificate authorities. It tests the last commit, not uncommitted changes.
 */
import { chmod, cp, mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { run, tryCommand, type CommandOutcome } from './command.ts';
import { copyGitRepository, gitUrl } from './packages/git-source.ts';
import { bootstrap } from './rootfs.ts';
import { isDebianSuite, type Suite } from './suite.ts';
import { exists, prepareTools } from './tools.ts';

type Account = 'root' | 'user';
type RunScript = (account: Account, script: string) => Promise<CommandOutcome>;

const demoSucceeded = /That was a simulated cluster/;
const packageBuilt = /^proxroll_\S+_all\.deb: \d+ bytes$/m;
const localCertificates = '/usr/local/share/ca-certificates';

/** Throws at the first command that does not work, because the later ones depend on it. */
async function followReadme(runScript: RunScript): Promise<void> {
  const expect = async (account: Account, script: string, exitCode: number, pattern: RegExp): Promise<RegExpExecArray> => {
    const outcome = await runScript(account, script);
    const output = `${outcome.stdout}${outcome.stderr}`;
    const match = outcome.exitCode === exitCode ? pattern.exec(output) : null;
    if (match === null) throw new Error(`as ${account}: ${script} exited with ${outcome.exitCode}:\n${output.slice(-4000)}`);
    console.log(`  ok      as ${account}: ${script}`);
    return match;
  };
  /** Root must install exactly the packages that an ordinary user is told to install, and these must be enough for that user. */
  const expectBuildScript = async (script: string, userOptions: string, success: RegExp): Promise<void> => {
    const [, packages = ''] = await expect('user', script, 2, /^as root: apt-get update && apt-get install --no-install-recommends (.+)$/m);
    await expect('root', script, 0, new RegExp(`^installing ${packages}$[^]*${success.source}`, 'm'));
    await expect('user', `${script}${userOptions}`, 0, success);
  };

  await expect('root', 'useradd --create-home user && chown -R user /srv/proxroll.git && ! command -v node', 0, /^/);
  await expect('root', "git config --system safe.directory '*'", 0, /^/);
  for (const account of ['root', 'user'] as const) await expect(account, `git clone ${gitUrl.replace('git+', '')}`, 0, /^/);
  await expectBuildScript('cd proxroll && ./build.sh demo', ' --speed 0', demoSucceeded);

  await expect('root', '! command -v cc', 0, /^/);
  await expect('root', `npm install -g ${gitUrl} && cd / && proxroll demo --speed 0`, 0, demoSucceeded);
  await expect('user', `npm install -g --prefix ~/.local ${gitUrl} && ~/.local/bin/proxroll --version`, 0, /^\d+\.\d+\.\d+$/m);
  // The npx of npm 9.2 cannot prepare a git package, because it calls itself instead of npm to install the dependencies.
  await expect('user', `npm exec --yes -- ${gitUrl} --version`, 0, /^\d+\.\d+\.\d+$/m);
  await expect('root', `npm pack ${gitUrl} && npm install -g ./proxroll-*.tgz && proxroll --version`, 0, /^\d+\.\d+\.\d+$/m);

  // This comes last, because the packaging tools bring a compiler, and npm must work without one.
  await expectBuildScript('cd proxroll && ./build.sh', '', packageBuilt);
}

async function createScriptRunner(root: string): Promise<RunScript> {
  const registry = (await run(['npm', 'config', 'get', 'registry'])).trim();
  const proxies = Object.entries(process.env).flatMap(([name, value]) => (/^(https?|no)_proxy$/i.test(name) ? [`${name}=${value}`] : []));
  return (account, script) => {
    const [home, path] = account === 'root' ? ['/root', '/usr/local/bin:/usr/sbin:/usr/bin'] : ['/home/user', '/usr/local/bin:/usr/bin'];
    // The namespaces ensure that no mount or process outlives the command.
    return tryCommand([
      ...(['unshare', '--pid', '--fork', '--kill-child', '--mount-proc', `--root=${root}`] as const),
      ...['setpriv', `--reuid=${account}`, `--regid=${account}`, '--clear-groups'],
      ...['env', '-i', `--chdir=${home}`, `HOME=${home}`, `PATH=${path}`, `npm_config_registry=${registry}`, ...proxies],
      ...['bash', '-c', script],
    ]);
  };
}

async function testFreshSystem(suite: Suite): Promise<boolean> {
  const tools = await prepareTools();
  const folder = await mkdtemp(join(tmpdir(), 'proxroll-fresh-'));
  const root = join(folder, 'root');
  console.log(`${suite}: installing a minimal system with git`);
  try {
    // The system is discarded afterwards, so dpkg need not wait for the disk.
    await bootstrap(suite, root, ['git'], tools, ['--dpkgopt=force-unsafe-io']);
    await chmod(root, 0o755);
    if (await exists(localCertificates)) await cp(localCertificates, join(root, localCertificates), { recursive: true });
    await copyGitRepository(root);
    await followReadme(await createScriptRunner(root));
    return true;
  } catch (error) {
    console.log(`  FAILED  ${suite}: ${error instanceof Error ? error.message : String(error)}`);
    return false;
  } finally {
    // An interrupted mmdebstrap may have left /dev or /proc mounted, and rm must not descend into those.
    await run(['rm', '-rf', '--one-file-system', folder]);
  }
}

const suites = process.argv.length > 2 ? process.argv.slice(2) : ['bookworm', 'trixie'];
if (!suites.every(isDebianSuite)) {
  console.error('usage: node --import tsx lab/fresh-debian.ts [bookworm] [trixie]');
  process.exit(2);
}
process.umask(0o022);
// Ctrl-C also reaches the current command. This process outlives that command to remove the root file system.
let isInterrupted = false;
process.on('SIGINT', () => (isInterrupted = true));
for (const suite of suites) if (isInterrupted || !(await testFreshSystem(suite))) process.exitCode = 1;

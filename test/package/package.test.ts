/** Checks properties of the Debian package that an edit could break unnoticed. `build.sh test slow` builds and checks the package itself. */
import { test } from 'node:test';
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { getBootLoaderEfiVariablePath } from '../../src/stages/pve/clients/boot/boot-once.ts';

const text = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');
const names = (folder: string): string[] => readdirSync(new URL(`../../${folder}`, import.meta.url)).sort();

interface Manifest {
  readonly version: string;
  readonly dependencies: Record<string, string>;
  readonly devDependencies: Record<string, string>;
}
const manifest = JSON.parse(text('package.json')) as Manifest;

/** Returns the lines of a unit file without comments and blank lines. */
const directives = (unit: string): string[] =>
  text(`systemd/${unit}`)
    .split('\n')
    .filter((line) => line !== '' && !line.startsWith('#'));

test('package.json, its lock file and the Debian changelog name the same version', () => {
  const lock = JSON.parse(text('package-lock.json')) as Manifest;
  assert.equal(lock.version, manifest.version);
  assert.equal(/^proxroll \((.*?)\)/.exec(text('debian/changelog'))?.[1], manifest.version);
  assert.match(text('CHANGELOG.md'), new RegExp(`^## ${manifest.version.replaceAll('.', '\\.')}$`, 'm'));
});

test('every library is locked to one version, and the lock file names no address', () => {
  for (const [name, version] of Object.entries({ ...manifest.dependencies, ...manifest.devDependencies })) {
    assert.match(version, /^\d+\.\d+\.\d+$/, name);
  }
  assert.doesNotMatch(text('package-lock.json'), /"resolved"/);
});

test('the oldest Node we support is the same in package.json, the package and the bundle', () => {
  assert.match(text('package.json'), /"node": ">=18\.19"/);
  assert.match(text('debian/control'), /^Depends: nodejs \(>= 18\.19\)/m);
  assert.match(text('esbuild.config.mjs'), /target: 'node18\.19'/);
});

test('every unit is installed by the package', () => {
  const linked = names('debian')
    .filter((name) => /\.(path|service|socket|timer)$/.test(name))
    .map((name) => basename(realpathSync(new URL(`../../debian/${name}`, import.meta.url))));
  assert.deepEqual(linked.sort(), names('systemd'));
});

test('a package upgrade does not start, stop or restart any unit that executes a run', () => {
  const calls = text('debian/rules').match(/^\tdh_installsystemd .*/gm) ?? [];
  assert.equal(calls.length, 12);
  // Only the timer of the daily check for updates is started. That check installs nothing.
  assert.deepEqual(
    calls.filter((call) => !call.endsWith(' --no-start --no-stop-on-upgrade')),
    ['\tdh_installsystemd --name=proxroll-updates --no-stop-on-upgrade proxroll-updates.timer'],
  );
  const touched = text('debian/proxroll.postinst').match(/^[^#\n]*\b(start|stop|restart|try-restart)\b .*proxroll.*/gm) ?? [];
  // The timer gets the configured times, and the next browser request starts the new version of the web page.
  assert.deepEqual(
    touched.map((line) => line.trim()),
    ['systemctl start --no-block proxroll-schedule.service || true', 'deb-systemd-invoke stop proxroll-page.service 2>/dev/null || true'],
  );
  for (const line of text('debian/proxroll.prerm').matchAll(/^(\t*)deb-systemd-invoke .*/gm)) assert.equal(line[1], '\t');
});

test('the package enables only the daily check for updates and the resumption after a reboot', () => {
  const calls = text('debian/rules').match(/^\tdh_installsystemd .*/gm) ?? [];
  assert.deepEqual(
    calls.filter((call) => !call.includes(' --no-enable ')).map((call) => /--name=(\S+)/.exec(call)?.[1]),
    ['proxroll-updates', 'proxroll-resume'],
  );
  assert.equal(
    directives('proxroll.service').some((line) => line.startsWith('WantedBy=')),
    false,
  );
});

test('a paused or blocked run shows as failed and is not restarted', () => {
  const unit = directives('proxroll.service');
  assert.ok(unit.includes('Restart=no'));
  assert.equal(
    unit.some((line) => line.startsWith('SuccessExitStatus=')),
    false,
  );
});

test('a hung service is killed, and only an unfinished run is resumed', () => {
  const unit = directives('proxroll.service');
  assert.ok(directives('proxroll-resume.service').includes('ConditionPathExists=/var/lib/proxroll/unfinished'));
  for (const line of [/^WatchdogSec=\d+min$/, /^NotifyAccess=all$/]) assert.ok(unit.some((one) => line.test(one)));
});

test('the resume unit waits for a failing start of the service, which would otherwise absorb its own start', () => {
  assert.ok(directives('proxroll-resume.service').includes('After=proxroll.service'));
});

test('turning the timer off also stops the timer of a waiting schedule', () => {
  assert.ok(directives('proxroll-queue.timer').includes('PartOf=proxroll.timer'));
});

test('no service dumps core, and each awaited service has a timeout', () => {
  for (const unit of ['proxroll.service', 'proxroll-metrics.service', 'proxroll-announce.service'])
    assert.ok(directives(unit).includes('LimitCORE=0'), unit);
  for (const name of names('systemd').filter((file) => file.endsWith('.service'))) {
    const unit = directives(name);
    if (unit.includes('Type=oneshot'))
      assert.ok(
        unit.some((line) => line.startsWith('TimeoutStartSec=')),
        name,
      );
  }
});

test('the sandbox names no path under /etc/pve, which is remounted during a run', () => {
  for (const line of directives('proxroll.service')) {
    if (/^(ReadWrite|ReadOnly|Inaccessible|Bind)\w*=/.test(line)) assert.doesNotMatch(line, /\/etc\/pve/);
  }
});

test('the sandbox allows selecting the next boot kernel on the local node', () => {
  const writable = directives('proxroll.service').flatMap((line) => /^ReadWritePaths=(.*)$/.exec(line)?.[1]?.split(' ') ?? []);
  // The `-` prefix lets the service start on a node that lacks these paths.
  for (const path of [dirname(getBootLoaderEfiVariablePath('LoaderEntryOneShot')), '/boot']) assert.ok(writable.includes(`-${path}`), path);
  // An existing EFI variable is immutable until this capability clears the flag (see the kernel's efivarfs documentation).
  for (const line of directives('proxroll.service')) if (line.startsWith('CapabilityBoundingSet=')) assert.doesNotMatch(line, /IMMUTABLE/);
});

test('configures needrestart to skip every proxroll unit', () => {
  const pattern = /qr\((\S+)\)\} = 0;/.exec(text('debian/needrestart/proxroll.conf'))?.[1];
  assert.ok(pattern !== undefined);
  for (const unit of ['proxroll.service', 'proxroll-upgrade-1.service', 'proxroll-guest-101-1-1.service'])
    assert.match(unit, new RegExp(pattern));
  assert.doesNotMatch('not-proxroll.service', new RegExp(pattern));
});

test('the manual page names every command', () => {
  const page = text('debian/proxroll.8');
  const commands = names('src/cli/commands')
    .map((file) => basename(file, '.ts'))
    .filter((name) => text(`src/cli/commands/${name}.ts`).includes(`.command('${name}')`));
  assert.ok(commands.includes('run'));
  for (const command of commands) assert.match(page, new RegExp(`^\\.B ${command.replaceAll('-', '\\\\-')}$`, 'm'));
});

const configs: readonly (readonly [what: string, config: string | undefined, folder: string])[] = [
  ['the usual folder', undefined, 'usual'],
  ['a folder of the configuration', 'metrics:\n  textfile_folder: "ROOT/other"  # ours\n', 'other'],
  ['a folder on the same line', 'metrics: { textfile_folder: ROOT/other }\n', 'other'],
];
for (const [what, config, folder] of configs)
  test(`does not leave stale metrics after the package is removed: ${what}`, () => {
    const root = mkdtempSync(join(tmpdir(), 'proxroll-postrm-'));
    try {
      for (const name of ['usual', 'other', 'etc']) mkdirSync(join(root, name));
      const file = join(root, folder, 'proxroll.prom');
      writeFileSync(file, 'proxroll_info 1\n');
      if (config !== undefined) writeFileSync(join(root, 'etc/config.yaml'), config.replace('ROOT', root));
      const script = text('debian/proxroll.postrm')
        .replaceAll('/etc/proxroll', join(root, 'etc'))
        .replaceAll('/var/lib/prometheus/node-exporter', join(root, 'usual'));
      const run = (argument: string) => execFileSync('/bin/sh', ['-c', script, 'postrm', argument], { stdio: 'pipe' });
      run('upgrade');
      assert.ok(existsSync(file), 'an upgrade keeps them');
      run('remove');
      assert.ok(!existsSync(file));
    } finally {
      rmSync(root, { recursive: true, force: true });
    }
  });

test('a repository neither publishes its private signing key nor uses an address that apt rejects', () => {
  const root = mkdtempSync(join(tmpdir(), 'proxroll-repository-'));
  try {
    const script = fileURLToPath(new URL('../../debian/make-repository', import.meta.url));
    const made = (address: string, key: string) => {
      const env = { ...process.env, PROXROLL_REPOSITORY_KEY: join(root, key) };
      return spawnSync(script, [join(root, 'public'), address, 'none.deb'], { env, encoding: 'utf8' });
    };
    assert.match(made('http://192.0.2.10/proxroll', 'public/key').stderr, /^the key must not be where everybody can fetch it/);
    for (const address of ['192.0.2.10', 'http://my server/', 'ftp://192.0.2.10/', 'http://192.0.2.10/\nTrusted: yes'])
      assert.match(made(address, 'key').stderr, /^not an address of a repository/, address);
    assert.deepEqual(readdirSync(join(root, 'public')), []);
  } finally {
    rmSync(root, { recursive: true });
  }
});

test('enabling the service means its weekly timer, which then also begins at once', () => {
  assert.ok(directives('proxroll.service').includes('Also=proxroll.timer'));
  for (const wanted of ['timers.target', 'proxroll.service']) assert.ok(directives('proxroll.timer').includes(`WantedBy=${wanted}`));
});

test('the hourly check runs only where a timer is enabled, including by an earlier release', () => {
  assert.ok(directives('proxroll-updates.timer').includes('Upholds=proxroll-announce.timer'));
  assert.ok(directives('proxroll.timer').includes('Upholds=proxroll-announce.timer'));
  const timer = directives('proxroll-announce.timer');
  assert.ok(timer.includes('PartOf=proxroll.timer'));
  assert.ok(timer.includes('PartOf=proxroll-updates.timer'));
  assert.equal(timer.includes('[Install]'), false);
});

test('every link in the installed documents leads to an installed file', () => {
  const root = mkdtempSync(join(tmpdir(), 'proxroll-docs-'));
  try {
    const doc = join(root, 'debian/proxroll/usr/share/doc/proxroll');
    const source = fileURLToPath(new URL('../..', import.meta.url));
    mkdirSync(doc, { recursive: true });
    // This imitates dh_installdocs and dh_install, and then runs the line of debian/rules that rewrites the links.
    for (const line of text('debian/proxroll.docs').trim().split('\n')) execFileSync('bash', ['-c', `cp ${source}/${line} ${doc}/`]);
    for (const [, files, folder = ''] of text('debian/proxroll.install').matchAll(/^(docs\S+) (usr\/share\/doc\S+)$/gm))
      execFileSync('bash', ['-c', `mkdir -p "$2" && cp ${source}/${files} "$2"`, 'bash', '', join(root, 'debian/proxroll', folder)]);
    mkdirSync(join(doc, 'examples'));
    for (const line of text('debian/proxroll.examples').trim().split('\n')) execFileSync('cp', [join(source, line), join(doc, 'examples')]);
    writeFileSync(join(doc, 'copyright'), '');
    const [mend] = /^\tsed -i .*$/m.exec(text('debian/rules')) ?? [''];
    execFileSync('bash', ['-c', mend.trim()], { cwd: root });
    const pages = [
      ...['README.md', 'SECURITY.md', 'TESTING.md'].map((name) => join(doc, name)),
      ...readdirSync(join(doc, 'docs'), { recursive: true, encoding: 'utf8' }).flatMap((name) =>
        name.endsWith('.md') ? [join(doc, 'docs', name)] : [],
      ),
    ];
    assert.ok(pages.length > 8);
    const dead = pages.flatMap((page) =>
      [...readFileSync(page, 'utf8').matchAll(/\]\((?!https?:|#|mailto:)([^)#\s]+)/g)]
        .filter(([, link = '']) => !existsSync(join(dirname(page), link)))
        .map(([, link]) => `${basename(page)}: ${link}`),
    );
    assert.deepEqual(dead, []);
    assert.match(text('debian/rules'), /^\tdh_compress -X\.md -X\.webp -X\.svg$/m);
  } finally {
    rmSync(root, { recursive: true });
  }
});

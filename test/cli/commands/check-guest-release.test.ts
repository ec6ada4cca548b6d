import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import type { SimNode } from '../../../sim/hosts/node.ts';
import type { GuestSpec, OsSpec, WorldSpec } from '../../../sim/world/spec.ts';
import type { GuestReleaseAssessment } from '../../../src/stages/guests/release-upgrade/assess.ts';
import { SimulatedProgram } from '../simulated-program.ts';
import { publishPackages } from '../../../sim/packages/apt.ts';

const debian12 = 'ID=debian\nVERSION_ID="12"\nVERSION_CODENAME=bookworm\nPRETTY_NAME="Debian GNU/Linux 12 (bookworm)"\n';

interface SiteOptions {
  readonly guest?: Partial<GuestSpec>;
  readonly world?: Partial<WorldSpec>;
  readonly settings?: string;
}

async function createSite(os: OsSpec = {}, { guest, world, settings = 'true' }: SiteOptions = {}): Promise<SimulatedProgram> {
  const inside = { ...os, installed: { libc6: '2.36-9', ...os.installed }, files: { '/etc/os-release': debian12, ...os.files } };
  const wiki: GuestSpec = { kind: 'lxc', name: 'wiki', on: 'pve1', config: { features: 'nesting=1' }, inside, ...guest };
  const program = await SimulatedProgram.make({
    world: { nodes: { pve1: {} }, guests: { 110: wiki, 111: { name: 'other', on: 'pve1' } }, ...world },
    ownNode: 'pve1',
    config: `guests: { policy: { all: shutdown }, patch: { wiki: ${settings} } }`,
  });
  setSuite(program, 'bookworm');
  return program;
}

function getSystem(program: SimulatedProgram): SimNode {
  return program.world.guest(110).inside ?? assert.fail();
}

function setSuite(program: SimulatedProgram, suite: string): void {
  getSystem(program).repositories.splice(0, Infinity, { uri: 'http://deb.debian.org/debian/', suite, component: 'main' });
}

function removeNodeGuard(command: string): string {
  return /^\[ ! -e \/usr\/bin\/pveversion \] && \{ (.+); \}$/.exec(command)?.[1] ?? assert.fail(`a node would run: ${command}`);
}

async function check(program: SimulatedProgram, ...args: readonly string[]): Promise<Record<'findings' | 'advice' | 'steps', string[]>> {
  const { exit, out, err } = await program.calls(['check', 'wiki', '--release', '13', '--json', ...args]);
  assert.notEqual(out, '', err);
  const { blocked, findings, sequence } = JSON.parse(out) as Omit<GuestReleaseAssessment, 'sequence'> & {
    sequence: readonly [{ steps: readonly { node: string; command: string }[] }];
  };
  assert.equal(exit, blocked ? 3 : 0);
  return {
    findings: findings.map(({ severity, evidence }) => `${severity}: ${evidence}`),
    advice: findings.map(({ advice }) => advice).map(String),
    steps: sequence[0].steps.map(({ node, command }) => (node === 'pve1' ? `node: ${command}` : `guest: ${removeNodeGuard(command)}`)),
  };
}

const shorten = (step: string): string => step.split(' ').slice(0, 3).join(' ');

test('prints the commands for a plain guest, beginning with a snapshot', async () => {
  const program = await createSite();
  const { findings, steps } = await check(program);
  assert.deepEqual(findings, []);
  assert.deepEqual(steps.map(shorten), [
    'node: pct snapshot',
    'guest: apt-get -q',
    'guest: mkdir -p',
    'guest: sed -E',
    'guest: apt-get -q',
    'guest: apt-get -y',
    'guest: systemd-run --unit=release-upgrade.service',
    'guest: until systemctl',
    'node: pct shutdown',
    'guest: apt-get clean',
    'node: proxroll check',
  ]);
  const { out } = await program.calls(['check', '110', '--release', '13']);
  assert.match(out, /^Ready: ct 110 \(wiki\) can be upgraded to Debian 13\.\n/);
  assert.equal(spawnSync('sh', ['-n'], { input: out.slice(out.indexOf('###')) }).status, 0);
  assert.deepEqual(program.world.guest(110).snapshots, []);
});

test('takes a fresh snapshot on a second attempt, and makes no ordinary upgrade from switched sources', async () => {
  const program = await createSite({}, { guest: { snapshots: ['before-debian-13'] } });
  setSuite(program, 'trixie');
  assert.deepEqual((await check(program)).steps.slice(0, 2), [
    'node: pct snapshot 110 before-debian-13-2',
    'guest: apt-get -q --error-on=any update',
  ]);
});

const bindMount = { config: { features: 'nesting=1', mp0: '/tank/data,mp=/data' } };

test('begins with a backup if a snapshot is impossible, and says what it lacks', async () => {
  const { findings, steps } = await check(await createSite({}, { guest: bindMount }));
  assert.deepEqual(findings, ['warning: mp0 (/tank/data)']);
  assert.match(steps[0] ?? '', /^node: vzdump 110 --storage shared .* --prune-backups keep-all=1 --protected 1 /);
});

test('prints no commands if the upgrade could not be undone', async () => {
  const { findings, steps } = await check(await createSite({}, { guest: bindMount, settings: '{ backup: gone }' }));
  assert.deepEqual({ findings, steps }, { findings: ['blocker: pve1 has no storage gone for its backup'], steps: [] });
});

test('asks for nesting, and for a newer pve-container on every node', async () => {
  const nodes = { pve1: { installed: { 'pve-container': '6.0.10' } }, pve2: { installed: { 'pve-container': '6.0.9' } } };
  const program = await createSite({}, { guest: { config: { features: 'keyctl=1,nesting=0' } }, world: { nodes } });
  assert.deepEqual(
    (await check(program)).advice.map((text) => text.split(';')[0]),
    ['patch it first: proxroll run pve2', 'on pve1: pct set 110 --features keyctl=1,nesting=1'],
  );
  assert.equal((await check(program, '--accept', '110/nesting', '--accept', '110/package-versions/pve2')).steps.length, 11);
});

const survey = `venv\t/opt/my notes
venv-user\t/opt/my notes\t/etc/cron.d/notes
php-reference\t/etc/nginx/sites-enabled/default
php-setting\t/etc/php/8.2/fpm/php.ini
cluster\t15\tmain
answered\t15/main
database\t15/main\tshop
`;

test('names what will break, and leaves out replaced libraries', async () => {
  const removals = ['vendor-app', 'libssl3', 'php8.2-fpm', 'python3.11'];
  const files = { '/release-survey': survey, '/etc/sysctl.conf': 'net.ipv4.ip_forward=1\n' };
  const program = await createSite({ files, removals, installed: Object.fromEntries(removals.map((name) => [name, '1'])) });
  assert.deepEqual((await check(program)).findings, [
    'blocker: vendor-app',
    'blocker: net.ipv4.ip_forward',
    'warning: php8.2-fpm',
    'warning: it is used by /etc/cron.d/notes',
    'warning: /etc/nginx/sites-enabled/default',
    'warning: /etc/php/8.2/fpm/php.ini',
    'warning: Debian 13 has PostgreSQL 17, and moves no data to it',
    'warning: sorted by glibc 2.36: shop',
  ]);
  const { out } = await program.calls(['check', 'wiki', '--release', '13']);
  assert.match(out, /^ +cd '\/opt\/my notes' && python3\.13 .* lib\/python3\.11\.old$/m);
  assert.match(out, /^ +pg_upgradecluster 15 main$/m);
});

const cases: Readonly<Record<string, readonly [OsSpec, ...string[]]>> = {
  "a vendor's PHP and PostgreSQL, which stay": [
    { files: { '/release-survey': survey }, installed: { 'php8.2-fpm': '8.2.29', 'postgresql-15': '15.14-1.pgdg120+1' } },
    'warning: it is used by /etc/cron.d/notes',
    'warning: sorted by glibc 2.36: shop',
  ],
  'an incomplete survey': [
    { files: { '/release-survey': 'timeout\ncluster\t17\tmain\n' } },
    'warning: the search for them took too long',
    'warning: its databases could not be listed',
  ],
  Dovecot: [{ installed: { 'dovecot-core': '1' } }, 'blocker: dovecot-core is installed'],
  i386: [{ files: { '/release-survey': 'architecture\ti386\n' } }, 'blocker: i386'],
  'a held release': [{ held: ['base-files'] }, 'blocker: base-files', 'blocker: base-files would be unchanged'],
  'a small disk that is enough': [{ fileSystems: { '/': { totalBytes: 2e9, freeBytes: 840e6 } } }],
  'too little space': [{ fileSystems: { '/': { totalBytes: 2e9, freeBytes: 820e6 } } }, 'blocker: 782 MiB free, and 793 MiB needed'],
  'Debian 11': [{ files: { '/etc/os-release': 'ID=debian\nVERSION_ID="11"\nPRETTY_NAME="Debian 11"\n' } }, 'blocker: it runs Debian 11'],
  'an appliance': [{ product: 'omv' }, 'blocker: it runs OpenMediaVault'],
};

for (const [name, [os, ...expected]] of Object.entries(cases))
  test(`judges a guest with ${name}`, async () => assert.deepEqual((await check(await createSite(os))).findings, expected));

test("stops MariaDB first, and checks a VM's boot before its restart", async () => {
  const program = await createSite(
    { installed: { 'mariadb-server': '1', cryptsetup: '1' } },
    { guest: { kind: 'qemu', config: { agent: '1' } } },
  );
  assert.deepEqual((await check(program)).steps.slice(6, -2).map(shorten), [
    'guest: systemctl stop',
    'guest: systemd-run --unit=release-upgrade.service',
    'guest: until systemctl',
    'guest: apt-get -y',
    'node: proxroll check',
    'guest: systemctl reboot',
  ]);
  getSystem(program).files.delete('/etc/os-release');
  assert.deepEqual(await check(program), { findings: [], advice: [], steps: [] });
});

test('finishes an interrupted upgrade, although the guest already calls itself Debian 13', async () => {
  const program = await createSite({ pending: [{ name: 'systemd', from: '252.39-1~deb12u1', to: '257.8-1~deb13u2' }] });
  getSystem(program).files.delete('/etc/os-release');
  const { findings, steps } = await check(program);
  assert.deepEqual(findings, ['blocker: apt has work left']);
  assert.match(steps[0] ?? '', /^guest: env .* dpkg .*--configure/);
});

test('lists the repairs that remain after the upgrade', async () => {
  const program = await createSite({ files: { '/release-survey': survey } });
  getSystem(program).files.delete('/etc/os-release');
  assert.match((await program.calls(['check', 'wiki', '--release', '13'])).out, /^Ready: .* runs Debian 13, but needs repairs, 5 warnings/);
});

test('refuses anything but one running guest that may be entered', async () => {
  const program = await createSite({}, { guest: { status: 'stopped' } });
  for (const [targets, message] of [
    [[], /exactly one guest/],
    [['wiki', 'other'], /exactly one guest/],
    [['pve1'], /not a single guest/],
    [['other'], /does not select vm 111/],
    [['wiki'], /the guest is stopped/],
  ] as const)
    assert.match((await program.calls(['check', ...targets, '--release', '13'])).err, message);
});

test('updates points to the check while the guest runs Debian 12', async () => {
  const program = await createSite();
  assert.match((await program.calls(['updates', '--refresh'])).out, /proxroll check GUEST --release 13/);
  assert.match((await program.calls(['updates', 'wiki'])).out, /proxroll check 110 --release 13/);
  getSystem(program).files.delete('/etc/os-release');
  assert.doesNotMatch((await program.calls(['updates', '--refresh'])).out, /--release/);
});

for (const [line, isAdvised] of [
  ['OS debian 12 does not match the recommended debian 13', true],
  ['OS debian 13 does not match the recommended debian 12', false],
] as const)
  test(`a community script that says "${line}" ${isAdvised ? 'points' : 'does not point'} to the check`, async () => {
    const program = await createSite(
      { updateCommand: { exitCode: 75, prints: [line] } },
      { settings: "{ update: 'recipe:community-scripts' }" },
    );
    await program.runs();
    assert.equal((await program.calls(['status', '--verbose'])).out.includes('proxroll check 110 --release 13'), isAdvised);
  });

test('neither the refresh nor the next run takes the new release for damage', async () => {
  const program = await createSite(
    { services: ['php8.2-fpm.service', 'postfix@-.service'], pending: [{ name: 'vim', from: '1', to: '2' }] },
    { settings: '{ snapshot: true }' },
  );
  await program.runs();
  const system = getSystem(program);
  system.files.delete('/etc/os-release');
  setSuite(program, 'trixie');
  system.repositories.push({ uri: 'http://deb.debian.org/debian-security/', suite: 'trixie-security', component: 'main' });
  system.enabledServices = system.services = system.services.map((name) => name.replace('8.2', '8.4').replace('@-', ''));
  program.world.guest(110).snapshots = ['before-debian-13'];
  await program.clock.pass(2 * 60 * 60_000);
  await program.calls(['updates', '--refresh']);
  assert.match((await program.calls(['updates', 'wiki'])).out, /^ct 110 \(wiki\): up to date\n/);
  publishPackages(system, [{ name: 'vim', from: '2', to: '3' }]);
  await program.runs();
  assert.deepEqual([system.apt.installed.get('vim'), program.world.guest(110).snapshots], ['3', ['before-debian-13']]);
});

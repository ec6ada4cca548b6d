import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { checkOutput } from '../../../src/cli/json/planning.ts';
import { readJson } from '../../../src/cli/json/json-type.ts';
import { parseScenario } from '../../../sim/scenario/scenario.ts';
import type { Finding } from '../../../src/model/run/finding.ts';
import type { ReleaseAssessment } from '../../../src/stages/pve/release-upgrade/assess.ts';
import { buildPve8to9Report } from '../../stages/pve/clients/release-upgrade/pve8to9-reports.ts';
import { SimulatedProgram } from '../simulated-program.ts';

const names = ['pve1', 'pve2', 'pve3'];

/** Creates three patched nodes on Proxmox VE 8 whose interface names are pinned. */
async function createCluster(overrides: object = {}, config = 'ssh_user: root'): Promise<SimulatedProgram> {
  const scenario = { intent: 'The cluster must be checked', world: 'three-nodes-pve8', due: [], expect: { run: 'blocked' }, ...overrides };
  const { world } = parseScenario(JSON.stringify(scenario), 'release.yaml');
  const program = await SimulatedProgram.make({ world, ownNode: 'pve1', config });
  writeFile(
    program,
    '/usr/local/lib/systemd/network/50-eno1.link',
    '[Link]\nName=eno1\n',
    program.world.nodes.map(({ name }) => name),
  );
  return program;
}

function writeFile(program: SimulatedProgram, path: string, text: string, nodes = names): void {
  for (const node of nodes) program.world.node(node).files.set(path, text);
}

async function check(program: SimulatedProgram, ...args: readonly string[]): Promise<ReleaseAssessment> {
  const { exit, out, err } = await program.calls(['check', '--release', '9', '--json', ...args]);
  assert.notEqual(out, '', err);
  const assessment = readJson(checkOutput, JSON.parse(out)) as ReleaseAssessment;
  assert.equal(exit, assessment.blocked ? 3 : 0);
  return assessment;
}

function listTitles({ findings }: { readonly findings: readonly Finding[] }): readonly string[] {
  return findings.map(({ severity, check: name, headline }) => `${severity} ${name}: ${headline}`);
}

const sources = 'deb http://deb.debian.org/debian bookworm main\ndeb http://download.proxmox.com/debian/pve bookworm pve-no-subscription\n';

test('prints the commands for each node of a ready cluster, and changes nothing', async () => {
  const program = await createCluster();
  writeFile(program, '/etc/apt/sources.list', sources);
  const { blocked, findings, sequence } = await check(program);
  assert.deepEqual({ blocked, findings }, { blocked: false, findings: [] });
  assert.deepEqual(
    sequence.map(({ node, phase }) => `${node} ${phase}`),
    ['pve3 not-started', 'pve2 not-started', 'pve1 not-started'],
  );
  const [{ steps, repositories } = assert.fail()] = sequence;
  assert.deepEqual(repositories, [
    'deb http://deb.debian.org/debian trixie main',
    'deb http://download.proxmox.com/debian/pve trixie pve-no-subscription',
  ]);
  assert.deepEqual(
    steps.map(({ where, command }) => `${where}: ${command.split(' ', 3).join(' ')}`),
    [
      'pve1: proxroll drain pve3',
      'pve3: mkdir -p -m',
      'pve3: sed -E -i',
      "pve3: cat >/etc/apt/sources.list.d/pve-enterprise.sources <<'EOF'\nTypes:",
      'pve3: apt-get -q --error-on=any',
      'pve3: LC_ALL=C apt-get -s',
      'pve3: apt-get -y --download-only',
      'pve3: systemd-run --unit=release-upgrade.service -E',
      'pve3: until systemctl show',
      'pve1: proxroll check --release',
      'pve3: systemctl reboot',
      'pve1: proxroll undrain pve3',
    ],
  );
  assert.deepEqual(
    program.commands.filter(({ command }) => command.effect === 'changes'),
    [],
  );
  const { out } = await program.calls(['check', '--release', '9']);
  assert.match(out, /^Ready: 3 nodes can continue to Proxmox VE 9\.\n\nOrder: pve3, pve2, pve1\n/);
  assert.match(out, /dpkg --configure -a; apt-get -f install/);
  for (const { command } of sequence.flatMap((plan) => plan.steps)) assert.ok(out.includes(`\n${command}\n`), command);
});

// systemd forgets a transient unit that has succeeded, so it describes a unit that never started in the same way.
for (const [situation, state, result, version, simulation, expectedStatus] of [
  ['has finished', 'inactive', 'success', '9.0.0', 'echo 0 upgraded', 0],
  ['has failed after installing proxmox-ve', 'failed', 'exit-code', '9.0.0', 'echo 0 upgraded', 1],
  ['never started', 'inactive', 'success', '8.4.0', 'echo 0 upgraded', 1],
  ['was not started again after an interruption', 'inactive', 'success', '9.0.0', 'echo Inst zsh', 1],
  ['left a package unconfigured', 'inactive', 'success', '9.0.0', 'echo Conf zsh', 1],
  ['left broken dependencies', 'inactive', 'success', '9.0.0', 'return 100', 1],
] as const)
  test(`the printed wait command exits with ${expectedStatus} if the upgrade ${situation}`, async () => {
    const program = await createCluster();
    writeFile(program, '/etc/apt/sources.list', sources);
    const { command } = (await check(program)).sequence[0]?.steps.find((step) => step.command.startsWith('until ')) ?? assert.fail();
    const programs = `
      systemctl() { case $3 in ActiveState) echo ActiveState=${state} ;; Result) echo Result=${result} ;; esac; }
      dpkg-query() { printf 'proxmox-ve\\t${version}\\n'; }
      apt-get() { ${simulation}; }
      journalctl() { :; }`;
    const { status, stdout } = spawnSync('bash', ['-c', `${programs}\n${command}`], { encoding: 'utf8', timeout: 60_000 });
    assert.equal(status, expectedStatus);
    assert.equal(stdout, expectedStatus === 0 ? 'The upgrade has finished.\n' : 'The upgrade failed, or has not started.\n');
  });

test('says so if all nodes run Proxmox VE 9', async () => {
  const program = await createCluster({ world: 'three-nodes' });
  const { exit, out } = await program.calls(['check', '--release', '9']);
  assert.deepEqual([exit, out], [0, 'All nodes run Proxmox VE 9. There is nothing left to upgrade.\n']);
});

test('rejects any other release', async () => {
  const program = await createCluster();
  for (const release of ['8', '10', '9.1', 'trixie']) assert.equal((await program.calls(['check', '--release', release])).exit, 2);
});

test('merges equal findings of pve8to9, and blocks on a report that is cut short', async () => {
  const program = await createCluster();
  const report = buildPve8to9Report('FAIL: a new kind of problem', 'WARN: a new kind of risk');
  writeFile(program, '/pve8to9-report', report, ['pve1', 'pve2']);
  writeFile(program, '/pve8to9-report', report.slice(0, -20), ['pve3']);
  const assessment = await check(program);
  assert.deepEqual(listTitles(assessment), [
    'blocker pve8to9: pve1 and pve2: pve8to9 reports a failure',
    'unknown pve8to9: pve3: pve8to9 gave no complete report',
    'warning pve8to9: pve1 and pve2: pve8to9 has a warning',
  ]);
  assert.deepEqual(
    assessment.sequence.flatMap(({ steps }) => steps),
    [],
  );
  assert.match((await program.calls(['check', '--release', '9'])).out, /^Not ready for Proxmox VE 9: 2 reasons, 1 warning\./);
});

test('lets the administrator accept a decision, and repeats it in the printed check', async () => {
  const program = await createCluster();
  writeFile(program, '/pve8to9-report', buildPve8to9Report("FAIL: 1 role uses the 'VM.Monitor' privilege"));
  program.world.node('pve2').files.delete('/usr/local/lib/systemd/network/50-eno1.link');
  const ids = ['cluster/pve8to9/vm-monitor', 'cluster/unpinned-interfaces/eno1'];
  assert.deepEqual(
    (await check(program)).findings.map(({ id }) => id),
    ids,
  );
  assert.equal((await check(program, '--accept', 'cluster/pve8to9/vm-monitor')).blocked, true);
  const { sequence } = await check(program, ...ids.flatMap((id) => ['--accept', id]));
  assert.deepEqual(
    sequence[0]?.steps.map(({ command }) => command).filter((command) => command.startsWith('proxroll')),
    [
      'proxroll drain pve3',
      'proxroll check --release 9 --accept cluster/pve8to9/vm-monitor --accept cluster/unpinned-interfaces/eno1',
      'proxroll undrain pve3',
    ],
  );
});

test('asks about a third party without trixie, and prints neither passwords nor control characters', async () => {
  const program = await createCluster();
  writeFile(program, '/etc/apt/sources.list', `# EOF \u001b[2J hunter2\n${sources}`);
  writeFile(program, '/etc/apt/sources.list.d/vendor.list', 'deb https://me:hunter2@vendor.example/apt bookworm main\n');
  writeFile(
    program,
    '/etc/apt/sources.list.d/other.list',
    'deb [signed-by=A1] https://me:hunter2@other.example/apt stable \u001b[31mmain\n',
  );
  for (const node of names) program.world.node(node).apt.brokenRepositories.set('https://vendor.example/apt/', '404  Not Found');
  assert.deepEqual(listTitles(await check(program)), [
    'blocker release-sources: pve1, pve2 and pve3: a third-party repository is not available for trixie',
  ]);
  const { exit, out, err } = await program.calls(['check', '--release', '9', '--accept', 'cluster/repository/vendor.example_apt']);
  assert.equal(exit, 0);
  assert.ok(out.includes("\nsed -E -i --follow-symlinks -e '1s/^/# /g' /etc/apt/sources.list.d/vendor.list\n"));
  assert.doesNotMatch(out + err, /hunter2|\u001b/);
});

type Preparation = (program: SimulatedProgram) => void;
const pve2 = (program: SimulatedProgram) => program.world.node('pve2');

const obstacles: readonly (readonly [title: string, overrides: object, prepare: Preparation | undefined, expected: readonly string[]])[] = [
  [
    'a release before 8.4',
    { installed: { 'pve-manager': '8.3.5' } },
    undefined,
    ['blocker release-version: pve2: Proxmox VE is not at the newest 8.4'],
  ],
  [
    'an early 8.4',
    { installed: { 'pve-manager': '8.4.2' } },
    undefined,
    ['warning release-version: pve2: Proxmox VE is not at the newest 8.4'],
  ],
  ['a held package', { held: ['bash'] }, undefined, ['blocker release-packages: pve2: 1 held package would not be upgraded']],
  [
    'the removal of Node.js',
    { removals: ['nodejs'] },
    undefined,
    ['blocker release-packages: pve2: the upgrade would remove packages that the node needs'],
  ],
  [
    'the removal of proxroll',
    { removals: ['proxroll'] },
    undefined,
    ['blocker release-packages: pve2: the upgrade would remove packages that the node needs'],
  ],
  [
    'the removal of proxmox-ve',
    { removals: ['proxmox-ve'] },
    undefined,
    ['blocker release-packages: pve2: the upgrade would remove packages that the node needs'],
  ],
  [
    'other removals',
    { removals: ['libnode108', 'tool'] },
    undefined,
    ['warning release-packages: pve2: the upgrade will remove 1 package besides libraries'],
  ],
  [
    '4 GiB of free space',
    { 'file-systems': { '/': { total: '10GiB', free: '4GiB' } } },
    undefined,
    ['blocker release-space: pve2: the root file system has little space for the upgrade'],
  ],
  [
    '8 GiB of free space',
    { 'file-systems': { '/': { total: '16GiB', free: '8GiB' } } },
    undefined,
    ['warning release-space: pve2: the root file system has little space for the upgrade'],
  ],
  ['only comments in sysctl.conf', { files: { '/etc/sysctl.conf': '# a=1\n ; b=2\n' } }, undefined, []],
  [
    'a setting in sysctl.conf',
    { files: { '/etc/sysctl.conf': 'net.ipv4.ip_forward=1\n' } },
    undefined,
    ['blocker release-sysctl: pve2: the settings in /etc/sysctl.conf would be lost after the upgrade'],
  ],
  [
    'a missing Proxmox VE repository',
    { files: { '/etc/apt/sources.list': 'deb http://deb.debian.org/debian bookworm main\n' } },
    undefined,
    ['blocker release-packages: pve2: the upgrade would not reach the new release'],
  ],
  [
    'a suite of an older Debian',
    { files: { '/etc/apt/sources.list': `${sources}deb http://deb.debian.org/debian bullseye main\n` } },
    undefined,
    ['blocker release-sources: pve2: a Debian or Proxmox repository cannot be switched to trixie'],
  ],
  [
    'a Proxmox repository that refuses the node',
    {},
    (program) => pve2(program).apt.brokenRepositories.set('http://download.proxmox.com/debian/pve/', '401  Unauthorized'),
    ['blocker release-sources: pve2: apt cannot use a repository of the upgraded node'],
  ],
  [
    'a Backup Server without its repository',
    { installed: { 'proxmox-backup-server': '3.4.2-1' } },
    undefined,
    [
      'blocker release-packages: pve2: the upgrade would not reach the new release',
      'warning release-packages: pve2: Proxmox Backup Server will be upgraded to 4 together with the node',
    ],
  ],
];

for (const [title, overrides, prepare, expected] of obstacles)
  test(`judges ${title}`, async () => {
    const program = await createCluster({ nodes: { pve2: overrides } });
    prepare?.(program);
    assert.deepEqual(listTitles(await check(program)), expected);
  });

test('blocks while updates of Proxmox VE 8 are pending', async () => {
  const titles = listTitles(await check(await createCluster({ due: ['pve2'] })));
  assert.deepEqual(titles, ['blocker release-version: pve2: Proxmox VE is not at the newest 8.4']);
});

test('requires Ceph 19.2 first, and tells the order', async () => {
  const { findings } = await check(await createCluster({ nodes: { pve1: { osds: [0] }, pve2: { osds: [1] }, pve3: { osds: [2] } } }));
  assert.deepEqual(listTitles({ findings }), ['blocker release-ceph: pve1, pve2 and pve3: Ceph must be upgraded to 19.2 (Squid) first']);
  assert.match(String(findings[0]?.advice), /restart all monitors.*managers.*OSDs/);
});

test('blocks on a node that cannot be reached, and on an excluded one', async () => {
  const { findings, sequence } = await check(
    await createCluster({ nodes: { pve2: { login: 'refused' } } }, 'nodes: { pve3: { patch: false } }'),
  );
  assert.deepEqual(
    listTitles({ findings }).filter((title) => title.includes('release-version')),
    [
      'blocker release-version: pve3: an excluded node must be upgraded too',
      'unknown release-version: pve2: the state of the upgrade is unknown',
    ],
  );
  assert.equal(sequence.find(({ node }) => node === 'pve2')?.phase, 'unknown');
});

test('applies the gates of a drain although no update is pending', async () => {
  const { findings } = await check(await createCluster({ world: 'two-nodes', nodes: { pve1: { pve: 8 }, pve2: { pve: 8 } } }));
  assert.ok(findings.some(({ check: name, severity }) => name === 'quorum' && severity === 'blocker'));
});

test('leaves out a node that already runs Proxmox VE 9', async () => {
  const { blocked, sequence } = await check(await createCluster({ nodes: { pve3: { pve: 9 } } }));
  assert.deepEqual([blocked, ...sequence.map(({ node }) => node)], [false, 'pve2', 'pve1']);
});

async function drainPve2(program: SimulatedProgram): Promise<void> {
  const { exit, err } = await program.calls(['drain', 'pve2']);
  assert.equal(exit, 0, err);
}

function switchSources(program: SimulatedProgram): void {
  writeFile(program, '/etc/apt/sources.list', sources.replaceAll('bookworm', 'trixie'), ['pve2']);
}

/** Gives pve2 the packages and the kernel of Proxmox VE 9, as the printed commands would. */
function installNewRelease(program: SimulatedProgram): void {
  const node = pve2(program);
  const versions = {
    'pve-manager': '9.0.10',
    'proxmox-ve': '9.0.0',
    'base-files': '13.8',
    'proxmox-kernel-6.14.11-4-pve-signed': '6.14.11-4',
  };
  for (const [name, version] of Object.entries(versions)) node.apt.installed.set(name, version);
  node.apt.installedAtMs.set('libc6', program.clock.now());
  node.kernels.push('6.14.11-4-pve');
  node.files.set('/etc/os-release', 'ID=debian\nVERSION_CODENAME=trixie\n');
  switchSources(program);
}

async function createUpgradedNode(overrides: object = {}): Promise<SimulatedProgram> {
  const program = await createCluster({ nodes: { pve2: overrides } });
  await drainPve2(program);
  installNewRelease(program);
  return program;
}

/** Returns the state of the first node in the sequence, and the program that each of its remaining commands starts with. */
function summarizeFirstNode({ blocked, sequence: [first] }: ReleaseAssessment): string {
  const programs = first?.steps.map(({ command }) => /^(proxroll |systemctl )?\S+/.exec(command)?.[0]) ?? [];
  return `${blocked ? 'blocked' : 'ready'}, ${first?.node} ${first?.phase}: ${programs.join(', ')}`;
}

test('continues where a drained node stands', async () => {
  const program = await createCluster();
  await drainPve2(program);
  const upgrade = 'cat, apt-get, LC_ALL=C, apt-get, systemd-run, until';
  const reboot = 'proxroll check, systemctl reboot, proxroll undrain';
  assert.equal(summarizeFirstNode(await check(program)), `ready, pve2 drained: mkdir, sed, ${upgrade}, ${reboot}`);
  switchSources(program);
  assert.equal(summarizeFirstNode(await check(program)), `ready, pve2 sources-switched: ${upgrade}, ${reboot}`);
  installNewRelease(program);
  pve2(program).apt.states.set('libc6', 'iU ');
  assert.equal(summarizeFirstNode(await check(program)), `blocked, pve2 upgrading: cat, env, apt-get, systemd-run, until, ${reboot}`);
  pve2(program).apt.repair();
  assert.equal(summarizeFirstNode(await check(program)), `ready, pve2 upgraded: ${reboot}`);
  pve2(program).runningKernel = '6.14.11-4-pve';
  pve2(program).apt.installedAtMs.clear();
  assert.equal(summarizeFirstNode(await check(program)), 'ready, pve2 rebooted: proxroll undrain');
});

test('says how to start the daemons that failed when a node booted in the middle of its upgrade', async () => {
  const program = await createUpgradedNode();
  const failed = ['pvescheduler', 'pvestatd'];
  for (const name of failed) pve2(program).sickUnits.set(name, 'failed');
  const report = buildPve8to9Report(...failed.map((name) => `FAIL: systemd unit '${name}.service' is in state 'failed'`));
  writeFile(program, '/pve8to9-report', report, ['pve2']);
  await program.clock.drive(program.clock.sleep(10 * 60_000), 3_600_000);
  pve2(program).apt.states.set('libc6', 'iU ');
  const commands = (await check(program)).sequence[0]?.steps.map(({ command }) => command);
  assert.deepEqual(commands?.slice(-4), [
    'systemctl start pvestatd pvescheduler && sleep 15',
    'proxroll check --release 9',
    'systemctl reboot',
    'proxroll undrain pve2',
  ]);

  pve2(program).apt.repair();
  const repaired = await check(program);
  assert.equal(summarizeFirstNode(repaired), 'blocked, pve2 upgraded: ');
  assert.deepEqual(
    [
      ...new Set(
        repaired.findings.filter(({ severity }) => severity === 'blocker').map(({ advice }) => String(advice).split('; or accept')[0]),
      ),
    ],
    [
      'on that node: systemctl start pvestatd pvescheduler && sleep 15; then: proxroll check --release 9',
      'pvestatd reports the status of storages, but is not running; on pve2: systemctl start pvestatd',
    ],
  );

  pve2(program).sickUnits.clear();
  pve2(program).files.delete('/pve8to9-report');
  await program.clock.drive(program.clock.sleep(15_000), 3_600_000);
  assert.equal(summarizeFirstNode(await check(program)), 'ready, pve2 upgraded: proxroll check, systemctl reboot, proxroll undrain');
});

const bootObstacles: readonly (readonly [title: string, prepare: Preparation, expected: string])[] = [
  [
    'a renamed sysctl.conf',
    (program) => writeFile(program, '/etc/sysctl.conf.dpkg-bak', 'net.ipv4.ip_forward = 1\n', ['pve2']),
    'blocker release-sysctl: pve2: kernel settings would be lost at the next boot',
  ],
  [
    'a renamed interface',
    (program) => void (pve2(program).serving.renamesLinks = true),
    'blocker release-interfaces: pve2: eno1 will get another name at the next boot, which may take the node offline',
  ],
  ['a missing initrd', (program) => void pve2(program).kernels.pop(), 'blocker release-boot: pve2: kernel 6.14.11-4-pve cannot boot'],
  [
    'a pinned old kernel',
    (program) => void (pve2(program).pinnedKernel = pve2(program).runningKernel),
    'blocker release-boot: pve2: the next boot would use a kernel of Proxmox VE 8',
  ],
  [
    'a missing GRUB package',
    (program) => writeFile(program, '/pve8to9-report', buildPve8to9Report('WARN: grub-efi-amd64 meta-package not installed'), ['pve2']),
    'blocker pve8to9: pve2: pve8to9 has a warning',
  ],
  [
    'a new version of a configuration file',
    (program) => void pve2(program).apt.keptConffiles.set('/etc/lvm/lvm.conf.dpkg-dist', 0),
    'warning release-boot: pve2: the upgrade kept your version of 1 configuration file',
  ],
];

for (const [title, prepare, expected] of bootObstacles)
  test(`reports ${title} before the reboot`, async () => {
    const program = await createUpgradedNode();
    prepare(program);
    assert.deepEqual(listTitles(await check(program)), [expected]);
  });

test('says that the upgraded node can reboot although another node cannot reach a repository', async () => {
  const program = await createUpgradedNode();
  program.world.node('pve3').apt.brokenRepositories.set('http://download.proxmox.com/debian/pve/', '503  Service Unavailable');
  const assessment = await check(program);
  assert.equal(summarizeFirstNode(assessment), 'blocked, pve2 upgraded: proxroll check, systemctl reboot, proxroll undrain');
  assert.deepEqual(
    assessment.sequence.slice(1).flatMap(({ steps }) => steps),
    [],
  );
  assert.match((await program.calls(['check', '--release', '9'])).out, /^pve2 can reboot: /m);
  pve2(program).kernels.pop();
  assert.equal(summarizeFirstNode(await check(program)), 'blocked, pve2 upgraded: ');
  assert.doesNotMatch((await program.calls(['check', '--release', '9'])).out, /can reboot/);
});

test('does not suggest merging the enabled enterprise source that its own commands kept out', async () => {
  const program = await createUpgradedNode();
  pve2(program).apt.keptConffiles.set('/etc/apt/sources.list.d/pve-enterprise.sources.dpkg-dist', 0);
  assert.deepEqual(listTitles(await check(program)), []);
});

test('reports a DKMS module that the new kernel lacks, even if the node is on hold', async () => {
  const installed = { dkms: '3.0.10', 'r8125-dkms': '9.013-1', 'proxmox-headers-6.8.12-15-pve': '6.8.12-15' };
  const program = await createUpgradedNode({ kernel: '6.8.12-15-pve', installed });
  writeFile(program, '/etc/proxroll/hold', 'reason: upgrade\n', ['pve2']);
  assert.deepEqual(listTitles(await check(program)), [
    'blocker next-boot: pve2 would boot kernel 6.14.11-4-pve without the DKMS module r8125',
  ]);
});

test('replaces the systemd-boot meta package between the upgrade and the check', async () => {
  const { sequence } = await check(await createCluster({ nodes: { pve3: { esps: ['AAAA-0001'] } } }));
  assert.deepEqual(
    sequence[0]?.steps.slice(-4, -2).map(({ command }) => command),
    ['apt-get -y install systemd-boot-efi systemd-boot-tools && apt-get -y remove systemd-boot', 'proxroll check --release 9'],
  );
});

test('an ordinary check points to the release check', async () => {
  const pending = [{ name: 'pve-manager', to: '9.0.10' }];
  const program = await createCluster({ due: ['pve2'], nodes: { pve2: { pending } } });
  const { findings } = JSON.parse((await program.calls(['check', '--json'])).out) as ReleaseAssessment;
  assert.match(String(findings.find(({ check: name }) => name === 'packages')?.advice), /proxroll check --release 9$/);
});

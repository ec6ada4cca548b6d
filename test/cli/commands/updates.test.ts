/** Tests the inventory through the commands that refresh and show it, on a simulated cluster. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { publishPackages } from '../../../sim/packages/apt.ts';
import type { ShellHooks } from '../../../sim/runtime/shell.ts';
import type { WorldSpec } from '../../../sim/world/spec.ts';
import { Exit } from '../../../src/cli/errors/exit-codes.ts';
import { readNewestFullPlan } from '../../../src/engine/approval/saved-plans.ts';
import { FakeTerminal } from '../../report/fake-terminal.ts';
import { SimulatedProgram } from '../simulated-program.ts';

const dayMs = 86_400_000;
const security = 'Debian-Security:13/stable-security';
const openssl = { name: 'libssl3', from: '3.5.1-1', to: '3.5.1-2', origin: security };
const manager = { name: 'pve-manager', to: '9.1.2' };
const enrollWeb = 'guests: {patch: {110: web}}';

function createCluster(config = enrollWeb, nodes: WorldSpec['nodes'] = {}, hooks: readonly ShellHooks[] = []): Promise<SimulatedProgram> {
  return SimulatedProgram.make({
    world: {
      name: 'prod',
      nodes: { pve1: {}, pve2: {}, pve3: {}, ...nodes },
      guests: {
        110: { on: 'pve2', kind: 'lxc', name: 'web', inside: {} },
        111: { on: 'pve2', kind: 'lxc', name: 'tenant', inside: { pending: [openssl] } },
      },
    },
    ownNode: 'pve1',
    config,
    hooks,
  });
}

function getWebGuest({ world }: SimulatedProgram) {
  const { inside } = world.guest(110);
  assert.ok(inside !== undefined);
  return inside;
}

async function readOutput(program: SimulatedProgram, ...argv: readonly string[]): Promise<string> {
  return (await program.calls(argv)).out.replaceAll(/\s+/g, ' ');
}

async function readStatuses(program: SimulatedProgram, ...options: readonly string[]): Promise<Readonly<Record<string, string>>> {
  const { machines } = JSON.parse((await program.calls(['updates', '--json', ...options])).out) as {
    machines: readonly { name: string; status: string }[];
  };
  return Object.fromEntries(machines.map(({ name, status }) => [name, status]));
}

const listAptUpdateHosts = ({ commands }: SimulatedProgram) =>
  commands.flatMap(({ host, command: { argv } }) => (argv[0] === 'apt-get' && argv.at(-1) === 'update' ? host : [])).sort();

/** Makes every host report that it has no package lists. */
const withoutPackageLists: ShellHooks = {
  after: ({ commands }, answers) =>
    commands.some(({ argv }) => argv.includes('/var/lib/apt/lists/partial'))
      ? {
          do: 'answer',
          answers: answers.map((answer, at) => (commands[at]?.argv[1] === 'indextargets' ? { ...answer, stdout: '' } : answer)),
        }
      : undefined,
};

test('fits each machine into one row of an 80-column terminal', async () => {
  const program = await createCluster(enrollWeb, { pve2: { pending: [openssl, manager] } });
  await program.calls(['updates', '--refresh']);
  const readTable = async (columns: number): Promise<readonly string[]> => {
    const out = new FakeTerminal({ columns });
    await program.calls(['updates'], { out });
    return out.written.split('\n\n')[1]?.split('\n') ?? [];
  };
  assert.deepEqual(await readTable(80), [
    'machine          status            updates  security  exposed  patched  data age',
    'pve2             security updates  2        1 +1?     1 min    -        1 min',
    'pve1             up to date        0        0         -        -        1 min',
    'pve3             up to date        0        0         -        -        1 min',
    'ct 110 (web)     up to date        0        0         -        -        1 min',
    'ct 111 (tenant)  not enrolled      -        -         -        -        -',
  ]);
  assert.match((await readTable(110))[0] ?? '', /exposed +release +patched/);
});

test('reports unknown before the first refresh, and up to date after it', async () => {
  const program = await createCluster();
  assert.equal(
    await readOutput(program, 'updates'),
    'Updates: unknown, because the machines have not been checked for updates yet; run: proxroll updates --refresh ',
  );
  await program.calls(['updates', '--refresh']);
  const summary = /Updates: 4 machines up to date\. Checked 1 min ago\. Not checked: 1 not enrolled\./;
  assert.match(await readOutput(program, 'updates'), summary);
  assert.match(await readOutput(program, 'status', '--verbose'), summary);
});

test('refreshes the package lists of enrolled machines, and never enters a guest that is not enrolled', async () => {
  const program = await createCluster();
  publishPackages(getWebGuest(program), [openssl]);
  assert.deepEqual(await readStatuses(program, '--refresh'), {
    web: 'security-updates',
    pve1: 'up-to-date',
    pve2: 'up-to-date',
    pve3: 'up-to-date',
    tenant: 'not-enrolled',
  });
  assert.deepEqual(listAptUpdateHosts(program), ['ct 110 (web)', 'pve1', 'pve2', 'pve3']);
  assert.deepEqual(
    program.commands.filter(({ host }) => host.includes('111')),
    [],
  );
});

test('rewrites the metrics file after a refresh, so that alerts follow the inventory between runs', async () => {
  const program = await createCluster('{}', { pve3: { pending: [openssl] } });
  await program.calls(['updates', '--refresh']);
  assert.match(program.metricsTexts.at(-1)?.text ?? '', /^proxroll_updates_security\{stage="pve",machine="pve3",cluster="prod"\} 1$/m);
});

test('shows the true state of a held and an excluded node', async () => {
  const program = await createCluster('nodes: { pve2: { patch: false } }', { pve2: { pending: [manager] }, pve3: { pending: [openssl] } });
  await program.calls(['hold', 'pve3']);
  const out = await readOutput(program, 'updates', '--refresh');
  assert.match(out, /pve3 security updates 1 1 1 min Proxmox VE 9\.0\.10 - 1 min .* pve2 excluded 1 0 \+1\? - Proxmox VE 9\.0\.10/);
  assert.match(out, /pve3: security updates pending since 2026-03-01; the next run will skip it \(held by \/etc\/proxroll\/hold/);
  assert.match(out, /pve2: the next run will skip it \(excluded by patch: false\)/);
});

test('keeps the last known updates of a node that stops answering, and exports no count for it', async () => {
  let isDown = false;
  const cutOff: ShellHooks = {
    before: ({ host }) => (isDown && host === 'pve3' ? { do: 'fail', kind: 'unreachable', detail: 'connection refused' } : undefined),
  };
  const program = await createCluster('{}', { pve3: { pending: [openssl] } }, [cutOff]);
  await program.calls(['updates', '--refresh']);
  isDown = true;
  const out = await readOutput(program, 'updates', '--refresh');
  assert.match(out, /Updates: at least 1 update pending \(1 security\); 1 machine without current data/);
  assert.match(out, /pve3 unknown 1 or more 1 or more/);
  const metrics = await readOutput(program, 'metrics');
  assert.match(metrics, /proxroll_update_status\{stage="pve",machine="pve3",status="unknown",cluster="prod"\} 1/);
  assert.doesNotMatch(metrics, /proxroll_updates_security\{stage="pve",machine="pve3"/);
});

test('lists the updates that upgrade: security leaves out', async () => {
  const program = await createCluster(`upgrade: security\n${enrollWeb}`, {
    pve2: { pending: [manager, { name: 'less', from: '668-1', to: '668-2', origin: 'Debian:13.2/stable' }] },
  });
  publishPackages(getWebGuest(program), [{ name: 'nano', from: '8.4-1', to: '8.4-2', origin: 'Debian:13.2/stable' }]);
  await program.calls(['updates', '--refresh']);
  assert.match(
    await readOutput(program, 'updates', 'pve2'),
    /not selected less (?!pve-manager).* pve-manager 9\.0\.10 9\.1\.2 not stated 2026-03-01/,
  );
  assert.match(await readOutput(program, 'updates', '110'), /^ct 110 \(web\): updates .* nano 8\.4-1 8\.4-2 no 2026-03-01/);
});

test('counts the update of a held package as pending', async () => {
  const program = await createCluster('{}', { pve2: { pending: [manager], held: ['pve-manager'] } });
  assert.match(await readOutput(program, 'updates', '--refresh'), /pve2 updates 1 0 \+1\?.* pve2: held packages: pve-manager/);
});

test('remembers a failed refresh of the package lists until one succeeds', async () => {
  const program = await createCluster();
  const { apt, repositories } = getWebGuest(program);
  apt.brokenRepositories.set(repositories[0]?.uri ?? '', '404  Not Found');
  assert.match(await readOutput(program, 'updates', '--refresh'), /ct 110 \(web\): its package lists could not be refreshed: .*404/);
  assert.doesNotMatch(await readOutput(program, 'metrics'), /packages_pending\{stage="guests"/);
  assert.equal((await readStatuses(program))['web'], 'stale');
  assert.match(await readOutput(program, 'guests', '110'), /\(trixie\) unknown yes/);
  apt.brokenRepositories.clear();
  assert.equal((await readStatuses(program, '--refresh'))['web'], 'up-to-date');
});

test('leaves the package lists to a process that holds their lock', async () => {
  const program = await createCluster();
  getWebGuest(program).apt.listsLockedBy = { pid: 812, program: 'apt-get' };
  assert.equal((await readStatuses(program, '--refresh'))['web'], 'up-to-date');
});

test('refreshes the package lists while a plan is approved, but not while a run is active', async () => {
  const program = await createCluster('timer: approved-plans', { pve2: { pending: [openssl] } });
  const { digest } = JSON.parse((await program.calls(['plan', '--json'])).out) as { digest: string };
  await program.calls(['approve', digest]);
  program.commands.length = 0;
  await program.calls(['updates', '--refresh']);
  assert.deepEqual(listAptUpdateHosts(program), ['pve1', 'pve2', 'pve3']);
  program.startsInBackground();
  assert.match((await program.calls(['updates', '--refresh'])).err, /nothing was refreshed, because a run is in progress/);
  await program.ends();
});

test('becomes stale after two days, and remembers since when a security update is pending', async () => {
  const program = await createCluster('{}', { pve3: { pending: [openssl] } });
  await program.calls(['updates', '--refresh']);
  await program.clock.drive(program.clock.sleep(3 * dayMs), 4 * dayMs);
  assert.match(await readOutput(program, 'updates'), /pve1 stale unknown unknown 3 d Proxmox VE 9\.0\.10 - 3 d/);
  assert.match(await readOutput(program, 'updates', '--refresh'), /pve3: security updates pending since 2026-03-01/);
});

test('replaces a damaged inventory after a run, and finds the time of the last patch without the metrics history', async () => {
  const program = await createCluster();
  const store = program.disk.open();
  await program.clock.drive(store.write('inventory/inventory.json', '{"version":1,"rows":['), dayMs);
  assert.match(
    await readOutput(program, 'status', '--verbose'),
    /Updates: unknown, because the update inventory is damaged \(it is not valid JSON\)/,
  );
  publishPackages(getWebGuest(program), [openssl]);
  assert.equal(await program.runs(), Exit.ok);
  assert.match(await readOutput(program, 'updates'), /ct 110 \(web\) up to date 0 0 - Debian 13 2026-03-01/);
  await program.clock.drive(Promise.all([store.remove('metrics.json'), store.remove('inventory/inventory.json')]), dayMs);
  assert.match(await readOutput(program, 'guests', '110'), /enrolled last patched .* 0 yes 2026-03-01 04:0\d/);
});

test('check, plan and guests give no all-clear from package lists that were never fetched', async () => {
  const program = await createCluster(enrollWeb, {}, [withoutPackageLists]);
  const check = await readOutput(program, 'check');
  assert.match(check, /^Ready: nothing is planned on the nodes, 1 warning\..* seen: its package lists have never been fetched/);
  const plan = await readOutput(program, 'run', '--dry-run');
  assert.match(plan, /ct 110 \(web\)/);
  assert.doesNotMatch(`${check} ${plan}`, /nothing to do/i);
  assert.match(await readOutput(program, 'guests', '110'), /unknown yes .* ct 110 \(web\): its package lists have never been fetched/);
});

test('warns about Proxmox VE 8 once its support has ended', async () => {
  const program = await createCluster('{}', { pve1: { pve: 8 }, pve2: { pve: 8 }, pve3: { pve: 8 } });
  assert.doesNotMatch(await readOutput(program, 'check'), /end-of-support/);
  await program.clock.drive(program.clock.sleep(184 * dayMs), 185 * dayMs);
  assert.match(
    await readOutput(program, 'check'),
    /^Ready.* pve1 runs Proxmox VE 8, which no longer gets security updates \[end-of-support\]/,
  );
  assert.match(
    await readOutput(program, 'updates', '--refresh'),
    /^3 machines need attention.* Updates: 3 machines out of support.* support for Proxmox VE 8\.4\.9 ended on 2026-08-31/,
  );
  assert.match(
    await readOutput(program, 'metrics'),
    /proxroll_support_end_timestamp_seconds\{stage="pve",machine="pve1",cluster="prod"\} 1788220800/,
  );
});

test('lists configuration entries that match no guest as unknown, without entering the guest that has the VMID now', async () => {
  const program = await createCluster('guests: {patch: {111: shop, 999: gone}}');
  const statuses = await readStatuses(program, '--refresh');
  assert.deepEqual([statuses['tenant'], statuses['guest 999 (gone)']], ['unknown', 'unknown']);
  assert.deepEqual(listAptUpdateHosts(program), ['pve1', 'pve2', 'pve3']);
});

test('refuses an unknown name and a malformed CVE id', async () => {
  const program = await createCluster();
  await program.calls(['updates', '--refresh']);
  const unknownName = await program.calls(['updates', 'nas']);
  assert.equal(unknownName.exit, Exit.usage);
  assert.match(unknownName.err, /no node, guest or machine matches nas/);
  assert.equal((await program.calls(['updates', '--cve', '2024-3094'])).exit, Exit.usage);
  assert.match(
    await readOutput(program, 'updates', '--cve', 'cve-2024-3094'),
    /^No pending or recently installed update mentions CVE-2024-3094\./,
  );
});

test('gives no all-clear for a guest whose package lists a run could not refresh', async () => {
  const program = await createCluster();
  await program.calls(['updates', '--refresh']);
  const { apt, repositories } = getWebGuest(program);
  apt.brokenRepositories.set(repositories[0]?.uri ?? '', '404  Not Found');
  await program.runs();
  assert.equal((await readStatuses(program))['web'], 'stale');
  apt.brokenRepositories.clear();
  assert.equal((await readStatuses(program, '--refresh'))['web'], 'up-to-date');
});

test('gives no all-clear for a node whose package lists a run could not refresh', async () => {
  const program = await createCluster();
  await program.calls(['updates', '--refresh']);
  const { apt, repositories } = program.world.node('pve2');
  apt.brokenRepositories.set(repositories[0]?.uri ?? '', '401  Unauthorized');
  await program.runs();
  assert.equal((await readStatuses(program))['pve2'], 'unknown');
  await program.calls(['updates', '--after-run']);
  const { pve1, pve2 } = await readStatuses(program);
  assert.deepEqual({ pve1, pve2 }, { pve1: 'up-to-date', pve2: 'stale' });
});

test('gives no all-clear for a node without a Proxmox VE repository', async () => {
  const debianOnly = ['trixie', 'trixie-security'].map((suite) => ({ uri: 'http://deb.debian.org/debian', suite, component: 'main' }));
  const program = await createCluster('{}', { pve2: { repositories: debianOnly } });
  assert.match(await readOutput(program, 'updates', '--refresh'), /pve2 unknown unknown unknown .* pve2: it has no Proxmox VE repository/);
});

test('gives no all-clear for a node with partly installed packages', async () => {
  const dpkgAudit = 'The following packages are only half configured, probably due to problems\nconfiguring them:\n libssl3  SSL library\n';
  const program = await createCluster('{}', { pve2: { dpkgAudit } });
  assert.match(
    await readOutput(program, 'updates', '--refresh'),
    /pve2 unknown .* pve2: some packages are only partly installed: .*libssl3/,
  );
});

test('does not blame the upgrade setting for what a run with --reboot-only left pending', async () => {
  const program = await createCluster('{}', { pve2: { pending: [openssl] } });
  assert.equal(await program.runs(['run', '--service', '--reboot-only', '--node', 'pve2']), Exit.ok);
  assert.match(await readOutput(program, 'updates'), /pve2: security updates pending since 2026-03-01 List the packages/);
});

test('replaces the plan of the web UI after a refused scheduled run, but not after a run with another configuration', async () => {
  const program = await createCluster('timer: approved-plans', { pve2: { pending: [openssl] } });
  await program.calls(['plan']);
  const readShownPlan = () => program.clock.drive(readNewestFullPlan(program.disk.open()), dayMs);
  const shown = await readShownPlan();
  const { apt, repositories } = program.world.node('pve3');
  apt.brokenRepositories.set(repositories[0]?.uri ?? '', '401  Unauthorized');
  assert.equal(await program.runs(['run', '--service', '--accept', 'pve2/interface/eno1', '-c', '/root/trial.yaml']), Exit.blocked);
  assert.equal((await readShownPlan())?.plan.takenAtMs, shown?.plan.takenAtMs);
  apt.brokenRepositories.clear();
  program.startedByTimer = true;
  assert.equal(await program.runs(), Exit.blocked);
  assert.notEqual((await readShownPlan())?.plan.takenAtMs, shown?.plan.takenAtMs);
});

test('check gives no all-clear after a failed refresh of the package lists', async () => {
  const program = await createCluster();
  const { apt, repositories } = program.world.node('pve2');
  apt.brokenRepositories.set(repositories[0]?.uri ?? '', '401  Unauthorized');
  await program.calls(['updates', '--refresh']);
  assert.match(await readOutput(program, 'check'), /pve2 may have updates that its package lists do not show.*could not be refreshed/);
});

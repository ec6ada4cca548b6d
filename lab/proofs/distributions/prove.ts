/**
 * The `distributions` proof runs the recipes `arch` and `opensuse` with the real pacman and zypper, in guests with `upgrade: command`.
 *
 * It covers an update, nothing to do, an unreachable repository, a held lock and a rollback. The recipes alone then meet a failed download,
 * missing signatures, a conflict and failing scripts. A further guest has only BusyBox.
 */
import { copyFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { LabRequest } from '../../cli/request.ts';
import { LabCluster } from '../../cluster/lab-cluster.ts';
import { switchAddress } from '../../hosts/network.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import { installProxroll } from '../../operator/install.ts';
import { captureAsOperator, getFirstNodeAddress } from '../../operator/terminal.ts';
import type { BootedGuestSystem } from '../patching/systems.ts';
import { formatVerdicts, printHeading, printSection } from '../../verification/report.ts';
import { createVerdict, type Verdict } from '../../verification/verdict.ts';
import { bootDistributionGuests, type DistributionGuest } from './guests.ts';

const sitePort = 8081;

interface Situation {
  readonly title: string;
  /** The commands of `site.sh` to run before and afterwards. `URL` stands for the guest's repository. */
  readonly before: readonly string[];
  readonly after?: readonly string[];
  /** The version that is installed afterwards. */
  readonly version: number;
}

interface RunSituation extends Situation {
  readonly restarts: number;
  readonly exitCode: number;
  readonly reported: RegExp;
}

interface RecipeSituation extends Situation {
  readonly exitCode: number;
  readonly exitCodeOnLeap?: number;
  readonly printed: RegExp;
}

/** Each is one run of proxroll. They build on each other. */
const runSituations: readonly RunSituation[] = [
  { title: 'an update', before: ['publish 2 new-key'], version: 2, restarts: 1, exitCode: 0, reported: /: done, update command/ },
  { title: 'nothing to do', before: [], version: 2, restarts: 0, exitCode: 0, reported: /: done, update command/ },
  {
    title: 'an unreachable repository',
    before: ['publish 3 good', `set_url http://${switchAddress}:9`],
    after: ['set_url URL'],
    version: 2,
    restarts: 0,
    exitCode: 0,
    reported: /skipped its update.*(failed retrieving file|could not refresh all repositories)/,
  },
  {
    title: 'a held lock',
    before: ['hold_lock'],
    after: ['is_locked', 'release_lock'],
    version: 2,
    restarts: 0,
    exitCode: 0,
    reported: /skipped its update.*another program holds/,
  },
];

const brokenUpdate: RunSituation = {
  title: 'an update that breaks a check',
  before: ['publish 4 broken'],
  version: 2,
  restarts: 2,
  exitCode: 6,
  reported: /8081.*rolled back to its snapshot/,
};

/** These concern only the recipe, so its installed copy runs without proxroll. */
const recipeSituations: readonly RecipeSituation[] = [
  { title: 'a failed download', before: ['publish 5 missing'], version: 2, exitCode: 75, printed: /404|not found on medium/ },
  { title: 'a missing signature', before: ['publish 6 unsigned'], version: 2, exitCode: 75, printed: /\.sig'|is unsigned/ },
  {
    title: 'disabled signature checks',
    before: ['disable_signatures URL'],
    after: ['set_url URL'],
    version: 2,
    exitCode: 75,
    printed: /repository lab accepts/,
  },
  {
    title: 'a conflict',
    before: ['publish 7 conflict'],
    version: 2,
    exitCode: 75,
    // `zypper update` keeps such a package back.
    exitCodeOnLeap: 0,
    printed: /are in conflict|nothing provides|will NOT be installed/,
  },
  {
    title: 'a failing script',
    before: ['publish 8 failing-script'],
    after: ['rm /var/lib/proxroll-script-failed'],
    version: 8,
    exitCode: 1,
    printed: /a package script.* failed/,
  },
  { title: 'a failing hook', before: ['publish 9 failing-hook'], version: 9, exitCode: 1, printed: /a package script.* failed/ },
];

export async function proveDistributions(labRun: LabRun, { deb, suite }: LabRequest): Promise<readonly Verdict[]> {
  printHeading(`guests with pacman, zypper and BusyBox, ${suite}`);
  const cluster = await LabCluster.make({ suite, nodes: 1, firmwareMs: 2_000 }, labRun);
  await cluster.start();
  const { world, guests, busyBox } = await bootDistributionGuests(cluster, labRun);
  await installProxroll(cluster, { deb });
  const settings = { upgrade: 'command', snapshot: true, checks: [`http://:${sitePort}/`] };
  const patch = {
    ...Object.fromEntries(guests.map(({ name, recipe }) => [name, { ...settings, update: `recipe:${recipe}` }])),
    tiny: { ...settings, update: "echo 'site 2' >/www/index.html; touch /run/reboot-required" },
  };
  await writeFile(
    join(cluster.node('pve1').host.root, 'etc/proxroll/config.yaml'),
    JSON.stringify({ guests: { patch }, keep_snapshot_days: 0 }),
  );

  const verdicts = [...(await proveBusyBoxGuest(cluster, busyBox))];
  for (const situation of runSituations) verdicts.push(...(await proveRunSituation(cluster, guests, situation)));
  // A run stops after its first two guests have failed.
  const withoutLeap = guests.filter(({ name }) => name !== 'leap');
  verdicts.push(...(await proveRunSituation(cluster, withoutLeap, brokenUpdate)));
  const snapshots = world.guests.all.flatMap((guest) => guest.snapshots).filter((snapshot) => !snapshot.endsWith('-saved'));
  verdicts.push(createVerdict('no snapshot is left but what a rollback has saved', snapshots));
  for (const situation of recipeSituations)
    verdicts.push(...(await Promise.all(guests.map((guest) => proveRecipeSituation(cluster, guest, situation)))));
  printSection('obligations', formatVerdicts(verdicts));
  return verdicts;
}

async function proveBusyBoxGuest(cluster: LabCluster, system: BootedGuestSystem): Promise<readonly Verdict[]> {
  const { exitCode, lines } = await runProxroll(cluster, ['tiny']);
  return [
    createVerdict('a guest with only BusyBox is updated, restarted once and verified', [
      ...compare('the exit code', exitCode, 0),
      ...compare('the page', await fetchPage(cluster, system), 'site 2'),
      ...compare('the number of boots', system.boots, 2),
      ...(lines.some((line) => line.includes('was already failing')) ? ['its check did not pass before the update'] : []),
    ]),
  ];
}

async function proveRunSituation(
  cluster: LabCluster,
  guests: readonly DistributionGuest[],
  situation: RunSituation,
): Promise<readonly Verdict[]> {
  const { title, version, restarts, reported } = situation;
  printHeading(title);
  await Promise.all(guests.map((guest) => runControlCommands(guest, situation.before)));
  const bootsBefore = guests.map(({ system }) => system.boots);
  const names = guests.map(({ name }) => name);
  const { exitCode, lines } = await runProxroll(cluster, names);
  const verdicts = [
    createVerdict(`${title}: the run exits with ${situation.exitCode}`, compare('the exit code', exitCode, situation.exitCode)),
  ];
  for (const [index, guest] of guests.entries()) {
    const { name, system } = guest;
    await runControlCommands(guest, situation.after);
    const entries = lines.filter((line) => line.includes(`  ${system.guest.title} (${name}): `));
    verdicts.push(
      createVerdict(`${title}: ${name} serves version ${version}, with this many restarts: ${restarts}`, [
        ...compare('its state', (await guest.control('print_state')).trim(), `site ${version}`),
        ...compare('the page', await fetchPage(cluster, system), `site ${version}`),
        ...compare('the number of restarts', system.boots - (bootsBefore[index] ?? 0), restarts),
      ]),
      createVerdict(
        `${title}: ${name} is reported with its result`,
        entries.some((entry) => reported.test(entry)) ? [] : [reported.source],
      ),
    );
  }
  return verdicts;
}

async function proveRecipeSituation(cluster: LabCluster, guest: DistributionGuest, situation: RecipeSituation): Promise<Verdict> {
  const { title, version, printed } = situation;
  const { name, recipe, system } = guest;
  await runControlCommands(guest, situation.before);
  await copyFile(join(cluster.node('pve1').host.root, 'usr/share/proxroll/update', recipe), join(system.host.root, 'root/recipe'));
  const { exitCode, stdout } = await cluster.ssh.try(system.address, '/root/recipe 2>&1 </dev/null');
  printSection(`${title} in ${name}`, stdout);
  await runControlCommands(guest, situation.after);
  const expectedExitCode = (name === 'leap' ? situation.exitCodeOnLeap : undefined) ?? situation.exitCode;
  return createVerdict(`${title}: the recipe exits with ${expectedExitCode} in ${name}, and leaves version ${version}`, [
    ...compare('the exit code', exitCode, expectedExitCode),
    ...compare('its state', (await guest.control('print_state')).trim(), `site ${version}`),
    ...(printed.test(stdout) ? [] : [`it did not print ${printed.source}`]),
  ]);
}

/** `proxroll run` starts the systemd unit, and prints its progress until the run ends. */
async function runProxroll(cluster: LabCluster, targets: readonly string[]): Promise<{ exitCode: number; lines: readonly string[] }> {
  const { exitCode, stdout, stderr } = await captureAsOperator(cluster, `proxroll run --yes ${targets.join(' ')}`);
  await cluster.ssh.run(getFirstNodeAddress(cluster), 'while systemctl --quiet is-active proxroll; do sleep 0.2; done');
  return { exitCode, lines: `${stdout}\n${stderr}`.split('\n') };
}

async function runControlCommands({ control, repositoryUrl }: DistributionGuest, commands: readonly string[] = []): Promise<void> {
  for (const command of commands) await control(command.replace('URL', repositoryUrl));
}

async function fetchPage(cluster: LabCluster, { address }: BootedGuestSystem): Promise<string> {
  return (await cluster.ssh.try(address, `curl --silent --max-time 10 http://127.0.0.1:${sitePort}/`)).stdout.trim();
}

function compare<T extends string | number>(what: string, seen: T, expected: T): readonly string[] {
  return seen === expected ? [] : [`${what} is ${seen}`];
}

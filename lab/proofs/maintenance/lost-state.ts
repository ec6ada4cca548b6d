/** The parts of the `drain` proof in which the package is removed, or its state folder is lost, while a node is drained. */
import { Exit } from '../../../src/cli/errors/exit-codes.ts';
import { pollUntil } from '../../hosts/ssh.ts';
import { installPackage } from '../../operator/install.ts';
import { readProxrollStatus } from '../../operator/resume.ts';
import { captureAsOperator, runAsOperatorOrThrow } from '../../operator/terminal.ts';
import { startServiceFromTimer } from '../../operator/timer.ts';
import { runOnOwnNode, type ClusterFixture } from '../trouble/fixture.ts';
import { readPackageChanges } from '../../verification/evidence.ts';
import { readRunJournals } from '../../verification/journal.ts';
import { createVerdict, findMissingText, type Verdict } from '../../verification/verdict.ts';

const endHaMaintenance = 'ha-manager crm-command node-maintenance disable pve2';

/** Removes and purges the package while pve2 is drained, and then does what the warning says. */
export async function verifyRemovalWhileDrained(fixture: ClusterFixture, deb: string): Promise<readonly Verdict[]> {
  const { cluster } = fixture;
  await runAsOperatorOrThrow(cluster, 'proxroll drain pve2 --yes');
  const { run = '' } = await readProxrollStatus(cluster);
  const removal = await runAndCollect(fixture, 'apt-get -q -y remove proxroll', Exit.ok, [
    new RegExp(`run ${run} is not finished`),
    new RegExp(endHaMaintenance),
    /qm migrate 111 pve2/,
    /proxroll cancel/,
  ]);
  const purge = await runAndCollect(fixture, 'apt-get -q -y purge proxroll', Exit.ok, [new RegExp(`${run} is kept`)]);
  const kept = (await runOnOwnNode(fixture, 'cd /var/lib/proxroll && ls -A . runs')).split(/\s+/).join(' ').trim();
  await installPackage(cluster, deb, 'pve1');
  const cancellation = await runAndCollect(fixture, 'proxroll cancel', Exit.ok, []);
  const { phase } = await readProxrollStatus(cluster);
  return [
    createVerdict('apt remove warns of the drain and prints the commands that undo it', removal),
    createVerdict('apt purge warns too, and keeps only the unfinished run', [...purge, ...(kept === `.: runs runs: ${run}` ? [] : [kept])]),
    createVerdict('after a new installation, cancel ends the drain', [
      ...cancellation,
      ...(phase === 'abandoned' ? [] : [`it is ${phase}`]),
    ]),
  ];
}

/** This leaves the guests of pve2 on other nodes, because nothing records where they came from. */
export async function verifyLostStateFolder(fixture: ClusterFixture): Promise<readonly Verdict[]> {
  const { cluster, carrier } = fixture;
  await runAsOperatorOrThrow(cluster, 'proxroll drain pve2 --yes');
  // HA maintenance would block the timer by itself, which would hide whether the cluster lock does.
  await runAsOperatorOrThrow(cluster, `rm -rf /var/lib/proxroll && ${endHaMaintenance}`);
  await pollUntil('the HA maintenance to end', 120_000, async () =>
    /maintenance/.test(await runOnOwnNode(fixture, 'ha-manager status')) ? undefined : true,
  );
  const check = await runAndCollect(fixture, 'proxroll check', Exit.blocked, [/proxroll\s+undrain\s+pve2/]);
  await startServiceFromTimer(cluster);
  await pollUntil(
    'the timer to give up',
    20 * 60_000,
    async () => ((await runOnOwnNode(fixture, 'systemctl show --property=MainPID --value proxroll')).trim() === '0' ? true : undefined),
    1_000,
  );
  await runAsOperatorOrThrow(cluster, 'systemctl stop proxroll.timer; journalctl --unit=proxroll.service --output=cat --lines=6');
  const started = [
    ...(await readRunJournals(carrier)).map(({ run }) => `run ${run}`),
    ...(await readPackageChanges(cluster)).map(({ host, name }) => `${name} on ${host}`),
  ];
  const refusal = await runAndCollect(fixture, 'proxroll undrain pve2', Exit.paused, [/--accept\s+pve2\/lost-journal/]);
  const release = await runAndCollect(fixture, 'proxroll undrain pve2 --accept pve2/lost-journal', Exit.incomplete, [
    /is released/,
    /which guests the drain moved/,
  ]);
  return [
    createVerdict('without its state folder, check still advises undrain', check),
    createVerdict('without its state folder, the timer starts nothing', started),
    createVerdict('undrain refuses, because it cannot verify the node', refusal),
    createVerdict('with --accept, it releases the node and says what it cannot know', release),
    createVerdict('a run could start again', await runAndCollect(fixture, 'proxroll check', Exit.ok, [])),
  ];
}

/** Returns how the exit code and the output differ from the expected ones. */
async function runAndCollect(
  { cluster }: ClusterFixture,
  script: string,
  expectedExit: number,
  patterns: readonly RegExp[],
): Promise<readonly string[]> {
  const { exitCode, stdout, stderr } = await captureAsOperator(cluster, script);
  return [
    ...(exitCode === expectedExit ? [] : [`exit code ${exitCode}`]),
    ...patterns.flatMap((pattern) => findMissingText(`${stdout}${stderr}`, pattern)),
  ];
}

/** What a person or a node may hand proxroll that it must not swallow; and the words of a person: hold, pause, resume. */
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { readPackageChanges } from '../verification/evidence.ts';
import { getFirstNodeAddress, runAsOperator, captureAsOperator } from '../operator/terminal.ts';
import { failingPackagesFile } from '../packages/repository.ts';
import { pollUntil } from '../hosts/ssh.ts';
import { createVerdict } from '../verification/verdict.ts';
import { runSuggestedRepair, resumeUntilFinished, startService, readProxrollStatus } from '../operator/resume.ts';
import { matchStepStarted, readRunJournals, waitForJournalEvent } from '../verification/journal.ts';
import { verifyFinalState } from './final-state.ts';
import { writeProxrollConfig, createClusterFixture, runOnOwnNode, logWithElapsedTime } from './fixture.ts';
import { gatherAndPrintEvidence } from './print-evidence.ts';
import type { CommandOutcome } from '../command.ts';
import type { Verdict } from '../verification/verdict.ts';
import type { ReportedPause } from '../operator/resume.ts';
import type { ClusterFixture, FaultProofOptions } from './fixture.ts';

/** Only pve3 is to be patched: the shortest run there is. */
const goodConfig = ['excluded_nodes: [pve1, pve2]'];

/** The package whose script fails. */
const failingPackage = 'pve-container';

export async function proveBadInput(plan: FaultProofOptions): Promise<readonly Verdict[]> {
  const stage = await createClusterFixture(plan);
  const before = [
    ...(await verifyInvalidConfig(stage)),
    ...(await verifyValidConfig(stage)),
    ...(await verifyUnknownHostKey(stage)),
    ...(await verifyStoppedSshd(stage)),
    ...(await verifyHold(stage)),
    createVerdict('nothing was touched by all of that', await listSideEffects(stage)),
  ];
  const startedMs = Date.now();
  await writeFile(join(stage.cluster.node('pve3').host.root, failingPackagesFile), `${failingPackage}\n`);
  const paused = await verifyManualPause(stage);
  const failed = await verifyFailingPackage(stage);
  const ending = await resumeUntilFinished(stage, (pause) => repairFailedUpgrade(stage, pause));
  const evidence = await gatherAndPrintEvidence(stage, startedMs);
  return [...before, ...paused, ...failed, ...(await verifyFinalState(stage, evidence, ending, { patched: ['pve3'] }))];
}

async function verifyInvalidConfig(stage: ClusterFixture): Promise<readonly Verdict[]> {
  const { cluster } = stage;
  await writeProxrollConfig(stage, ['excluded_nodes: [pve2.example.org]', 'drian: auto', 'deadlines:', '  reboot: soon']);
  const checked = await captureAsOperator(cluster, 'proxroll config check');
  await runAsOperator(cluster, 'systemctl start proxroll.service');
  const status = await waitForServiceExitCode(stage);
  await runAsOperator(cluster, 'journalctl --identifier=proxroll --output=cat --no-pager --lines=8');
  const text = checked.stdout + checked.stderr;
  return [
    createVerdict('wrong configuration: config check ends with exit code 2', findWrongExitCode(checked, 2)),
    createVerdict(
      'wrong configuration: every problem at once, with file and line',
      [1, 2, 4].filter((line) => !text.includes(`/etc/proxroll/config.yaml:${line}`)).map((line) => `line ${line} is not named`),
    ),
    createVerdict('wrong configuration: the service ends with exit code 2', status === '2' ? [] : [status]),
  ];
}

async function verifyValidConfig(stage: ClusterFixture): Promise<readonly Verdict[]> {
  await writeProxrollConfig(stage, goodConfig);
  return [
    createVerdict(
      'a good configuration and a healthy cluster: check says that a run could start',
      findWrongExitCode(await captureAsOperator(stage.cluster, 'proxroll check'), 0),
    ),
  ];
}

async function verifyUnknownHostKey(stage: ClusterFixture): Promise<readonly Verdict[]> {
  const { cluster } = stage;
  const files = '/etc/pve/nodes/pve3/ssh_known_hosts /etc/pve/priv/known_hosts';
  await runOnOwnNode(
    stage,
    `set -e; ssh-keygen -q -t rsa -b 2048 -N '' -f /root/strange; key=$(cut -d' ' -f2 /root/strange.pub)
for each in ${files}; do cp $each /root/$(basename $each).good; sed -i "/^\\(pve3\\|${cluster.node('pve3').address}\\) /s|ssh-rsa .*|ssh-rsa $key|" $each; done`,
  );
  const checked = await captureAsOperator(cluster, 'proxroll check');
  await runOnOwnNode(stage, `for each in ${files}; do cp /root/$(basename $each).good $each; done`);
  return [
    createVerdict('strange host key: check ends with exit code 3', findWrongExitCode(checked, 3)),
    createVerdict(
      'strange host key: the node is named, and that it is its key',
      findMissingOutput(checked, /pve3 presents an SSH host key that the cluster does not know/),
    ),
  ];
}

async function verifyStoppedSshd(stage: ClusterFixture): Promise<readonly Verdict[]> {
  const { cluster } = stage;
  const node = cluster.node('pve3');
  // Nobody can log in meanwhile, so the node itself waits for the word to start it again.
  const again = '/root/ssh-again';
  const wait = `systemctl stop ssh.socket ssh.service; while [ ! -e ${again} ]; do sleep 0.1; done; systemctl start ssh.service`;
  await cluster.ssh.run(node.address, `systemd-run --quiet --collect --unit=lab-without-ssh -- sh -c '${wait}'`);
  await pollUntil('sshd of pve3 stopped', 30_000, async () =>
    (await cluster.ssh.try(node.address, 'true')).exitCode === 255 ? true : undefined,
  );
  const checked = await captureAsOperator(cluster, 'proxroll check');
  await runAsOperator(cluster, 'systemctl start proxroll.service');
  const status = await waitForServiceExitCode(stage);
  await writeFile(join(node.host.root, again), '');
  await pollUntil('sshd of pve3 back', 30_000, async () =>
    (await cluster.ssh.try(node.address, 'true')).exitCode === 0 ? true : undefined,
  );
  return [
    createVerdict('sshd stopped: check ends with exit code 3', findWrongExitCode(checked, 3)),
    createVerdict('sshd stopped: the node is named', findMissingOutput(checked, /pve3 cannot be reached over ssh/)),
    createVerdict('sshd stopped: the service starts nothing and ends with exit code 3', status === '3' ? [] : [status]),
  ];
}

async function verifyHold(stage: ClusterFixture): Promise<readonly Verdict[]> {
  const { cluster } = stage;
  const hold = await captureAsOperator(cluster, "proxroll hold pve3 --until 2030-01-01 --reason 'new disks are being put in'");
  const checked = await captureAsOperator(cluster, 'proxroll check');
  const planned = await captureAsOperator(cluster, 'proxroll plan');
  const unheld = await captureAsOperator(cluster, 'proxroll unhold pve3');
  const after = await captureAsOperator(cluster, 'proxroll plan');
  return [
    createVerdict('hold: check and plan name the node and the reason', [
      ...findWrongExitCode(hold, 0),
      ...findMissingOutput(checked, /pve3[^]*new disks are being put in/),
      ...findMissingOutput(planned, /not planned[^]*pve3[^]*new disks/),
    ]),
    createVerdict('unhold: the node is planned again', [
      ...findWrongExitCode(unheld, 0),
      ...findMissingOutput(after, /^ {2}pve3 .*drain/m),
    ]),
  ];
}

async function verifyManualPause(stage: ClusterFixture): Promise<readonly Verdict[]> {
  const { cluster, carrier } = stage;
  await startService(cluster);
  await waitForJournalEvent(carrier, 'the drain of pve3', 3 * 60_000, matchStepStarted('pve/pve3/drain'));
  const asked = await captureAsOperator(cluster, 'proxroll pause');
  const { event } = await waitForJournalEvent(carrier, 'the pause', 3 * 60_000, (noted) => noted.type === 'run.paused');
  await pollUntil('the service to end', 60_000, async () => ((await isActive(stage)) ? undefined : true));
  await runAsOperator(cluster, 'proxroll status');
  const { phase, paused } = await readProxrollStatus(cluster);
  logWithElapsedTime(stage, 'resumed by hand');
  // It comes back when the run pauses again, at the failing package.
  const resumed = await captureAsOperator(cluster, 'proxroll resume');
  return [
    createVerdict('proxroll pause: the run pauses as asked, after the step in flight', [
      ...findWrongExitCode(asked, 0),
      ...(phase === 'paused' && paused?.code === 'asked' ? [] : [`${phase} ${paused?.code ?? ''}`]),
      ...(event.type === 'run.paused' && event.seen.includes('pve/pve3/') ? [] : [JSON.stringify(event)]),
    ]),
    createVerdict('proxroll resume: follows the run and ends with the exit code for a pause', findWrongExitCode(resumed, 4)),
  ];
}

async function verifyFailingPackage(stage: ClusterFixture): Promise<readonly Verdict[]> {
  const { cluster } = stage;
  const status = await captureAsOperator(cluster, 'proxroll status');
  const { paused } = await readProxrollStatus(cluster);
  return [
    createVerdict(
      'failing package: the run pauses with upgrade.failed',
      paused?.code === 'upgrade.failed' ? [] : [paused?.code ?? 'it did not pause'],
    ),
    createVerdict(
      'failing package: status names the node and the package',
      findMissingOutput(status, new RegExp(`pve3[^]*${failingPackage}`)),
    ),
    createVerdict('failing package: the node was not rebooted', cluster.record.boots('pve3').length === 1 ? [] : ['it was']),
  ];
}

/** What an operator does: the cause first, then the command that the pause names. */
async function repairFailedUpgrade({ cluster }: ClusterFixture, paused: ReportedPause): Promise<void> {
  if (paused.code !== 'upgrade.failed') return;
  await rm(join(cluster.node('pve3').host.root, failingPackagesFile), { force: true });
  await runSuggestedRepair(cluster, paused);
}

async function listSideEffects(stage: ClusterFixture): Promise<readonly string[]> {
  const { cluster, world, carrier } = stage;
  const lock = await runOnOwnNode(stage, 'ls /etc/pve/priv/lock');
  return [
    ...(await readPackageChanges(cluster)).map(({ host, name }) => `${name} on ${host}`),
    ...(await readRunJournals(carrier)).map(({ run }) => `run ${run}`),
    ...world.log.entries.flatMap((fact) => (fact.isPrinted ? [`${fact.subject} ${fact.text}`] : [])),
    ...lock.split('\n').filter((name) => name === 'proxroll'),
  ];
}

async function waitForServiceExitCode(stage: ClusterFixture): Promise<string> {
  await pollUntil('the service to end', 60_000, async () => ((await isActive(stage)) ? undefined : true));
  return (await runOnOwnNode(stage, 'systemctl show --property=ExecMainStatus --value proxroll.service')).trim();
}

async function isActive({ cluster }: ClusterFixture): Promise<boolean> {
  const { stdout } = await cluster.ssh.try(getFirstNodeAddress(cluster), 'systemctl is-active proxroll.service');
  return !/^(inactive|failed)$/.test(stdout.trim());
}

function findWrongExitCode({ exitCode }: CommandOutcome, wanted: number): string[] {
  return exitCode === wanted ? [] : [`exit code ${exitCode}, not ${wanted}`];
}

/** Lines may be wrapped anywhere. */
function findMissingOutput({ stdout, stderr }: CommandOutcome, wanted: RegExp): string[] {
  const text = `${stdout}${stderr}`;
  return wanted.test(text) || wanted.test(text.replaceAll(/\s+/g, ' ')) ? [] : [`it does not say ${wanted.source}: ${text}`];
}

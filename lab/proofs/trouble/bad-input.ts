/**
 * The `bad-input` proof checks that proxroll refuses invalid configuration and unhealthy nodes, and that it obeys hold, pause
 * and resume.
 */
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { readPackageChanges } from '../../verification/evidence.ts';
import { getFirstNodeAddress, runAsOperator, captureAsOperator } from '../../operator/terminal.ts';
import { failingPackagesFile } from '../../packages/repository.ts';
import { pollUntil } from '../../hosts/ssh.ts';
import { createVerdict } from '../../verification/verdict.ts';
import { runSuggestedRepair, resumeUntilFinished, startService, readProxrollStatus } from '../../operator/resume.ts';
import { matchStepStarted, readLatestJournalEntries, readRunJournals, waitForJournalEvent } from '../../verification/journal.ts';
import { verifyFinalState } from './final-state.ts';
import { writeProxrollConfig, createClusterFixture, runOnOwnNode, logWithElapsedTime } from './fixture.ts';
import { gatherAndPrintEvidence } from './print-evidence.ts';
import type { CommandOutcome } from '../../command.ts';
import type { Verdict } from '../../verification/verdict.ts';
import type { ReportedPause } from '../../operator/resume.ts';
import type { ClusterFixture, FaultProofOptions } from './fixture.ts';

/** Only pve3 is patched, to keep the run as short as possible. */
const goodConfig = ['nodes: { pve1: { patch: false }, pve2: { patch: false } }'];

/** The postinst script of this package is made to fail. */
const failingPackage = 'pve-container';

export async function proveBadInput(plan: FaultProofOptions): Promise<readonly Verdict[]> {
  const fixture = await createClusterFixture(plan);
  const before = [
    ...(await verifyInvalidConfig(fixture)),
    ...(await verifyValidConfig(fixture)),
    ...(await verifyUnknownHostKey(fixture)),
    ...(await verifyStoppedSshd(fixture)),
    ...(await verifyHold(fixture)),
    createVerdict('none of the bad input changed anything', await listSideEffects(fixture)),
  ];
  const startedMs = Date.now();
  await writeFile(join(fixture.cluster.node('pve3').host.root, failingPackagesFile), `${failingPackage}\n`);
  const paused = await verifyManualPause(fixture);
  const failed = await verifyFailingPackage(fixture);
  const ending = await resumeUntilFinished(fixture, (pause) => repairFailedUpgrade(fixture, pause));
  const evidence = await gatherAndPrintEvidence(fixture, startedMs);
  return [...before, ...paused, ...failed, ...(await verifyFinalState(fixture, evidence, ending, { patched: ['pve3'] }))];
}

async function verifyInvalidConfig(fixture: ClusterFixture): Promise<readonly Verdict[]> {
  const { cluster } = fixture;
  await writeProxrollConfig(fixture, ['lead_node: 10.99.0.12', 'drian: auto', 'deadlines:', '  reboot: soon']);
  const checked = await captureAsOperator(cluster, 'proxroll config check');
  await runAsOperator(cluster, 'systemctl start proxroll.service');
  const status = await waitForServiceExitCode(fixture);
  await runAsOperator(cluster, 'journalctl --identifier=proxroll --output=cat --no-pager --lines=8');
  const text = checked.stdout + checked.stderr;
  return [
    createVerdict('wrong configuration: config check ends with exit code 2', findWrongExitCode(checked, 2)),
    createVerdict(
      'wrong configuration: all problems are reported at once, with file and line',
      [1, 2, 4].filter((line) => !text.includes(`/etc/proxroll/config.yaml:${line}`)).map((line) => `line ${line} is not named`),
    ),
    createVerdict('wrong configuration: the service ends with exit code 2', status === '2' ? [] : [status]),
  ];
}

async function verifyValidConfig(fixture: ClusterFixture): Promise<readonly Verdict[]> {
  await writeProxrollConfig(fixture, goodConfig);
  return [
    createVerdict(
      'a good configuration and a healthy cluster: check says that a run could start',
      findWrongExitCode(await captureAsOperator(fixture.cluster, 'proxroll check'), 0),
    ),
  ];
}

async function verifyUnknownHostKey(fixture: ClusterFixture): Promise<readonly Verdict[]> {
  const { cluster } = fixture;
  const files = '/etc/pve/nodes/pve3/ssh_known_hosts /etc/pve/priv/known_hosts';
  await runOnOwnNode(
    fixture,
    `set -e; ssh-keygen -q -t rsa -b 2048 -N '' -f /root/strange; key=$(cut -d' ' -f2 /root/strange.pub)
for each in ${files}; do cp $each /root/$(basename $each).good; sed -i "/^\\(pve3\\|${cluster.node('pve3').address}\\) /s|ssh-rsa .*|ssh-rsa $key|" $each; done`,
  );
  const checked = await captureAsOperator(cluster, 'proxroll check');
  await runOnOwnNode(fixture, `for each in ${files}; do cp /root/$(basename $each).good $each; done`);
  return [
    createVerdict('unknown host key: check ends with exit code 3', findWrongExitCode(checked, 3)),
    createVerdict(
      'unknown host key: the message names the node and its key as the cause',
      findMissingOutput(checked, /pve3 presents an SSH host key that the cluster does not know/),
    ),
  ];
}

async function verifyStoppedSshd(fixture: ClusterFixture): Promise<readonly Verdict[]> {
  const { cluster } = fixture;
  const node = cluster.node('pve3');
  // The lab cannot log in while sshd is stopped, so the node waits for a file to appear and then starts sshd itself.
  const again = '/root/ssh-again';
  const wait = `systemctl stop ssh.socket ssh.service; while [ ! -e ${again} ]; do sleep 0.1; done; systemctl start ssh.service`;
  await cluster.ssh.run(node.address, `systemd-run --quiet --collect --unit=lab-without-ssh -- sh -c '${wait}'`);
  // The lab's shared connection may outlive sshd, so a command that succeeds does not show that sshd is running.
  const isSshdListening = async () => (await cluster.ssh.try(node.address, "ss -Hltn 'sport = :22'")).stdout !== '';
  await pollUntil('sshd of pve3 stopped', 30_000, async () => ((await isSshdListening()) ? undefined : true));
  const checked = await captureAsOperator(cluster, 'proxroll check');
  await runAsOperator(cluster, 'systemctl start proxroll.service');
  const status = await waitForServiceExitCode(fixture);
  await writeFile(join(node.host.root, again), '');
  await pollUntil('sshd of pve3 back', 30_000, async () => (await isSshdListening()) || undefined);
  return [
    createVerdict('sshd stopped: check ends with exit code 3', findWrongExitCode(checked, 3)),
    createVerdict('sshd stopped: the node is named', findMissingOutput(checked, /pve3 cannot be reached over ssh/)),
    createVerdict('sshd stopped: the service starts nothing and ends with exit code 3', status === '3' ? [] : [status]),
  ];
}

async function verifyHold(fixture: ClusterFixture): Promise<readonly Verdict[]> {
  const { cluster } = fixture;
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
      ...findMissingOutput(after, /^ {2}pve3 +\d+ packages[^]*moves \d+ guests/m),
    ]),
  ];
}

async function verifyManualPause(fixture: ClusterFixture): Promise<readonly Verdict[]> {
  const { cluster, carrier } = fixture;
  await startService(cluster);
  await waitForJournalEvent(carrier, 'the drain of pve3', 3 * 60_000, matchStepStarted('pve/pve3/drain'));
  const asked = await captureAsOperator(cluster, 'proxroll pause');
  const { event } = await waitForJournalEvent(carrier, 'the pause', 3 * 60_000, (noted) => noted.type === 'run.paused');
  await pollUntil('the service to end', 60_000, async () => ((await isActive(fixture)) ? undefined : true));
  await runAsOperator(cluster, 'proxroll status');
  const { phase, paused } = await readProxrollStatus(cluster);
  const entries = await readLatestJournalEntries(carrier);
  const lastStep = entries.flatMap(({ event: each }) => (each.type === 'step.started' ? [each.step] : [])).at(-1) ?? 'none';
  logWithElapsedTime(fixture, 'resumed by hand');
  // This command returns when the run pauses again at the failing package.
  const resumed = await captureAsOperator(cluster, 'proxroll resume');
  return [
    createVerdict('proxroll pause: the run pauses as asked, after the step in flight', [
      ...findWrongExitCode(asked, 0),
      ...(phase === 'paused' && paused?.code === 'asked' ? [] : [`${phase} ${paused?.code ?? ''}`]),
      ...(lastStep.startsWith('pve/pve3/') ? [] : [`the last step was ${lastStep}`]),
      ...(event.type === 'run.paused' && event.evidence.includes('pve3') ? [] : [JSON.stringify(event)]),
    ]),
    createVerdict('proxroll resume: follows the run and ends with the exit code for a pause', findWrongExitCode(resumed, 4)),
  ];
}

async function verifyFailingPackage(fixture: ClusterFixture): Promise<readonly Verdict[]> {
  const { cluster } = fixture;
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

/** Does what an operator would do: it removes the cause and then runs the command that the pause suggests. */
async function repairFailedUpgrade({ cluster }: ClusterFixture, paused: ReportedPause): Promise<void> {
  if (paused.code !== 'upgrade.failed') return;
  await rm(join(cluster.node('pve3').host.root, failingPackagesFile), { force: true });
  await runSuggestedRepair(cluster, paused);
}

async function listSideEffects(fixture: ClusterFixture): Promise<readonly string[]> {
  const { cluster, world, carrier } = fixture;
  const lock = await runOnOwnNode(fixture, 'ls /etc/pve/priv/lock');
  return [
    ...(await readPackageChanges(cluster)).map(({ host, name }) => `${name} on ${host}`),
    ...(await readRunJournals(carrier)).map(({ run }) => `run ${run}`),
    ...world.log.entries.flatMap((fact) => (fact.isPrinted ? [`${fact.subject} ${fact.text}`] : [])),
    ...lock.split('\n').filter((name) => name === 'proxroll'),
  ];
}

async function waitForServiceExitCode(fixture: ClusterFixture): Promise<string> {
  await pollUntil('the service to end', 60_000, async () => ((await isActive(fixture)) ? undefined : true));
  return (await runOnOwnNode(fixture, 'systemctl show --property=ExecMainStatus --value proxroll.service')).trim();
}

async function isActive({ cluster }: ClusterFixture): Promise<boolean> {
  const { stdout } = await cluster.ssh.try(getFirstNodeAddress(cluster), 'systemctl is-active proxroll.service');
  return !/^(inactive|failed)$/.test(stdout.trim());
}

function findWrongExitCode({ exitCode }: CommandOutcome, wanted: number): string[] {
  return exitCode === wanted ? [] : [`exit code ${exitCode}, not ${wanted}`];
}

/** Also matches with whitespace collapsed, because the output may be wrapped anywhere. */
function findMissingOutput({ stdout, stderr }: CommandOutcome, wanted: RegExp): string[] {
  const text = `${stdout}${stderr}`;
  return wanted.test(text) || wanted.test(text.replaceAll(/\s+/g, ' ')) ? [] : [`it does not say ${wanted.source}: ${text}`];
}

/**
 * The `people-decide` proof covers an operator's controls: approving a plan for the timer, pausing after a node, and
 * maintenance windows.
 */
import { verifyTemporaryChangesReverted } from '../../verification/after-run.ts';
import { readPackageChanges } from '../../verification/evidence.ts';
import { captureAsOperator, runAsOperatorOrThrow } from '../../operator/terminal.ts';
import { waitForServiceEnd } from '../../operator/service.ts';
import { startServiceFromTimer } from '../../operator/timer.ts';
import { pollUntil } from '../../hosts/ssh.ts';
import { createVerdict, findMissingText } from '../../verification/verdict.ts';
import { readProxrollStatus } from '../../operator/resume.ts';
import { waitForJournalEvent } from '../../verification/journal.ts';
import { verifyFinalState, verifyNoTemporaryChanges } from './final-state.ts';
import { gatherAndPrintEvidence } from './print-evidence.ts';
import { writeProxrollConfig, createClusterFixture, runOnOwnNode, logWithElapsedTime } from './fixture.ts';
import type { RunEvent } from '../../../src/model/run/event.ts';
import type { Verdict } from '../../verification/verdict.ts';
import type { ClusterFixture, FaultProofOptions } from './fixture.ts';

/** This version is published only after the rest of the release has been approved. */
const latePackage = { name: 'pve-qemu-kvm', version: '10.0.2-6' };

export async function provePeopleDecide(plan: FaultProofOptions): Promise<readonly Verdict[]> {
  const fixture = await createClusterFixture(plan);
  const { cluster, carrier, world } = fixture;
  const homes = new Map(world.guests.all.map(({ vmid, node }) => [vmid, node]));
  await writeProxrollConfig(fixture, buildWindowConfig(0, 24));
  await runAsOperatorOrThrow(cluster, 'proxroll hold pve3 && proxroll approve --yes && proxroll unhold pve3');
  const waited = await runFromTimer(fixture);
  const untouched = (await readPackageChanges(cluster)).map(({ host, name }) => `${name} on ${host}`);

  await captureAsOperator(cluster, 'proxroll approve --yes');
  await cluster.repository.add([latePackage]);
  const startedMs = Date.now();
  const running = runFromTimer(fixture);
  const isUpgrade = (event: RunEvent) => event.type === 'step.started' && /^pve\/\w+\/upgrade$/.test(event.step);
  await waitForJournalEvent(carrier, 'the first upgrade', 5 * 60_000, isUpgrade);
  const logs = 'cat /var/lib/proxroll/runs/*/upgrade-*.log 2>/dev/null || true';
  const begun = await pollUntil('the log of apt', 60_000, async () => (await runOnOwnNode(fixture, logs)).trimEnd() || undefined, 100);
  await captureAsOperator(cluster, 'proxroll pause --after-node');
  await running;
  const whole = await runOnOwnNode(fixture, logs);
  const paused = await readProxrollStatus(cluster);
  const away = world.guests.all.filter(({ vmid, node }) => homes.get(vmid) !== node).map(({ title }) => title);
  const between = [
    createVerdict('pause --after-node: the first node is finished, and no other node is started', [
      ...(paused.phase === 'paused' && paused.paused?.code === 'asked' ? [] : [`it is ${paused.phase} ${paused.paused?.code ?? ''}`]),
      ...(paused.nodes.map(({ outcome }) => outcome).join(' ') === 'done waiting waiting' ? [] : [JSON.stringify(paused.nodes)]),
    ]),
    createVerdict('pause --after-node: every guest is on its original node', away),
    ...(await verifyTemporaryChangesReverted(cluster)),
    await verifyNoTemporaryChanges(cluster),
  ];

  await writeProxrollConfig(fixture, buildWindowConfig(3, 1));
  await captureAsOperator(cluster, 'proxroll resume');
  const closed = await readProxrollStatus(cluster);
  await writeProxrollConfig(fixture, buildWindowConfig(0, 24));
  await runFromTimer(fixture);
  const { phase } = await readProxrollStatus(cluster);
  const evidence = await gatherAndPrintEvidence(fixture, startedMs);
  return [
    createVerdict('a node that the approved plan left out is named, and the timer waits', [
      ...findMissingText(waited, /has changed since plan \w+ was approved.*pve3: is patched too/),
      ...untouched,
    ]),
    createVerdict(
      'a version that appeared after the approval is installed in neither window',
      evidence.changes.filter(({ version }) => version === latePackage.version).map(({ host, name }) => `${name} on ${host}`),
    ),
    createVerdict(
      "apt's log is in the run's folder while it grows",
      whole.startsWith(begun) && whole.trimEnd().length > begun.length ? [] : [`first: ${begun}`, `then: ${whole}`],
    ),
    ...between,
    createVerdict(
      'the run waits outside its maintenance windows',
      closed.paused?.code === 'window.closed' ? [] : [JSON.stringify(closed.paused)],
    ),
    ...(await verifyFinalState(fixture, evidence, { phase, pauses: [], resumes: 2 })),
  ];
}

/**
 * Returns a configuration with one daily window.
 *
 * @param inHours The number of hours from the start of the current hour until the window opens.
 */
function buildWindowConfig(inHours: number, hours: number): readonly string[] {
  const from = new Date().getUTCHours() + inHours;
  const clock = (hour: number) => `${String(hour % 24).padStart(2, '0')}:00`;
  return ['timer: approved-plans', 'time_zone: UTC', 'windows:', `  - daily ${clock(from)}-${clock(from + hours)}`];
}

/** Makes the timer start the service now, waits for the service to end, and returns its log. */
async function runFromTimer(fixture: ClusterFixture): Promise<string> {
  logWithElapsedTime(fixture, 'proxroll.timer fires');
  await startServiceFromTimer(fixture.cluster);
  await waitForServiceEnd(fixture.cluster);
  const log = await runOnOwnNode(fixture, 'journalctl --unit=proxroll.service --output=cat --no-pager --lines=40');
  console.log(log);
  return log;
}

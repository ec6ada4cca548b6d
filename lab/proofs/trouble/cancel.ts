/**
 * In the `cancel` proof, pve3 loses power while pve2 is being upgraded, so the run has to wait before it reboots pve2. The operator cancels
 * the run during that wait, and pve3 then comes back. Nothing prevents the reboot any more, except for the cancellation.
 */
import { MiB, type GuestSpec } from '../../../sim/world/spec.ts';
import { cutNodePower, holdBackEndOfUpgrade, restoreNodePower } from '../../cluster/faults.ts';
import { pollUntil } from '../../hosts/ssh.ts';
import { startService } from '../../operator/resume.ts';
import { waitForServiceEnd } from '../../operator/service.ts';
import { runAsOperator, runAsOperatorOrThrow } from '../../operator/terminal.ts';
import { verifyClusterBackInService } from '../maintenance/verify-cluster.ts';
import { matchStepStarted, waitForJournalEvent } from '../../verification/journal.ts';
import { createVerdict, findMissingText, type Verdict } from '../../verification/verdict.ts';
import { createClusterFixture, logWithElapsedTime, runOnOwnNode, type ClusterFixture, type FaultProofOptions } from './fixture.ts';
import { gatherAndPrintEvidence } from './print-evidence.ts';

/** pve3 has no guests, so that its outage harms none. The HA guest makes the run use HA maintenance. */
const guests: Readonly<Record<number, GuestSpec>> = {
  101: { on: 'pve1', name: 'mail', memoryBytes: 512 * MiB, ha: { state: 'started' } },
  111: { on: 'pve2', name: 'db', memoryBytes: 512 * MiB },
  112: { on: 'pve2', name: 'web', memoryBytes: 512 * MiB },
};

export async function proveCancel(plan: FaultProofOptions): Promise<readonly Verdict[]> {
  const fixture = await createClusterFixture(plan, { guests });
  const { cluster, carrier } = fixture;
  const lost = cluster.node('pve3');
  // A node on hold receives no guests.
  await runAsOperatorOrThrow(cluster, 'proxroll hold pve3');
  // The outage must be in place before the run gets to the reboot, however fast the machine is.
  const finishUpgrade = await holdBackEndOfUpgrade(cluster.node('pve2'));
  const startedMs = Date.now();
  await startService(cluster);
  await waitForJournalEvent(carrier, 'the upgrade of pve2', 10 * 60_000, matchStepStarted('pve/pve2/upgrade'));
  const outageMs = Date.now();
  await cutNodePower(lost);
  await pollUntil('the peers to miss pve3', 120_000, () =>
    Promise.resolve(cluster.record.quorumOn('pve1')?.members.includes(lost.index) === false ? true : undefined),
  );
  logWithElapsedTime(fixture, 'pve3 is off and has left the cluster');
  await finishUpgrade();
  await waitForJournalEvent(
    carrier,
    'the wait before the reboot of pve2',
    5 * 60_000,
    (event) => event.type === 'warned' && /waiting.*pve3 is offline/.test(event.headline),
  );
  const waiting = await verifyNodeIsReadyForReboot(fixture);

  await runAsOperatorOrThrow(cluster, 'proxroll status; proxroll cancel --no-follow');
  restoreNodePower(lost);
  await cluster.whole(lost, 300_000);
  await cluster.ssh.booted(lost.name, lost.address);
  const outage = { host: lost.name, fromMs: outageMs, toMs: Date.now() };
  logWithElapsedTime(fixture, 'pve3 is back, so the cluster could do without pve2');
  const { phase } = await waitForServiceEnd(cluster);
  await runAsOperator(cluster, 'proxroll status');

  const evidence = await gatherAndPrintEvidence(fixture, startedMs);
  const bootCounts = [...evidence.boots].map(([host, ids]) => `${host} ${new Set(ids).size}`).join(', ');
  return [
    waiting,
    createVerdict('the run ended as cancelled', phase === 'abandoned' ? [] : [`it is ${phase}`]),
    createVerdict('only the node that lost power booted again', bootCounts === 'pve1 1, pve2 1, pve3 2' ? [] : [bootCounts]),
    createVerdict(
      'no other node was upgraded',
      [...new Set(evidence.changes.map(({ host }) => host))].filter((host) => host !== 'pve2'),
    ),
    ...(await verifyClusterBackInService(fixture, evidence, [outage])),
  ];
}

/** Without this, the proof would also pass if the run had made no temporary change that it has to undo. */
async function verifyNodeIsReadyForReboot(fixture: ClusterFixture): Promise<Verdict> {
  return createVerdict('the run waited for the reboot with pve2 empty and in HA maintenance', [
    ...fixture.world.guests.all.filter(({ node }) => node === 'pve2').map(({ title }) => `${title} is on pve2`),
    ...findMissingText(await runOnOwnNode(fixture, 'ha-manager status'), /^lrm pve2 \(maintenance mode/m),
  ]);
}

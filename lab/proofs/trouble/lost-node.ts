/**
 * In the `lost-node` proof, pve1 runs proxroll and loses power while pve2 is being upgraded. The operator moves proxroll to pve3 with the
 * steps of `docs/installation.md`. When pve1 boots again, its run is cancelled, and pve3 patches the cluster.
 */
import { MiB, type GuestSpec } from '../../../sim/world/spec.ts';
import { cutNodePower, holdBackEndOfUpgrade, restoreNodePower } from '../../cluster/faults.ts';
import { pollUntil } from '../../hosts/ssh.ts';
import { installPackage } from '../../operator/install.ts';
import { readProxrollStatus, startService } from '../../operator/resume.ts';
import { waitForServiceEnd } from '../../operator/service.ts';
import { captureAsOperator, runAsOperator, runAsOperatorOrThrow } from '../../operator/terminal.ts';
import { verifyTemporaryChangesReverted } from '../../verification/after-run.ts';
import { readPackageChanges } from '../../verification/evidence.ts';
import { gatherEvidence } from '../../verification/gather-evidence.ts';
import { matchStepStarted, waitForJournalEvent } from '../../verification/journal.ts';
import {
  createVerdict,
  findMissingText,
  findQuorumLosses,
  findWrongKernels,
  findWrongVersions,
  verifyGuestsRunOnOriginalNodes,
  type Verdict,
} from '../../verification/verdict.ts';
import { verifyNoTransientUnits } from './final-state.ts';
import { createClusterFixture, logWithElapsedTime, type ClusterFixture, type FaultProofOptions } from './fixture.ts';

/** The HA guest makes the run use HA maintenance. It loses power with pve1, and the HA manager starts it elsewhere. */
const guests: Readonly<Record<number, GuestSpec>> = {
  111: { on: 'pve2', name: 'db', memoryBytes: 512 * MiB },
  112: { on: 'pve2', name: 'web', memoryBytes: 512 * MiB },
  301: { on: 'pve1', name: 'mail', memoryBytes: 512 * MiB, ha: { state: 'started' } },
};

export async function proveLostNode(plan: FaultProofOptions): Promise<readonly Verdict[]> {
  const fixture = await createClusterFixture(plan, { guests });
  const { cluster } = fixture;
  // A node on hold receives no guests.
  await runAsOperatorOrThrow(cluster, 'proxroll hold pve1 && proxroll check');
  const oldKey = await captureAsOperator(cluster, 'proxroll key');
  await runAsOperatorOrThrow(cluster, "tar -C / -c etc/proxroll var/lib/proxroll/ssh | ssh root@pve3 'cat >/root/backup.tar'");
  await loseOwnNodeDuringUpgrade(fixture);

  await installPackage(cluster, plan.deb, 'pve3');
  await runAsOperatorOrThrow(cluster, 'tar -C / -x -f /root/backup.tar --exclude=etc/proxroll/hold', 'pve3');
  await runAsOperatorOrThrow(cluster, 'rm /etc/pve/priv/proxroll-holder.json', 'pve3');
  const newKey = await captureAsOperator(cluster, 'proxroll key', 'pve3');
  const verdictsWhileLost = [
    createVerdict('pve3 uses the restored key', oldKey.exitCode === 0 && newKey.stdout === oldKey.stdout ? [] : [newKey.stdout]),
    await undoTemporaryChanges(fixture),
    ...(await verifyNothingStartsWhileNodeIsLost(fixture)),
  ];

  const oldRun = await cancelRunOnReturnedNode(fixture);
  await runAsOperatorOrThrow(cluster, 'systemctl start proxroll.service', 'pve3');
  const { phase } = await waitForServiceEnd(cluster, 'pve3');
  await captureAsOperator(cluster, 'proxroll status; proxroll history', 'pve3');
  return [
    ...verdictsWhileLost,
    oldRun,
    createVerdict('the run on pve3 ended as finished', phase === 'finished' ? [] : [`it is ${phase}`]),
    ...(await verifyClusterIsPatched(fixture)),
  ];
}

async function loseOwnNodeDuringUpgrade(fixture: ClusterFixture): Promise<void> {
  const { cluster, carrier } = fixture;
  const finishUpgrade = await holdBackEndOfUpgrade(cluster.node('pve2'));
  await startService(cluster);
  await waitForJournalEvent(carrier, 'the upgrade of pve2', 10 * 60_000, matchStepStarted('pve/pve2/upgrade'));
  await pollUntil('dpkg to start on pve2', 5 * 60_000, async () =>
    (await readPackageChanges(cluster)).some(({ host }) => host === 'pve2') ? true : undefined,
  );
  await cutNodePower(carrier);
  await pollUntil('the peers to miss pve1', 120_000, () =>
    Promise.resolve(cluster.record.quorumOn('pve3')?.members.includes(carrier.index) === false ? true : undefined),
  );
  await finishUpgrade();
  logWithElapsedTime(fixture, 'pve1 is off and has left the cluster');
}

/** The verdict shows that there was something to undo. */
async function undoTemporaryChanges({ cluster, world }: ClusterFixture): Promise<Verdict> {
  const maintenance = /^lrm pve2 \(maintenance mode/m;
  const { stdout } = await captureAsOperator(cluster, 'ha-manager status', 'pve3');
  const notMoved = world.guests.all.filter(({ node }) => node === 'pve2').map(({ title }) => `${title} is on pve2`);
  await runAsOperatorOrThrow(cluster, 'ha-manager crm-command node-maintenance disable pve2', 'pve3');
  await runAsOperatorOrThrow(cluster, 'qm migrate 111 pve2 --online 1 && qm migrate 112 pve2 --online 1', 'pve3');
  await pollUntil('the HA maintenance of pve2 to end', 5 * 60_000, async () =>
    maintenance.test(await cluster.ssh.run(cluster.node('pve3').address, 'ha-manager status')) ? undefined : true,
  );
  return createVerdict('the lost run left pve2 empty and in HA maintenance', [...notMoved, ...findMissingText(stdout, maintenance)]);
}

async function verifyNothingStartsWhileNodeIsLost({ cluster }: ClusterFixture): Promise<readonly Verdict[]> {
  const check = await captureAsOperator(cluster, 'proxroll check', 'pve3');
  const run = await captureAsOperator(cluster, 'proxroll run --yes', 'pve3');
  return [
    ...Object.entries({ check, run }).map(([command, { exitCode, stdout }]) =>
      createVerdict(`proxroll ${command} on pve3 is blocked, and names the lost node`, [
        ...(exitCode === 3 ? [] : [`exit code ${exitCode}`]),
        ...findMissingText(stdout, /pve1 is offline/),
      ]),
    ),
    createVerdict('pve3 has not inherited the hold of pve1', check.stdout.match(/pve3 is on hold/g) ?? []),
  ];
}

async function cancelRunOnReturnedNode(fixture: ClusterFixture): Promise<Verdict> {
  const { cluster, carrier } = fixture;
  restoreNodePower(carrier);
  await cluster.whole(carrier, 300_000);
  await cluster.ssh.booted(carrier.name, carrier.address);
  logWithElapsedTime(fixture, 'pve1 is back, with its unfinished run');
  await runAsOperator(cluster, 'proxroll cancel; proxroll status');
  const { phase } = await readProxrollStatus(cluster);
  await runAsOperatorOrThrow(cluster, 'proxroll unhold pve1 && DEBIAN_FRONTEND=noninteractive apt-get -q -y purge proxroll');
  return createVerdict('the old run ended as cancelled', phase === 'abandoned' ? [] : [`it is ${phase}`]);
}

async function verifyClusterIsPatched({ cluster, world, beganMs }: ClusterFixture): Promise<readonly Verdict[]> {
  const evidence = await gatherEvidence(cluster, world, beganMs);
  const bootCounts = [...evidence.boots].map(([host, ids]) => `${host} ${new Set(ids).size}`).join(', ');
  return [
    createVerdict('every package of the new release is on every node', findWrongVersions(evidence)),
    createVerdict('every node runs the new kernel', findWrongKernels(evidence)),
    createVerdict('every node was rebooted once', bootCounts === 'pve1 3, pve2 2, pve3 2' ? [] : [bootCounts]),
    createVerdict(
      'no VM was interrupted, except by the power cut',
      evidence.guests.filter(({ inHa, interruptions }) => interruptions > (inHa ? 1 : 0)).map(({ title }) => title),
    ),
    createVerdict('quorum was never lost', findQuorumLosses(evidence)),
    ...verifyGuestsRunOnOriginalNodes(evidence),
    ...(await verifyTemporaryChangesReverted(cluster)),
    await verifyNoTransientUnits(cluster),
  ];
}

/**
 * In the `never-returns` proof, a peer stays off after its reboot. The run must pause, change nothing else, and continue when
 * the node is back and the operator has accepted its kernel.
 */
import { readPackageVersions } from '../../verification/evidence.ts';
import { stayOffAfterReboot, restoreNodePower, setRebootDelay } from '../../cluster/faults.ts';
import { getFirstNodeAddress, runAsOperator } from '../../operator/terminal.ts';
import { listProxmoxPackages } from '../../packages/proxmox-packages.ts';
import { waitForServiceEnd } from '../../operator/service.ts';
import { createVerdict } from '../../verification/verdict.ts';
import { resumeAndAcceptSuspectKernel, resumeUntilFinished, skipRepair, startService, readProxrollStatus } from '../../operator/resume.ts';
import { verifyFinalState } from './final-state.ts';
import { createClusterFixture, runOnOwnNode, logWithElapsedTime } from './fixture.ts';
import { gatherAndPrintEvidence } from './print-evidence.ts';
import type { Verdict } from '../../verification/verdict.ts';
import type { ClusterFixture, FaultProofOptions } from './fixture.ts';

const others = ['pve1', 'pve3'] as const;

export async function proveNeverReturns(plan: FaultProofOptions): Promise<readonly Verdict[]> {
  const fixture = await createClusterFixture(plan, { config: ['deadlines:', '  reboot: 1', '  rejoin: 2'] });
  const { cluster } = fixture;
  const lost = cluster.node('pve2');
  stayOffAfterReboot(lost);
  const startedMs = Date.now();
  await startService(cluster);
  const { phase } = await waitForServiceEnd(cluster);
  logWithElapsedTime(fixture, `pve2 went down for its reboot and stays dark; the run is ${phase}`);
  await runAsOperator(cluster, 'proxroll status');
  await runAsOperator(cluster, 'corosync-quorumtool -s');
  const { paused } = await readProxrollStatus(cluster);
  const verdictsWhileStopped = [
    createVerdict(
      'the run paused with reboot.deadline',
      paused?.code === 'reboot.deadline' ? [] : [`${phase}: ${paused?.code ?? 'no code'}`],
    ),
    createVerdict(
      'it names the node and what to do',
      paused !== undefined && /pve2/.test(paused.headline) && paused.advice !== '' ? [] : [paused?.headline ?? ''],
    ),
    createVerdict(
      'the others kept quorum',
      others.filter((name) => cluster.record.quorumOn(name)?.quorate !== true),
    ),
    createVerdict('no other node was touched', await listChangesOnOtherNodes(fixture)),
    createVerdict('every VM is running on a node other than the lost one', findStrandedGuests(fixture)),
    createVerdict('proxroll changes lists the temporary changes and how to revert them', await findUnlistedTemporaryChanges(fixture)),
  ];
  setRebootDelay(lost, 2_000);
  restoreNodePower(lost);
  await cluster.whole(lost, 120_000);
  logWithElapsedTime(fixture, 'pve2 is back, and a member');
  await resumeAndAcceptSuspectKernel(cluster);
  const ending = await resumeUntilFinished(fixture, skipRepair);
  const evidence = await gatherAndPrintEvidence(fixture, startedMs);
  return [...verdictsWhileStopped, ...(await verifyFinalState(fixture, evidence, ending))];
}

async function listChangesOnOtherNodes({ cluster }: ClusterFixture): Promise<readonly string[]> {
  const old = new Map(listProxmoxPackages('trixie', 'v1').map(({ name, version }) => [name, version]));
  const changed = await Promise.all(
    others.map(async (host) =>
      [...(await readPackageVersions(cluster, host))].flatMap(([name, now]) => (old.get(name) === now ? [] : [`${host}: ${name} ${now}`])),
    ),
  );
  const rebooted = cluster.record.entries.flatMap((entry) =>
    entry.type === 'went-down' && entry.host !== 'pve2' ? [`${entry.host} went down`] : [],
  );
  return [...changed.flat(), ...rebooted];
}

function findStrandedGuests({ world }: ClusterFixture): string[] {
  return world.guests.all.flatMap(({ title, node, status }) =>
    node === 'pve2' || status !== 'running' ? [`${title} ${status} on ${node}`] : [],
  );
}

/** Expects `proxroll changes` to list the HA maintenance of pve2 and both of its VMs. */
async function findUnlistedTemporaryChanges(fixture: ClusterFixture): Promise<string[]> {
  const { stdout } = await fixture.cluster.ssh.try(getFirstNodeAddress(fixture.cluster), 'proxroll changes');
  console.log(`\nproxroll changes\n${await runOnOwnNode(fixture, 'proxroll changes')}`);
  const wanted = ['pve2 is in HA maintenance', 'vm 111', 'vm 112', 'node-maintenance disable pve2'];
  return wanted.filter((text) => !stdout.includes(text)).map((text) => `it does not say: ${text}`);
}

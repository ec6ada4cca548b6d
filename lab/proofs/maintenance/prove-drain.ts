/**
 * The `drain` proof drains a node, powers it off and on, and puts it back into service. It does so first for another node and then for
 * the node that runs proxroll. It then removes the package, and later deletes its state folder, while a node is drained.
 * Updates are pending throughout, so a run that started by mistake would install them.
 */
import type { LabRequest } from '../../cli/request.ts';
import { cutNodePower } from '../../cluster/faults.ts';
import type { LabNode } from '../../cluster/lab-cluster.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import { readProxrollStatus } from '../../operator/resume.ts';
import { runAsOperatorOrThrow } from '../../operator/terminal.ts';
import { createClusterFixture, type ClusterFixture } from '../trouble/fixture.ts';
import type { NodeAbsence } from '../../verification/evidence.ts';
import { gatherEvidence } from '../../verification/gather-evidence.ts';
import {
  formatBootTable,
  formatGuestTable,
  formatQuorumLog,
  formatVerdicts,
  printHeading,
  printSection,
} from '../../verification/report.ts';
import { createVerdict, type Verdict } from '../../verification/verdict.ts';
import { powerOnOnceMissed, shutDownNode, verifyDrained, verifyLrmState, verifyNoOtherRunStarts } from './drained-node.ts';
import { verifyClusterBackInService } from './verify-cluster.ts';
import { verifyLostStateFolder, verifyRemovalWhileDrained } from './lost-state.ts';

export async function proveDrain(labRun: LabRun, { deb, seed }: LabRequest): Promise<readonly Verdict[]> {
  const fixture = await createClusterFixture({ labRun, deb, seed });
  const { cluster, world, beganMs } = fixture;
  const verdicts: Verdict[] = [];
  const drainedPeriods: NodeAbsence[] = [];
  for (const [name, powerOff] of [
    ['pve2', shutDownNode],
    ['pve1', (_fixture: ClusterFixture, node: LabNode) => cutNodePower(node)],
  ] as const) {
    const node = cluster.node(name);
    await runAsOperatorOrThrow(cluster, `proxroll drain ${name} --yes`);
    const fromMs = Date.now();
    verdicts.push(await verifyDrained(fixture, name, `${name} is drained`));
    await powerOff(fixture, node);
    await powerOnOnceMissed(fixture, node);
    verdicts.push(...(await verifyNoOtherRunStarts(fixture, name)));
    verdicts.push(await verifyDrained(fixture, name, `${name} is still drained after it was powered off and on`));
    verdicts.push(await verifyLrmState(fixture, name, 'inactive', `systemd has skipped the start of pve-ha-lrm on ${name}`));
    drainedPeriods.push({ host: name, fromMs, toMs: Date.now() });
    await runAsOperatorOrThrow(cluster, `proxroll undrain ${name}`);
    const { phase } = await readProxrollStatus(cluster);
    verdicts.push(createVerdict(`undrain ${name} finishes the run`, phase === 'finished' ? [] : [`it is ${phase}`]));
    verdicts.push(await verifyLrmState(fixture, name, 'active', `undrain has started pve-ha-lrm on ${name}`));
  }
  verdicts.push(...(await verifyRemovalWhileDrained(fixture, deb)));

  const evidence = await gatherEvidence(cluster, world, beganMs);
  const bootCounts = [...evidence.boots].map(([host, ids]) => `${host} ${new Set(ids).size}`).join(', ');
  verdicts.push(
    createVerdict('only the drained nodes booted again, once each', bootCounts === 'pve1 2, pve2 2, pve3 1' ? [] : [bootCounts]),
    createVerdict(
      'no package was installed',
      evidence.changes.map(({ host, name }) => `${name} on ${host}`),
    ),
    ...(await verifyClusterBackInService(fixture, evidence, drainedPeriods)),
    ...(await verifyLostStateFolder(fixture)),
  );
  printHeading('proof: manual maintenance');
  printSection('boots', formatBootTable(evidence));
  printSection("corosync's own quorum log", formatQuorumLog(evidence, beganMs));
  printSection('guests', formatGuestTable(evidence));
  printSection('obligations', formatVerdicts(verdicts));
  return verdicts;
}

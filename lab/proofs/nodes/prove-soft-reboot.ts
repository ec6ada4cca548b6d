/** In the `soft-reboot` proof, the only upgrade is a newer version of Debian's libc6. All programs must restart, and no kernel may boot. */
import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import { verifySecondRunIsIdle, verifyTemporaryChangesReverted } from '../../verification/after-run.ts';
import { LabCluster } from '../../cluster/lab-cluster.ts';
import { gatherEvidence } from '../../verification/gather-evidence.ts';
import { installProxroll } from '../../operator/install.ts';
import { runAsOperator } from '../../operator/terminal.ts';
import {
  formatBootTable,
  formatGuestTable,
  printHeading,
  formatQuorumLog,
  printSection,
  formatSeconds,
  formatVerdicts,
} from '../../verification/report.ts';
import { publishRebuiltPackages } from '../../packages/rebuild.ts';
import { runServiceToEnd } from '../../operator/service.ts';
import { verifyGuestsRunOnOriginalNodes, findOverlappingTurns, findQuorumLosses, createVerdict } from '../../verification/verdict.ts';
import { attachSimulatedCluster, buildDefaultGuests } from '../../cluster/simulated-cluster.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import type { NodeProofOptions } from './options.ts';
import type { Verdict } from '../../verification/verdict.ts';

export async function proveSoftReboot(labRun: LabRun, plan: NodeProofOptions): Promise<readonly Verdict[]> {
  const { suite, nodes } = plan;
  // Without a long firmware delay, a full reboot would be as fast as a soft reboot.
  const cluster = await LabCluster.make({ suite, nodes, firmwareMs: 30_000 }, labRun);
  await cluster.start();
  const world = await attachSimulatedCluster(cluster, buildDefaultGuests(nodes));
  const beganMs = Date.now();
  await installProxroll(cluster, plan);
  await appendFile(join(cluster.node('pve1').host.root, 'etc/proxroll/config.yaml'), 'reboot_by: auto\n');
  const version = await publishRebuiltPackages(cluster, (control) => control.startsWith('Package: libc6\n'));
  const each = async (script: string) =>
    Promise.all(cluster.nodes.map(async ({ name, address }) => `${name}: ${(await cluster.ssh.run(address, script)).trim()}`));
  await each('apt-get -q --error-on=any update');
  await runAsOperator(cluster, 'proxroll plan');

  const startedMs = Date.now();
  const { phase } = await runServiceToEnd(cluster);
  const tookMs = Date.now() - startedMs;
  const evidence = await gatherEvidence(cluster, world, beganMs);
  const wrong = async (script: string, right: string) => (await each(script)).filter((line) => !line.endsWith(`: ${right}`));
  const verdicts = [
    createVerdict('the run finished', phase === 'finished' ? [] : [`it is ${phase}`]),
    createVerdict('every node has the newer libc6', await wrong("dpkg-query -W -f='${Version}' libc6", version)),
    createVerdict('no process uses the old libc6', await wrong("grep -ls 'libc.so.6 (deleted)' /proc/[0-9]*/maps | wc -l", '0')),
    createVerdict(
      'every node did one soft reboot and no full reboot',
      [...evidence.boots].flatMap(([host, [first = '', ...later]]) =>
        later.length === 1 && later[0] === `${first}+1` ? [] : [`${host}: ${[first, ...later].join(' ')}`],
      ),
    ),
    ...verifyGuestsRunOnOriginalNodes(evidence),
    createVerdict('no two nodes were down at the same time', findOverlappingTurns({ ...evidence, changes: [] })),
    createVerdict('quorum was never lost', findQuorumLosses(evidence)),
    ...(await verifyTemporaryChangesReverted(cluster)),
    ...(phase === 'finished' ? await verifySecondRunIsIdle(cluster, world, evidence) : []),
  ];
  printHeading(`proof: soft reboots, ${suite}, ${nodes} nodes`);
  printSection('boots', formatBootTable(evidence));
  if (nodes > 1) printSection("corosync's own quorum log", formatQuorumLog(evidence, startedMs));
  printSection('guests', formatGuestTable(evidence));
  printSection(
    'journalctl -u proxroll',
    await cluster.ssh.run(cluster.node('pve1').address, 'journalctl -u proxroll --no-pager --output=short'),
  );
  printSection('figures', `  the run took ${formatSeconds(tookMs)}`);
  printSection('obligations', formatVerdicts(verdicts));
  return verdicts;
}

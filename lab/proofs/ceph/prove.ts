/** The `ceph` proof runs proxroll against a real Ceph cluster while a client writes to it. All its parts share that cluster. */
import { attachSimulatedCluster, buildDefaultGuests } from '../../cluster/simulated-cluster.ts';
import { installProxroll } from '../../operator/install.ts';
import { getFirstNodeAddress } from '../../operator/terminal.ts';
import { formatSeconds, formatVerdicts, printHeading, printSection } from '../../verification/report.ts';
import { startCephCluster, waitForHealthyCeph } from './ceph-cluster.ts';
import { verifyCancelAfterKill, verifyCancelWithStoppedOsds, verifyResumeAfterKill } from './interruptions.ts';
import { cephProofParts, type CephProofPart } from './parts.ts';
import { compareRebootStalls } from './stalls.ts';
import { verifyCephUpdate } from './update.ts';
import { CephWritingClient } from './writing-client.ts';
import type { LabRequest } from '../../cli/request.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import type { Verdict } from '../../verification/verdict.ts';
import type { CephFixture } from './fixture.ts';

const parts: Readonly<Record<CephProofPart, (fixture: CephFixture) => Promise<readonly Verdict[]>>> = {
  update: verifyCephUpdate,
  cancel: verifyCancelWithStoppedOsds,
  'kill-cancel': verifyCancelAfterKill,
  'kill-resume': verifyResumeAfterKill,
  stalls: compareRebootStalls,
};

export async function proveCeph(labRun: LabRun, { deb, only }: LabRequest): Promise<readonly Verdict[]> {
  const cluster = await startCephCluster(labRun);
  const world = await attachSimulatedCluster(cluster, buildDefaultGuests(cluster.nodes.length));
  const client = await CephWritingClient.start(cluster, labRun);
  await installProxroll(cluster, { deb });
  const verdicts: Verdict[] = [];
  for (const name of cephProofParts.filter((part) => only.length === 0 || only.includes(part))) {
    printHeading(`proof: Ceph, ${name}`);
    const startedMs = Date.now();
    try {
      const results = await parts[name]({ cluster, world, client });
      verdicts.push(...results.map((verdict) => ({ ...verdict, obligation: `${name}: ${verdict.obligation}` })));
      printSection(`${name} took ${formatSeconds(Date.now() - startedMs)}`, formatVerdicts(results.filter(({ held }) => !held)));
    } finally {
      const journal = `journalctl --unit=proxroll --no-pager --output=short --since=@${Math.floor(startedMs / 1_000)}`;
      printSection('journalctl -u proxroll', (await cluster.ssh.try(getFirstNodeAddress(cluster), journal)).stdout);
    }
    await waitForHealthyCeph(cluster);
  }
  verdicts.push(...(await client.stopAndVerify()));
  printSection('obligations', formatVerdicts(verdicts));
  return verdicts;
}

/**
 * The `drained-upgrade` proof replaces the previous release with this package while a node is drained and powered off. Updates are pending
 * throughout, so a run that started by mistake would install them.
 */
import type { LabRequest } from '../../cli/request.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import { installPackage } from '../../operator/install.ts';
import { readProxrollStatus } from '../../operator/resume.ts';
import { runAsOperatorOrThrow } from '../../operator/terminal.ts';
import { chooseNewerPackage } from '../../packages/proxroll-repository.ts';
import { buildPreviousReleasePackage } from '../../previous-release.ts';
import { createClusterFixture } from '../trouble/fixture.ts';
import { gatherEvidence } from '../../verification/gather-evidence.ts';
import { readLatestJournalEntries } from '../../verification/journal.ts';
import { formatGuestTable, formatVerdicts, printHeading, printSection } from '../../verification/report.ts';
import { createVerdict, type Verdict } from '../../verification/verdict.ts';
import { powerOnOnceMissed, shutDownNode, verifyDrained, verifyLrmState, verifyNoOtherRunStarts } from './drained-node.ts';
import { verifyClusterBackInService } from './verify-cluster.ts';

export async function proveDrainedUpgrade(labRun: LabRun, { deb, seed, previous }: LabRequest): Promise<readonly Verdict[]> {
  const previousDeb = previous ?? (await buildPreviousReleasePackage());
  const fixture = await createClusterFixture({ labRun, deb: previousDeb, seed });
  const { cluster, world, beganMs, carrier } = fixture;
  const node = cluster.node('pve2');
  await runAsOperatorOrThrow(cluster, 'proxroll drain pve2 --yes');
  const fromMs = Date.now();
  const verdicts = [await verifyDrained(fixture, 'pve2', 'the previous release has drained pve2')];
  const drain = await readProxrollStatus(cluster);
  await shutDownNode(fixture, node);

  const current = await chooseNewerPackage(cluster, deb, previousDeb);
  await installPackage(cluster, current.deb, carrier.name);
  await powerOnOnceMissed(fixture, node);
  verdicts.push(...(await verifyNoOtherRunStarts(fixture, 'pve2')));
  verdicts.push(await verifyDrained(fixture, 'pve2', 'pve2 is still drained after the upgrade and its boot'));
  const drainedPeriod = { host: 'pve2', fromMs, toMs: Date.now() };

  await runAsOperatorOrThrow(cluster, 'proxroll undrain pve2');
  const { run, phase } = await readProxrollStatus(cluster);
  const versions = (await readLatestJournalEntries(carrier)).flatMap(({ event }) => (event.type === 'run.resumed' ? [event.version] : []));
  const evidence = await gatherEvidence(cluster, world, beganMs);
  verdicts.push(
    createVerdict('this package finished the drain that the previous release began', [
      ...(run === drain.run && phase === 'finished' ? [] : [`run ${run ?? ''} is ${phase}`]),
      ...(versions.at(-1) === current.version ? [] : [`it was resumed by: ${versions.join(', ')}`]),
    ]),
    await verifyLrmState(fixture, 'pve2', 'active', 'pve-ha-lrm runs on pve2'),
    createVerdict(
      'no pending update was installed',
      evidence.changes.filter(({ name }) => name !== 'proxroll').map(({ host, name }) => `${name} on ${host}`),
    ),
    ...(await verifyClusterBackInService(fixture, evidence, [drainedPeriod])),
  );
  printHeading('proof: an upgrade from the previous release while a node is drained');
  printSection('guests', formatGuestTable(evidence));
  printSection('obligations', formatVerdicts(verdicts));
  return verdicts;
}

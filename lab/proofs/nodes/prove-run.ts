/**
 * The `run` proof installs proxroll on the first node, with apt or from git, starts it with systemctl, and follows the run to
 * its end, across the reboot of that node. The verdicts are based on the hosts' own logs.
 */
import { writeFile } from 'node:fs/promises';
import { verifySecondRunIsIdle, verifyTemporaryChangesReverted, verifyRootLoginRefused } from '../../verification/after-run.ts';
import { LabCluster } from '../../cluster/lab-cluster.ts';
import { sumCoveredMs, listCompletedMigrations } from '../../verification/evidence.ts';
import { gatherEvidence, readPackageVersionsByNode } from '../../verification/gather-evidence.ts';
import {
  formatBootTable,
  formatGuestTable,
  printHeading,
  formatNodeTimeline,
  formatQuorumLog,
  formatSeconds,
  printSection,
  formatVerdicts,
  formatVersionChanges,
} from '../../verification/report.ts';
import { installProxroll, publishUpgrade } from '../../operator/install.ts';
import {
  installFromRepository,
  buildNewerProxrollPackage,
  publishProxrollPackage,
  verifyProxrollUpgradedItself,
} from '../../packages/proxroll-repository.ts';
import { getFirstNodeAddress, runAsOperator, runAsOperatorOrThrow } from '../../operator/terminal.ts';
import { gitInstallPackages } from '../../packages/git-source.ts';
import { installFromGit, verifyGitInstallation } from './git-installation.ts';
import { verifyRehearsedOrder, verifyRehearsals } from './prove-rehearsal.ts';
import { runServiceToEnd } from '../../operator/service.ts';
import { verifyRunEvidence, createVerdict } from '../../verification/verdict.ts';
import {
  readAptIntervals,
  countProgramCalls,
  listGuestCommandIntervals,
  listHaMaintenanceWaits,
} from '../../verification/work-intervals.ts';
import { attachSimulatedCluster, buildDefaultGuests } from '../../cluster/simulated-cluster.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import type { Verdict } from '../../verification/verdict.ts';
import type { NodeProofOptions } from './options.ts';

export interface RunMeasurements {
  readonly title: string;
  /** The time from `systemctl start` to the end of the run. */
  readonly tookMs: number;
  /** The part of `tookMs` in which proxroll could only wait for other programs. */
  readonly workMs: number;
  readonly memoryMib: number;
  readonly pveshPerPlan: number;
  readonly pveshPerRun: number;
}

/**
 * Runs the proof and prints its evidence.
 *
 * @throws Error if the run could not be performed at all.
 */
export async function proveRun(labRun: LabRun, plan: NodeProofOptions): Promise<readonly Verdict[]> {
  const isFromGit = plan.installsFromGit === true;
  const title = `${plan.suite}, ${plan.nodes === 1 ? 'a lone node' : `${plan.nodes} nodes`}${plan.sshUser === undefined ? '' : `, ssh as ${plan.sshUser}`}${isFromGit ? ', installed from git' : ''}`;
  printHeading(title);
  const extraPackages = isFromGit ? gitInstallPackages : [];
  const cluster = await LabCluster.make({ suite: plan.suite, nodes: plan.nodes, firmwareMs: 2_000, extraPackages }, labRun);
  await cluster.start();
  const world = await attachSimulatedCluster(cluster, buildDefaultGuests(plan.nodes));
  const beganMs = Date.now();
  const before = await readPackageVersionsByNode(cluster);
  const installVerdicts: Verdict[] = [];
  const installWithNpm = async () => void installVerdicts.push(...(await installFromGit(cluster, plan.deb)));
  await installProxroll(cluster, plan, isFromGit ? installWithNpm : installFromRepository);
  if (plan.sshUser === undefined) await runAsOperatorOrThrow(cluster, 'systemctl enable proxroll');
  const later = isFromGit ? undefined : await buildNewerProxrollPackage(cluster, plan.deb);
  if (later !== undefined) await publishProxrollPackage(cluster, later.deb);
  await publishUpgrade(cluster);
  await runAsOperator(cluster, 'proxroll check');
  const planMs = Date.now();
  await runAsOperator(cluster, 'proxroll plan');
  const pvesh = countProgramCalls(cluster, 'pvesh', planMs);
  // The rehearsals take as long as the run and do not depend on the ssh user or the installation, so some variants skip them.
  const rehearsal = plan.nodes === 1 || plan.sshUser !== undefined || isFromGit ? undefined : await verifyRehearsals(cluster, world);

  const startedMs = Date.now();
  const ended = await runServiceToEnd(cluster);
  const tookMs = Date.now() - startedMs;
  const pveshPerRun = countProgramCalls(cluster, 'pvesh', startedMs);
  const evidence = await gatherEvidence(cluster, world, beganMs);
  const verdicts = [
    ...installVerdicts,
    createVerdict('the run finished', ended.phase === 'finished' ? [] : [`it is ${ended.phase}`]),
    ...verifyRunEvidence(evidence),
    ...(rehearsal === undefined ? [] : [...rehearsal.verdicts, verifyRehearsedOrder(rehearsal.order, evidence)]),
    ...(later === undefined ? [] : await verifyProxrollUpgradedItself(cluster, later, plan.sshUser === undefined)),
    ...(await verifyTemporaryChangesReverted(cluster)),
    ...(plan.sshUser === undefined ? [] : [await verifyRootLoginRefused(cluster)]),
  ];
  const guestMoves = listCompletedMigrations(world).filter(({ toMs }) => toMs <= startedMs + tookMs);
  const workMs = sumCoveredMs(
    [
      ...evidence.away,
      ...listGuestCommandIntervals(cluster),
      ...(await readAptIntervals(cluster)),
      ...listHaMaintenanceWaits(cluster, world),
    ].filter(({ fromMs, toMs }) => fromMs >= startedMs && toMs <= startedMs + tookMs),
  );
  if (ended.phase === 'finished') verdicts.push(...(await verifySecondRunIsIdle(cluster, world, evidence)));

  await runAsOperator(cluster, 'proxroll check');
  await runAsOperator(cluster, 'proxroll plan');
  if (isFromGit) verdicts.push(...(await verifyGitInstallation(cluster, plan.deb)));
  printHeading(`proof: ${title}`);
  printSection('package versions', formatVersionChanges(before, evidence.after));
  printSection('boots', formatBootTable(evidence));
  printSection('order and times, from systemctl start', formatNodeTimeline(evidence, guestMoves, startedMs));
  if (plan.nodes > 1) printSection("corosync's own quorum log", formatQuorumLog(evidence, startedMs));
  printSection('guests', formatGuestTable(evidence));
  printSection(
    'journalctl -u proxroll',
    await cluster.ssh.run(getFirstNodeAddress(cluster), 'journalctl -u proxroll -u proxroll-resume --no-pager --output=short'),
  );
  const figures: RunMeasurements = { title, tookMs, workMs, memoryMib: Math.round(ended.memoryMib), pveshPerPlan: pvesh, pveshPerRun };
  printSection('figures', formatMeasurements(figures));
  if (plan.figures !== undefined) await writeFile(plan.figures, `${JSON.stringify(figures)}\n`);
  printSection('obligations', formatVerdicts(verdicts));
  return verdicts;
}

function formatMeasurements({ tookMs, workMs, memoryMib, pveshPerPlan, pveshPerRun }: RunMeasurements): string {
  return [
    `  the run took ${formatSeconds(tookMs)}; apt, guest commands, reboots and the HA manager were at work for ${formatSeconds(workMs)} of it: ${(tookMs / workMs).toFixed(2)} times`,
    `  memory of the service at its peak: ${memoryMib} MiB`,
    `  pvesh processes: ${pveshPerPlan} for one plan, ${pveshPerRun} for the whole run`,
  ].join('\n');
}

/**
 * The `package-upgrade` proof replaces the previous release with this package while it has a paused run, an approval for the timer, a
 * rejected version, a scheduled start and the web page in use.
 *
 * An approval covers one plan, so it has to be for the work that the paused run leaves. The operator patches pve3 by hand and approves pve1
 * for the timer. pve2 is excluded, which keeps the proof short.
 */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { findUnexpectedRun, observeRun } from '../bad-updates/observe-run.ts';
import type { LabRequest } from '../../cli/request.ts';
import { LabCluster } from '../../cluster/lab-cluster.ts';
import { attachSimulatedCluster, buildDefaultGuests } from '../../cluster/simulated-cluster.ts';
import { pollUntil } from '../../hosts/ssh.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import { installPackage, installProxroll, publishUpgrade } from '../../operator/install.ts';
import { readProxrollStatus } from '../../operator/resume.ts';
import { waitForServiceEnd } from '../../operator/service.ts';
import { captureAsOperator, getFirstNodeAddress, runAsOperator, runAsOperatorOrThrow } from '../../operator/terminal.ts';
import { startServiceFromActiveTimer } from '../../operator/timer.ts';
import { listProxmoxPackages } from '../../packages/proxmox-packages.ts';
import { chooseNewerPackage, type NewerPackage } from '../../packages/proxroll-repository.ts';
import { installFakePvedaemon } from '../page/fake-pvedaemon.ts';
import { createPageVisitor } from '../page/visitor.ts';
import { buildPreviousReleasePackage } from '../../previous-release.ts';
import { verifyFinalState } from '../trouble/final-state.ts';
import { gatherEvidence } from '../../verification/gather-evidence.ts';
import { matchStepStarted, readLatestJournalEntries, waitForJournalEvent } from '../../verification/journal.ts';
import { formatVerdicts, printHeading, printSection } from '../../verification/report.ts';
import { createVerdict, findMissingText, type Verdict } from '../../verification/verdict.ts';

const rejectedUpdate = { name: 'lab-library', version: '2' };
const rejectionReason = 'drops packets';
const laterUpdate = { name: 'lab-tool', version: '2' };

export async function provePackageUpgrade(labRun: LabRun, { deb, suite, previous }: LabRequest): Promise<readonly Verdict[]> {
  printHeading(`an upgrade from the previous release while it is in use, ${suite}`);
  const previousDeb = previous ?? (await buildPreviousReleasePackage());
  const extraPackages = [rejectedUpdate, laterUpdate].map(({ name }) => ({ name, version: '1' }));
  const proxmoxPackages = [...listProxmoxPackages(suite, 'v1'), ...extraPackages];
  const cluster = await LabCluster.make({ suite, nodes: 3, firmwareMs: 2_000, proxmoxPackages }, labRun);
  await cluster.start();
  const world = await attachSimulatedCluster(cluster, buildDefaultGuests(3));
  const beganMs = Date.now();
  await installProxroll(cluster, { deb: previousDeb });
  await cluster.repository.add([rejectedUpdate]);
  await publishUpgrade(cluster);
  // The schedule is half a day away, so that the timer fires only when the proof makes it.
  const nextStart = new Date(beganMs + 12 * 3_600_000).toISOString().slice(0, 16).replace('T', ' ');
  const verdicts = [...(await usePreviousRelease(cluster, nextStart.slice(-5)))];

  const current = await chooseNewerPackage(cluster, deb, previousDeb);
  verdicts.push(...(await verifyUpgradeKeepsState(cluster, current)), await verifyTimerScheduled(cluster, nextStart, 'the upgrade'));
  // The page is verified before the timer's run, because the reboot of pve1 would repeat the set-up of the page's socket.
  verdicts.push(
    ...(await verifyPausedRunFinishes(cluster, current)),
    await verifyPageShowsInventory(cluster),
    await verifyConfigConverted(cluster),
  );
  verdicts.push(await verifyTimerUsesApproval(cluster, current), await verifyTimerScheduled(cluster, nextStart, 'its run and the reboot'));
  const { phase } = await readProxrollStatus(cluster);
  const fixture = { cluster, world, beganMs, carrier: cluster.node('pve1') };
  const evidence = await gatherEvidence(cluster, world, beganMs);
  verdicts.push(
    ...(await verifyFinalState(fixture, evidence, { phase, pauses: [], resumes: 1 }, { patched: ['pve1', 'pve3'] })),
    createVerdict('the node that the configuration excludes was not patched', [
      ...new Set(evidence.changes.filter(({ host }) => host === 'pve2').map(({ name }) => name)),
    ]),
    createVerdict(
      'after the reboot of its node, the page shows the result',
      findMissingText(await openPage(cluster, '/'), /Last run: 1 node patched/),
    ),
    ...(await verifyRejectionHolds(cluster)),
  );
  const log = await cluster.ssh.run(getFirstNodeAddress(cluster), 'journalctl -u "proxroll*" --no-pager --output=short');
  printSection('journalctl -u "proxroll*"', log);
  printSection('obligations', formatVerdicts(verdicts));
  return verdicts;
}

/** Turns on the timer and the page, rejects a version, pauses a run while pve3 is drained, and approves the plan for pve1. */
async function usePreviousRelease(cluster: LabCluster, dailyTime: string): Promise<readonly Verdict[]> {
  const ownNode = cluster.node('pve1');
  const config = `schedule: daily ${dailyTime}\ntime_zone: UTC\ntimer: approved-plans\nexcluded_nodes: [pve2] # in repair\n`;
  await writeFile(join(ownNode.host.root, 'etc/proxroll/site.yaml'), config, { mode: 0o640 });
  await runAsOperatorOrThrow(cluster, 'ln -sf site.yaml /etc/proxroll/config.yaml');
  await installFakePvedaemon(cluster, ownNode.host.root);
  await runAsOperatorOrThrow(cluster, 'systemctl enable --now proxroll.timer && proxroll web on');
  await runAsOperatorOrThrow(cluster, `proxroll reject ${rejectedUpdate.name} ${rejectedUpdate.version} --reason '${rejectionReason}'`);
  // While pve3 is on hold, the plan is the one that will remain once pve3 has been patched.
  await runAsOperatorOrThrow(cluster, 'proxroll hold pve3');
  const { digest } = z.object({ digest: z.string() }).parse(JSON.parse(await cluster.ssh.run(ownNode.address, 'proxroll plan --json')));
  await runAsOperatorOrThrow(cluster, 'proxroll unhold pve3');
  // This command returns when the run has paused.
  const following = runAsOperator(cluster, 'proxroll run --node pve3 --yes');
  await waitForJournalEvent(ownNode, 'the drain of pve3', 5 * 60_000, matchStepStarted('pve/pve3/drain'));
  await runAsOperatorOrThrow(cluster, 'proxroll pause');
  await following;
  await waitForServiceEnd(cluster);
  // The previous release deletes an approval when a confirmed run starts, so the approval is given afterwards.
  await runAsOperatorOrThrow(cluster, `proxroll approve ${digest}`);
  const { phase, paused, temporaryChanges } = await readProxrollStatus(cluster);
  return [
    createVerdict('the previous release paused with temporary changes in place', [
      ...(paused?.code === 'asked' ? [] : [`it is ${phase} ${paused?.code ?? ''}`]),
      ...(temporaryChanges.length > 0 ? [] : ['there are none']),
    ]),
    createVerdict('the page of the previous release offers to resume', findMissingText(await openPage(cluster, '/'), /id="do-resume"/)),
  ];
}

async function verifyUpgradeKeepsState(cluster: LabCluster, { deb }: NewerPackage): Promise<readonly Verdict[]> {
  const { name, address, host } = cluster.node('pve1');
  const readState = async () => {
    const { phase, run: runId, temporaryChanges } = await readProxrollStatus(cluster);
    const approval = await readFile(join(host.root, 'var/lib/proxroll/approved.json'), 'utf8');
    return JSON.stringify({ phase, runId, temporaryChanges: temporaryChanges.map(({ kind }) => kind), approval });
  };
  const readPagePid = async () => (await cluster.ssh.run(address, 'systemctl show --property=MainPID --value proxroll-page')).trim();
  const [before, oldPagePid] = [await readState(), await readPagePid()];
  await installPackage(cluster, deb, name);
  await runAsOperator(cluster, 'proxroll --version; proxroll status');
  const after = await readState();
  const units = ['proxroll.timer', 'proxroll-page.socket', 'proxroll-schedule.path', 'proxroll-updates.timer'];
  const { stdout: states } = await captureAsOperator(cluster, `systemctl is-active ${units.join(' ')}`);
  const refused = await openPage(cluster, '/', 'nobody@pam');
  const pagePid = await readPagePid();
  return [
    createVerdict('the upgrade keeps the paused run and the approval', after === before ? [] : [`${before} became ${after}`]),
    createVerdict(
      'the timer and the page stay on, and the units that are new to them are active without a reboot',
      units.filter((_unit, position) => states.split('\n')[position] !== 'active'),
    ),
    createVerdict(
      'a new process serves the page',
      oldPagePid !== '0' && pagePid !== '0' && pagePid !== oldPagePid ? [] : [`pid ${oldPagePid}, then ${pagePid}`],
    ),
    createVerdict('an account that Proxmox VE rejects sees nothing', refused.match(/pve[23]|id="do-/g) ?? []),
  ];
}

async function verifyConfigConverted(cluster: LabCluster): Promise<Verdict> {
  const { stdout } = await captureAsOperator(
    cluster,
    'cd /etc/proxroll; readlink config.yaml; stat -c %a site.yaml; cat config.yaml /var/lib/proxroll/before-upgrade/config.yaml',
  );
  return createVerdict(
    'the run has converted the configuration, and kept its link, mode, comment and original',
    findMissingText(stdout, /^site\.yaml\n640\nschedules: [^]*\nnodes: \{ pve2: \{ patch: false \} \} # in repair\n[^]*\nexcluded_nodes: /),
  );
}

/** @param nextStart The expected time in UTC, such as `2026-01-31 16:30`. */
async function verifyTimerScheduled(cluster: LabCluster, nextStart: string, occasion: string): Promise<Verdict> {
  const { stdout } = await captureAsOperator(
    cluster,
    'TZ=UTC systemctl show proxroll.timer -p UnitFileState -p ActiveState -p NextElapseUSecRealtime; TZ=UTC proxroll status --verbose 2>/dev/null || TZ=UTC proxroll status',
  );
  const expected = [
    /^UnitFileState=enabled$/m,
    /^ActiveState=active$/m,
    new RegExp(`^NextElapseUSecRealtime=\\w+ ${nextStart}:00 UTC$`, 'm'),
    new RegExp(`Next scheduled run: \\w+ ${nextStart}`),
  ];
  return createVerdict(
    `after ${occasion}, the timer has the schedule that it got from the previous release`,
    expected.flatMap((pattern) => findMissingText(stdout, pattern)),
  );
}

async function verifyPausedRunFinishes(cluster: LabCluster, { version }: NewerPackage): Promise<readonly Verdict[]> {
  const ownNode = cluster.node('pve1');
  const { run: runId = '' } = await readProxrollStatus(cluster);
  await createPageVisitor(ownNode.address, 'anna@pam').press('/', 'resume');
  await waitForJournalEvent(ownNode, 'the resumed run', 60_000, ({ type }) => type === 'run.resumed');
  await waitForServiceEnd(cluster);
  const { run: latest, phase } = await readProxrollStatus(cluster);
  const resumes = (await readLatestJournalEntries(ownNode)).flatMap(({ event }) =>
    event.type === 'run.resumed' ? [`${event.version} by ${event.by ?? 'nobody'}`] : [],
  );
  return [
    createVerdict('the paused run was resumed on the page, and this package finished it', [
      ...(latest === runId && phase === 'finished' ? [] : [`run ${latest ?? ''} is ${phase}`]),
      ...(resumes[0]?.startsWith(`${version} by anna@pam`) === true ? [] : [`resumed: ${resumes.join(', ')}`]),
    ]),
    createVerdict('the page shows that run', [
      ...findMissingText(await openPage(cluster, '/'), new RegExp(`Last run: 1 node patched[^]*href="/runs/${runId}"`)),
      ...findMissingText(await openPage(cluster, `/runs/${runId}`), /pve3/),
    ]),
  ];
}

async function verifyPageShowsInventory(cluster: LabCluster): Promise<Verdict> {
  await runAsOperatorOrThrow(cluster, 'systemctl start proxroll-updates.service && ls -la /var/lib/proxroll/inventory && proxroll updates');
  const overview = await openPage(cluster, '/');
  return createVerdict('the page shows the inventory, without being turned on again', [
    ...cluster.nodes.flatMap(({ name }) => findMissingText(overview, new RegExp(`href="/machines/node/${name}"`))),
    ...findMissingText(await openPage(cluster, '/machines/node/pve1'), /pve-manager/),
  ]);
}

async function verifyTimerUsesApproval(cluster: LabCluster, { version }: NewerPackage): Promise<Verdict> {
  await startServiceFromActiveTimer(cluster);
  await waitForServiceEnd(cluster);
  const events = (await readLatestJournalEntries(cluster.node('pve1'))).map(({ event }) => event);
  const [began, ended] = [events[0], events.at(-1)];
  const isTimerRun = began?.type === 'run.began' && began.trigger === 'timer' && began.version === version && began.approved !== undefined;
  return createVerdict('the timer ran the plan that the previous release had approved', [
    ...(isTimerRun ? [] : ['the timer started no approved run']),
    ...(ended?.type === 'run.finished' && ended.patched.join() === 'pve1' ? [] : [`the journal ends with ${JSON.stringify(ended)}`]),
  ]);
}

/** The two earlier runs only follow plans of the previous release, so a third one makes its own plan. */
async function verifyRejectionHolds(cluster: LabCluster): Promise<readonly Verdict[]> {
  const { name, version } = rejectedUpdate;
  await cluster.repository.add([laterUpdate]);
  const run = await observeRun(cluster, () => runAsOperator(cluster, 'proxroll run --node pve3 --yes'));
  const { stdout: listed } = await captureAsOperator(cluster, 'proxroll reject');
  const policies = await Promise.all(cluster.nodes.map(({ address }) => cluster.ssh.run(address, `apt-cache policy ${name}`)));
  return [
    createVerdict(
      'the version that the previous release rejected is still listed, with its reason',
      findMissingText(listed, new RegExp(`^${name} +${version} +all .*\\n.*: ${rejectionReason}$`, 'm')),
    ),
    createVerdict(
      'a run that this package plans installs a later update, and nothing else',
      findUnexpectedRun(run, { pve3: { installs: [`${laterUpdate.name} ${laterUpdate.version}`] } }),
    ),
    createVerdict(
      'no run has installed the rejected version, although apt offers it on every node',
      policies.flatMap((policy) => findMissingText(policy, new RegExp(`Installed: 1\\s+Candidate: ${version}$`, 'm'))),
    ),
  ];
}

function openPage(cluster: LabCluster, path: string, account = 'anna@pam'): Promise<string> {
  return pollUntil(`the page ${path}`, 60_000, () => createPageVisitor(getFirstNodeAddress(cluster), account).open(path));
}

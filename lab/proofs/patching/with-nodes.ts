/** The proofs `patched-guests` and `handover`: one run that patches three nodes and the real Debian systems in their guests. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { MiB, type GuestSpec } from '../../../sim/world/spec.ts';
import type { World } from '../../../sim/world/world.ts';
import { verifySecondRunIsIdle, verifyTemporaryChangesReverted } from '../../verification/after-run.ts';
import { LabCluster } from '../../cluster/lab-cluster.ts';
import { gatherEvidence } from '../../verification/gather-evidence.ts';
import { installProxroll, installPackage, publishUpgrade } from '../../operator/install.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import { getFirstNodeAddress, runAsOperator, runAsOperatorOrThrow } from '../../operator/terminal.ts';
import { buildNewerProxrollPackage } from '../../packages/proxroll-repository.ts';
import { buildPreviousReleasePackage } from '../../previous-release.ts';
import { formatGuestTable, printHeading, printSection, formatVerdicts } from '../../verification/report.ts';
import type { LabRequest } from '../../cli/request.ts';
import { runServiceToEnd, waitForServiceEnd } from '../../operator/service.ts';
import type { Suite } from '../../suite.ts';
import { startService, readProxrollStatus } from '../../operator/resume.ts';
import { matchStepStarted, readLatestJournalEntries, readRunJournals, waitForJournalEvent } from '../../verification/journal.ts';
import { verifyJournalsIntact, verifyNoTemporaryChanges } from '../trouble/final-state.ts';
import { verifyRunEvidence, createVerdict, type Verdict } from '../../verification/verdict.ts';
import { attachSimulatedCluster } from '../../cluster/simulated-cluster.ts';
import type { ExpectedGuestState } from './cases.ts';
import { listGuestPackages, shopPort, shopStaysDownFile } from './packages.ts';
import { bootGuestSystems, type BootedGuestSystem } from './systems.ts';
import { verifyGuest } from './verify-guest.ts';

const vm = { memoryBytes: 512 * MiB, config: { agent: '1' } };

interface LabGuest {
  readonly spec: GuestSpec;
  readonly expected: ExpectedGuestState;
  /** The upgrade leaves the guest's service down, so it must be rolled back. */
  readonly isBroken?: true;
}

type LabGuests = Readonly<Record<number, LabGuest>>;

const healthyGuests: LabGuests = {
  // A container restarts when it leaves its node and when it returns.
  110: { spec: { on: 'pve2', name: 'dns1', kind: 'lxc', memoryBytes: 512 * MiB }, expected: { release: 'v2', boots: 3 } },
  // It migrates live, and restarts once for its new kernel.
  120: { spec: { ...vm, on: 'pve3', name: 'web' }, expected: { release: 'v2', boots: 2 } },
  // It is shut down for the reboot of the node that runs proxroll, which is also the restart for its new kernel.
  130: { spec: { ...vm, on: 'pve1', name: 'mail' }, expected: { release: 'v2', boots: 2 } },
  // This guest is not in proxroll's configuration.
  140: { spec: { ...vm, on: 'pve2', name: 'wiki', ha: { state: 'started' } }, expected: { release: 'v1', boots: 1 } },
};

/** It restarts twice for its node, and once for its rollback. */
const brokenGuest: LabGuest = {
  spec: { on: 'pve3', name: 'till', kind: 'lxc', memoryBytes: 512 * MiB },
  expected: { release: 'v1', boots: 4 },
  isBroken: true,
};

/** A guest that may be rolled back automatically gets a restart of its own. With `keep`, it shares the restart of its node. */
const healthyGuestsConfig = `keep_snapshot_days: 0
guests:
  policy: { 130: shutdown }
  patch:
    110: { name: dns1, snapshot: false, checks: ['http://:${shopPort}/'] }
    120: { name: web, snapshot: true, checks: ['http://:${shopPort}/'] }
    130: { name: mail, snapshot: keep, checks: ['http://:${shopPort}/'] }
`;

interface Setup {
  readonly cluster: LabCluster;
  readonly world: World;
  readonly guests: LabGuests;
  readonly systems: ReadonlyMap<number, BootedGuestSystem>;
  readonly beganMs: number;
}

export async function provePatchedGuests(labRun: LabRun, { deb, suite }: LabRequest): Promise<readonly Verdict[]> {
  printHeading(`nodes and guests in one run, ${suite}`);
  // A service that is down without a crash is awaited for the whole deadline.
  const config = `${healthyGuestsConfig}    till: { snapshot: true }\ndeadlines: { rejoin: 6 }\n`;
  const setup = await setUp(labRun, suite, deb, { ...healthyGuests, 150: brokenGuest }, config);
  const { phase } = await runServiceToEnd(setup.cluster);
  const { stdout } = await setup.cluster.ssh.try(getFirstNodeAddress(setup.cluster), 'proxroll report --verbose');
  const isReported = /till.*shop\.service is not running.*the guest was rolled back to its snapshot/.test(stdout.replaceAll(/\s+/g, ' '));
  return verifyRun(setup, phase, [createVerdict('the guest that is selected by its name was rolled back', isReported ? [] : [stdout])]);
}

/** The previous release pauses while a node is drained and a guest is upgraded but not yet restarted. */
export async function proveHandover(labRun: LabRun, { deb, suite, previous }: LabRequest): Promise<readonly Verdict[]> {
  printHeading(`a run that the previous release paused, ${suite}`);
  const setup = await setUp(labRun, suite, previous ?? (await buildPreviousReleasePackage()), healthyGuests, healthyGuestsConfig);
  const { cluster } = setup;
  const ownNode = cluster.node('pve1');
  await startService(cluster);
  await waitForJournalEvent(ownNode, 'the upgrade of pve2', 15 * 60_000, matchStepStarted('pve/pve2/upgrade'));
  await runAsOperatorOrThrow(cluster, 'proxroll pause');
  await waitForServiceEnd(cluster);
  const paused = await readProxrollStatus(cluster);
  const done = (await readLatestJournalEntries(ownNode)).flatMap(({ event }) => (event.type === 'step.done' ? [event.step] : []));
  const mailSteps = done.filter((step) => step.startsWith('guests/vm 130 (mail)/'));
  const mailBoots = setup.systems.get(130)?.boots ?? 0;

  // Until the version is raised for a release, only a suffix tells the two packages apart in the journal.
  const current = await buildNewerProxrollPackage(cluster, deb);
  await installPackage(cluster, current.deb, ownNode.name);
  await runAsOperator(cluster, 'proxroll --version; proxroll status');
  await runAsOperator(cluster, 'proxroll resume');
  const { phase } = await waitForServiceEnd(cluster);
  const runs = (await readRunJournals(ownNode)).map(({ run }) => run);
  const resumedBy = (await readLatestJournalEntries(ownNode)).flatMap(({ event }) => (event.type === 'run.resumed' ? [event.version] : []));
  return verifyRun(setup, phase, [
    createVerdict('the previous release paused with temporary changes in place', [
      ...(paused.paused?.code === 'asked' ? [] : [`it is ${paused.phase} ${paused.paused?.code ?? ''}`]),
      ...(paused.temporaryChanges.length > 0 ? [] : ['there are none']),
    ]),
    createVerdict(
      'the previous release paused between the upgrade and the restart of a guest',
      mailSteps.some((step) => step.endsWith('/upgrade')) && mailBoots === 1 ? [] : [`${mailBoots} boots; done: ${mailSteps.join(', ')}`],
    ),
    createVerdict('this package continued the same run', [
      ...(runs.length === 1 && runs[0] === paused.run ? [] : [`runs: ${runs.join(', ')}`]),
      ...(resumedBy.length > 0 && resumedBy.every((version) => version === current.version) ? [] : [`resumed by: ${resumedBy.join(', ')}`]),
    ]),
  ]);
}

async function setUp(labRun: LabRun, suite: Suite, deb: string, guests: LabGuests, config: string): Promise<Setup> {
  const cluster = await LabCluster.make({ suite, nodes: 3, firmwareMs: 2_000 }, labRun);
  await cluster.start();
  const world = await attachSimulatedCluster(cluster, Object.fromEntries(Object.entries(guests).map(([vmid, { spec }]) => [vmid, spec])));
  const systems = await bootGuestSystems(cluster, world, labRun);
  const beganMs = Date.now();
  await installProxroll(cluster, { deb });
  await writeFile(join(cluster.node('pve1').host.root, 'etc/proxroll/config.yaml'), config);
  await publishUpgrade(cluster);
  await cluster.repository.add(listGuestPackages('v2'));
  for (const [vmid, { address }] of systems) {
    await cluster.ssh.run(address, 'apt-get -q update');
    if (guests[vmid]?.isBroken === true) await cluster.ssh.run(address, `touch ${shopStaysDownFile}`);
  }
  await runAsOperator(cluster, 'proxroll plan');
  return { cluster, world, guests, systems, beganMs };
}

async function verifyRun(
  { cluster, world, guests, systems, beganMs }: Setup,
  phase: string,
  more: readonly Verdict[],
): Promise<readonly Verdict[]> {
  const exitCode = await runAsOperator(cluster, 'proxroll status');
  // A rollback rejects the guest's new versions, so they stay pending.
  const hasRollback = Object.values(guests).some(({ isBroken }) => isBroken);
  const idleReason = hasRollback ? 'all pending updates are skipped' : 'nothing to do';
  const gathered = await gatherEvidence(cluster, world, beganMs);
  const evidence = {
    ...gathered,
    // How often a patched guest restarts is verified on its own system below.
    guests: gathered.guests.map((guest) => ({
      ...guest,
      home: guests[guest.vmid]?.spec.on ?? '',
      mayStop: guests[guest.vmid]?.expected.release === 'v2' || guests[guest.vmid]?.isBroken === true,
    })),
  };
  const verdicts = [
    ...more,
    createVerdict('the run finished', phase === 'finished' ? [] : [`it is ${phase}`]),
    // A guest that was rolled back and works needs no attention.
    createVerdict('proxroll status exits with 0', exitCode === 0 ? [] : [`exit code ${exitCode}`]),
    ...verifyRunEvidence(evidence),
    createVerdict(
      'no snapshot is left but what a rollback has saved',
      world.guests.all.flatMap(({ name, snapshots }) =>
        snapshots.filter((snapshot) => !snapshot.endsWith('-saved')).map((snapshot) => `${name}: ${snapshot}`),
      ),
    ),
    ...(await verifyTemporaryChangesReverted(cluster)),
    await verifyNoTemporaryChanges(cluster),
    await verifyJournalsIntact(cluster),
  ];
  for (const [vmid, { expected }] of Object.entries(guests)) {
    const system = systems.get(Number(vmid));
    if (system === undefined) throw new Error(`the lab has no guest ${vmid}`);
    verdicts.push(...(await verifyGuest(system, expected, ({ address }, script) => cluster.ssh.run(address, script))));
  }
  if (phase === 'finished') verdicts.push(...(await verifySecondRunIsIdle(cluster, world, evidence, idleReason)));
  printSection('guests', formatGuestTable(evidence));
  const log = await cluster.ssh.run(getFirstNodeAddress(cluster), 'journalctl -u proxroll -u proxroll-resume --no-pager --output=short');
  printSection('journalctl -u proxroll', log);
  printSection('obligations', formatVerdicts(verdicts));
  return verdicts;
}

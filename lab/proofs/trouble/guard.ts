/**
 * In the `guard` proof, the node that runs proxroll stays off after its reboot. Its peers must raise an alert and revert its
 * temporary changes.
 */
import { stayOffAfterReboot, restoreNodePower, setRebootDelay } from '../../cluster/faults.ts';
import { captureAsOperator } from '../../operator/terminal.ts';
import { watchProcesses } from '../../verification/process-list.ts';
import { startNotificationReceivers } from './notification-receivers.ts';
import { pollUntil } from '../../hosts/ssh.ts';
import { createVerdict } from '../../verification/verdict.ts';
import { resumeUntilFinished, skipRepair, startService } from '../../operator/resume.ts';
import { matchStepStarted, waitForJournalEvent } from '../../verification/journal.ts';
import { verifyFinalState } from './final-state.ts';
import { writeProxrollConfig, createClusterFixture, runOnOwnNode, logWithElapsedTime } from './fixture.ts';
import { gatherAndPrintEvidence } from './print-evidence.ts';
import { verifyNoSecretLeaked, verifyNotificationsReceived } from './verify-notifications.ts';
import type { Verdict } from '../../verification/verdict.ts';
import type { ClusterFixture, FaultProofOptions } from './fixture.ts';

const peers = ['pve2', 'pve3'] as const;

/** The guard fires after the reboot and rejoin deadlines configured below have both expired. */
const guardMs = 2 * 60_000;

export async function proveGuard(plan: FaultProofOptions): Promise<readonly Verdict[]> {
  const fixture = await createClusterFixture(plan);
  const { cluster, carrier, world } = fixture;
  const receivers = await startNotificationReceivers();
  await receivers.install(carrier.host);
  await writeProxrollConfig(fixture, [
    'nodes: { pve2: { patch: false }, pve3: { patch: false } }',
    'deadlines:',
    '  reboot: 1',
    '  rejoin: 1',
    ...receivers.config,
  ]);
  await runOnOwnNode(fixture, 'systemctl daemon-reload');
  const processes = watchProcesses();
  const startedMs = Date.now();
  await startService(cluster);
  const reboot = await waitForJournalEvent(carrier, 'the reboot of pve1', 5 * 60_000, matchStepStarted('pve/pve1/reboot'));
  stayOffAfterReboot(carrier);
  const timers = await Promise.all(peers.map((peer) => captureAsOperator(cluster, "systemctl list-timers --no-pager 'proxroll-*'", peer)));
  await pollUntil('pve1 dark', 60_000, () => Promise.resolve(carrier.host.isOn ? undefined : true));
  const poweredOffMs = Date.now();
  logWithElapsedTime(fixture, 'pve1 went down for its reboot, and its plug is pulled');
  const wasInMaintenance = world.ha.node('pve1').requested;
  await captureAsOperator(cluster, 'ha-manager status', 'pve2');

  const alerts = await pollUntil('both peers to speak up', guardMs + 120_000, () => readPeerAlerts(fixture), 1_000);
  logWithElapsedTime(fixture, `both peers have spoken, ${Math.round((alerts.atMs - poweredOffMs) / 1000)} s after pve1 went dark`);
  for (const peer of peers)
    await captureAsOperator(
      cluster,
      'journalctl --identifier=proxroll --no-pager --output=short; journalctl --unit="proxroll-guard-*" --no-pager --output=cat',
      peer,
    );
  const cleared = await pollUntil('HA maintenance to be disabled', 60_000, () =>
    Promise.resolve(world.ha.node('pve1').requested ? undefined : true),
  ).then(
    () => true,
    () => false,
  );
  await captureAsOperator(cluster, 'ha-manager status', 'pve2');
  await pollUntil('both peers to notify the receivers', 60_000, () =>
    Promise.resolve(receivers.arrived.filter(({ title }) => title.includes('is not back')).length >= 6 ? true : undefined),
  ).catch(() => undefined);
  logWithElapsedTime(
    fixture,
    `notifications received: ${receivers.arrived.map(({ receiver, title }) => `${receiver}: ${title}`).join('; ')}`,
  );
  const quorate = peers.filter((peer) => cluster.record.quorumOn(peer)?.quorate === true);

  // Later reboots take only the normal firmware delay.
  setRebootDelay(carrier, 2_000);
  restoreNodePower(carrier);
  await cluster.whole(carrier, 120_000);
  logWithElapsedTime(fixture, 'pve1 plugged in again, and a member');
  const ending = await resumeUntilFinished(fixture, skipRepair);
  const evidence = await gatherAndPrintEvidence(fixture, startedMs);
  const messages = verifyNotificationsReceived(receivers, [
    // The webhook gets the first wording, and the phones get the second.
    [/^(started: 1 node|Work on 1 node has started) \(lab\)$/],
    [/^pve1 is about to reboot \(lab\)$/],
    // Each peer sends its own alert, because it cannot know whether the other one is up.
    ...peers.map(() => [/^pve1 is not back( from its reboot)? \(lab\)$/]),
    [/^(1 node patched, pve2 and pve3 skipped|pve1 was patched) \(lab\)$/],
  ]);
  await processes.stop();
  return [
    ...messages,
    ...(await verifyNoSecretLeaked(cluster, receivers.secrets, processes)),
    createVerdict(
      'both peers had a guard timer before the node went down',
      timers.flatMap(({ stdout }, position) => (stdout.includes('proxroll-guard-') ? [] : [`${peers[position] ?? ''}: ${stdout}`])),
    ),
    createVerdict('HA maintenance was on when the node went down', wasInMaintenance ? [] : ['it was not']),
    createVerdict('each peer logged an alert that names the node and the run', alerts.wrong),
    createVerdict(
      'the peers did not alert before the deadlines expired',
      // The deadlines count from the start of the reboot step, however long the node then takes to shut down.
      alerts.atMs - reboot.at < guardMs - 15_000 ? [`after ${alerts.atMs - reboot.at} ms`] : [],
    ),
    createVerdict(
      "the peers disabled the node's HA maintenance",
      cleared && listPeersThatEndedMaintenance(fixture).length > 0
        ? []
        : [`asked by: ${listPeersThatEndedMaintenance(fixture).join(', ')}`],
    ),
    createVerdict('the peers kept quorum', quorate.length === peers.length ? [] : [`quorate: ${quorate.join(', ')}`]),
    ...(await verifyFinalState(fixture, evidence, ending, { patched: ['pve1'] })),
  ];
}

/** Returns `undefined` until both peers have logged an alert. Then it returns the time and any alerts with unexpected text. */
async function readPeerAlerts({
  cluster,
}: ClusterFixture): Promise<{ readonly atMs: number; readonly wrong: readonly string[] } | undefined> {
  const lines = await Promise.all(
    peers.map(async (peer) =>
      (await cluster.ssh.run(cluster.node(peer).address, 'journalctl --identifier=proxroll --priority=err --output=cat --no-pager')).trim(),
    ),
  );
  if (lines.some((line) => line === '')) return undefined;
  return { atMs: Date.now(), wrong: lines.filter((line) => !/pve1 has not come back from its reboot \(run \S+\)/.test(line)) };
}

function listPeersThatEndedMaintenance({ cluster }: ClusterFixture): readonly string[] {
  return cluster.calls.flatMap(({ host, argv }) =>
    argv.join(' ') === 'ha-manager crm-command node-maintenance disable pve1' && host !== 'pve1' ? [host] : [],
  );
}

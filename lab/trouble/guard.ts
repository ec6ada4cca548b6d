/** The node that carries the run reboots and stays dark: its peers speak up and give back what was borrowed for it. */
import { stayOffAfterReboot, restoreNodePower, setRebootDelay } from '../cluster/faults.ts';
import { captureAsOperator } from '../operator/terminal.ts';
import { watchProcesses } from '../verification/process-list.ts';
import { startNotificationReceivers } from './notification-receivers.ts';
import { pollUntil } from '../hosts/ssh.ts';
import { createVerdict } from '../verification/verdict.ts';
import { resumeUntilFinished, skipRepair, startService } from '../operator/resume.ts';
import { matchStepStarted, waitForJournalEvent } from '../verification/journal.ts';
import { verifyFinalState } from './final-state.ts';
import { writeProxrollConfig, createClusterFixture, runOnOwnNode, logWithElapsedTime } from './fixture.ts';
import { gatherAndPrintEvidence } from './print-evidence.ts';
import { verifyNoSecretLeaked, verifyNotificationsReceived } from './verify-notifications.ts';
import type { Verdict } from '../verification/verdict.ts';
import type { ClusterFixture, FaultProofOptions } from './fixture.ts';

const peers = ['pve2', 'pve3'] as const;

/** As configured below: the guard speaks when both deadlines are over. */
const guardMs = 2 * 60_000;

export async function proveGuard(plan: FaultProofOptions): Promise<readonly Verdict[]> {
  const stage = await createClusterFixture(plan);
  const { cluster, carrier, world } = stage;
  const receivers = await startNotificationReceivers();
  await receivers.install(carrier.host);
  await writeProxrollConfig(stage, ['excluded_nodes: [pve2, pve3]', 'deadlines:', '  reboot: 1', '  rejoin: 1', ...receivers.config]);
  await runOnOwnNode(stage, 'systemctl daemon-reload');
  const processes = watchProcesses();
  const startedMs = Date.now();
  await startService(cluster);
  await waitForJournalEvent(carrier, 'the reboot of pve1', 5 * 60_000, matchStepStarted('pve/pve1/reboot'));
  stayOffAfterReboot(carrier);
  const timers = await Promise.all(peers.map((peer) => captureAsOperator(cluster, "systemctl list-timers --no-pager 'proxroll-*'", peer)));
  await pollUntil('pve1 dark', 60_000, () => Promise.resolve(carrier.host.isOn ? undefined : true));
  const darkMs = Date.now();
  logWithElapsedTime(stage, 'pve1 went down for its reboot, and its plug is pulled');
  const maintained = world.ha.node('pve1').requested;
  await captureAsOperator(cluster, 'ha-manager status', 'pve2');

  const spoke = await pollUntil('both peers to speak up', guardMs + 120_000, () => readPeerAlerts(stage), 1_000);
  logWithElapsedTime(stage, `both peers have spoken, ${Math.round((spoke.atMs - darkMs) / 1000)} s after pve1 went dark`);
  for (const peer of peers)
    await captureAsOperator(
      cluster,
      'journalctl --identifier=proxroll --no-pager --output=short; journalctl --unit="proxroll-guard-*" --no-pager --output=cat',
      peer,
    );
  const cleared = await pollUntil('HA to be told', 60_000, () => Promise.resolve(world.ha.node('pve1').requested ? undefined : true)).then(
    () => true,
    () => false,
  );
  await captureAsOperator(cluster, 'ha-manager status', 'pve2');
  await pollUntil('both peers to tell the receivers', 60_000, () =>
    Promise.resolve(receivers.arrived.filter(({ title }) => title.includes('is not back')).length >= 6 ? true : undefined),
  ).catch(() => undefined);
  logWithElapsedTime(stage, `receivers were told: ${receivers.arrived.map(({ receiver, title }) => `${receiver}: ${title}`).join('; ')}`);
  const quorate = peers.filter((peer) => cluster.record.quorumOn(peer)?.quorate === true);

  // The firmware's time, and then as on any boot.
  setRebootDelay(carrier, 2_000);
  restoreNodePower(carrier);
  await cluster.whole(carrier, 120_000);
  logWithElapsedTime(stage, 'pve1 plugged in again, and a member');
  const ending = await resumeUntilFinished(stage, skipRepair);
  const evidence = await gatherAndPrintEvidence(stage, startedMs);
  const messages = verifyNotificationsReceived(receivers, [
    [/^started: 1 node \(lab\)$/],
    [/^pve1 is about to reboot \(lab\)$/],
    [/^pve1 is not back \(lab\)$/],
    [/^1 node patched \(lab\)$/],
  ]);
  await processes.stop();
  return [
    ...messages,
    ...(await verifyNoSecretLeaked(cluster, receivers.secrets, processes)),
    createVerdict(
      'both peers had a timer before the node went',
      timers.flatMap(({ stdout }, at) => (stdout.includes('proxroll-guard-') ? [] : [`${peers[at] ?? ''}: ${stdout}`])),
    ),
    createVerdict('HA maintenance was on when it went', maintained ? [] : ['it was not']),
    createVerdict('each peer told its own journal, naming the node and the run', spoke.wrong),
    createVerdict(
      'they did not speak before the deadlines were over',
      spoke.atMs - darkMs < guardMs - 15_000 ? [`after ${spoke.atMs - darkMs} ms`] : [],
    ),
    createVerdict(
      'HA maintenance of the node was taken off by its peers',
      cleared && listPeersThatEndedMaintenance(stage).length > 0 ? [] : [`asked by: ${listPeersThatEndedMaintenance(stage).join(', ')}`],
    ),
    createVerdict('the peers kept quorum', quorate.length === peers.length ? [] : [`quorate: ${quorate.join(', ')}`]),
    ...(await verifyFinalState(stage, evidence, ending, { patched: ['pve1'] })),
  ];
}

/** @returns nothing before both have said it; then when, and what is wrong with the words */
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

/** The `killed-service` proof shows who restarts the service: nobody after `systemctl stop`, and systemd after a kill, up to a limit. */
import { setTimeout as delay } from 'node:timers/promises';
import { pollUntil } from '../../hosts/ssh.ts';
import { readProxrollStatus, startService } from '../../operator/resume.ts';
import { waitForServiceEnd } from '../../operator/service.ts';
import { runAsOperator } from '../../operator/terminal.ts';
import { readLatestJournalEntries, waitForJournalEvent } from '../../verification/journal.ts';
import { createVerdict, findMissingText, type Verdict } from '../../verification/verdict.ts';
import { verifyFinalState } from './final-state.ts';
import { createClusterFixture, logWithElapsedTime, runOnOwnNode, type ClusterFixture, type FaultProofOptions } from './fixture.ts';
import { startNotificationReceivers, type NotificationReceivers } from './notification-receivers.ts';
import { gatherAndPrintEvidence } from './print-evidence.ts';

const readMainPidScript = 'systemctl show --property=MainPID --value proxroll.service';

export async function proveKilledService(plan: FaultProofOptions): Promise<readonly Verdict[]> {
  const receivers = await startNotificationReceivers();
  const fixture = await createClusterFixture(plan, { config: receivers.config });
  const { cluster, carrier } = fixture;
  await receivers.install(carrier.host);
  await runOnOwnNode(fixture, 'systemctl daemon-reload');
  const startedMs = Date.now();
  await startService(cluster);
  await waitForJournalEvent(carrier, 'the first step', 120_000, ({ type }) => type === 'step.started');
  const stopVerdicts = [await verifyStopPauses(fixture), await verifyKillDuringStop(fixture)];
  const limitVerdicts = await verifyLimit(fixture, receivers);

  const before = (await readLatestJournalEntries(carrier)).length;
  await startService(cluster);
  await waitForJournalEvent(carrier, 'a migration', 300_000, ({ type }) => type === 'guest.leaving', before);
  await killMainProcess(fixture);
  const { phase } = await waitForServiceEnd(cluster);
  const report = (await runOnOwnNode(fixture, 'proxroll report --verbose')).replaceAll(/\s+/g, ' ');
  await runAsOperator(cluster, 'journalctl -u proxroll -u proxroll-resume --no-pager --output=short | grep -iE "kill|resum|pause"');
  const evidence = await gatherAndPrintEvidence(fixture, startedMs);
  return [
    ...stopVerdicts,
    ...limitVerdicts,
    createVerdict("after kill -9 in a migration, the run finished with nobody's help", phase === 'finished' ? [] : [`it is ${phase}`]),
    createVerdict('the report names the kill', findMissingText(report, /killed by SIGKILL and is restarted/)),
    ...(await verifyFinalState(fixture, evidence, { phase, pauses: [], resumes: 0 })),
  ];
}

async function verifyStopPauses(fixture: ClusterFixture): Promise<Verdict> {
  await runOnOwnNode(fixture, 'systemctl stop proxroll.service');
  return createVerdict('systemctl stop left the run paused', await listSignsOfNoPause(fixture));
}

/** An impatient administrator kills a service that is slow to stop. A stop command that sleeps makes it slow. */
async function verifyKillDuringStop(fixture: ClusterFixture): Promise<Verdict> {
  await addServiceDropIn(fixture, 'ExecStop=sleep 2');
  await resumeRun(fixture);
  await runOnOwnNode(fixture, `pid=$(${readMainPidScript}); systemctl stop --no-block proxroll.service; kill -9 "$pid"`);
  const problems = await listSignsOfNoPause(fixture);
  await removeServiceDropIn(fixture);
  return createVerdict('a kill during systemctl stop left the run paused', problems);
}

const dropInFolder = '/run/systemd/system/proxroll.service.d';

async function addServiceDropIn(fixture: ClusterFixture, directive: string): Promise<void> {
  const script = `mkdir -p ${dropInFolder}; printf '[Service]\n${directive}\n' >${dropInFolder}/slow.conf; systemctl daemon-reload`;
  await runOnOwnNode(fixture, script);
}

async function removeServiceDropIn(fixture: ClusterFixture): Promise<void> {
  await runOnOwnNode(fixture, `rm -r ${dropInFolder}; systemctl daemon-reload`);
}

async function resumeRun({ cluster, carrier }: ClusterFixture): Promise<void> {
  const before = (await readLatestJournalEntries(carrier)).length;
  await startService(cluster);
  await waitForJournalEvent(carrier, 'the resumption', 120_000, ({ type }) => type === 'run.resumed', before);
}

async function listSignsOfNoPause(fixture: ClusterFixture): Promise<readonly string[]> {
  const readState = async () => (await runOnOwnNode(fixture, 'systemctl show --property=ActiveState --value proxroll.service')).trim();
  await pollUntil('the service to stop', 120_000, async () => ((await readState()) === 'deactivating' ? undefined : true), 1_000);
  // A run that wrongly resumes by itself would do so within this time.
  await delay(15_000);
  const state = await readState();
  const { phase, paused } = await readProxrollStatus(fixture.cluster);
  return ['inactive', 'failed'].includes(state) && paused?.code === 'asked' ? [] : [`the service is ${state}, and the run is ${phase}`];
}

async function verifyLimit(fixture: ClusterFixture, { arrived }: NotificationReceivers): Promise<readonly Verdict[]> {
  await resumeRun(fixture);
  // The first kill hits a running service. A slow start makes the others hit one that systemd is still starting.
  await addServiceDropIn(fixture, 'ExecStartPost=sleep 5');
  for (let kills = 0; kills < 4; kills++) await killMainProcess(fixture);
  await waitForServiceEnd(fixture.cluster);
  await removeServiceDropIn(fixture);
  await runAsOperator(fixture.cluster, 'proxroll status');
  const { phase, paused } = await readProxrollStatus(fixture.cluster);
  const notified = arrived.filter(({ title }) => title.includes('killed 4 times')).map(({ receiver }) => receiver);
  return [
    createVerdict('the fourth kill paused the run', paused?.code === 'service.killed' ? [] : [`${phase}: ${paused?.code ?? 'no code'}`]),
    createVerdict(
      'every receiver was notified, whether its secret is a file, a credential or a variable',
      ['phone', 'own', 'hook'].filter((name) => !notified.includes(name)),
    ),
  ];
}

/** Waits until the service has a main process, and kills only that one, as the OOM killer would. */
async function killMainProcess(fixture: ClusterFixture): Promise<void> {
  const script = `pid=$(${readMainPidScript}); [ "$pid" != 0 ] || exit 0
kill -9 "$pid"; while [ "$(${readMainPidScript})" = "$pid" ]; do sleep 0.02; done; echo killed`;
  await pollUntil('a process to kill', 120_000, async () => ((await runOnOwnNode(fixture, script)).includes('killed') ? true : undefined));
  logWithElapsedTime(fixture, 'proxroll was killed');
}

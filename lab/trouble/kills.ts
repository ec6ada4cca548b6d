/**
 * proxroll stands still once, which systemd notices by itself; then it is killed by SIGKILL again and again, at random moments spread over a whole
 * run, and started again each time.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { verifySecondRunIsIdle } from '../verification/after-run.ts';
import { getFirstNodeAddress, runAsOperator, captureAsOperator } from '../operator/terminal.ts';
import { formatSeconds, printSection, formatTable } from '../verification/report.ts';
import { pollUntil } from '../hosts/ssh.ts';
import { createVerdict } from '../verification/verdict.ts';
import { SeededRandom } from '../../sim/runtime/random.ts';
import { resumeUntilFinished, skipRepair } from '../operator/resume.ts';
import { readLatestJournalEntries, describeRunningSteps, waitForJournalEvent } from '../verification/journal.ts';
import { verifyFinalState } from './final-state.ts';
import { createClusterFixture, runOnOwnNode, logWithElapsedTime } from './fixture.ts';
import { gatherAndPrintEvidence } from './print-evidence.ts';
import type { Verdict } from '../verification/verdict.ts';
import type { ClusterFixture, FaultProofOptions } from './fixture.ts';

const killCount = 20;

/** About what a run of three nodes takes at least that is taken up again so often: on a quiet machine a longer guess lost the last kill. */
const runMs = 120_000;

/** Refresh and fetch for three nodes, seven steps for a node, nine for the own one. Too low a number crowds the last kills, too high a one loses them. */
const expectedStepCount = 29;

interface Kill {
  readonly atMs: number;
  /** How long the process had lived. */
  readonly livedMs: number;
  readonly where: string;
}

export async function proveKills(plan: FaultProofOptions): Promise<readonly Verdict[]> {
  const stage = await createClusterFixture(plan);
  const moments = new SeededRandom(plan.seed).stream('kills');
  console.log(`\nseed ${plan.seed}`);
  const startedMs = Date.now();
  const wentOn = await verifyWatchdogRecovery(stage);
  const done: Kill[] = [];
  let bornMs = startedMs;
  while (done.length < killCount) {
    const left = 1 - Math.min(1, (await countFinishedSteps(stage)) / expectedStepCount);
    await delay((2 * moments.next() * runMs * left) / (killCount - done.length + 1));
    if (await isRunFinished(stage)) break;
    const kill = await killAndStart(stage, bornMs);
    if (kill === undefined) continue;
    done.push(kill);
    bornMs = Date.now();
    logWithElapsedTime(stage, `kill ${done.length}, after ${formatSeconds(kill.livedMs)}: ${kill.where}`);
  }
  const ending = await resumeUntilFinished(stage, skipRepair);
  printSection(
    `kills, chosen by seed ${plan.seed}`,
    formatTable(
      ['kill', 'from systemctl start', 'the process had lived', 'in flight'],
      done.map(({ atMs, livedMs, where }, at) => [String(at + 1), formatSeconds(atMs - startedMs), formatSeconds(livedMs), where]),
    ),
  );
  const evidence = await gatherAndPrintEvidence(stage, startedMs);
  return [
    createVerdict('systemd ended a proxroll that stood still, and the run went on by itself', wentOn),
    createVerdict(
      `proxroll was killed ${killCount} times`,
      done.length === killCount ? [] : [`${done.length} times; the run was over before`],
    ),
    ...(await verifyFinalState(stage, evidence, ending)),
    ...(await verifySecondRunIsIdle(stage.cluster, stage.world, evidence)),
  ];
}

/** Starts the run with less patience than `proxroll.service` has. @returns what is wrong */
async function verifyWatchdogRecovery(stage: ClusterFixture): Promise<readonly string[]> {
  const { cluster, carrier } = stage;
  const folder = '/run/systemd/system/proxroll.service.d';
  await runOnOwnNode(stage, `mkdir -p ${folder}; printf '[Service]\nWatchdogSec=10s\n' >${folder}/soon.conf; systemctl daemon-reload`);
  await runAsOperator(cluster, 'systemctl start proxroll.service');
  await waitForJournalEvent(carrier, 'the first step', 120_000, ({ type }) => type === 'step.started');
  // A process that goes on is left alone.
  await delay(15_000);
  const before = (await readLatestJournalEntries(carrier)).length;
  await runOnOwnNode(
    stage,
    `rm -r ${folder}; systemctl daemon-reload; kill -STOP "$(systemctl show --property=MainPID --value proxroll.service)"`,
  );
  logWithElapsedTime(stage, 'proxroll stands still');
  const resumed = await waitForJournalEvent(carrier, 'the run taken up again', 60_000, ({ type }) => type === 'run.resumed', before).then(
    () => true,
    () => false,
  );
  const { stdout } = await captureAsOperator(
    cluster,
    'journalctl -u proxroll -u proxroll-resume --no-pager --output=cat | grep -iE "watchdog|interrupted"',
  );
  return [...(stdout.split('Watchdog timeout').length === 2 ? [] : [stdout]), ...(resumed ? [] : ['nobody took the run up'])];
}

async function countFinishedSteps({ carrier }: ClusterFixture): Promise<number> {
  return (await readLatestJournalEntries(carrier)).filter(({ event }) => event.type === 'step.done').length;
}

async function isRunFinished({ carrier }: ClusterFixture): Promise<boolean> {
  return (await readLatestJournalEntries(carrier)).at(-1)?.event.type === 'run.finished';
}

/** Five starts in ten seconds are systemd's usual limit; an operator who is in such a hurry resets it. */
const startServiceScript =
  'systemctl start proxroll.service || { systemctl reset-failed proxroll.service && systemctl start proxroll.service; }';

/** @returns nothing when there was no process to kill: its node rebooted, or the run paused, and an operator has started it again */
async function killAndStart(stage: ClusterFixture, bornMs: number): Promise<Kill | undefined> {
  const { cluster, carrier } = stage;
  const kill = 'systemctl kill -s KILL proxroll.service';
  const gone = 'while [ "$(systemctl show --property=MainPID --value proxroll.service)" = "$pid" ]; do sleep 0.02; done';
  const script = `pid=$(systemctl show --property=MainPID --value proxroll.service)
if [ "$pid" = 0 ]; then exit 3; fi
${kill}; ${gone}; date +%s%3N; ${startServiceScript}`;
  const { exitCode, stdout } = await cluster.ssh.try(getFirstNodeAddress(cluster), script, 30_000);
  const atMs = Number(/^\d{13}$/m.exec(stdout)?.[0] ?? Number.NaN);
  // The node may be on its way down, by the run's own order: then nothing can be started before it is back.
  if (exitCode !== 0) await waitForServiceRunning(stage);
  if (Number.isNaN(atMs)) return undefined;
  const before = (await readLatestJournalEntries(carrier)).filter(({ at }) => at <= atMs);
  return { atMs, livedMs: Math.max(0, atMs - bornMs), where: before.length === 0 ? 'before the run began' : describeRunningSteps(before) };
}

/** How long an operator leaves it to the boot unit. */
const bootUnitTimeoutMs = 10_000;

/** After a reboot the boot unit starts it; after a pause, or when it cannot, an operator does. */
async function waitForServiceRunning(stage: ClusterFixture): Promise<void> {
  const { cluster, carrier } = stage;
  const look = 'test "$(systemctl show --property=MainPID --value proxroll.service)" != 0';
  let idleSinceMs: number | undefined;
  await pollUntil('proxroll at work again', 120_000, async () => {
    if (await isRunFinished(stage)) return true;
    const { exitCode } = await cluster.ssh.try(getFirstNodeAddress(cluster), look, 10_000);
    if (exitCode === 0) return true;
    idleSinceMs = exitCode === 255 ? undefined : (idleSinceMs ?? Date.now());
    const last = (await readLatestJournalEntries(carrier)).at(-1)?.event;
    if (last?.type === 'run.paused') logWithElapsedTime(stage, `the run paused: ${last.what} [${last.code}]; it is started again`);
    else if (idleSinceMs === undefined || Date.now() - idleSinceMs < bootUnitTimeoutMs) return undefined;
    await runAsOperator(cluster, startServiceScript);
    return undefined;
  });
}

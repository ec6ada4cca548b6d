/**
 * The `kills` proof first freezes proxroll once, which systemd's watchdog must notice. It then kills proxroll with SIGKILL at
 * random moments throughout a run, and restarts it each time.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { verifySecondRunIsIdle } from '../../verification/after-run.ts';
import { getFirstNodeAddress, runAsOperator, captureAsOperator } from '../../operator/terminal.ts';
import { formatSeconds, printSection, formatTable } from '../../verification/report.ts';
import { pollUntil } from '../../hosts/ssh.ts';
import { stretchMarginSeconds } from '../../machine-load.ts';
import { createVerdict } from '../../verification/verdict.ts';
import { SeededRandom } from '../../../sim/runtime/random.ts';
import { resumeUntilFinished, skipRepair } from '../../operator/resume.ts';
import { resetKillCountScript } from '../../operator/service.ts';
import { readLatestJournalEntries, describeRunningSteps, waitForJournalEvent } from '../../verification/journal.ts';
import { verifyFinalState } from './final-state.ts';
import { createClusterFixture, runOnOwnNode, logWithElapsedTime } from './fixture.ts';
import { gatherAndPrintEvidence } from './print-evidence.ts';
import type { Verdict } from '../../verification/verdict.ts';
import type { ClusterFixture, FaultProofOptions } from './fixture.ts';

const killCount = 20;

/**
 * This is a low estimate for a three-node run with this many restarts. With a higher one, a run on an idle machine ended before
 * the last kill.
 */
const runMs = 120_000;

/**
 * A run has refresh and fetch steps for three nodes, seven steps per peer, and nine for its own node. A lower number would
 * bunch up the last kills, and a higher one would miss them.
 */
const expectedStepCount = 29;
const finalStepCount = 6;

interface Kill {
  readonly atMs: number;
  /** How long the process had been running when it was killed. */
  readonly livedMs: number;
  readonly where: string;
}

export async function proveKills(plan: FaultProofOptions): Promise<readonly Verdict[]> {
  const fixture = await createClusterFixture(plan);
  const moments = new SeededRandom(plan.seed).stream('kills');
  console.log(`\nseed ${plan.seed}`);
  const startedMs = Date.now();
  const watchdogProblems = await verifyWatchdogRecovery(fixture);
  const done: Kill[] = [];
  let processStartMs = startedMs;
  while (done.length < killCount) {
    const left = 1 - Math.min(1, (await countFinishedSteps(fixture)) / expectedStepCount);
    await waitUnlessRunIsEnding(fixture, (2 * moments.next() * runMs * left) / (killCount - done.length + 1));
    if (await isRunFinished(fixture)) break;
    const kill = await killAndStart(fixture, processStartMs);
    if (kill === undefined) continue;
    done.push(kill);
    processStartMs = Date.now();
    logWithElapsedTime(fixture, `kill ${done.length}, after ${formatSeconds(kill.livedMs)}: ${kill.where}`);
  }
  const ending = await resumeUntilFinished(fixture, skipRepair);
  printSection(
    `kills, chosen by seed ${plan.seed}`,
    formatTable(
      ['kill', 'from systemctl start', 'the process had lived', 'in flight'],
      done.map(({ atMs, livedMs, where }, position) => [
        String(position + 1),
        formatSeconds(atMs - startedMs),
        formatSeconds(livedMs),
        where,
      ]),
    ),
  );
  const evidence = await gatherAndPrintEvidence(fixture, startedMs);
  return [
    createVerdict('systemd killed a hung proxroll, and the run resumed automatically', watchdogProblems),
    createVerdict(
      `proxroll was killed ${killCount} times`,
      done.length === killCount ? [] : [`${done.length} times; the run was over before`],
    ),
    ...(await verifyFinalState(fixture, evidence, ending)),
    ...(await verifySecondRunIsIdle(fixture.cluster, fixture.world, evidence)),
  ];
}

/** Starts the run with a shortened watchdog timeout, freezes the process, and returns any problems with its recovery. */
async function verifyWatchdogRecovery(fixture: ClusterFixture): Promise<readonly string[]> {
  const { cluster, carrier } = fixture;
  const folder = '/run/systemd/system/proxroll.service.d';
  // The timeout includes loading the program, which takes most of ten seconds on a busy machine.
  const timeoutS = stretchMarginSeconds(10);
  await runOnOwnNode(
    fixture,
    `mkdir -p ${folder}; printf '[Service]\nWatchdogSec=${timeoutS}s\n' >${folder}/soon.conf; systemctl daemon-reload`,
  );
  await runAsOperator(cluster, 'systemctl start proxroll.service');
  await waitForJournalEvent(carrier, 'the first step', 120_000, ({ type }) => type === 'step.started');
  // This wait is longer than the timeout, to show that the watchdog leaves a healthy process alone.
  await delay((timeoutS + 5) * 1_000);
  const before = (await readLatestJournalEntries(carrier)).length;
  await runOnOwnNode(
    fixture,
    `rm -r ${folder}; systemctl daemon-reload; kill -STOP "$(systemctl show --property=MainPID --value proxroll.service)"`,
  );
  logWithElapsedTime(fixture, 'proxroll stands still');
  const resumed = await waitForJournalEvent(carrier, 'the run taken up again', 60_000, ({ type }) => type === 'run.resumed', before).then(
    () => true,
    () => false,
  );
  const { stdout } = await captureAsOperator(
    cluster,
    'journalctl -u proxroll -u proxroll-resume --no-pager --output=cat | grep -iE "watchdog|interrupted"',
  );
  return [...(stdout.split('Watchdog timeout').length === 2 ? [] : [stdout]), ...(resumed ? [] : ['the run was not resumed'])];
}

/** A long random wait could outlast the run, so among the final steps it ends as soon as one of them does. */
async function waitUnlessRunIsEnding(fixture: ClusterFixture, ms: number): Promise<void> {
  const endMs = Date.now() + ms;
  const finishedBefore = await countFinishedSteps(fixture);
  const limit = Math.max(finishedBefore + 1, expectedStepCount - finalStepCount);
  while (Date.now() < endMs && (await countFinishedSteps(fixture)) < limit) await delay(Math.min(500, endMs - Date.now()));
}

async function countFinishedSteps({ carrier }: ClusterFixture): Promise<number> {
  return (await readLatestJournalEntries(carrier)).filter(({ event }) => event.type === 'step.done').length;
}

async function isRunFinished({ carrier }: ClusterFixture): Promise<boolean> {
  return (await readLatestJournalEntries(carrier)).at(-1)?.event.type === 'run.finished';
}

/** By default systemd allows five starts in ten seconds, so the limit is reset if a start fails. */
const startServiceScript =
  'systemctl start proxroll.service || { systemctl reset-failed proxroll.service && systemctl start proxroll.service; }';

/**
 * Kills and restarts the service. Returns `undefined` if there was no process to kill, because the node was rebooting or the
 * run had paused.
 */
async function killAndStart(fixture: ClusterFixture, processStartMs: number): Promise<Kill | undefined> {
  const { cluster, carrier } = fixture;
  const kill = `${resetKillCountScript}; systemctl kill -s KILL proxroll.service`;
  const gone = 'while [ "$(systemctl show --property=MainPID --value proxroll.service)" = "$pid" ]; do sleep 0.02; done';
  const script = `pid=$(systemctl show --property=MainPID --value proxroll.service)
if [ "$pid" = 0 ]; then exit 3; fi
${kill}; ${gone}; date +%s%3N; ${startServiceScript}`;
  const { exitCode, stdout } = await cluster.ssh.try(getFirstNodeAddress(cluster), script, 30_000);
  const atMs = Number(/^\d{13}$/m.exec(stdout)?.[0] ?? Number.NaN);
  // The run may have just rebooted its own node, and then nothing can be started until the node is back.
  if (exitCode !== 0) await waitForServiceRunning(fixture);
  if (Number.isNaN(atMs)) return undefined;
  const before = (await readLatestJournalEntries(carrier)).filter(({ at }) => at <= atMs);
  return {
    atMs,
    livedMs: Math.max(0, atMs - processStartMs),
    where: before.length === 0 ? 'before the run began' : describeRunningSteps(before),
  };
}

/** The lab gives the boot unit this long to resume the run before it starts the service itself. */
const bootUnitTimeoutMs = 10_000;

/** Waits for the boot unit to resume the run after a reboot. After a pause, or if the unit does nothing, it starts the service itself. */
async function waitForServiceRunning(fixture: ClusterFixture): Promise<void> {
  const { cluster, carrier } = fixture;
  const probe = 'test "$(systemctl show --property=MainPID --value proxroll.service)" != 0';
  let idleSinceMs: number | undefined;
  await pollUntil('proxroll at work again', 120_000, async () => {
    if (await isRunFinished(fixture)) return true;
    const { exitCode } = await cluster.ssh.try(getFirstNodeAddress(cluster), probe, 10_000);
    if (exitCode === 0) return true;
    idleSinceMs = exitCode === 255 ? undefined : (idleSinceMs ?? Date.now());
    const last = (await readLatestJournalEntries(carrier)).at(-1)?.event;
    if (last?.type === 'run.paused') logWithElapsedTime(fixture, `the run paused: ${last.headline} [${last.code}]; it is started again`);
    else if (idleSinceMs === undefined || Date.now() - idleSinceMs < bootUnitTimeoutMs) return undefined;
    await runAsOperator(cluster, startServiceScript);
    return undefined;
  });
}

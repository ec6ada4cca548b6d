/**
 * Stops a node's OSDs and fails over its active Ceph daemons right before the node reboots. In a plain reboot, systemd stops the monitor
 * and the OSDs at the same moment. The OSDs' shutdown message is then lost during the monitor election, and writes stall for 11 to 17 s
 * (measured).
 */
import { runQuery, tryQuery } from '../../../../clients/core/query.ts';
import { ProcessStoppedError } from '../../../../engine/requests/control-requests.ts';
import { getHostShell, getLocalShell, type RunContext } from '../../../../engine/context/run-context.ts';
import { isTransientError, wrapQueryErrorAsStepNotStarted } from '../../../../engine/errors/transient-errors.ts';
import { listDegradedFileSystems } from '../../../../gates/ceph/ceph-recovery.ts';
import {
  formatCephDaemon,
  formatCephDaemons,
  isServingCephFs,
  listRunningCephDaemons,
  type CephDaemon,
} from '../../../../model/cluster/ceph.ts';
import type { ClusterState } from '../../../../model/cluster/cluster-state.ts';
import type { RebootStep, Step } from '../../../../model/plan/step.ts';
import { PauseError } from '../../../../model/run/pause.ts';
import { formatList } from '../../../../model/text/format.ts';
import { activeCephManagerQuery, cephFsQuery, failOverCephDaemon } from '../../clients/ceph/daemons.ts';
import { daemonOkToStopQuery } from '../../clients/ceph/ok-to-stop.ts';
import { osdMapQuery } from '../../clients/ceph/osd-map.ts';
import { controlCephUnits } from '../../clients/ceph/units.ts';
import { findPresentCeph } from '../../discovery/nodes/node-selectors.ts';
import { assertOsdsSafeToStop } from './ceph-noout.ts';
import { waitUntil, type PollResult } from '../../../../engine/waiting/wait.ts';
import { cmd, rich } from '../../../../model/text/rich-text.ts';

/** A takeover usually needs 5 s, but a standby may wait 45 s for clients to reconnect, and may have a long journal to replay. */
const mdsTakeoverTimeoutMs = 3 * 60_000;
const osdStopTimeoutMs = 60_000;
const monitorElectionTimeoutMs = 15_000;
const pollIntervalMs = 1000;

/**
 * Fails over the node's active metadata server, stops its OSDs, and fails over its active manager. The manager is last, because Ceph needs
 * it to answer `ok-to-stop` for OSDs. The failovers do not have to be reverted later.
 *
 * @returns Whether the node runs any Ceph daemon. If it does, the caller's earlier checks may be out of date.
 * @throws PauseError or ProcessStoppedError. The OSDs may already be stopped when the error is thrown.
 */
export async function handOverCephDaemons(step: RebootStep, cluster: ClusterState, bootId: string, context: RunContext): Promise<boolean> {
  const ceph = findPresentCeph(cluster);
  const running = ceph === undefined ? [] : listRunningCephDaemons(ceph);
  const select = (type: CephDaemon['type'], isHere: boolean) =>
    running.filter((daemon) => daemon.type === type && (daemon.host === step.machine) === isHere);
  if (select('mds', false).length > 0) for (const mds of select('mds', true)) await handOverMetadataServer(step, mds, context);
  if (select('osd', true).length > 0) await stopOsds(step, select('osd', true), select('osd', false), bootId, context);
  if (select('mgr', false).length > 0) for (const manager of select('mgr', true)) await handOverManager(manager, context);
  if (select('mon', true).length > 0) await assertMonitorsSafeToStop(step, select('mon', true), context);
  return running.some(({ host }) => host === step.machine);
}

/**
 * Asks Ceph whether it can spare the node's OSDs and monitors, without stopping them.
 *
 * @throws PauseError
 */
export async function assertCephCanSpareNode(step: Step, cluster: ClusterState, context: RunContext): Promise<void> {
  const ceph = findPresentCeph(cluster);
  const running = ceph === undefined ? [] : listRunningCephDaemons(ceph).filter(({ host }) => host === step.machine);
  const osds = running.flatMap(({ type, id }) => (type === 'osd' ? [Number(id)] : []));
  const monitors = running.filter(({ type }) => type === 'mon');
  if (osds.length > 0) await assertOsdsSafeToStop(step.machine, osds, context, 'reboot.unsafe');
  if (monitors.length > 0) await assertMonitorsSafeToStop(step, monitors, context);
}

/**
 * Pauses the run if Ceph would lose quorum without the node's monitors. Stopping and failing over the other daemons can take minutes,
 * during which another monitor may have failed. The check is retried briefly, so that a monitor election does not pause the run.
 */
async function assertMonitorsSafeToStop(step: Step, monitors: readonly CephDaemon[], context: RunContext): Promise<void> {
  const query = daemonOkToStopQuery(
    'mon',
    monitors.map(({ id }) => id),
  );
  const problem = await waitUntilNoProblem(step, monitorElectionTimeoutMs, context, async () => {
    const safety = await tryQuery(getLocalShell(context), query);
    if (!safety.known) return safety.why;
    return safety.value.safe ? undefined : safety.value.why;
  });
  if (problem !== undefined) throw buildUnsafeRebootPause(step, `Ceph cannot spare ${formatCephDaemons(monitors)}`, problem);
}

async function handOverMetadataServer(step: RebootStep, mds: CephDaemon, context: RunContext): Promise<void> {
  const shell = getLocalShell(context);
  const before = await wrapQueryErrorAsStepNotStarted(runQuery(shell, cephFsQuery));
  const served = before.fileSystems.find(({ servers }) => servers.some(({ name }) => name === mds.id));
  const hasSuccessor = before.standbys.length > 0 || served?.servers.some(({ state }) => state === 'standby-replay') === true;
  if (isServingCephFs(before, mds.id) && hasSuccessor)
    await warnIfItFails(step.machine, `fail over ${formatCephDaemon(mds)}`, () => failOverCephDaemon(shell, 'mds', mds.id), context);
  // An earlier attempt may have begun a failover, so the CephFS file systems are checked even if this metadata server is no longer active.
  const problem = await waitUntilNoProblem(step, mdsTakeoverTimeoutMs, context, async () => {
    const cephFs = await tryQuery(shell, cephFsQuery);
    if (!cephFs.known) return cephFs.why;
    const degraded = listDegradedFileSystems({ cephFs: cephFs.value });
    return degraded.length === 0 ? undefined : `a metadata server of ${formatList(degraded)} is not active`;
  });
  if (problem !== undefined) throw buildUnsafeRebootPause(step, 'no other metadata server has taken over CephFS', problem);
}

async function stopOsds(
  step: RebootStep,
  osds: readonly CephDaemon[],
  otherOsds: readonly CephDaemon[],
  bootId: string,
  context: RunContext,
): Promise<void> {
  const { machine: node } = step;
  const ids = osds.map(({ id }) => Number(id));
  await wrapQueryErrorAsStepNotStarted(assertOsdsSafeToStop(node, ids, context, 'reboot.unsafe'));
  await context.record({ type: 'change.made', change: { kind: 'osds-stopped', node, osds: ids, bootId } });
  const isStopping = await warnIfItFails(node, 'stop its OSDs', () => controlCephUnits(getHostShell(context, node), 'stop', osds), context);
  let upIds: ReadonlySet<string> | undefined;
  const problem = await waitUntilNoProblem(step, osdStopTimeoutMs, context, async () => {
    const osdMap = await tryQuery(getLocalShell(context), osdMapQuery);
    upIds = osdMap.known ? new Set(osdMap.value.osdStates.flatMap(({ id, isUp }) => (isUp ? [String(id)] : []))) : undefined;
    if (!osdMap.known) return osdMap.why;
    const lost = otherOsds.filter(({ id }) => upIds?.has(id) === false);
    if (lost.length > 0) throw buildUnsafeRebootPause(step, 'Ceph has just lost other OSDs', `down: ${formatCephDaemons(lost)}`);
    const up = osds.filter(({ id }) => upIds?.has(id) === true);
    return isStopping && up.length > 0 ? `Ceph has not marked ${formatCephDaemons(up)} as down` : undefined;
  });
  if (problem !== undefined && upIds === undefined) throw buildUnsafeRebootPause(step, 'Ceph stopped responding', problem);
  if (problem !== undefined) await warnAboutStall(node, problem, context);
}

/**
 * Fails over the Ceph manager if it is active. This only saves the 30 s that Ceph needs to notice a dead manager. Clients do not depend on
 * the manager, so the function does not wait for the standby to take over.
 */
async function handOverManager(manager: CephDaemon, context: RunContext): Promise<void> {
  const shell = getLocalShell(context);
  const failOverIfActive = async () => {
    if ((await runQuery(shell, activeCephManagerQuery)) === manager.id) await failOverCephDaemon(shell, 'mgr', manager.id);
  };
  await warnIfItFails(manager.host, `fail over ${formatCephDaemon(manager)}`, failOverIfActive, context);
}

/**
 * Runs a failover or a similar preparation for the reboot. A failure only causes a warning, because the reboot is equally safe without the
 * preparation.
 *
 * @returns Whether the action succeeded.
 */
async function warnIfItFails(node: string, what: string, action: () => Promise<void>, context: RunContext): Promise<boolean> {
  try {
    await action();
    return true;
  } catch (error) {
    if (!isTransientError(error)) throw error;
    await warnAboutStall(node, `could not ${what} (${error.message})`, context);
    return false;
  }
}

async function warnAboutStall(node: string, problem: string, context: RunContext): Promise<void> {
  await context.record({ type: 'warned', subject: node, headline: `${problem}; Ceph may stall briefly during the reboot`, advice: '' });
}

/**
 * Calls `findProblem` repeatedly until it reports no problem or the timeout expires.
 *
 * @returns The problem that remains at the timeout, or `undefined` if there is none.
 */
function waitUntilNoProblem(
  step: Step,
  timeoutMs: number,
  context: RunContext,
  findProblem: () => Promise<string | undefined>,
): Promise<string | undefined> {
  const poll = async (): Promise<PollResult<string | undefined>> => {
    const problem = await findProblem();
    if (context.stop.aborted) throw new ProcessStoppedError(step);
    return problem === undefined ? { value: undefined } : { waitingFor: `this problem to clear: ${problem}`, onTimeout: () => problem };
  };
  return waitUntil({ purpose: 'precondition', timeoutMs, pollMs: pollIntervalMs, poll }, context);
}

function buildUnsafeRebootPause({ machine: node, kind }: Step, cause: string, evidence: string): PauseError {
  return new PauseError('reboot.unsafe', {
    headline: kind === 'manual' ? `it is not safe to work on ${node}: ${cause}` : `cannot reboot ${node}: ${cause}`,
    evidence,
    advice: rich`check ${cmd`ceph -s`}, and wait until Ceph has recovered; then: ${cmd`proxroll resume`}`,
  });
}

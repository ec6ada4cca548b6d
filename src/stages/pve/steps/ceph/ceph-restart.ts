/**
 * Restarts Ceph daemons that run old code. Only a process whose binary was replaced is restarted, so repeating the step never restarts a
 * daemon twice.
 */
import { runQueries, runQuery, tryQuery } from '../../../../clients/core/query.ts';
import { holdFilesQuery } from '../../../../clients/linux/host.ts';
import { replacedExecutableProcessesQuery } from '../../../../clients/linux/processes.ts';
import { getHostShell, getLocalShell, type RunContext } from '../../../../engine/context/run-context.ts';
import type { StepHandler, StepProbeResult } from '../../../../engine/context/step-handler.ts';
import { isTransientError, wrapQueryErrorAsStepNotStarted, unwrapQueryResultOrThrow } from '../../../../engine/errors/transient-errors.ts';
import { formatCephDaemon, formatCephDaemons, isServingCephFs, type CephDaemon } from '../../../../model/cluster/ceph.ts';
import type { RestartCephStep, StepId } from '../../../../model/plan/step.ts';
import { mapQueryResult } from '../../../../model/query-result.ts';
import { assertMachineNotOnHold } from '../../../debian/machine-hold.ts';
import { cephFsQuery, failOverCephDaemon } from '../../clients/ceph/daemons.ts';
import { daemonOkToStopQuery, osdOkToStopQuery } from '../../clients/ceph/ok-to-stop.ts';
import { cephUnitStatesQuery, controlCephUnits, getCephUnitName, type CephUnitState } from '../../clients/ceph/units.ts';
import { setNooutForRestart, unsetNooutAfterRestart } from './ceph-noout.ts';
import { buildCephWaitResult, checkCephRecovery } from './ceph-recovery.ts';
import { waitForHealthyCeph } from '../wait-for-checks.ts';
import { posixQuote } from '../../../../model/text/posix-quote.ts';
import { cmd, rich } from '../../../../model/text/rich-text.ts';

/**
 * Ceph must be healthy at two checks that are this far apart. Its report on placement groups lags by up to 7 s (measured), so the first
 * check may show the state from before the restart. The delay also reveals a daemon that crashes soon after it starts.
 */
const confirmationDelayMs = 10_000;

declare module '../../../../engine/context/per-run-state.ts' {
  interface PerRunState {
    /** The restart step for which Ceph was last seen healthy, with the daemons' process ids and the time. */
    healthyCephRestart?: { readonly step: StepId; readonly pids: string; readonly sinceMs: number } | undefined;
  }
}

export const restartCephHandler: StepHandler<RestartCephStep, { outdated: readonly string[] }> = {
  remember: async (step, context) => ({
    outdated: (await readUnits(step, context)).flatMap(({ daemon, isOutdated }) => (isOutdated ? [daemon.id] : [])),
  }),
  recheck: ({ machine: node }, context) => waitForHealthyCeph(node, context),
  dependencies: async (step, _remembered, context) => {
    const [{ type }] = step.daemons;
    const stopping = listDaemonsToRestart(await readUnits(step, context));
    // Ceph has no `ok-to-stop` for managers, because clients do not depend on them.
    if (stopping.length === 0 || type === 'mgr') return [];
    const ids = stopping.map(({ id }) => id);
    const answer = await tryQuery(
      getLocalShell(context),
      type === 'osd' ? osdOkToStopQuery(ids.map(Number)) : daemonOkToStopQuery(type, ids),
    );
    return [mapQueryResult(answer, (safety) => ({ kind: 'ceph', daemons: formatCephDaemons(stopping), safety }))];
  },
  run: async (step, { outdated }, context) => {
    const shell = getHostShell(context, step.machine);
    const units = await wrapQueryErrorAsStepNotStarted(readUnits(step, context));
    const stopped = units.flatMap((unit) => (outdated.includes(unit.daemon.id) && isStopped(unit) ? [unit.daemon] : []));
    if (stopped.length > 0) await controlCephUnits(shell, 'start', stopped);
    const restarting = listDaemonsToRestart(units);
    if (restarting.length === 0) return;
    assertMachineNotOnHold(step.machine, await tryQuery(shell, holdFilesQuery(context.runtime.config.hold_paths)), context);
    const [{ type, id }] = step.daemons;
    if (type === 'osd') await wrapQueryErrorAsStepNotStarted(setNooutForRestart(step.machine, outdated.map(Number), context));
    // An active metadata server can take 90 s to stop (measured), during which no standby takes over.
    if (type === 'mds' && isServingCephFs(await runQuery(getLocalShell(context), cephFsQuery), id))
      await failOverCephDaemon(getLocalShell(context), type, id);
    await controlCephUnits(shell, 'restart', restarting);
  },
  probe: async (step, { outdated }, context) => {
    if (outdated.length === 0) return { yes: true, detail: 'no Ceph daemon needed a restart' };
    const previous = context.perRun.healthyCephRestart;
    context.perRun.healthyCephRestart = undefined;
    const units = (await readUnits(step, context)).filter(({ daemon }) => outdated.includes(daemon.id));
    const pending = findPendingUnit(step.machine, units);
    if (pending !== undefined) return pending;
    const daemons = units.map(({ daemon }) => daemon);
    const recovery = await checkCephRecovery(daemons, step.daemons[0].type === 'osd', context);
    if (recovery.problems.length > 0) return buildCephWaitResult(step, recovery, context);
    const nowMs = context.runtime.ports.clock.elapsed();
    const pids = units.map(({ pid }) => pid).join();
    const sinceMs = previous?.step === step.id && previous.pids === pids ? previous.sinceMs : nowMs;
    if (nowMs - sinceMs >= confirmationDelayMs) {
      const isDone = step.daemons[0].type !== 'osd' || (await unsetNooutAfterRestart(step.machine, context));
      return isDone ? { yes: true } : { yes: false, evidence: `noout is still set for the OSDs of ${step.machine}` };
    }
    context.perRun.healthyCephRestart = { step: step.id, pids, sinceMs };
    return {
      yes: false,
      evidence: 'confirming that Ceph stays healthy',
      afterMs: sinceMs + confirmationDelayMs - nowMs,
      alsoMs: 2 * confirmationDelayMs,
    };
  },
  pollMs: 2000,
  onTimeout: ({ machine: node, daemons }, evidence, advice = rich`check ${cmd`ceph -s`}`) => ({
    code: 'ceph.restart',
    reason: {
      headline: `the restart of ${formatCephDaemons(daemons)} on ${node} did not complete`,
      evidence,
      advice: rich`${advice}, then: ${cmd`proxroll resume`}`,
    },
  }),
};

/**
 * Returns whether an interrupted restart step may already have restarted a daemon. The answer is false only if every daemon that the step
 * had found outdated is still running its old process.
 */
export async function mayCephRestartHaveBegun(step: RestartCephStep, context: RunContext): Promise<boolean> {
  const state = context.state().steps.get(step.id);
  const outdated = state?.status === 'in-flight' ? state.remembered['outdated'] : undefined;
  if (!Array.isArray(outdated) || outdated.length === 0) return true;
  try {
    const untouched = new Set(listDaemonsToRestart(await readUnits(step, context)).map(({ id }) => id));
    return !outdated.every((id) => untouched.has(String(id)));
  } catch (error) {
    if (isTransientError(error)) return true;
    throw error;
  }
}

interface InspectedUnit extends CephUnitState {
  readonly isOutdated: boolean;
}

/**
 * Reads the state of the daemons' systemd units, and whether each runs an outdated binary. The process list is read before the units, so
 * that an old process that exits between the two queries is not mistaken for a new process.
 */
async function readUnits({ machine: node, daemons }: RestartCephStep, context: RunContext): Promise<readonly InspectedUnit[]> {
  const { replaced, units } = await runQueries(getHostShell(context, node), {
    replaced: replacedExecutableProcessesQuery,
    units: cephUnitStatesQuery(daemons),
  });
  const outdatedPids = new Set(unwrapQueryResultOrThrow(replaced).map(({ pid }) => pid));
  return unwrapQueryResultOrThrow(units).map((unit) => ({ ...unit, isOutdated: outdatedPids.has(unit.pid) }));
}

/**
 * Lists the daemons that are active and run an outdated binary. A daemon that is already stopping is omitted, because an earlier attempt
 * has queued its restart.
 */
function listDaemonsToRestart(units: readonly InspectedUnit[]): readonly CephDaemon[] {
  return units.flatMap(({ daemon, state, isOutdated }) => (isOutdated && state === 'active' ? [daemon] : []));
}

function isStopped({ state }: CephUnitState): boolean {
  return state === 'failed' || state === 'inactive';
}

/** Describes the first Ceph daemon that is not running a new process yet. Returns `undefined` if all daemons have restarted. */
function findPendingUnit(node: string, units: readonly InspectedUnit[]): StepProbeResult | undefined {
  const unit = units.find(isStopped) ?? units.find(({ state, isOutdated }) => isOutdated || state !== 'active');
  if (unit === undefined) return undefined;
  const name = formatCephDaemon(unit.daemon);
  const advice = rich`on ${node}, check: ${cmd`journalctl -u ${posixQuote(getCephUnitName(unit.daemon))}`}`;
  if (isStopped(unit)) return { yes: false, evidence: `${name} is not running`, advice, again: true, afterMs: confirmationDelayMs };
  // If the unit is still active with its old process, systemd has not received the restart request.
  if (unit.state === 'active')
    return { yes: false, evidence: `${name} has not restarted yet`, advice, again: true, afterMs: confirmationDelayMs };
  return { yes: false, evidence: `${name} is ${unit.state}`, advice };
}

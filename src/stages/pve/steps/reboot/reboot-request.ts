/** Asks a node to reboot and checks that it really shuts down. */
import { runQueries } from '../../../../clients/core/query.ts';
import {
  scheduleReboot as orderReboot,
  isShuttingDownQuery,
  unitLogQuery,
  unitStateQuery,
} from '../../../../clients/linux/systemd/systemd.ts';
import { rebootUnitName } from '../../../../clients/linux/systemd/unit-names.ts';
import { PauseError } from '../../../../model/run/pause.ts';
import { buildNodeStepId, type FastRebootMethod, type RebootStep } from '../../../../model/plan/step.ts';
import { ShellError } from '../../../../ports/shell.ts';
import type { PerRunState } from '../../../../engine/context/per-run-state.ts';
import { getHostShell, type RunContext } from '../../../../engine/context/run-context.ts';
import { isStepPreparing } from '../../../../engine/steps/step-execution.ts';
import { UnreadableStateError } from '../../../../engine/errors/transient-errors.ts';
import { unloadKexecKernel } from './quick-boot.ts';
import { cmd, rich } from '../../../../model/text/rich-text.ts';

/**
 * Asks the node to reboot. If the connection drops before the reply, the request may still have arrived, so the function checks the node's
 * state instead of sending the request again.
 */
export async function requestNodeReboot(node: string, by: FastRebootMethod | undefined, context: RunContext): Promise<void> {
  // The time is recorded before the request is sent. After a real reboot, the node's uptime is then always shorter than the time since this
  // moment.
  const pending = createPendingReboot(context);
  try {
    await orderReboot(getHostShell(context, node), context.state().run, by);
  } catch (error) {
    if (!(error instanceof ShellError) || error.kind !== 'no-answer') throw error;
    const { stopping, isOver } = await readRebootRequestState(node, context);
    if (isOver && !stopping) throw error;
  }
  getPendingReboots(context).set(node, pending);
}

/** Returns whether the node is shutting down, or has a reboot request of this run that is still pending. */
export async function isRebootUnderWay(node: string, context: RunContext): Promise<boolean> {
  const { stopping, isOver } = await readRebootRequestState(node, context);
  return stopping || !isOver;
}

/**
 * Reads whether the node is shutting down, and whether the systemd units that request the reboot have ended. A unit whose state is unknown
 * counts as still running.
 */
async function readRebootRequestState(
  node: string,
  context: RunContext,
): Promise<{ readonly stopping: boolean; readonly isOver: boolean; readonly log: string }> {
  const unit = rebootUnitName(context.state().run);
  const { stopping, timer, service, log } = await runQueries(getHostShell(context, node), {
    stopping: isShuttingDownQuery,
    timer: unitStateQuery(`${unit}.timer`),
    service: unitStateQuery(unit),
    log: unitLogQuery(unit, requestLogLines),
  });
  if (!stopping.known) throw new UnreadableStateError(stopping.why);
  const isOver = [timer, service].every((state) => state.known && (state.value.kind === 'absent' || state.value.kind === 'failed'));
  return { stopping: stopping.value, isOver, log: log.known ? log.value.trim().split('\n').join('; ') : '' };
}

/**
 * How long a node may take to begin shutting down. The reboot request itself takes half a second, but programs can delay a shutdown through
 * logind by five seconds, or more if that is configured.
 */
const shutdownStartTimeoutMs = 60_000;
/**
 * How often the state of the reboot request is checked. It is not checked on every poll, because each check is another round trip to the
 * node.
 */
const requestPollIntervalMs = 10_000;
const requestLogLines = 3;

interface PendingReboot {
  /**
   * The monotonic time when the reboot was requested. If proxroll has restarted since, it is the time when the new process first saw the
   * node still running.
   */
  readonly sinceMs: number;
  checkedAtMs: number;
}

declare module '../../../../engine/context/per-run-state.ts' {
  interface PerRunState {
    pendingReboots?: Map<string, PendingReboot>;
  }
}

function getPendingReboots({ perRun }: RunContext): NonNullable<PerRunState['pendingReboots']> {
  return (perRun.pendingReboots ??= new Map());
}

function createPendingReboot({ runtime }: RunContext): PendingReboot {
  const now = runtime.ports.clock.elapsed();
  return { sinceMs: now, checkedAtMs: now };
}

/**
 * Returns whether the node has been up since before our reboot request. The uptime is compared with monotonic time, because the wall clock
 * is often adjusted during a boot.
 *
 * @param uptimeS The time since the node's userspace started.
 */
export function isNodeUpSinceBeforeRebootRequest(node: string, uptimeS: number, context: RunContext): boolean {
  const pending = getPendingReboots(context).get(node);
  return pending !== undefined && uptimeS * 1000 > context.runtime.ports.clock.elapsed() - pending.sinceMs;
}

/**
 * Pauses the run if the node has refused to reboot. Since systemd 257, logind refuses a reboot even for root while a program holds an
 * inhibitor lock, as apt does while it installs packages.
 *
 * @throws PauseError if the reboot command has ended and the node is not shutting down.
 */
export async function assertNodeIsShuttingDown(node: string, by: RebootStep['by'], context: RunContext): Promise<void> {
  if (isStepPreparing(buildNodeStepId(node, 'reboot'), context)) return;
  const now = context.runtime.ports.clock.elapsed();
  const nodes = getPendingReboots(context);
  const pending = nodes.get(node) ?? createPendingReboot(context);
  nodes.set(node, pending);
  if (now - pending.sinceMs < shutdownStartTimeoutMs || now - pending.checkedAtMs < requestPollIntervalMs) return;
  pending.checkedAtMs = now;
  const { stopping, isOver, log } = await readRebootRequestState(node, context);
  if (stopping || !isOver) return;
  if (by === 'quick') await unloadKexecKernel(node, context);
  // The pending reboot is forgotten, so that the timeout starts from zero when the run is resumed.
  nodes.delete(node);
  throw new PauseError('reboot.refused', {
    headline: `${node} did not shut down after the reboot request`,
    evidence: `it is still running; ${log === '' ? 'the reboot command logged nothing' : `the reboot command logged: ${log}`}`,
    advice: rich`run ${cmd`systemd-inhibit --list`} on ${node} to see what blocks the reboot, and wait for it to finish; then: ${cmd`proxroll resume`}`,
  });
}

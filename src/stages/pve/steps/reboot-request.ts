/** The order to reboot, and whether a node follows it. */
import { runQueries } from '../../../clients/core/query.ts';
import { scheduleReboot as orderReboot, isShuttingDownQuery, unitLogQuery, unitStateQuery } from '../../../clients/linux/systemd.ts';
import { rebootUnitName } from '../../../clients/linux/unit-names.ts';
import { PauseError } from '../../../model/run/pause.ts';
import type { FastRebootMethod, RebootStep } from '../../../model/plan/step.ts';
import { ShellError } from '../../../ports/shell.ts';
import { getHostShell, type RunContext } from '../../../engine/run-context.ts';
import { UnreadableStateError } from '../../../engine/steps/transient-errors.ts';
import { createPerRunState } from '../../../engine/per-run-state.ts';
import { unloadKexecKernel } from './quick-boot.ts';

/** If the answer is lost the order may have arrived: it is neither repeated nor taken for refused. */
export async function requestNodeReboot(node: string, by: FastRebootMethod | undefined, context: RunContext): Promise<void> {
  // Taken before the order: a boot after it has a shorter uptime than the time since.
  const asked = createPendingReboot(context);
  try {
    await orderReboot(getHostShell(context, node), context.state().run, by);
  } catch (error) {
    if (!(error instanceof ShellError) || error.kind !== 'no-answer') throw error;
    const { stopping, isOver } = await readRebootRequestState(node, context);
    if (isOver && !stopping) throw error;
  }
  getPendingReboots(context).set(node, asked);
}

/** @returns whether the node is shutting down, and whether nothing is left of the order; what is unknown is neither */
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

/** Half a second for the order, and five for programs that ask logind for a delay, unless somebody has set more. */
const shutdownStartTimeoutMs = 60_000;
/** Asking costs a round trip. */
const requestPollIntervalMs = 10_000;
const requestLogLines = 3;

interface PendingReboot {
  /** When it was asked to reboot, or when a new process first saw it up; on the clock's `elapsed`. */
  readonly sinceMs: number;
  askedMs: number;
}

const getPendingReboots = createPerRunState(() => new Map<string, PendingReboot>());

function createPendingReboot({ runtime: site }: RunContext): PendingReboot {
  const now = site.ports.clock.elapsed();
  return { sinceMs: now, askedMs: now };
}

/** By elapsed time, not by the wall clock: clocks are set while machines boot. @param upS since its programs started */
export function wasUpBeforeRebootRequest(node: string, upS: number, context: RunContext): boolean {
  const still = getPendingReboots(context).get(node);
  return still !== undefined && upS * 1000 > context.runtime.ports.clock.elapsed() - still.sinceMs;
}

/**
 * Since systemd 257 logind refuses a reboot also to root while a program blocks it, as apt does while it installs.
 * @throws PauseError when the order is over and the node does not shut down
 */
export async function assertNodeIsShuttingDown(node: string, by: RebootStep['by'], context: RunContext): Promise<void> {
  const now = context.runtime.ports.clock.elapsed();
  const nodes = getPendingReboots(context);
  const still = nodes.get(node) ?? createPendingReboot(context);
  nodes.set(node, still);
  if (now - still.sinceMs < shutdownStartTimeoutMs || now - still.askedMs < requestPollIntervalMs) return;
  still.askedMs = now;
  const { stopping, isOver, log } = await readRebootRequestState(node, context);
  if (stopping || !isOver) return;
  if (by === 'quick') await unloadKexecKernel(node, context);
  // After a resume it gets the time again.
  nodes.delete(node);
  throw new PauseError('reboot.refused', {
    what: `${node} was asked to reboot and does not shut down`,
    seen: `it runs on as before; ${log === '' ? 'the order said nothing' : `the order said: ${log}`}`,
    next: `on ${node}: systemd-inhibit --list shows what keeps it up; when that has ended: proxroll resume`,
  });
}

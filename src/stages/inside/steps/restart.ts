/** Restarts a machine. A guest is restarted by its node, because a restart from inside keeps the old QEMU. */
import { restartArgv, wasNeverAsked } from '../../../clients/guest-tool.ts';
import { startQuery } from '../../../clients/inside.ts';
import { ask, askNamed, attempt } from '../../../clients/query.ts';
import { reboot as orderReboot, stoppingQuery, unitStateQuery } from '../../../clients/systemd.ts';
import { guestUnit, rebootUnit } from '../../../clients/unit-names.ts';
import { rollbackWindowMs } from '../../../gates/rollback.ts';
import { loanId, type Loan } from '../../../model/loan.ts';
import { Pause, type PauseReason } from '../../../model/pause.ts';
import type { StageStep } from '../../../model/step.ts';
import { ShellFailure } from '../../../ports/shell.ts';
import { at, underWayMs, type Context, type Satisfaction } from '../../../run/context.ts';
import { beforeOrders, valueOf } from '../../../run/errors-that-pass.ts';
import { silentHost } from '../../../run/silence.ts';
import { dropJob, jobState, startJob, type JobState } from '../../debian/unit-job.ts';
import { readRestartDependencies } from './dependencies.ts';
import { orderStart, shutdownS, upForS } from './node-tool.ts';
import { readRestartReasons } from '../restart-due.ts';
import { notedAtLook, onMachine, onItsNode } from './on-machine.ts';
import { askRollbackGate, getSnapshotAgeMs } from './rollback-facts.ts';
import { judgeStartFailure } from './start-failure.ts';

function unitFor({ guest }: StageStep, context: Context): string {
  return guestUnit(guest?.vmid ?? 0, context.state().run, 0);
}

/** If the guest does not start again, this tells what to start when the run ends. */
export function loanFor({ node: title, guest }: StageStep, home: string): Loan {
  return { kind: 'guest-stopped', vmid: guest?.vmid ?? 0, guest: guest?.kind ?? 'qemu', title, home };
}

/** The wait for a silent guest ends this long before its snapshot is too old, which leaves time for the shutdown. */
const rollbackMarginMs = 6 * 60_000;
/** A guest gets at least this long to boot. */
const minBootS = 10 * 60;

/**
 * Reads which start a guest is in. `deadlines.reboot` may outlast the time in which a rollback is allowed, so a guest that can be rolled back
 * and stays silent fails earlier.
 *
 * @throws Pause, ShellFailure
 */
async function readGuestStart(step: StageStep, context: Context): Promise<string> {
  try {
    return await ask(at(context, step.node), startQuery);
  } catch (error) {
    const isLastChance = (getSnapshotAgeMs(step, context) ?? 0) >= rollbackWindowMs - rollbackMarginMs;
    if (!isLastChance || !(error instanceof ShellFailure) || silentHost(error) !== step.node) throw error;
    if (!askRollbackGate(step, context, { isCausedByUpgrade: true }).allowed) throw error;
    const { on, guest } = onItsNode(step, context);
    if (((await upForS(on, guest)) ?? 0) < minBootS) throw error;
    throw new Pause('reboot.deadline', notBack(step.node, error.message));
  }
}

function notBack(machine: string, seen: string): PauseReason {
  return { what: `${machine} has not come back from its restart`, seen, next: 'look at its console' };
}

/** The restart begins after half a second, so that the order is still answered. */
async function byItself({ node }: StageStep, start: string, context: Context): Promise<Satisfaction> {
  const unit = rebootUnit(context.state().run);
  const { now, stopping, ...order } = await askNamed(at(context, node), {
    now: startQuery,
    stopping: stoppingQuery,
    timer: unitStateQuery(`${unit}.timer`),
    service: unitStateQuery(unit),
  });
  if (valueOf(now) !== start) return { yes: true, detail: 'by itself' };
  const isOrdered =
    !stopping.known || stopping.value || Object.values(order).some((state) => !state.known || state.value.kind !== 'absent');
  return { yes: false, seen: notRestarted, ...(isOrdered ? {} : { again: true, afterMs: 10_000 }) };
}

/** The number of the unit that starts a guest which went down late. Other units for it count from 1. */
const lateStart = 999;
const stillRuns = 'it was asked to shut down and still runs';
const notRestarted = 'it still runs from before';

/**
 * `qm` and `pct` gave up waiting, so they will not start the guest. It may still shut down, and is then started. @param log of the tool @returns
 * nothing if it has restarted @throws Pause if it was never asked to shut down, ignores that, or does not start
 */
async function afterToolGaveUp(
  step: StageStep,
  { log, cause }: Extract<JobState, { kind: 'failed' }>,
  context: Context,
): Promise<Satisfaction | undefined> {
  const { on, guest } = onItsNode(step, context);
  const unit = guestUnit(guest.vmid, context.state().run, lateStart);
  const start = await jobState(on, unit);
  if (start.kind === 'working') return { yes: false, seen: `${on.host.name} starts it` };
  const upS = await upForS(on, guest);
  if (upS === undefined) {
    if (start.kind !== 'absent') await dropJob(on, unit, start.kind);
    if (start.kind === 'failed') throw await judgeStartFailure(step, start, context);
    await orderStart(on, unit, guest);
    return { yes: false, seen: 'it went down late, and is started' };
  }
  if (upS * 1000 < underWayMs(step, context)) {
    if (start.kind !== 'absent') await dropJob(on, unit, start.kind);
    return undefined;
  }
  if (!wasNeverAsked(log) && !(await runsOn(step, context))) return { yes: false, seen: stillRuns };
  await context.record({ type: 'loan.returned', loan: loanFor(step, on.host.name), detail: 'it runs on' });
  throw new Pause('reboot.refused', {
    what: `${step.node} was to be restarted and was not`,
    seen: cause,
    next: `see whether it runs, and restart it by hand on ${on.host.name}`,
  });
}

/** Whether its system says that it is not shutting down. Without an answer it may be. */
async function runsOn({ node }: StageStep, context: Context): Promise<boolean> {
  const stopping = await attempt(at(context, node), stoppingQuery);
  return stopping.known && !stopping.value;
}

export const restart = onMachine(
  {
    mayTake: ['reboot'],
    attempts: 'other',
    silent: true,
    awaited: 'an answer from a new start',
    usuallyS: 60,
    work: 'reboots',
    putsRight: true,
  },
  {
    remember: async (step, context) => {
      const now = await ask(at(context, step.node), startQuery);
      const before = notedAtLook(step, 'start', context)?.[0] ?? now;
      // Its node may have restarted it since it was patched, or lost power.
      return { start: before !== now && (await readRestartReasons(step, context)).length === 0 ? before : now };
    },
    dependencies: (step, { start }, context) => readRestartDependencies(step, start, context),
    run: async (step, { start }, context) => {
      if ((await beforeOrders(ask(at(context, step.node), startQuery))) !== start) return;
      if (step.guest === undefined) return orderReboot(at(context, step.node), context.state().run);
      const { on, guest } = onItsNode(step, context);
      await context.record({ type: 'loan.taken', loan: loanFor(step, on.host.name) });
      await startJob(on, unitFor(step, context), restartArgv(guest, shutdownS));
    },
    satisfied: async (step, { start }, context) => {
      if (step.guest === undefined) return byItself(step, start, context);
      const { on } = onItsNode(step, context);
      const job = await jobState(on, unitFor(step, context));
      if (job.kind === 'working') return { yes: false, seen: `${on.host.name} restarts it` };
      const late = job.kind === 'failed' ? await afterToolGaveUp(step, job, context) : undefined;
      if (late !== undefined) return late;
      if ((await readGuestStart(step, context)) === start)
        return { yes: false, seen: notRestarted, ...(job.kind === 'absent' ? { again: true } : {}) };
      if (job.kind !== 'absent') await dropJob(on, unitFor(step, context), job.kind);
      const loan = loanFor(step, on.host.name);
      if (!context.state().loans.some((other) => loanId(other) === loanId(loan))) return { yes: true, detail: 'in the turn of its node' };
      await context.record({ type: 'loan.returned', loan });
      return { yes: true, detail: `by ${on.host.name}` };
    },
    pollMs: 2000,
    late: ({ node }, seen) => ({
      // Nothing is worse than before.
      code: [stillRuns, notRestarted].includes(seen) ? 'reboot.refused' : 'reboot.deadline',
      reason: notBack(node, seen),
    }),
  },
);

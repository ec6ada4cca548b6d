/** What the node of a guest does to it: start, shutdown, snapshots. Each is a unit on the node, which finishes without us. One at a time for each guest. */
import type { At } from '../../../clients/at.ts';
import { guestStatusQuery, shutdownArgv, startArgv } from '../../../clients/guest-tool.ts';
import { clusterTasksQuery, runningTasks } from '../../../clients/pvesh.ts';
import { ask } from '../../../clients/query.ts';
import { quorumQuery } from '../../../clients/quorum.ts';
import { guestUnit } from '../../../clients/unit-names.ts';
import { Pause, type PauseCode, type PauseReason } from '../../../model/pause.ts';
import type { KindOfStep } from '../../../model/step-kinds.ts';
import type { StageStep } from '../../../model/step.ts';
import type { Through } from '../../../ports/shell.ts';
import { atOwn, type Context, type Handler, type Satisfaction, type StageHandler } from '../../../run/context.ts';
import { Unseen } from '../../../run/errors-that-pass.ts';
import { dropJob, jobState, startJob, type JobState } from '../../debian/unit-job.ts';
import { readRollbackDependencies } from './dependencies.ts';
import { findMachine, onItsNode, onMachine } from './on-machine.ts';
import { afterCutArgv, type afterCutScripts } from '../tools/guest-snapshots.ts';

type Guest = Omit<Through, 'node'>;

export interface NodeTool {
  readonly on: At;
  readonly guest: Guest;
  readonly unit: string;
  /** The result of the last order; told once. */
  readonly job: JobState;
}

interface GuestStep extends Pick<Handler<StageStep>, 'remember' | 'late'> {
  run(step: StageStep, tool: NodeTool, context: Context): Promise<void>;
  /** Called only when no order is being carried out. */
  satisfied(step: StageStep, tool: NodeTool, context: Context): Promise<Satisfaction>;
}

/** A step that the node of a guest carries out. */
export function byItsNode(about: KindOfStep, { run, satisfied, ...others }: GuestStep): StageHandler {
  return onMachine(about, {
    ...others,
    dependencies: async (step, _remembered, context) => {
      const dependencies = await readRollbackDependencies(step, context);
      if (dependencies.length === 0) return [];
      // A guest that is down already takes nothing more away.
      await findMachine(step, context);
      const { on, guest } = onItsNode(step, context);
      return (await isDown(on, guest)) ? [] : dependencies;
    },
    run: async (step, _remembered, context) => run(step, await nodeTool(step, context), context),
    satisfied: async (step, _remembered, context) => {
      const tool = await nodeTool(step, context);
      return tool.job.kind === 'working' ? { yes: false, seen: `${tool.on.host.name} works on it` } : satisfied(step, tool, context);
    },
  });
}

async function nodeTool(step: StageStep, context: Context): Promise<NodeTool> {
  const { on, guest } = onItsNode(step, context);
  const unit = guestUnit(guest.vmid, context.state().run, 0);
  const job = await jobState(on, unit);
  if (job.kind === 'succeeded' || job.kind === 'failed') await dropJob(on, unit, job.kind);
  return { on, guest, unit, job };
}

export function demandNotFailed({ job }: NodeTool, code: PauseCode, { what, next }: Omit<PauseReason, 'seen'>): void {
  if (job.kind === 'failed') throw new Pause(code, { what, seen: job.cause, next });
}

/** The locks after which each repair applies. Only the lock `rollback` proves that the guest has not run since its rollback began. */
const locksBefore: Readonly<Record<keyof typeof afterCutScripts, readonly (string | undefined)[]>> = {
  'remove-and-start': ['snapshot', 'snapshot-delete', 'rollback'],
  'roll-back': ['rollback'],
};

/**
 * A node that loses power while its tool works on a snapshot leaves the guest locked, and a locked guest does not start.
 * @param name of that snapshot @returns nothing if this has not happened; otherwise it is being repaired
 * @throws CommandFailed, Unparsable, ShellFailure
 */
export async function afterCut(
  { node }: StageStep,
  { on, unit, guest, job }: NodeTool,
  name: string,
  what: keyof typeof afterCutScripts,
  context: Context,
): Promise<Satisfaction | undefined> {
  // The unit is gone after a reboot.
  if (job.kind !== 'absent') return undefined;
  const now = await ask(on, guestStatusQuery(guest));
  if (now.kind === 'not-here' || now.status.kind !== 'stopped' || !locksBefore[what].includes(now.lock)) return undefined;
  const { name: host } = on.host;
  // A node without quorum changes nothing.
  if (!(await ask(on, quorumQuery)).quorate) return { yes: false, seen: `${host} has no quorum yet` };
  const task = runningTasks(await ask(atOwn(context), clusterTasksQuery)).find(({ id }) => id === `${guest.vmid}`);
  if (task !== undefined) return { yes: false, seen: `somebody else works on ${node} (${task.type} on ${task.node})` };
  const why = `${host} lost power while it worked on its snapshot, and left the guest locked (${now.lock ?? ''})`;
  await context.record({ type: 'warned', subject: node, what: `${why}; no task works on it, so the lock is removed`, next: '' });
  await startJob(on, unit, afterCutArgv(guest, name, what));
  return { yes: false, seen: `${host} repairs the snapshot` };
}

export const shutdownS = 180;

/** @returns seconds since its start; nothing if it is down @throws Unseen during a migration */
export async function upForS(on: At, guest: Guest): Promise<number | undefined> {
  const now = await ask(on, guestStatusQuery(guest));
  if (now.kind === 'not-here') throw new Unseen(`${guest.kind === 'qemu' ? 'vm' : 'ct'} ${guest.vmid} is on its way to another node`);
  return now.status.kind === 'stopped' ? undefined : (now.uptimeS ?? 0);
}

export async function isDown(on: At, guest: Guest): Promise<boolean> {
  return (await upForS(on, guest)) === undefined;
}

export async function orderStart(on: At, unit: string, guest: Guest): Promise<void> {
  await startJob(on, unit, startArgv(guest));
}

export async function orderShutdown(on: At, unit: string, guest: Guest): Promise<void> {
  await startJob(on, unit, shutdownArgv(guest, shutdownS));
}

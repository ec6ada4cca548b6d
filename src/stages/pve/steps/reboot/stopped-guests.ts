/** Reads, right before a reboot, which guests of the node are stopped although they would be started afterwards, and why they are. */
import { tryQuery } from '../../../../clients/core/query.ts';
import { getHostShell, type RunContext } from '../../../../engine/context/run-context.ts';
import { listMovesOfGuest, type RunState } from '../../../../engine/journal/run-state.ts';
import { readRecordBeforeRun } from '../../../../engine/records/record-store.ts';
import { findStopCause, startsAtBoot, type StopCause } from '../../../../gates/boot-safety/guest-autostart.ts';
import type { ClusterState } from '../../../../model/cluster/cluster-state.ts';
import type { GuestPowerTask } from '../../../../model/cluster/task.ts';
import { formatGuestTitle, type GuestFacts } from '../../../../model/guests/guest.ts';
import { buildNodeStepId } from '../../../../model/plan/step.ts';
import { mapQueryResult, type QueryResult } from '../../../../model/query-result.ts';
import { guestPowerTasksQuery } from '../../clients/tasks.ts';
import { readGuestState, readNodeBootState } from '../../discovery/guests/live-guests.ts';
import { findGuestChange } from '../../guest-decisions/guest-state.ts';

export interface StoppedGuest {
  readonly guest: GuestFacts;
  /** A lock that keeps its options from being changed, but not the boot from starting it. */
  readonly lock: 'backup' | 'suspended' | undefined;
  readonly hasRunDuringTurn: boolean;
  readonly cause: StopCause;
}

export async function readStoppedGuests(node: string, { guests }: ClusterState, context: RunContext): Promise<readonly StoppedGuest[]> {
  const run = context.state();
  const isDamageUnknown = run.rollback !== undefined && run.rollback.baseline === undefined;
  const stopped: StoppedGuest[] = [];
  let tasks: QueryResult<readonly GuestPowerTask[]> | undefined;
  for (const guest of guests.known ? guests.value : []) {
    const { vmid, kind } = guest;
    const isLeft = guest.ha === undefined && findGuestChange(run, vmid)?.kind === 'guest-left';
    if (guest.node !== node || !(startsAtBoot(guest) || isLeft) || isHandledByRun(guest, run)) continue;
    const state = await readGuestState(node, vmid, kind, context);
    if (state.kind !== 'here' || state.status.kind !== 'stopped') continue;
    // A boot removes the lock of a backup, and resumes a hibernated VM. Any other lock keeps the guest from starting.
    const { lock } = state;
    if (lock !== undefined && lock !== 'backup' && lock !== 'suspended') continue;
    const hasRunDuringTurn = isLeft || isInBaseline(guest, run);
    if (hasRunDuringTurn || isDamageUnknown) tasks ??= await readPowerTasksSinceBoot(node, context);
    const cause = findStopCause({
      hasRunDuringTurn,
      isDamageUnknown,
      hasOpenShutdown: (await readRecordBeforeRun(formatGuestTitle(guest), context))?.ignoredShutdown !== undefined,
      lastRequest: tasks?.known === true ? (tasks.value.filter((task) => task.vmid === vmid).at(-1)?.request ?? 'none') : 'unknown',
    });
    stopped.push({ guest, lock, hasRunDuringTurn, cause });
  }
  return stopped;
}

/** Returns true if the run has stopped or moved the guest, or has tried to. If it was then stopped by hand, that was for the reboot. */
function isHandledByRun({ vmid, node }: GuestFacts, run: RunState): boolean {
  const change = findGuestChange(run, vmid);
  if (change !== undefined) return change.kind !== 'guest-left';
  const last = listMovesOfGuest(run, vmid).at(-1);
  return last !== undefined && (last.end !== 'arrived' || last.to !== node || last.how === 'shutdown' || last.how === 'halt');
}

function isInBaseline({ vmid, node }: GuestFacts, run: RunState): boolean {
  const rejoin = run.steps.get(buildNodeStepId(node, 'rejoin'))?.step;
  return rejoin?.kind === 'rejoin' && rejoin.before.onBoot?.includes(vmid) === true;
}

/** Earlier tasks say nothing about the owner's wishes, because a node shuts all its guests down before it reboots. */
async function readPowerTasksSinceBoot(node: string, context: RunContext): Promise<QueryResult<readonly GuestPowerTask[]>> {
  const { uptimeS } = await readNodeBootState(node, context);
  const bootedAtS = context.runtime.ports.clock.now() / 1000 - uptimeS;
  const tasks = await tryQuery(getHostShell(context, node), guestPowerTasksQuery);
  return mapQueryResult(tasks, (all) => all.filter(({ startedAtS }) => startedAtS >= bootedAtS));
}

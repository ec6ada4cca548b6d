/** Explains why guests are still on a node when its drain times out, and what helps for each of them. */
import { formatGuestTitle, formatUnlockCommand, type GuestFacts } from '../../../../model/guests/guest.ts';
import type { DrainStep } from '../../../../model/plan/step.ts';
import { listGuestsBlockingDrain } from './evacuation-status.ts';
import { describeFailedHaMove, formatFailedMoveAdvice, listFailedTasks } from '../ha-failures.ts';
import { findRunningTask, type Situation } from '../situation.ts';
import { cmd, rich, type RichText } from '../../../../model/text/rich-text.ts';

export interface DrainObstacle {
  /** What the list of the remaining guests does not show. */
  readonly evidence?: string;
  readonly advice: RichText;
}

export function formatManualDrainAdvice(node: string): string {
  return `migrate the remaining guests off ${node} manually`;
}

/** A manual migration would fail for the same reason as the run's, so it is advised only for guests without a known obstacle. */
export function listDrainObstacles(step: DrainStep, situation: Situation): readonly DrainObstacle[] {
  const found = listGuestsBlockingDrain(step, situation).map((guest) => findObstacle(guest, step, situation));
  const known = found.flatMap((obstacle) => obstacle ?? []);
  return known.length > 0 && known.length === found.length ? known : [...known, { advice: formatManualDrainAdvice(step.machine) }];
}

function findObstacle(guest: GuestFacts, step: DrainStep, situation: Situation): DrainObstacle | undefined {
  const { vmid, node, kind, lock, ha } = guest;
  const title = formatGuestTitle(guest);
  if (lock !== undefined)
    return findRunningTask(situation, vmid) === undefined
      ? { advice: rich`make sure that no task is using ${title}, then on ${node}: ${formatUnlockCommand(guest)}` }
      : { advice: `wait for the task that has locked ${title}` };
  const failedMove = describeFailedHaMove(guest, step, situation);
  if (failedMove !== undefined) return { evidence: failedMove, advice: formatFailedMoveAdvice(vmid) };
  if (kind !== 'lxc' || ha === undefined || listFailedTasks(guest, step.id, situation, ['vzshutdown']).length === 0) return undefined;
  // The pause ends the HA maintenance, so the HA manager would restart a container that was only killed on the same node.
  return {
    evidence: `${title} failed to shut down for its move`,
    advice: rich`fix the cause inside ${title}, or force it off on ${node} (it stays stopped until you start it): ${cmd`pct stop ${vmid}`}`,
  };
}

/** Sets the limits for waiting until redundant storage has recovered, and warns if that takes long. */
import type { RunContext } from '../../../../engine/context/run-context.ts';
import { redundancyStatusCommands, redundancySystemTitles } from '../../../../model/storage/storage-redundancy.ts';
import type { Step } from '../../../../model/plan/step.ts';
import { formatDuration } from '../../../../model/text/format.ts';
import { isAtOrAfter, measureAge } from '../../../../model/time/age.ts';
import { readTimeline } from '../../../../engine/journal/timeline.ts';
import { cmd, rich } from '../../../../model/text/rich-text.ts';

/** Ceph recovery, ZFS resilvering and other resyncs can take hours on slow disks, and no other node may go down until they finish. */
export const healingTimeoutMs = 6 * 3_600_000;
/**
 * If the storage is still recovering after this time, the user is warned and polling slows down, because each poll costs seconds of CPU
 * time.
 */
const healingWarningDelayMs = 5 * 60_000;
export const healingPollIntervalMs = 30_000;

const systemTitles = { Ceph: 'Ceph', ZFS: 'ZFS', ...redundancySystemTitles } as const;
const statusCommands = { ZFS: cmd`zpool status`, ...redundancyStatusCommands } as const;

/**
 * Warns once per step that a storage system is slow to recover.
 *
 * @returns Whether the step has been waiting long enough for that warning.
 */
export async function warnAboutSlowHealing(
  { id, machine }: Pick<Step, 'id' | 'machine'>,
  system: keyof typeof systemTitles,
  problems: readonly string[],
  context: RunContext,
): Promise<boolean> {
  const { steps, warnings } = context.state();
  const state = steps.get(id);
  const timeline = readTimeline(context);
  const what = `waiting up to ${formatDuration(healingTimeoutMs)} for ${systemTitles[system]} to recover`;
  if (state?.status !== 'in-flight' || measureAge(timeline, state.startedAtMs).ms < healingWarningDelayMs) return false;
  // The warning is logged only once. Any warning about this node since the step began must be this one, because the step withdraws its
  // other warnings before it waits.
  const hasWarned = warnings.some(({ atMs, subject }) => subject === machine && isAtOrAfter(timeline, atMs, state.startedAtMs));
  if (!hasWarned)
    await context.record({
      type: 'warned',
      subject: machine,
      headline: `${what}: ${problems.join('; ')}`,
      advice: rich`no action needed; to follow the progress, run ${system === 'Ceph' ? cmd`ceph -s` : rich`${statusCommands[system]} on ${machine}`}`,
    });
  return true;
}

/** Remembers which reboots the last delivered notice of each schedule has announced, so that only the others get a message of their own. */
import { z } from 'zod';
import { runAnnouncementLeadTimeMs } from '../../../engine/schedules/advance-notice.ts';
import type { RunState } from '../../../engine/journal/run-state.ts';
import { readJsonFile } from '../../../engine/state-files/json-file.ts';
import type { NotificationMessage } from '../../../model/notifications/message.ts';
import { defaultScheduleName, getScheduleFilePath, getScheduleName } from '../../../model/schedules/run-schedule.ts';
import type { StateStore } from '../../../ports/store.ts';

const file = 'announced-reboots.json';
const schema = z.object({ atMs: z.number(), nodes: z.array(z.string()) });
/** The run may wait for another one, or for a backup. A retry on the next night is no longer what the notice has announced. */
const maxNoticeAgeMs = runAnnouncementLeadTimeMs + 12 * 3_600_000;

export async function noteDeliveredNotice(store: StateStore, message: NotificationMessage): Promise<void> {
  const { kind, schedule = defaultScheduleName, atMs, reboots: nodes = [] } = message;
  if (kind === 'planned' && nodes.length > 0)
    await store.write(getScheduleFilePath(schedule, file), `${JSON.stringify({ atMs, nodes })}\n`);
}

/** An announced reboot is still news if somebody must unlock a machine afterwards. */
export async function isRebootExpected(store: StateStore, { reboots = [], atMs }: NotificationMessage, state: RunState): Promise<boolean> {
  if (state.warnings.some(({ needsUnlock }) => needsUnlock === true)) return false;
  const notice = await readJsonFile(store, getScheduleFilePath(getScheduleName(state), file), schema);
  return notice !== undefined && Math.abs(atMs - notice.atMs) < maxNoticeAgeMs && reboots.every((node) => notice.nodes.includes(node));
}

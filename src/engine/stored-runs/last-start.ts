/**
 * Records a run that is still waiting to start or was refused. Such a run has no journal yet, so `proxroll status` reads this record
 * instead. Each schedule has its own record, so that a nightly run does not hide why a monthly one was refused.
 */
import { z } from 'zod';
import { readJsonFile } from '../state-files/json-file.ts';
import type { RunTrigger } from '../../gates/admission/admission.ts';
import { isBlockingFinding, type Finding } from '../../model/run/finding.ts';
import { ignoreDiskFullError, type StateStore } from '../../ports/store.ts';
import type { RunState } from '../journal/run-state.ts';
import { defaultScheduleName, getScheduleFilePath, listStoredScheduleNames } from '../../model/schedules/run-schedule.ts';
import type { MissedStart } from '../../model/schedules/schedule-status.ts';
import { addCommandRanges, richTextSchema } from '../../model/text/command-ranges.ts';

const getPath = (schedule: string): string => getScheduleFilePath(schedule, 'last-start.json');

export const lastStartSchema = z.object({
  state: z.enum(['waiting', 'refused']),
  trigger: z.enum(['timer', 'operator']),
  atMs: z.number(),
  /** Only blocking findings are stored. */
  findings: z.array(
    z.object({
      check: z.string(),
      severity: z.enum(['blocker', 'unknown']),
      subject: z.string(),
      headline: z.string(),
      evidence: z.string(),
      advice: richTextSchema,
    }),
  ),
});

export type LastRunStartAttempt = Readonly<z.infer<typeof lastStartSchema>>;

/**
 * Saves the outcome of an attempt to start a run. A disk-full error is ignored, because the log and the notification report the same
 * outcome.
 */
export async function saveLastStartAttempt(
  store: StateStore,
  state: LastRunStartAttempt['state'],
  trigger: RunTrigger,
  atMs: number,
  findings: readonly Finding[],
  schedule = defaultScheduleName,
): Promise<void> {
  await ignoreDiskFullError(
    store.write(
      getPath(schedule),
      `${JSON.stringify(addCommandRanges({ state, trigger: trigger.kind, atMs, findings: findings.filter(isBlockingFinding) }))}\n`,
    ),
  );
}

/**
 * Reads the last attempt to start a run. A missing or damaged file returns `undefined`, which is safe because no decision depends on the
 * record.
 */
export async function readLastStartAttempt(store: StateStore, schedule = defaultScheduleName): Promise<LastRunStartAttempt | undefined> {
  return readJsonFile(store, getPath(schedule), lastStartSchema);
}

/** Returns the most recent record of any schedule. If the service is waiting to start a run, that is its record. */
export async function readNewestStartAttempt(store: StateStore): Promise<LastRunStartAttempt | undefined> {
  const attempts = await Promise.all((await listStoredScheduleNames(store)).map((schedule) => readLastStartAttempt(store, schedule)));
  return attempts.flatMap((attempt) => attempt ?? []).sort((a, b) => b.atMs - a.atMs)[0];
}

/** An operator's run with targets does not make up for a scheduled run that was refused, so that refusal stays on record. */
export async function clearLastStartAttemptForRun(store: StateStore, { targets, trigger, schedule }: RunState): Promise<void> {
  if (targets !== undefined && schedule === undefined && trigger !== 'timer' && (await readLastStartAttempt(store))?.trigger === 'timer')
    return;
  await clearLastStartAttempt(store, schedule?.name);
}

export async function clearLastStartAttempt(store: StateStore, schedule = defaultScheduleName): Promise<void> {
  if ((await store.read(getPath(schedule))) !== undefined) await store.remove(getPath(schedule));
}

export async function saveMissedStart(store: StateStore, { schedule, dueAtMs, finding }: MissedStart): Promise<void> {
  await saveLastStartAttempt(store, 'refused', { kind: 'timer' }, dueAtMs, [finding], schedule);
}

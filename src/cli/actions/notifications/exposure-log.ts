/** Remembers which exposures and guests the receivers know of. The caller must hold the lock of the alerts. */
import { findStuckApplications } from '../../../notifications/application-news.ts';
import { z } from 'zod';
import { readDismissals } from '../../../engine/inventory/dismissal-file.ts';
import { readExposureVerdicts } from '../../../engine/inventory/exposure-file.ts';
import { readInventory } from '../../../engine/inventory/inventory-file.ts';
import { readJsonFile } from '../../../engine/state-files/json-file.ts';
import { isExplainedByOtherMachine, isExplainedByProblem, type ExposureVerdict } from '../../../model/inventory/exposure-verdict.ts';
import type { MachineProblem } from '../../../model/records/open-problems.ts';
import type { ExposureReport } from '../../../notifications/exposure-messages.ts';
import { compareExposures, forgetDismissed, markAsReminded, reportedExposureSchema } from '../../../notifications/exposure-news.ts';
import { findUnpatchedGuests, knownGuestSchema } from '../../../notifications/unpatched-guests.ts';
import type { Alert } from '../../../notifications/news-and-reminders.ts';
import type { ExposureOccasion } from '../../../notifications/run-listener.ts';
import { ignoreDiskFullError, type StateStore } from '../../../ports/store.ts';
import type { MachineRef } from '../../../model/guests/guest-identities.ts';

const path = 'exposure-alerts.json';
const fileSchema = z.object({
  reported: z.array(reportedExposureSchema).readonly(),
  knownGuests: z.array(knownGuestSchema).readonly().optional(),
  mentionedApplications: z.array(z.string()).readonly().optional(),
  refreshedAtMs: z.number(),
});

/** The hourly check reports only if the daily refresh has stayed away, because a fix usually becomes overdue at night. */
const maxRefreshGapMs = 26 * 3_600_000;

/** What other messages report. */
export interface OtherProblems {
  readonly problems: readonly MachineProblem[];
  readonly verdicts?: readonly ExposureVerdict[];
  readonly alerts: readonly Alert[];
  /** A drained node has a daily reminder instead of an alert. */
  readonly includesDrain: boolean;
}

function isExplainedBySchedule({ cause }: ExposureVerdict, alerts: readonly Alert[]): boolean {
  return ['paused-run', 'drain', 'not-started'].includes(cause) && alerts.some(({ source }) => source === 'start' || source === 'pause');
}

function isExplained(verdict: ExposureVerdict, { problems, alerts, includesDrain }: OtherProblems): boolean {
  if (includesDrain && verdict.cause === 'drain') return true;
  return isExplainedByProblem(verdict, problems) || isExplainedByOtherMachine(verdict, problems) || isExplainedBySchedule(verdict, alerts);
}

/** Losing this write only repeats a message. */
async function save(store: StateStore, file: z.infer<typeof fileSchema>): Promise<void> {
  await ignoreDiskFullError(store.write(path, `${JSON.stringify(file)}\n`, 'passing'));
}

/** Returns what is due, and stores it as reported. */
export async function claimExposureReport(
  store: StateStore,
  readOthers: () => Promise<OtherProblems>,
  occasion: ExposureOccasion,
  nowMs: number,
): Promise<(ExposureReport & { readonly cluster: string | undefined }) | undefined> {
  const before = (await readJsonFile(store, path, fileSchema)) ?? { reported: [], refreshedAtMs: 0 };
  const isEmpty = (await readExposureVerdicts(store)).length + before.reported.length === 0;
  if (occasion === 'hourly' && (isEmpty || Math.abs(nowMs - before.refreshedAtMs) < maxRefreshGapMs)) return undefined;
  const [others, stored] = [await readOthers(), await readInventory(store)];
  const { verdicts = await readExposureVerdicts(store) } = others;
  const inventory = stored.known ? stored.value : undefined;
  const remembered = forgetDismissed(before.reported, await readDismissals(store));
  const { groups, ended, reported } = compareExposures(remembered, verdicts, (verdict) => isExplained(verdict, others), nowMs);
  const rows = inventory === undefined || inventory.guestListError !== undefined ? undefined : inventory.rows;
  const known = before.knownGuests;
  const { added = [], dropped = [], knownGuests = known } = rows === undefined ? {} : findUnpatchedGuests(known, rows);
  const earlier = before.mentionedApplications ?? [];
  const { stuck = [], mentioned = earlier } = rows === undefined ? {} : findStuckApplications(earlier, rows);
  await save(store, {
    reported,
    knownGuests,
    ...(mentioned.length === 0 ? {} : { mentionedApplications: mentioned }),
    refreshedAtMs: occasion === 'refresh' ? nowMs : before.refreshedAtMs,
  });
  // The exclusion of a guest with an open problem has its own message.
  const droppedGuests = dropped.filter(
    (row) => !others.problems.some((problem) => problem.isUnwatched === true && problem.vmid === row.vmid),
  );
  return { groups, ended, newGuests: added, droppedGuests, stuckApplications: stuck, cluster: inventory?.cluster };
}

async function markExposures(store: StateStore, named: readonly ExposureVerdict[], nowMs: number): Promise<void> {
  const before = named.length === 0 ? undefined : await readJsonFile(store, path, fileSchema);
  if (before !== undefined) await save(store, { ...before, reported: markAsReminded(before.reported, named, nowMs) });
}

function selectProblems({ problems, alerts }: Pick<OtherProblems, 'problems' | 'alerts'>): readonly MachineProblem[] {
  return problems.filter(({ machine }) => alerts.some(({ subject }) => subject === machine));
}

/** Counts a message about these alerts for the exposures that it explains, and returns the machines that it must name for that. */
export async function claimExplainedExposures(store: StateStore, others: OtherProblems, nowMs: number): Promise<readonly MachineRef[]> {
  const problems = selectProblems(others);
  const explained = (others.verdicts ?? []).filter(
    (verdict) => verdict.dismissal === undefined && isExplained(verdict, { ...others, problems }),
  );
  await markExposures(store, explained, nowMs);
  const waiting = explained.filter((verdict) => !isExplainedByProblem(verdict, problems));
  return [...new Map(waiting.map((verdict) => [verdict.machine, verdict])).values()];
}

/** Counts the first message about these alerts for the exposures of their own machines, because it names no others. */
export async function claimOwnExposures(
  store: StateStore,
  others: Pick<OtherProblems, 'problems' | 'alerts'>,
  nowMs: number,
): Promise<void> {
  const problems = selectProblems(others);
  const explained = (await readExposureVerdicts(store)).filter((verdict) => isExplainedByProblem(verdict, problems));
  await markExposures(store, explained, nowMs);
}

/**
 * Decides whether a run tries to update an application. The plan and the inventory both ask here.
 *
 * | the application                                         | is tried                                    |
 * | ------------------------------------------------------- | ------------------------------------------- |
 * | is up to date                                           | never                                       |
 * | has a new version                                       | once `application_delay_days` have passed   |
 * | cannot say, or its updater did not install that version | weekly, and the day after a first setback   |
 * | failed and may be damaged, or was rolled back           | with its next version, or by naming the guest |
 */
import { formatDays } from '../text/format.ts';
import type { ApplicationRecord, ApplicationSetback } from './application-record.ts';
import { hasNoVersionCheck, isSameApplication, type Application, type ApplicationBlocker } from './application.ts';
import { includesVersion } from './composite-version.ts';

/** A person has started a `manual` run, and has also named the machine in a `named` one. */
export type RunOccasion = 'scheduled' | 'manual' | 'named';

export interface ApplicationFacts {
  readonly application: Pick<Application, 'kind' | 'name' | 'installed' | 'available' | 'isManaged'>;
  /** What an attempt would aim at, if that is known. */
  readonly target: string | undefined;
  readonly unsupported?: string | undefined;
  readonly record: ApplicationRecord | undefined;
  readonly otherMachines: readonly { readonly title: string; readonly applications?: readonly ApplicationRecord[] | undefined }[];
  readonly delayDays: number;
  readonly occasion: RunOccasion;
  readonly nowMs: number;
}

export interface ApplicationDecision {
  readonly isDue: boolean;
  readonly blocker?: ApplicationBlocker;
}

const dayMs = 86_400_000;
/** Runs and checks do not begin at the same minute each day, so each wait ends this much earlier. */
const marginMs = dayMs / 2;
const weekMs = 7 * dayMs;

export function decideApplication(facts: ApplicationFacts): ApplicationDecision {
  const { application, target, unsupported, record, occasion, nowMs } = facts;
  const { available } = application;
  if (!application.isManaged) return { isDue: false };
  if (unsupported !== undefined) return { isDue: false, blocker: { kind: 'unsupported', reason: unsupported } };
  const found = findSetback(application, record);
  const setback = available.state === 'current' && found?.kind !== 'failed' ? undefined : found;
  // One refusal may be an outage of a server.
  const isTold = setback !== undefined && (setback.kind !== 'refused' || setback.attempts > 1);
  const shown = isTold ? { blocker: { kind: setback.kind, reason: explainSetback(setback, application) } } : {};
  if (occasion === 'named' && setback !== undefined && setback.kind !== 'refused') return { isDue: true, ...shown };
  const attempt = record?.lastAttempt;
  const isNewTarget = target !== undefined && target !== attempt?.target;
  if (available.state === 'current' || (setback?.isHeld === true && includesVersion(target, attempt?.target)))
    return { isDue: false, ...shown };
  const delay = explainDelay(facts);
  if (delay !== undefined) return { isDue: false, blocker: { kind: 'delayed', reason: delay }, ...shown };
  if (occasion !== 'scheduled' || isNewTarget) return { isDue: true, ...shown };
  // A time in the future comes from a wrong clock, and must not stop the updates.
  const hasPassed = (sinceMs: number, waitMs: number): boolean => Math.abs(nowMs - sinceMs) >= waitMs - marginMs;
  if (available.state === 'unknown' && available.failingSinceMs !== undefined && !hasPassed(available.failingSinceMs, weekMs))
    return { isDue: false, ...shown };
  return { isDue: attempt === undefined || hasPassed(attempt.atMs, setback?.attempts === 1 ? dayMs : weekMs), ...shown };
}

/** Another installed version ends a setback. The version from before the last update shows a rollback that proxroll has not made. */
function findSetback(
  { installed }: Pick<Application, 'installed'>,
  { setback, lastUpdate }: Partial<ApplicationRecord> = {},
): ApplicationSetback | undefined {
  if (setback !== undefined && (setback.versions?.includes(installed ?? '') ?? true)) return setback;
  const isBack = installed !== undefined && lastUpdate?.from === installed && lastUpdate.to !== installed;
  return isBack ? rollbackSetback : undefined;
}

export const rollbackSetback: ApplicationSetback = {
  kind: 'rolled-back',
  reason: '',
  attempts: 1,
  isHeld: true,
};

function explainSetback({ reason, isHeld }: ApplicationSetback, application: Pick<Application, 'available'>): string {
  if (!isHeld) return reason;
  const wait = hasNoVersionCheck(application)
    ? 'it waits for a run that names its machine, because no check shows a newer version'
    : 'it waits for a newer version, or for a run that names its machine';
  return reason === '' ? wait : `${reason}; ${wait}`;
}

/** Two machines with one application, such as Pi-hole, often stand in for each other, so a harmful version waits a week on the second. */
function explainDelay({ application, target, delayDays, otherMachines, occasion, nowMs }: ApplicationFacts): string | undefined {
  const { available } = application;
  if (available.state !== 'outdated') return undefined;
  const { firstSeenAtMs, waitingSinceMs = firstSeenAtMs } = available;
  const delayMs = delayDays * dayMs;
  // An updater installs only the newest version, and that of a busy project may never get old enough.
  const leftMs = Math.min(delayMs - Math.abs(nowMs - firstSeenAtMs), 2 * delayMs - Math.abs(nowMs - waitingSinceMs));
  if (leftMs > 0) return `application_delay_days makes it wait ${formatDays(Math.ceil(leftMs / dayMs) * dayMs)} more`;
  const isHarmed = ({ setback, lastAttempt, ...other }: ApplicationRecord): boolean =>
    isSameApplication(other, application) &&
    setback?.isHeld === true &&
    lastAttempt?.target === target &&
    Math.abs(nowMs - (lastAttempt?.atMs ?? 0)) < weekMs;
  const harmed = occasion === 'named' ? undefined : otherMachines.find(({ applications = [] }) => applications.some(isHarmed));
  return harmed && `this version has failed or was rolled back on ${harmed.title}, so it waits a week`;
}

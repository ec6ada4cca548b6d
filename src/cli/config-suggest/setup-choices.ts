/**
 * Decides which questions of `proxroll setup` a configuration leaves open. A "no" is recorded like any other offer, so that it is asked
 * only once. Its flag can still turn it into a "yes".
 */
import { defaultScheduleName } from '../../model/schedules/run-schedule.ts';
import { listSelectingKeys } from '../../config/guest-patching.ts';
import { hasSchedule, listSchedules } from '../../config/schedules.ts';
import type { Config } from '../../config/schema.ts';
import type { Paragraph } from './addition.ts';
import type { SiteSurvey } from './site-survey.ts';

/** An answer is missing if its question is not open. */
export interface SetupChoices {
  readonly guests?: boolean | undefined;
  readonly nodes?: boolean | undefined;
  readonly applications?: ApplicationChoice | undefined;
  /** The section `receivers`. It is empty for the mail to root. */
  readonly receivers?: Paragraph | undefined;
}

/** `all` includes the applications that an earlier setup has declined. */
export type ApplicationChoice = 'all' | 'new' | 'none';

export const answerKeys = { guests: '(guests)', nights: '(nights)', nodes: '(nodes)', messages: '(messages)' } as const;

export function wasAnswered(key: string, { earlier }: Pick<SiteSurvey, 'earlier'>): boolean {
  return earlier.kind === 'recorded' && earlier.keys.includes(key);
}

export function hasDeclinedAllGuests(survey: SiteSurvey): boolean {
  return wasAnswered(answerKeys.guests, survey) && listSelectingKeys(survey.site.config).length === 0;
}

export function hasDeclinedAnyGuest(survey: SiteSurvey): boolean {
  const { earlier } = survey;
  return wasAnswered(answerKeys.nights, survey) || (earlier.kind === 'recorded' && earlier.keys.some(isDeclinedGuestKey));
}

/** Forgets each "no" to a guest. A guest whose line the owner has deleted keeps its record. */
export function reopenDeclinedGuests(survey: SiteSurvey): SiteSurvey {
  const { earlier } = survey;
  if (earlier.kind !== 'recorded') return survey;
  return { ...survey, earlier: { ...earlier, keys: earlier.keys.filter((key) => !isDeclinedGuestKey(key)) } };
}

function isDeclinedGuestKey(key: string): boolean {
  return key.startsWith('no-');
}

/** Returns whether a "yes" to the guests writes their schedule. The owner's own schedules may keep guests apart on purpose. */
export function lacksGuestSchedule(survey: SiteSurvey): boolean {
  const { config } = survey.site;
  const wasDeclined = wasAnswered(answerKeys.nights, survey) && !Object.hasOwn(config.schedules, 'nightly');
  return !hasSchedule(config) || (wasDeclined && !Object.hasOwn(config.schedules, defaultScheduleName));
}

/** The packaged time of the timer does not count, because nobody has chosen it. */
export function hasNodeSchedule(config: Config, nodes: readonly string[]): boolean {
  return (
    hasSchedule(config) &&
    listSchedules(config).some(({ settings: { targets, stages } = {} }) =>
      targets === undefined ? (stages?.includes('nodes') ?? true) : targets.some((target) => nodes.includes(target)),
    )
  );
}

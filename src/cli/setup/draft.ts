/**
 * Decides the entries that `proxroll setup` owns after its answers. An entry stays as it is until its answer changes, because what led to it
 * may not be visible today: a database that is stopped still needs its `snapshot: keep`.
 */
import { listSelectingKeys } from '../../config/guest-patching.ts';
import { hasSchedule, listSchedules } from '../../config/schedules.ts';
import type { Config } from '../../config/schema.ts';
import { toEntries, type SetupEntry, type SetupTopic } from '../../config/setup-entries.ts';
import { matchGuestSelector, parseGuestSelector } from '../../model/guest-selectors/selector.ts';
import type { GuestFacts } from '../../model/guests/guest.ts';
import { defaultScheduleName } from '../../model/schedules/run-schedule.ts';
import { parseWithAddition } from '../config-suggest/addition.ts';
import { suggestBackupServers } from '../config-suggest/backup-server-lines.ts';
import { findEarlierSuggestions, getGuestKey, type EarlierSuggestions } from '../config-suggest/earlier-suggestions.ts';
import { isSelected, wouldAddGuest } from '../config-suggest/guest-groups.ts';
import { suggestSchedules } from '../config-suggest/schedule-lines.ts';
import type { SiteSurvey } from '../config-suggest/site-survey.ts';
import { offerGuests, suggestKeptSnapshots, suggestPolicy, suggestRestarts, type GuestOffer } from '../config-suggest/suggest-config.ts';
import { formatSection } from '../config-suggest/yaml-text.ts';
import { spreadGuestSetting, type AnswerSetting } from './guest-setting.ts';
import { rewriteText, type OwnedLines } from './owned-lines.ts';
import type { SetupAnswers } from './setup-actions.ts';

export interface Draft {
  /** Its configuration and its text are those of the file with these entries. */
  readonly survey: SiteSurvey;
  readonly entries: readonly SetupEntry[];
  readonly offered: readonly string[];
  /** The file as it is, and setup's part of it. */
  readonly start: { readonly text: string; readonly owned: OwnedLines };
  /** The configuration without setup's entries. */
  readonly ownersConfig: Config;
}

/** @throws CommandRefusedError if the file is written in a way that allows no additions. */
export function beginDraft(survey: SiteSurvey, owned: OwnedLines): Draft {
  const [{ entries = [], offered = [] } = {}, { file, text }] = [owned.record, survey.existing];
  const ownersConfig = parseWithAddition({ file, text: rewriteText(text, owned, []) }, []);
  const draft: Draft = { survey, entries, offered, start: { text, owned }, ownersConfig };
  // An entry for one guest would overrule the owner's `false` for its group.
  const isExcluded = (guest: GuestFacts): boolean => !isSelected(guest, ownersConfig) && !wouldAddGuest('all', guest, ownersConfig);
  const isOverruled = (entry: SetupEntry): boolean => typeof entry.value !== 'string' && listNamedGuests(entry, survey).some(isExcluded);
  return withEntries(
    draft,
    entries.filter((entry) => !isOverruled(entry)),
  );
}

export function withEntries(draft: Draft, entries: readonly SetupEntry[]): Draft {
  const { survey, start } = draft;
  const existing = { file: survey.existing.file, text: rewriteText(start.text, start.owned, entries) };
  return { ...draft, entries, survey: { ...survey, existing, site: { ...survey.site, config: parseWithAddition(existing, []) } } };
}

function omitTopics({ entries }: Draft, ...topics: readonly SetupTopic[]): readonly SetupEntry[] {
  return entries.filter(({ topic }) => !topics.includes(topic));
}

function listNamedGuests({ section, key }: SetupEntry, { profiles }: SiteSurvey): readonly GuestFacts[] {
  const selector = section.join('.') === 'guests.patch' ? parseGuestSelector(key) : undefined;
  if (selector?.kind !== 'vmid' && selector?.kind !== 'name') return [];
  return profiles.flatMap(({ guest }) => (matchGuestSelector(selector, guest) === 'match' ? guest : []));
}

export function selectsGuests({ guests, machines }: Config): boolean {
  return listSelectingKeys({ guests }).length > 0 || Object.values(machines).some((entry) => 'vmid' in entry);
}

/** @param reopens - Offers the guests again to which the owner has said no. One whose line they have deleted is never offered again. */
export function offerNewGuests({ survey, offered, start }: Draft, reopens: boolean): GuestOffer {
  const { config } = survey.site;
  const keys = offered.filter((key) => !reopens || !key.startsWith('no-'));
  const recorded = findEarlierSuggestions(survey.existing.text, config, keys);
  const isFirst =
    listSelectingKeys(config).length === 0 ||
    (start.owned.record === undefined && recorded.kind === 'recorded' && recorded.keys.length === 0);
  const earlier: EarlierSuggestions = isFirst ? { kind: 'none' } : recorded;
  return offerGuests({ ...survey, earlier });
}

export function acceptGuests(draft: Draft, offer: GuestOffer): Draft {
  const paragraphs = [
    suggestKeptSnapshots(offer),
    formatSection('guests', formatSection('patch', offer.lines)),
    suggestBackupServers(offer.servers),
  ];
  const known = new Set(draft.entries.flatMap(({ comments }) => comments));
  const added = paragraphs
    .flatMap((lines) => toEntries(lines, 'guests'))
    .map((entry) => ({ ...entry, comments: entry.comments.filter((line) => !known.has(line)) }));
  const accepted = offer.added.map((guest) => getGuestKey(guest, 'no-'));
  const offered = [...new Set([...draft.offered.filter((key) => !accepted.includes(key)), ...offer.offered])];
  return withEntries({ ...draft, offered }, [...draft.entries, ...added]);
}

export function declineGuests(draft: Draft, { added }: GuestOffer): Draft {
  return { ...draft, offered: [...new Set([...draft.offered, ...added.map((guest) => getGuestKey(guest, 'no-'))])] };
}

/** A guest that the owner's own lines select keeps the entry that protects it. */
export function withdrawGuests(draft: Draft): Draft {
  const { ownersConfig, survey } = draft;
  const protects = (entry: SetupEntry): boolean =>
    entry.value === 'never'
      ? listSelectingKeys(ownersConfig).length > 0
      : listNamedGuests(entry, survey).some((guest) => isSelected(guest, ownersConfig));
  const kept = draft.entries.filter((entry) =>
    entry.topic === 'guests' ? protects(entry) : !['applications', 'only-tell'].includes(entry.topic),
  );
  return withEntries({ ...draft, offered: [] }, kept);
}

/** @param isNew - Without it, no further entry of the owner's gets the setting, because they may have removed it from their line. */
function replaceGuestSetting(draft: Draft, answer: AnswerSetting, isWanted: boolean, isNew: boolean): Draft {
  const without = withEntries(draft, omitTopics(draft, answer.topic));
  if (!isWanted) return without;
  const mayExtend = (key: string): boolean => isNew || draft.entries.some((entry) => entry.key === key);
  return withEntries(without, [...without.entries, ...spreadGuestSetting(without.survey, answer, mayExtend)]);
}

export function answerApplications(draft: Draft, isWanted: boolean, isNew: boolean): Draft {
  return replaceGuestSetting(draft, { setting: 'applications', value: 'update', topic: 'applications' }, isWanted, isNew);
}

export function answerOnlyTell(draft: Draft, isWanted: boolean, isNew: boolean): Draft {
  const guests = replaceGuestSetting(draft, { setting: 'upgrade', value: 'none', topic: 'only-tell' }, isWanted, isNew);
  const servers = guests.entries
    .filter(({ section }) => isWanted && section[0] === 'machines')
    .map(({ section, key }): SetupEntry => ({ topic: 'only-tell', section, key, value: ['upgrade: none'], comments: [] }));
  return withEntries(guests, [...guests.entries, ...servers]);
}

/** Shutdowns of guests and reboots for fixes come only with a "yes". Otherwise, `proxroll run` asks about them itself. */
export function answerNodes(draft: Draft, isScheduled: boolean): Draft {
  if (!isScheduled) return withEntries(draft, omitTopics(draft, 'nodes'));
  const { config } = draft.survey.site;
  return withEntries(draft, [
    ...draft.entries,
    ...toEntries([...suggestRestarts(config), ...formatSection('guests', suggestPolicy(config))], 'nodes'),
  ]);
}

export function answerMessages(draft: Draft, lines: readonly string[]): Draft {
  return withEntries(draft, [...omitTopics(draft, 'messages', 'problems-only'), ...toEntries(lines, 'messages')]);
}

/** The setting goes to setup's receiver. The mail to root has no entry otherwise. */
export function answerProblemsOnly(draft: Draft, isWanted: boolean): Draft {
  const entries = omitTopics(draft, 'problems-only');
  const key = entries.find(({ topic }) => topic === 'messages')?.key;
  const value = [...(key === undefined ? ['kind: mail', 'to: [root]'] : []), 'severity: warning'];
  const entry: SetupEntry = { topic: 'problems-only', section: ['receivers'], key: key ?? 'root', value, comments: [] };
  return withEntries(draft, isWanted ? [...entries, entry] : entries);
}

/** Lists the schedules that patch the nodes. The packaged time of the timer does not count, because nobody has chosen it. */
export function listNodeSchedules(config: Config, { site }: SiteSurvey): readonly string[] {
  const isNode = (target: string): boolean => site.cluster.nodes.some(({ name }) => name === target);
  return (hasSchedule(config) ? listSchedules(config) : []).flatMap(({ name, settings: { targets, stages } = {} }) =>
    (targets === undefined ? (stages?.includes('nodes') ?? true) : targets.some(isNode)) ? name : [],
  );
}

/** Returns whether a "yes" to the guests has a schedule of setup. The owner's own schedules may keep guests apart on purpose. */
export function schedulesGuests({ entries, ownersConfig, start, survey }: Draft, before: SetupAnswers): boolean {
  if (['nightly', defaultScheduleName].some((name) => Object.hasOwn(ownersConfig.schedules, name))) return false;
  if (entries.some(({ topic, key }) => topic === 'schedules' && ['nightly', 'in-window'].includes(key))) return true;
  return !hasSchedule(survey.site.config) || (start.owned.record !== undefined && before.guests !== 'yes');
}

/** The schedules depend on both answers, and on the backup servers. */
export function replaceSchedules(draft: Draft, wanted: { readonly guests: boolean; readonly nodes: boolean }): Draft {
  const { survey, ownersConfig } = draft;
  const { config } = survey.site;
  const servers = Object.entries(config.machines).flatMap(([key, entry]) =>
    entry.kind !== 'pbs' || Object.hasOwn(ownersConfig.machines, key) ? [] : (entry.vmid ?? []),
  );
  const guests = wanted.guests && listSelectingKeys(config).length > 0;
  const lines = suggestSchedules(
    { ...survey.site, config: ownersConfig },
    { guests, backupServers: wanted.guests, nodes: wanted.nodes },
    servers,
  );
  const added = toEntries(lines, 'schedules').filter(({ key }) => !Object.hasOwn(ownersConfig.schedules, key));
  return withEntries(draft, [...omitTopics(draft, 'schedules'), ...added]);
}

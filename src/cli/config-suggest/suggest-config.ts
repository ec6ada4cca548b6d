/**
 * Builds what `proxroll setup` appends to the configuration, and what `proxroll config suggest` prints. It has only what the file lacks: the
 * owner's settings and comments then stay as they are, and their secrets are never printed. A repeated suggestion has only what is new.
 */
import { listSelectingKeys } from '../../config/guest-patching.ts';
import type { Config } from '../../config/schema.ts';
import { isSetInConfigFile } from '../../config/source.ts';
import type { Runtime } from '../../engine/context/runtime.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { formatGuestTitle, type GuestFacts, type GuestListRow } from '../../model/guests/guest.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import type { Finding } from '../../model/run/finding.ts';
import { formatShortList } from '../../model/text/format.ts';
import { discoverCluster } from '../../stages/pve/discovery/discover.ts';
import { formatAddition, parseWithAddition, type Paragraph } from './addition.ts';
import { listNewBackupServers, suggestBackupServers } from './backup-server-lines.ts';
import { staysAtRisk } from './database-rollback-risk.ts';
import { formatOfferedKeys, getGuestKey, isRecorded, type EarlierSuggestions } from './earlier-suggestions.ts';
import { isSelected } from './guest-groups.ts';
import { suggestAllGuests, suggestSingleGuests } from './guest-lines.ts';
import { readGuestProfiles } from './guest-profile.ts';
import { listObstacles, suggestAgainstObstacle } from './obstacle-lines.ts';
import { listApplications, suggestCommentedRecipes, type FoundApplication } from './recipe-lines.ts';
import { suggestSchedules, type WantedSchedules } from './schedule-lines.ts';
import {
  answerKeys,
  hasDeclinedAllGuests,
  lacksGuestSchedule,
  reopenDeclinedGuests,
  wasAnswered,
  type SetupChoices,
} from './setup-choices.ts';
import { readJobs, readRestrictions, type SiteSurvey } from './site-survey.ts';
import { describeUnreadFacts } from './unread-facts.ts';
import { formatComment, formatSection } from './yaml-text.ts';
import { setupHeading } from '../../config/suggested-lines.ts';

export interface ConfigSuggestion {
  /** The text to append. It is empty if there is nothing to suggest. */
  readonly addition: string;
  /** What could not be read, or was left out. */
  readonly notes: readonly string[];
  /** What would still prevent a run or a reboot. */
  readonly obstacles: readonly Finding[];
  /** The databases and similar servers that would still be rolled back automatically. */
  readonly guestsAtRisk: readonly GuestFacts[];
}

/**
 * @param choices - The answers to `proxroll setup`. Without them, everything is suggested, and the recipes are comments.
 * @throws CommandRefusedError if the file is written in a way that allows no additions.
 */
export async function suggestConfig(runtime: Runtime, survey: SiteSurvey, choices?: SetupChoices): Promise<ConfigSuggestion> {
  const { paragraphs: initial, notes } = suggestParagraphs(survey, choices);
  const paragraphs = [...initial];
  for (;;) {
    const suggested = parseWithAddition(survey.existing, paragraphs);
    // What discovery reads depends on the policies.
    const observed = await discoverCluster({ ...runtime, config: suggested });
    const obstacles = listObstacles(observed, suggested);
    const lines = mayDisruptForNodes(survey, choices) ? suggestAgainstObstacle(obstacles, observed, suggested) : undefined;
    if (lines === undefined) {
      const guestsAtRisk = survey.profiles.filter((profile) => staysAtRisk(profile, suggested)).map(({ guest }) => guest);
      return { addition: formatAddition(paragraphs, choices && setupHeading), notes, obstacles, guestsAtRisk };
    }
    paragraphs.push(lines);
  }
}

/** Setup permits shutdowns and reboots only with a "yes" to the nodes. Otherwise, `proxroll run` asks about them itself. */
function mayDisruptForNodes({ earlier }: SiteSurvey, choices: SetupChoices | undefined): boolean {
  return choices === undefined ? earlier.kind === 'none' : choices.nodes === true;
}

export interface GuestOffer extends ReturnType<typeof suggestAllGuests> {
  /** True if no guest was offered before, so that groups and a nightly schedule are. */
  readonly isFirst: boolean;
  readonly servers: readonly GuestFacts[];
  /** The guests that are patched with this offer, and not without it. */
  readonly added: readonly GuestFacts[];
  /** The configuration with the offer's lines. */
  readonly config: Config;
  readonly applications: readonly FoundApplication[];
}

/** @param addsGuests - Without it, the offer has no lines, and only lists the applications of the guests that are patched already. */
export function offerGuests(survey: SiteSurvey, addsGuests: boolean): GuestOffer {
  const { site, existing } = survey;
  const earlier: EarlierSuggestions = hasDeclinedAllGuests(survey) ? { kind: 'none' } : survey.earlier;
  const profiles = survey.profiles.filter(({ guest }) => addsGuests || isSelected(guest, site.config));
  const servers = addsGuests ? listNewBackupServers(profiles, site.config, earlier) : [];
  const others = profiles.filter(({ guest }) => !servers.includes(guest));
  const all = suggestAllGuests(others, site, earlier);
  const suggestion = addsGuests ? all : { ...all, lines: [], recipeCandidates: [] };
  const config = parseWithAddition(existing, [formatSection('guests', formatSection('patch', suggestion.lines))]);
  const added = others.flatMap(({ guest }) => (isSelected(guest, config) && !isSelected(guest, site.config) ? guest : []));
  const applications = listApplications(others, { ...site, config });
  return { ...suggestion, isFirst: earlier.kind === 'none', servers, added: [...added, ...servers], config, applications };
}

function suggestParagraphs(
  survey: SiteSurvey,
  choices: SetupChoices | undefined,
): { readonly paragraphs: readonly Paragraph[]; readonly notes: readonly string[] } {
  const { site, earlier } = survey;
  const { config, cluster } = site;
  const isFirst = earlier.kind === 'none';
  const addsGuests = choices === undefined || choices.guests === true;
  const offer = offerGuests(survey, addsGuests);
  const { servers } = offer;
  const { declined } = choices === undefined ? offer : offerGuests(reopenDeclinedGuests(survey), true);
  const mayDisrupt = mayDisruptForNodes(survey, choices);
  const serverVmids = servers.map(({ vmid }) => vmid);
  const applications = chooseApplications(offer, survey, choices);
  const lines = [
    ...offer.lines,
    ...applications.map(({ line }) => line),
    ...suggestCommentedRecipes(offer.recipeCandidates, { ...site, config: offer.config }, choices === undefined ? 'all' : 'systems'),
  ];
  const settings = [
    mayDisrupt ? suggestRestarts(config) : [],
    addsGuests ? suggestKeptSnapshots(offer) : [],
    formatSection('guests', [...(mayDisrupt ? suggestPolicy(config) : []), ...formatSection('patch', lines)]),
    suggestBackupServers(servers),
    suggestSchedules(site, chooseSchedules(offer, survey, choices), serverVmids),
    choices?.receivers ?? [],
  ];
  const hasSettings = settings.some(({ length }) => length > 0);
  const keys = [
    ...offer.offered,
    ...servers.map((server) => getGuestKey(server)),
    ...(choices === undefined ? [] : listAnswerKeys(offer, survey, choices)),
  ];
  const needsRecord = isFirst ? hasSettings || choices !== undefined : keys.length > 0;
  const unread = describeUnreadFacts(cluster);
  const notes = [...unread];
  if (declined.length > 0)
    notes.push(
      `Not added, because you may have deleted their lines: ${formatShortList(declined.map(formatGuestTitle))}. "proxroll updates NAME" prints the line for one.`,
    );
  if (servers.length > 0 && config.schedules['nightly']?.stages?.includes('machines') === false)
    notes.push('To patch the backup server at night too, add "machines" to schedules.nightly.stages.');
  return { paragraphs: [needsRecord ? formatOfferedKeys(keys) : [], hasSettings ? unread.flatMap(formatComment) : [], ...settings], notes };
}

export function listNewApplications({ applications }: GuestOffer, survey: SiteSurvey): readonly FoundApplication[] {
  return applications.filter(({ guest }) => !isRecorded(guest, survey.earlier, 'application-'));
}

function chooseApplications(offer: GuestOffer, survey: SiteSurvey, choices: SetupChoices | undefined): readonly FoundApplication[] {
  if (choices?.applications === 'all') return offer.applications;
  return choices?.applications === 'new' ? listNewApplications(offer, survey) : [];
}

/** Without answers, nothing is suggested if the owner has already said when runs may happen. */
function chooseSchedules(offer: GuestOffer, survey: SiteSurvey, choices: SetupChoices | undefined): WantedSchedules {
  const [{ config }, { earlier }] = [survey.site, survey];
  const patchesGuests = listSelectingKeys(offer.config).length > 0;
  if (choices === undefined) {
    const isDecided = ['schedules', 'windows', 'timer'].some((key) => isSetInConfigFile(config, [key]));
    const isWanted = earlier.kind === 'none' && !isDecided;
    return { guests: isWanted && patchesGuests, backupServers: isWanted, nodes: isWanted };
  }
  const isWanted = choices.guests === true && lacksGuestSchedule(survey);
  return { guests: isWanted && patchesGuests, backupServers: isWanted, nodes: choices.nodes === true };
}

function listAnswerKeys(offer: GuestOffer, survey: SiteSurvey, choices: SetupChoices): readonly string[] {
  const declined = choices.guests === false ? offerGuests(survey, true).added.map((guest) => getGuestKey(guest, 'no-')) : [];
  const keys = [
    ...(choices.guests === false && listSelectingKeys(survey.site.config).length === 0 ? [answerKeys.guests] : declined),
    ...(choices.guests === false && lacksGuestSchedule(survey) ? [answerKeys.nights] : []),
    ...(choices.nodes === undefined ? [] : [answerKeys.nodes]),
    ...(choices.applications === undefined ? [] : offer.applications.map(({ guest }) => getGuestKey(guest, 'application-'))),
    ...(choices.receivers === undefined ? [] : [answerKeys.messages]),
  ];
  return keys.filter((key) => !wasAnswered(key, survey));
}

/** Returns the lines below `guests.patch` for those of the listed guests that are not patched yet. */
export async function suggestGuestLines(
  rows: readonly GuestListRow[],
  cluster: ClusterState,
  runtime: Runtime,
): Promise<readonly string[]> {
  const wanted = rows.filter(({ named, system }) => !named && system !== undefined);
  if (wanted.length === 0) return [];
  // Here the jobs only rank the backup storages.
  const jobs = valueOrDefault(await readJobs(cluster, runtime), []);
  const profiles = await readGuestProfiles(wanted, cluster, runtime);
  const restrictions = await readRestrictions(profiles, cluster, runtime);
  return suggestSingleGuests(profiles, { cluster, config: runtime.config, jobs, restrictions });
}

export const suggestedSnapshotDays = 3;

export function suggestKeptSnapshots({ config, isFirst }: GuestOffer): Paragraph {
  if (!isFirst || listSelectingKeys(config).length === 0 || isSetInConfigFile(config, ['keep_snapshot_days'])) return [];
  return [
    '# For this long, "proxroll rollback GUEST" can take back the last two updates of a guest',
    '# whose disks are thin and on LVM-thin, ZFS, Ceph or Btrfs.',
    `keep_snapshot_days: ${suggestedSnapshotDays}`,
  ];
}

export function suggestRestarts(config: Config): Paragraph {
  if (isSetInConfigFile(config, ['restart_for_fixes'])) return [];
  return ['# A node also reboots if a security fix, such as one of OpenSSL, has no effect otherwise.', 'restart_for_fixes: all'];
}

export function suggestPolicy(config: Config): Paragraph {
  if (isSetInConfigFile(config, ['guests', 'policy', 'all']) || config.guests.policy['all'] !== undefined) return [];
  return ['# Guests that cannot move to another node are shut down while theirs reboots.', 'policy: { all: migrate-or-shutdown }'];
}

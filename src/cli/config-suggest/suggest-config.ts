/**
 * Builds what `proxroll config suggest` prints, and the guests' lines of `proxroll setup`. It has only what the file lacks: the
 * owner's settings and comments then stay as they are, and their secrets are never printed. A repeated suggestion has only what is new.
 */
import { listSelectingKeys, resolveGuestPatchSettings } from '../../config/guest-patching.ts';
import type { Config } from '../../config/schema.ts';
import { isSetInConfigFile } from '../../config/source.ts';
import type { Runtime } from '../../engine/context/runtime.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { formatGuestTitle, type GuestFacts, type GuestListRow } from '../../model/guests/guest.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import type { Finding } from '../../model/run/finding.ts';
import { formatShortList } from '../../model/text/format.ts';
import { discoverCluster } from '../../stages/pve/discovery/discover.ts';
import { formatAddition, parseWithAddition, type ConfigFileText, type Paragraph } from './addition.ts';
import { listNewBackupServers, suggestBackupServers } from './backup-server-lines.ts';
import { staysAtRisk } from './database-rollback-risk.ts';
import { formatOfferedKeys, getGuestKey } from './earlier-suggestions.ts';
import { isSelected } from './guest-groups.ts';
import { suggestAllGuests, suggestSingleGuests } from './guest-lines.ts';
import { readGuestProfiles } from './guest-profile.ts';
import { listObstacles, suggestAgainstObstacle } from './obstacle-lines.ts';
import { suggestCommentedRecipes } from './recipe-lines.ts';
import { suggestSchedules, type WantedSchedules } from './schedule-lines.ts';
import { readJobs, readRestrictions, type SiteSurvey } from './site-survey.ts';
import { describeUnreadFacts } from './unread-facts.ts';
import { formatComment, formatSection } from './yaml-text.ts';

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

/** @throws CommandRefusedError if the file is written in a way that allows no additions. */
export async function suggestConfig(runtime: Runtime, survey: SiteSurvey): Promise<ConfigSuggestion> {
  const { paragraphs: initial, notes } = suggestParagraphs(survey);
  const { paragraphs, obstacles, config } = await suggestAgainstObstacles(
    runtime,
    survey.existing,
    initial,
    survey.earlier.kind === 'none',
  );
  return { addition: formatAddition(paragraphs), notes, obstacles, guestsAtRisk: listGuestsAtRisk(survey, config) };
}

export function listGuestsAtRisk({ profiles }: SiteSurvey, config: Config): readonly GuestFacts[] {
  return profiles.filter((profile) => staysAtRisk(profile, config)).map(({ guest }) => guest);
}

/** Adds to the paragraphs until no obstacle has a harmless fix. Without `mayDisrupt`, it only lists the obstacles. */
export async function suggestAgainstObstacles(
  runtime: Runtime,
  existing: ConfigFileText,
  initial: readonly Paragraph[],
  mayDisrupt: boolean,
): Promise<{ readonly paragraphs: readonly Paragraph[]; readonly obstacles: readonly Finding[]; readonly config: Config }> {
  const paragraphs = [...initial];
  for (;;) {
    const config = parseWithAddition(existing, paragraphs);
    // What discovery reads depends on the policies.
    const observed = await discoverCluster({ ...runtime, config });
    const obstacles = listObstacles(observed, config);
    const lines = mayDisrupt ? suggestAgainstObstacle(obstacles, observed, config) : undefined;
    if (lines === undefined) return { paragraphs, obstacles, config };
    paragraphs.push(lines);
  }
}

export interface GuestOffer extends ReturnType<typeof suggestAllGuests> {
  /** True if no guest was offered before, so that groups and a nightly schedule are. */
  readonly isFirst: boolean;
  readonly servers: readonly GuestFacts[];
  /** The guests that are patched with this offer, and not without it. */
  readonly added: readonly GuestFacts[];
  /** The configuration with the offer's lines. */
  readonly config: Config;
}

export function offerGuests({ site, existing, profiles, earlier }: SiteSurvey): GuestOffer {
  const servers = listNewBackupServers(profiles, site.config, earlier);
  const others = profiles.filter(({ guest }) => !servers.includes(guest));
  const suggestion = suggestAllGuests(others, site, earlier);
  const config = parseWithAddition(existing, [formatSection('guests', formatSection('patch', suggestion.lines))]);
  const added = others.flatMap(({ guest }) => (isSelected(guest, config) && !isSelected(guest, site.config) ? guest : []));
  const offered = [...suggestion.offered, ...servers.map((server) => getGuestKey(server))];
  return { ...suggestion, offered, isFirst: earlier.kind === 'none', servers, added: [...added, ...servers], config };
}

function suggestParagraphs(survey: SiteSurvey): { readonly paragraphs: readonly Paragraph[]; readonly notes: readonly string[] } {
  const { site } = survey;
  const { config, cluster } = site;
  const offer = offerGuests(survey);
  const { servers, declined, isFirst, offered } = offer;
  const lines = [...offer.lines, ...suggestCommentedRecipes(offer.recipeCandidates, { ...site, config: offer.config })];
  const settings = [
    isFirst ? suggestRestarts(config) : [],
    suggestKeptSnapshots(offer),
    formatSection('guests', [...(isFirst ? suggestPolicy(config) : []), ...formatSection('patch', lines)]),
    suggestBackupServers(servers),
    suggestSchedules(
      site,
      chooseSchedules(offer, config),
      servers.map(({ vmid }) => vmid),
    ),
  ];
  const hasSettings = settings.some(({ length }) => length > 0);
  const needsRecord = isFirst ? hasSettings : offered.length > 0;
  const unread = describeUnreadFacts(cluster);
  const notes = [...unread];
  if (declined.length > 0)
    notes.push(
      `Not added, because you may have deleted their lines: ${formatShortList(declined.map(formatGuestTitle))}. "proxroll updates NAME" prints the line for one.`,
    );
  const unmanaged = offer.recipeCandidates.flatMap(({ guest, inside }) => {
    const { applications, update } = resolveGuestPatchSettings(offer.config, guest);
    return (inside?.applications.length ?? 0) > 0 && (applications ?? update) === undefined ? formatGuestTitle(guest) : [];
  });
  if (unmanaged.length > 0)
    notes.push(
      `To update the applications in ${formatShortList(unmanaged)} too, add "applications: update" to an entry that selects them.`,
    );
  if (servers.length > 0 && config.schedules['nightly']?.stages?.includes('machines') === false)
    notes.push('To patch the backup server at night too, add "machines" to schedules.nightly.stages.');
  return {
    paragraphs: [needsRecord ? formatOfferedKeys(offered) : [], hasSettings ? unread.flatMap(formatComment) : [], ...settings],
    notes,
  };
}

/** Nothing is suggested if the owner has already said when runs may happen. */
function chooseSchedules(offer: GuestOffer, config: Config): WantedSchedules {
  const isWanted = offer.isFirst && !['schedules', 'windows', 'timer'].some((key) => isSetInConfigFile(config, [key]));
  return { guests: isWanted && listSelectingKeys(offer.config).length > 0, backupServers: isWanted, nodes: isWanted };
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
    '# For this long, "proxroll rollback GUEST" can roll back the last two updates of a guest',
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

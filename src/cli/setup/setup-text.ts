/** Words what `proxroll setup` has found, and what each answer means. */
import { listSelectingKeys, resolveGuestPatchSettings } from '../../config/guest-patching.ts';
import { parseGuestSelector } from '../../model/guest-selectors/selector.ts';
import type { GuestFacts } from '../../model/guests/guest.ts';
import { formatList, formatShortList, pluralize } from '../../model/text/format.ts';
import { cmd, rich, type RichText } from '../../model/text/rich-text.ts';
import { isSelected } from '../config-suggest/guest-groups.ts';
import type { GuestProfile } from '../config-suggest/guest-profile.ts';
import { hasActiveBalancer } from '../config-suggest/obstacle-lines.ts';
import type { Application } from '../config-suggest/recipe-detection.ts';
import type { FoundApplication } from '../config-suggest/recipe-lines.ts';
import { chooseNodeRhythm } from '../config-suggest/schedule-lines.ts';
import { hasDeclinedAllGuests, hasNodeSchedule, lacksGuestSchedule, reopenDeclinedGuests } from '../config-suggest/setup-choices.ts';
import type { SiteSurvey } from '../config-suggest/site-survey.ts';
import {
  offerGuests,
  suggestedSnapshotDays,
  suggestKeptSnapshots,
  suggestPolicy,
  suggestRestarts,
  type GuestOffer,
} from '../config-suggest/suggest-config.ts';
import { predictWayBack, type WayBack } from './way-back.ts';

function formatNames(guests: readonly GuestFacts[]): string {
  return formatShortList(listNames(guests));
}

function listNames(guests: readonly GuestFacts[]): readonly string[] {
  return guests.map(({ name, vmid }) => name || `${vmid}`);
}

export function listNodeNames({ site }: SiteSurvey): readonly string[] {
  return site.cluster.nodes.map(({ name }) => name);
}

export function describeSite(survey: SiteSurvey): string {
  const { profiles, site } = survey;
  const count = (kind: GuestFacts['kind']): number => profiles.filter(({ guest }) => guest.kind === kind).length;
  const nodes = listNodeNames(survey);
  const counts = [
    [count('lxc'), 'container'],
    [count('qemu'), 'VM'],
    [site.jobs.length, 'backup job'],
  ] as const;
  const found = [
    `${pluralize(nodes.length, 'node')} (${formatShortList(nodes)})`,
    ...counts.flatMap(([number, noun]) => (number === 0 ? [] : pluralize(number, noun))),
  ];
  return `Found ${formatList(found)}.`;
}

const wayBackTexts: Readonly<Record<WayBack, string>> = {
  'automatic-rollback': 'A snapshot first, and an automatic rollback if the update breaks the guest',
  'manual-rollback': 'A snapshot first, which is rolled back only when you ask',
  backup: 'A backup first, which is restored only when you ask',
  uninspected: 'A snapshot or a backup only if one proves possible, because they could not be inspected',
  skipped: 'Skipped, until the snapshot or backup that their settings require is possible',
  none: 'No snapshot and no backup, so a bad update cannot be undone',
};

/** A backup server gets its entry under `machines` later, and that has no snapshot. */
function listGuestsWith(
  wayBack: WayBack,
  guests: readonly GuestFacts[],
  offer: GuestOffer,
  { profiles }: SiteSurvey,
): readonly GuestFacts[] {
  const predict = (profile: GuestProfile): WayBack =>
    offer.servers.includes(profile.guest) ? 'none' : predictWayBack(profile, offer.config);
  return profiles.flatMap((profile) => (guests.includes(profile.guest) && predict(profile) === wayBack ? profile.guest : []));
}

/** Every guest without a way back is named, however many there are. */
function describeWayBack(wayBack: WayBack, guests: readonly GuestFacts[]): readonly string[] {
  if (guests.length === 0) return [];
  return [`${wayBackTexts[wayBack]}: ${wayBack === 'none' ? formatList(listNames(guests)) : formatNames(guests)}.`];
}

export function explainGuests(offer: GuestOffer, survey: SiteSurvey): readonly RichText[] {
  const { added, servers, config, isFirst, groups } = offer;
  const guests = survey.profiles.map(({ guest }) => guest);
  // A new schedule also reaches the guests that the owner has enrolled.
  const reached = lacksGuestSchedule(survey) ? guests.filter((guest) => isSelected(guest, config) || servers.includes(guest)) : added;
  const select = (wayBack: WayBack): readonly GuestFacts[] => listGuestsWith(wayBack, reached, offer, survey);
  const neverRestarted = reached.filter((guest) => resolveGuestPatchSettings(config, guest).reboot === 'never');
  const leftOut = guests.filter((guest) => !isSelected(guest, config) && !servers.includes(guest) && !guest.template);
  const sayIf = (condition: boolean, text: string): readonly string[] => (condition ? [text] : []);
  const exceptions = neverRestarted.length === 0 ? '' : `, except ${formatNames(neverRestarted)}`;
  return [
    ...sayIf(
      reached.length > 0,
      `These guests ${isFirst || reached.length > added.length ? 'can be patched' : 'are new'}: ${formatNames(reached)}.`,
    ),
    ...sayIf(groups.length > 0, `Later ${formatList(groups.map(describeGroup))} are included too.`),
    ...sayIf(neverRestarted.length < reached.length, `A guest restarts if its update needs that${exceptions}.`),
    ...(Object.keys(wayBackTexts) as readonly WayBack[]).flatMap((wayBack) => describeWayBack(wayBack, select(wayBack))),
    ...sayIf(
      select('automatic-rollback').length + select('uninspected').length > 0,
      'A rollback first saves what the guest has written since its snapshot.',
    ),
    ...sayIf(suggestKeptSnapshots(offer).length > 0, `Snapshots are kept for ${suggestedSnapshotDays} days where the storage allows it.`),
    ...sayIf(isFirst && leftOut.length > 0, `These are left out: ${formatNames(leftOut)}.`),
  ];
}

function describeGroup(key: string): string {
  const selector = parseGuestSelector(key);
  if (selector?.kind === 'pool') return `guests of pool ${selector.pool}`;
  return selector?.kind === 'type' && selector.type === 'lxc' ? 'containers' : 'VMs';
}

export function explainNodes(survey: SiteSurvey): readonly RichText[] {
  const { site } = survey;
  const { isMonthly, limitsNights } = chooseNodeRhythm(site);
  const hasWindows = site.config.windows.length > 0;
  const when = hasWindows ? 'in your maintenance windows' : isMonthly ? 'on the first Sunday of each month' : 'every Sunday';
  const isSingle = listNodeNames(survey).length === 1;
  const cause = suggestRestarts(site.config).length > 0 ? 'an update or a security fix' : 'an update';
  const shutdowns = isSingle
    ? 'Its guests are shut down meanwhile, and start again afterwards.'
    : 'Guests move to another node, or are shut down meanwhile.';
  const allowsShutdowns = suggestPolicy(site.config).length > 0 || site.config.guests.policy['all'] === 'migrate-or-shutdown';
  return [
    [
      isSingle
        ? `The server is patched ${when}, and reboots if ${cause} needs that.`
        : `The nodes are patched one at a time ${when}, and reboot if ${cause} needs that.`,
      allowsShutdowns ? shutdowns : 'Your guests.policy decides what happens to the guests meanwhile.',
      'That run also patches everything else that is set up for patching.',
    ].join(' '),
    ...(hasActiveBalancer(site) ? ['Your load balancer is turned off during that run.'] : []),
    ...(limitsNights && !hasWindows ? ['Guests then get only their security updates at night, and the others in that run.'] : []),
    'If you answer no, you start that yourself, and get a monthly reminder while security fixes are waiting.',
  ];
}

const applicationTexts: Readonly<Record<Application, (guests: string) => string>> = {
  'community-scripts': (guests) =>
    `Community scripts in ${guests}: this downloads the newest script each night, and runs it there as root.`,
  'docker-compose': (guests) => `Compose projects in ${guests}: this pulls the newest images, and recreates their containers as root.`,
  pihole: (guests) =>
    `Pi-hole in ${guests}: this runs its updater there as root, which downloads and runs the newest installer. A DNS query then checks it.`,
};

export function explainApplications(found: readonly FoundApplication[], offer: GuestOffer, survey: SiteSurvey): readonly RichText[] {
  const hosts = found.map(({ guest }) => guest);
  const effects = Object.entries(applicationTexts).flatMap(([application, describe]) => {
    const guests = found.filter((one) => one.application === application).map(({ guest }) => guest);
    return guests.length === 0 ? [] : describe(formatNames(guests));
  });
  return [...effects, ...describeWayBack('none', listGuestsWith('none', hosts, offer, survey))];
}

/** Says how to do, or to turn on later, what the configuration leaves to the owner. */
export function describeManualWork(survey: SiteSurvey): readonly RichText[] {
  const { config } = survey.site;
  const declined = hasDeclinedAllGuests(survey) ? [] : offerGuests(reopenDeclinedGuests(survey), true).added;
  const hasOtherApplications = offerGuests(survey, false).applications.length > 0;
  const nodes = listNodeNames(survey);
  const subject = nodes.length === 1 ? 'The server is' : 'The nodes are';
  const patchesNoGuests = listSelectingKeys(config).length === 0 && survey.profiles.some(({ isPatchable }) => isPatchable);
  return [
    ...(hasNodeSchedule(config, nodes)
      ? []
      : [
          rich`${subject} patched only when you run: ${cmd`proxroll run`}`,
          rich`To leave that to the timer later, run: ${cmd`proxroll setup --nodes schedule`}`,
        ]),
    ...(patchesNoGuests ? [rich`No guest is patched. To change that, run: ${cmd`proxroll setup --guests yes`}`] : []),
    ...(patchesNoGuests || declined.length === 0
      ? []
      : [rich`To patch ${formatNames(declined)} too, run: ${cmd`proxroll setup --guests yes`}`]),
    ...(hasOtherApplications ? [rich`To update the applications too, run: ${cmd`proxroll setup --applications yes`}`] : []),
  ];
}

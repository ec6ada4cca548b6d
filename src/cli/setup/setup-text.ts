/** Words what `proxroll setup` has found, and what each answer means. */
import { listSelectingKeys, resolveGuestPatchSettings } from '../../config/guest-patching.ts';
import type { Config } from '../../config/schema.ts';
import type { GuestFacts } from '../../model/guests/guest.ts';
import { formatList, formatShortList, pluralize } from '../../model/text/format.ts';
import { cmd, rich, type RichText } from '../../model/text/rich-text.ts';
import { isSelected } from '../config-suggest/guest-groups.ts';
import type { Application } from '../config-suggest/recipe-detection.ts';
import type { FoundApplication } from '../config-suggest/recipe-lines.ts';
import { chooseNodeRhythm } from '../config-suggest/schedule-lines.ts';
import { hasNodeSchedule } from '../config-suggest/setup-choices.ts';
import type { SiteSurvey } from '../config-suggest/site-survey.ts';
import type { GuestOffer } from '../config-suggest/suggest-config.ts';

function formatNames(guests: readonly GuestFacts[]): string {
  return formatShortList(guests.map(({ name, vmid }) => name || `${vmid}`));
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

export function explainGuests({ added, servers, config, isFirst }: GuestOffer, { profiles }: SiteSurvey): readonly RichText[] {
  const kept = added.filter((guest) => resolveGuestPatchSettings(config, guest).snapshot === 'keep');
  const leftOut = profiles.flatMap(({ guest }) => (isSelected(guest, config) || servers.includes(guest) || guest.template ? [] : guest));
  return [
    ...(added.length === 0 ? [] : [`${isFirst ? 'These guests can be patched' : 'These guests are new'}: ${formatNames(added)}.`]),
    'Each gets a snapshot or a backup first, and restarts if its update needs that. If the update breaks it, it is rolled back to that snapshot. That discards what it has written in those minutes, which is saved first where possible.',
    ...(kept.length === 0 ? [] : [`Databases and similar servers are rolled back only when you ask: ${formatNames(kept)}.`]),
    ...(leftOut.length === 0 || !isFirst ? [] : [`These are left out: ${formatNames(leftOut)}.`]),
  ];
}

export function explainNodes(survey: SiteSurvey): readonly RichText[] {
  const { isMonthly, limitsNights } = chooseNodeRhythm(survey.site);
  const hasWindows = survey.site.config.windows.length > 0;
  const when = hasWindows ? 'in your maintenance windows' : isMonthly ? 'on the first Sunday of each month' : 'every Sunday';
  return [
    listNodeNames(survey).length === 1
      ? `The server is patched ${when}, and reboots if its updates need that. Its guests are shut down meanwhile, and start again afterwards.`
      : `The nodes are patched one at a time ${when}, and reboot if their updates need that. Guests move to another node, or are shut down meanwhile.`,
    ...(limitsNights && !hasWindows ? ['Guests then get only their security updates at night, and the others in that run.'] : []),
    'If you answer no, you start that yourself, and get a monthly reminder while security fixes are waiting.',
  ];
}

const applicationTexts: Readonly<Record<Application, (guests: string) => string>> = {
  'community-scripts': (guests) =>
    `Community scripts in ${guests}: this downloads the newest script each night, and runs it there as root.`,
  'docker-compose': (guests) => `Compose projects in ${guests}: this pulls the newest images, and recreates their containers as root.`,
  pihole: (guests) => `Pi-hole in ${guests}: this runs its updater there as root, which downloads and runs the newest installer.`,
};

export function explainApplications(found: readonly FoundApplication[]): readonly RichText[] {
  return Object.entries(applicationTexts).flatMap(([application, describe]) => {
    const guests = found.filter((one) => one.application === application).map(({ guest }) => guest);
    return guests.length === 0 ? [] : describe(formatNames(guests));
  });
}

/** Says how to do, or to turn on later, what the configuration leaves to the owner. */
export function describeManualWork(config: Config, survey: SiteSurvey, hasOtherApplications: boolean): readonly RichText[] {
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
    ...(hasOtherApplications ? [rich`To update the applications too, run: ${cmd`proxroll setup --applications yes`}`] : []),
  ];
}

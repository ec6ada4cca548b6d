/** Words what `proxroll setup` has found, and what each answer means. */
import { listSelectingKeys } from '../../config/guest-patching.ts';
import { getGuestSettings } from '../../config/machine-settings.ts';
import type { Config } from '../../config/schema.ts';
import { parseGuestSelector } from '../../model/guest-selectors/selector.ts';
import type { GuestFacts } from '../../model/guests/guest.ts';
import type { SkipReason } from '../../model/plan/plan.ts';
import { formatList, formatShortList, pluralize } from '../../model/text/format.ts';
import { rich, type RichText } from '../../model/text/rich-text.ts';
import type { WayBack } from '../../stages/os-patching/plan/predict-way-back.ts';
import { isSelected } from '../config-suggest/guest-groups.ts';
import { hasActiveBalancer } from '../config-suggest/obstacle-lines.ts';
import type { FoundApplication } from '../../stages/os-patching/applications/find-applications.ts';
import { chooseNodeRhythm } from '../config-suggest/schedule-lines.ts';
import type { SiteSurvey } from '../config-suggest/site-survey.ts';
import type { SiteFacts } from '../config-suggest/snapshot-or-backup.ts';
import { suggestPolicy, suggestRestarts } from '../config-suggest/suggest-config.ts';
import type { GuestWayBack } from './setup-actions.ts';

function formatNames(guests: readonly GuestFacts[]): string {
  return formatShortList(listNames(guests));
}

function listNames(guests: readonly GuestFacts[]): readonly string[] {
  return guests.map(({ name, vmid }) => name || `${vmid}`);
}

export function describeSite({ profiles, site }: SiteSurvey): string {
  const count = (kind: GuestFacts['kind']): number => profiles.filter(({ guest }) => guest.kind === kind).length;
  const nodes = site.cluster.nodes.map(({ name }) => name);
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

const withoutWayBack = 'No snapshot and no backup, so a bad update cannot be undone';
const wayBackOrder = ['automatic-rollback', 'manual-rollback', 'backup', 'none'] as const;

function describeWayBack(wayBack: Exclude<WayBack, { kind: 'skipped' }>): string {
  if (wayBack.kind === 'backup') return `A backup to ${wayBack.storage} first, which is restored only when you ask`;
  if (wayBack.kind === 'none') return withoutWayBack;
  return wayBack.kind === 'manual-rollback'
    ? 'A snapshot first, which is rolled back only when you ask'
    : 'A snapshot first, and an automatic rollback if the update breaks the guest';
}

/** Guests with the same text are named together, in the order of the first of each. */
function groupGuests(items: readonly (readonly [RichText, GuestFacts])[]): readonly (readonly [RichText, readonly GuestFacts[]])[] {
  const groups = new Map<string, [RichText, GuestFacts[]]>();
  for (const [text, guest] of items) {
    const group = groups.get(String(text)) ?? [text, []];
    groups.set(String(text), group);
    group[1].push(guest);
  }
  return [...groups.values()];
}

/** Every guest is named, however many there are. */
export function describeLeftOut(heading: string, items: readonly (readonly [SkipReason, GuestFacts])[]): readonly RichText[] {
  const texts = items.map(
    ([{ why, remedy }, guest]) => [remedy === undefined ? `${why}.` : rich`${why}. What to do: ${remedy}`, guest] as const,
  );
  return groupGuests(texts).map(([text, guests]) => rich`${heading} ${formatList(listNames(guests))}: ${text}`);
}

export function explainGuests(heading: string, waysBack: readonly GuestWayBack[], config: Config): readonly RichText[] {
  const patched = waysBack.flatMap(({ guest, wayBack }) => (wayBack.kind === 'skipped' ? [] : { guest, wayBack }));
  const guests = patched.map(({ guest }) => guest);
  const groups = listSelectingKeys(config).filter((key) => ['type', 'pool'].includes(parseGuestSelector(key)?.kind ?? ''));
  const neverRestarted = guests.filter((guest) => getGuestSettings(config, guest).reboot === 'never');
  const exceptions = neverRestarted.length === 0 ? '' : `, except ${formatNames(neverRestarted)}`;
  const snapshotted = patched.filter(({ wayBack }) => wayBack.kind.endsWith('rollback'));
  const storages = [...new Set(snapshotted.flatMap(({ guest }) => getGuestSettings(config, guest).backup || []))];
  const sayIf = (condition: boolean, text: string): readonly string[] => (condition ? [text] : []);
  return [
    ...sayIf(guests.length > 0, `${heading}: ${formatNames(guests)}.`),
    ...sayIf(groups.length > 0, `Later ${formatList(groups.map(describeGroup))} are included too.`),
    ...sayIf(neverRestarted.length < guests.length, `A guest restarts if its update needs that${exceptions}.`),
    ...wayBackOrder.flatMap((kind) =>
      groupGuests(patched.flatMap(({ guest, wayBack }) => (wayBack.kind === kind ? [[describeWayBack(wayBack), guest] as const] : []))).map(
        ([text, some]) => `${String(text)}: ${kind === 'none' ? formatList(listNames(some)) : formatNames(some)}.`,
      ),
    ),
    ...groupGuests(
      patched.flatMap(({ guest, wayBack }) =>
        'withoutSnapshot' in wayBack && wayBack.withoutSnapshot ? [[wayBack.withoutSnapshot, guest] as const] : [],
      ),
    ).map(([why, some]) => `No snapshot of ${formatNames(some)}: ${String(why)}.`),
    ...sayIf(snapshotted.length > 0, 'A rollback first saves what the guest has written since its snapshot.'),
    ...sayIf(storages.length > 0, `If a snapshot is not possible, or cannot hold that, a backup goes to ${formatList(storages)}.`),
    ...sayIf(
      snapshotted.length > 0 && config.keep_snapshot_days > 0,
      `Snapshots are kept for ${pluralize(config.keep_snapshot_days, 'day')} where the storage allows it.`,
    ),
    ...describeLeftOut(
      'For now, runs skip',
      waysBack.flatMap(({ guest, wayBack }) => (wayBack.kind === 'skipped' ? [[wayBack.reason, guest] as const] : [])),
    ),
  ];
}

function describeGroup(key: string): string {
  const selector = parseGuestSelector(key);
  if (selector?.kind === 'pool') return `guests of pool ${selector.pool}`;
  return selector?.kind === 'type' && selector.type === 'lxc' ? 'containers' : 'VMs';
}

export function explainNodes(site: SiteFacts): readonly RichText[] {
  const { isMonthly, limitsNights } = chooseNodeRhythm(site);
  const hasWindows = site.config.windows.length > 0;
  const when = hasWindows ? 'in your maintenance windows' : isMonthly ? 'on the first Sunday of each month' : 'every Sunday';
  const isSingle = site.cluster.nodes.length === 1;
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

const applicationTexts: Readonly<Record<FoundApplication['kind'], readonly [name: string, effect: string]>> = {
  'community-script': ['Proxmox VE Helper-Scripts', 'this downloads the newest script, and runs it as root'],
  compose: ['Compose projects', 'this pulls the newest images, and recreates their containers'],
  pihole: ['Pi-hole', 'this downloads the newest installer, and runs it as root'],
};

interface ApplicationHost {
  readonly guest: GuestFacts;
  readonly kind: FoundApplication['kind'];
}

export function listApplicationHosts({ profiles, site: { config } }: SiteSurvey): readonly ApplicationHost[] {
  return profiles.flatMap(({ guest, inside }) => {
    const kinds = new Set(isSelected(guest, config) ? inside?.applications.map(({ kind }) => kind) : []);
    return [...kinds].map((kind) => ({ guest, kind }));
  });
}

/** Every kind is explained, because the answer covers later applications too. */
export function explainApplications(found: readonly ApplicationHost[], waysBack: readonly GuestWayBack[]): readonly RichText[] {
  const unprotected = waysBack.flatMap(({ guest, wayBack }) => (wayBack.kind === 'none' ? guest : []));
  return [
    'Applications can be updated with their guests, also those that you install later. Otherwise their versions are only reported.',
    ...Object.entries(applicationTexts).map(([kind, [name, effect]]) => {
      const guests = found.flatMap((one) => (one.kind === kind ? one.guest : []));
      return `${name}${guests.length === 0 ? '' : ` in ${formatNames(guests)}`}: ${effect}.`;
    }),
    ...(unprotected.length === 0 ? [] : [`${withoutWayBack}: ${formatList(listNames(unprotected))}.`]),
  ];
}

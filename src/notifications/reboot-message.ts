/** The message before a reboot: versions before and after, the node's health, and guests that are away or stopped for it. */
import { pluralize } from '../model/text/format.ts';
import { compareNamesNaturally } from '../model/text/compare-names.ts';
import type { NotificationMessage } from '../model/notifications/message.ts';
import type { PreRebootSummary } from '../model/cluster/node-summary.ts';
import { extractPveVersion } from '../model/guests/migration-obstacles.ts';
import { countSecurityUpdates, emptyPackageSet, type PackageSet } from '../model/packages/package-set.ts';
import { fastRebootLabels, buildNodeStepId, type RebootStep } from '../model/plan/step.ts';
import { getStepMemo, type RunState } from '../engine/journal/run-state.ts';
import { getTemporaryChangeStatus } from '../report/status/temporary-changes.ts';
import { getMessageOrigin, buildFullAndBriefFacts, type NameValuePair } from './message-facts.ts';
import { truncateToWidth, formatTruncatedList } from '../report/terminal/text-layout.ts';

/** All of it is in the journal already: nothing is asked for a message, so none can delay the reboot. */
export function buildRebootMessage(state: RunState, step: RebootStep, atMs: number): NotificationMessage {
  const away = listAffectedGuests(state, step.node);
  const condition = getRecordedCondition(state, step);
  const middle = [...listVersionFacts(state, step, condition), ...listHealthFacts(condition)];
  const short = middle.map(([name, value]): NameValuePair => [name, truncateToWidth(value, maxBriefWidth)]);
  const { set, text } = getInstalledPackages(state, step.node);
  return {
    ...getMessageOrigin(state, atMs),
    kind: 'reboot',
    severity: 'info',
    outcome: `${step.node} is about to reboot${step.by === undefined ? '' : `, as a ${fastRebootLabels[step.by]}`}`,
    text: step.node === state.node ? 'proxroll runs on it and continues by itself when it is back.' : '',
    ...buildFullAndBriefFacts(
      [
        ['why', step.why],
        ...middle,
        ['packages', [text, ...formatPackageNames(set)].join(': ')],
        ...away.map((one): NameValuePair => ['guest', one.text]),
      ],
      [['why', truncateToWidth(step.why, maxBriefWidth)], ...short, ['packages', text], ...summarizeAffectedGuests(away)],
    ),
  };
}

/** needrestart may name a hundred programs, and a node may have twenty storages. */
const maxBriefWidth = 300;

/** A step that an older release began has none of it. */
function getRecordedCondition(state: RunState, { id }: RebootStep): Partial<PreRebootSummary> {
  const remembered = getStepMemo(state, id) ?? {};
  const text = (key: string) => (typeof remembered[key] === 'string' ? { [key]: remembered[key] } : {});
  return { ...text('release'), ...text('pools'), ...text('root'), ...text('storages') };
}

function listVersionFacts(
  state: RunState,
  { node, expectedKernel }: RebootStep,
  { release }: Partial<PreRebootSummary>,
): readonly NameValuePair[] {
  const before = state.waves.find(({ wave }) => wave === `before:${node}`)?.before;
  return [
    ...describeVersionChange('Proxmox VE', before?.pveVersion === undefined ? undefined : extractPveVersion(before.pveVersion), release),
    ...describeVersionChange('kernel', before?.kernel, expectedKernel),
  ];
}

/** `6.14.11-4-pve → 6.17.4-2-pve`, or that it stays as it is. */
function describeVersionChange(name: string, was: string | undefined, becomes: string | undefined): readonly NameValuePair[] {
  if (was === undefined && becomes === undefined) return [];
  return [[name, was === becomes ? `${was ?? ''}, as before` : `${was ?? 'unknown'} → ${becomes ?? 'unknown'}`]];
}

function getInstalledPackages({ steps }: RunState, node: string): { readonly text: string; readonly set: PackageSet } {
  const upgrade = steps.get(buildNodeStepId(node, 'upgrade'));
  if (upgrade?.status !== 'done' || upgrade.step.kind !== 'upgrade') return { text: 'none installed', set: emptyPackageSet };
  const { set } = upgrade.step;
  const security = countSecurityUpdates(set);
  return { text: `${set.changes.length} installed${security === 0 ? '' : `, ${security} of them security`}`, set };
}

function formatPackageNames({ changes }: PackageSet): readonly string[] {
  return changes.length === 0 ? [] : [changes.map(({ name, to }) => `${name} ${to}`).join(', ')];
}

function listHealthFacts({ pools, root, storages = '' }: Partial<PreRebootSummary>): readonly NameValuePair[] {
  return [
    ...(pools === undefined || pools === 'none' ? [] : [['ZFS pools', pools] as const]),
    ...(storages === '' ? [] : [['storages', storages] as const]),
    ...(root === undefined ? [] : [['root file system', root] as const]),
  ];
}

interface AffectedGuest {
  readonly title: string;
  /** Where it is now; missing for a guest that is down, or goes down with the node. */
  readonly on?: string;
  readonly text: string;
}

/** Guests that left the node or made room for them, those that are down for it, and those that go down with it. */
function listAffectedGuests(state: RunState, node: string): readonly AffectedGuest[] {
  const loans = state.loans.flatMap((loan): readonly (AffectedGuest & { readonly vmid: number })[] => {
    if (!('vmid' in loan) || (loan.home !== node && !('sake' in loan && loan.sake === node))) return [];
    const on = loan.kind === 'guest-moved' ? { on: loan.to } : {};
    return [{ vmid: loan.vmid, title: loan.title, ...on, text: getTemporaryChangeStatus(loan, state).what }];
  });
  const drain = state.steps.get(buildNodeStepId(node, 'drain'));
  const managed = (drain?.status === 'done' ? (drain.managed ?? []) : []).filter(({ on }) => on !== node);
  return [
    ...loans.map((loan) => ({ ...loan, ...managed.find(({ vmid }) => vmid === loan.vmid) })),
    ...managed
      .filter(({ vmid }) => !loans.some((loan) => loan.vmid === vmid))
      .map(({ title, on }) => ({ title, on, text: `${title} is away from ${node}, on ${on}, moved by the HA manager` })),
  ];
}

/** How many guests went where, and the names of those that do not run meanwhile. */
function summarizeAffectedGuests(away: readonly AffectedGuest[]): readonly NameValuePair[] {
  if (away.length === 0) return [['guests', 'none were on it']];
  const places = [...new Set(away.flatMap(({ on }) => on ?? []))].sort(compareNamesNaturally);
  const moved = places.map((place) => {
    const titles = away.filter(({ on }) => on === place).map(({ title }) => title);
    return `${pluralize(titles.length, 'guest')} on ${place}${titles.length > maxListedNames ? '' : ` (${titles.join(', ')})`}`;
  });
  const down = away.filter(({ on }) => on === undefined).map(({ title }) => title);
  return [
    ...(moved.length === 0 ? [] : [['moved', moved.join('; ')] as const]),
    ...(down.length === 0 ? [] : [['not running meanwhile', formatTruncatedList(down)] as const]),
  ];
}

const maxListedNames = 4;

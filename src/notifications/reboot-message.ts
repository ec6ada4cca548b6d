/** Builds the notification that is sent before a node reboots. It lists the version changes, the node's health and the affected guests. */
import type { NotificationMessage } from '../model/notifications/message.ts';
import type { PreRebootSummary } from '../model/cluster/node-summary.ts';
import { extractPveVersion } from '../model/migration/migration-obstacles.ts';
import { countSecurityUpdates, emptyPackageSet, type PackageSet } from '../model/packages/package-set.ts';
import { fastRebootLabels, buildNodeStepId, type RebootStep } from '../model/plan/step.ts';
import type { RunEventPayload } from '../model/run/event.ts';
import { getStepRecoveryData, type RunState } from '../engine/journal/run-state.ts';
import { getTemporaryChangeStatus } from '../report/status/temporary-changes.ts';
import { toNotificationFacts, getNotificationRunFields, type NameValuePair } from './message-facts.ts';
import { readTurn } from '../engine/turns/turn-state.ts';
import { buildParagraph, describeMachines } from './plain/sentences.ts';
import type { Paragraph } from '../model/notifications/paragraph.ts';
import { toMachineRefs } from '../model/guests/guest-identities.ts';

type Announcement = RunEventPayload<'reboot.announced'>;

/**
 * Builds the notification from the journal alone. No node is queried, so the notification cannot delay the reboot.
 *
 * @param early - Has the facts that the journal lacks if the guests have not stopped yet.
 */
export function buildRebootNotification(state: RunState, step: RebootStep, atMs: number, early?: Announcement): NotificationMessage {
  const affected = listAffectedGuests(state, step.machine, early?.stopping ?? []);
  const condition = early?.condition ?? getRecordedCondition(state, step);
  const details = [...listVersionFacts(state, step, condition), ...listHealthFacts(condition)];
  const { set, text } = getInstalledPackages(state, step.machine);
  return {
    ...getNotificationRunFields(state, atMs),
    kind: 'reboot',
    severity: 'info',
    reboots: [step.machine],
    ...(step.machine === state.node ? { isOwnReboot: true } : {}),
    outcome: `${step.machine} is about to reboot${step.by === undefined ? '' : `, as a ${fastRebootLabels[step.by]}`}`,
    text: step.machine === state.node ? 'proxroll runs on this node and will resume automatically after the reboot.' : '',
    facts: toNotificationFacts(
      ['why', step.why],
      ...details,
      ['packages', [text, ...formatPackageNames(set)].join(': ')],
      ...affected.map((item): NameValuePair => ['guest', item.text]),
    ),
    plain: describeReboot(state, step, affected, condition),
  };
}

/** Returns the node's health as it was recorded when the reboot step started, if the node answered then. */
function getRecordedCondition(state: RunState, { id }: RebootStep): Partial<PreRebootSummary> {
  const recorded = getStepRecoveryData(state, id) ?? {};
  const text = (key: string) => (typeof recorded[key] === 'string' ? { [key]: recorded[key] } : {});
  return { ...text('release'), ...text('pools'), ...text('root'), ...text('storages') };
}

function listVersionFacts(
  state: RunState,
  { machine: node, expectedKernel }: RebootStep,
  { release }: Partial<PreRebootSummary>,
): readonly NameValuePair[] {
  // The new versions are known only after the upgrade. The reason for the reboot names the expected kernel.
  if (state.steps.get(buildNodeStepId(node, 'upgrade'))?.status === 'waiting') return [];
  const before = readTurn(state, node).baseline;
  return [
    ...describeVersionChange('Proxmox VE', before?.pveVersion === undefined ? undefined : extractPveVersion(before.pveVersion), release),
    ...describeVersionChange('kernel', before?.kernel, expectedKernel),
  ];
}

/** Formats a version as `6.14.11-4-pve → 6.17.4-2-pve`, or notes that it is unchanged. */
function describeVersionChange(name: string, before: string | undefined, after: string | undefined): readonly NameValuePair[] {
  if (before === undefined && after === undefined) return [];
  return [[name, before === after ? `${before ?? ''}, unchanged` : `${before ?? 'unknown'} → ${after ?? 'unknown'}`]];
}

function getInstalledPackages({ steps }: RunState, node: string): { readonly text: string; readonly set: PackageSet } {
  const upgrade = steps.get(buildNodeStepId(node, 'upgrade'));
  if (upgrade?.step.kind !== 'upgrade' || upgrade.status === 'in-flight') return { text: 'none installed', set: emptyPackageSet };
  const { set } = upgrade.step;
  const security = countSecurityUpdates(set);
  const verb = upgrade.status === 'done' ? 'installed' : 'to be installed first';
  return { text: `${set.changes.length} ${verb}${security === 0 ? '' : `, ${security} of them security`}`, set };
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
  /** The node that the guest runs on now. It is missing if the guest is stopped or goes down with its node. */
  readonly on?: string;
  readonly text: string;
}

/** Lists the guests that left the node, were moved to free capacity, were stopped for the reboot, or go down with the node. */
function listAffectedGuests(state: RunState, node: string, stopping: Announcement['stopping']): readonly AffectedGuest[] {
  const changes = state.temporaryChanges.flatMap((change): readonly (AffectedGuest & { readonly vmid: number })[] => {
    if (!('vmid' in change) || (change.home !== node && !('onBehalfOf' in change && change.onBehalfOf === node))) return [];
    const on = change.kind === 'guest-moved' ? { on: change.to } : {};
    return [{ vmid: change.vmid, title: change.title, ...on, text: getTemporaryChangeStatus(change, state).what }];
  });
  const drain = state.steps.get(buildNodeStepId(node, 'drain'));
  const managed = (drain?.status === 'done' ? (drain.managed ?? []) : []).filter(({ on }) => on !== node);
  return [
    ...changes
      .filter((change) => !stopping.some(({ vmid }) => vmid === change.vmid))
      .map((change) => ({ ...change, ...managed.find(({ vmid }) => vmid === change.vmid) })),
    ...stopping.map(({ title }) => ({ title, text: `${title} will be down during the reboot` })),
    ...managed
      .filter(({ vmid }) => !changes.some((change) => change.vmid === vmid))
      .map(({ title, on }) => ({ title, on, text: `${title} was moved from ${node} to ${on} by the HA manager` })),
  ];
}

function describeReboot(
  state: RunState,
  { machine: node, why }: RebootStep,
  affected: readonly AffectedGuest[],
  { pools = 'none' }: Partial<PreRebootSummary>,
): readonly Paragraph[] {
  const down = affected.flatMap(({ title, on }) => (on === undefined ? title : []));
  const moved = affected.flatMap(({ title, on }) => (on === undefined ? [] : title));
  const locked = state.warnings.flatMap(({ subject, needsUnlock }) =>
    needsUnlock === true && [node, ...down].includes(subject) ? subject : [],
  );
  return [
    buildParagraph('important', `${node} is about to reboot`, [
      `a reboot is due (${why})`,
      locked.length === 0 ? 'the run continues by itself, so you need to do nothing' : '',
    ]),
    ...describeMachines('important', toMachineRefs(locked, state), 'will need you to unlock it', 'will need you to unlock them'),
    ...describeMachines('important', toMachineRefs(down, state), 'will be down during the reboot'),
    ...(['none', 'healthy'].includes(pools) ? [] : [buildParagraph('important', 'Its ZFS pools are not known to be healthy', [pools])]),
    ...describeMachines('success', toMachineRefs(moved, state), 'runs on another node meanwhile', 'run on other nodes meanwhile'),
  ];
}

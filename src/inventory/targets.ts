/** Lists the machines that belong in the inventory, and decides which of them may be contacted. */
import { decideGuestSelection } from '../config/guest-patching.ts';
import { findMachineConfigByVmid } from '../config/machine-settings.ts';
import { isGuestEnrolled } from '../gates/machine-health/health-baseline.ts';
import type { Config } from '../config/schema.ts';
import { HostRegistry } from '../engine/context/host-registry.ts';
import type { ClusterState } from '../model/cluster/cluster-state.ts';
import type { NodeFacts } from '../model/cluster/node.ts';
import { formatGuestTitle, type GuestFacts } from '../model/guests/guest.ts';
import type { InventoryRow } from '../model/inventory/inventory.ts';
import { omitUndefined } from '../model/omit-undefined.ts';
import type { SkipReason } from '../model/plan/plan.ts';
import type { Host } from '../ports/shell.ts';
import { getNotRunningSkipReason, selectGuestsToPatch } from '../stages/guests/selection/select-guests.ts';
import { selectMachinesToPatch } from '../stages/machines/select-machines.ts';
import { skipGuestsWithoutBackup } from '../stages/os-patching/backup/required-backup.ts';
import { getMachineConnectionTarget, guestToMachine, type MachineToPatch } from '../stages/os-patching/machine/machine.ts';
import { findNodeSkipReason } from '../stages/pve/plan/skipped-nodes.ts';
import { findPinnedGuestsSkipReason } from '../stages/pve/plan/pinned-guests.ts';
import { explainUnselectedGuest } from '../config/guest-selection-text.ts';
import { formatSkipReason } from '../model/plan/skip-causes.ts';
import { isNodeExcluded } from '../config/node-settings.ts';
import { resolveGuestSetting } from '../model/guest-selectors/selected-setting.ts';
import { summarizeActiveHold } from '../model/holds-and-freezes/holds-and-freezes.ts';
import { getGuestFingerprint } from '../model/records/guest-fingerprint.ts';
import { isOciContainer } from '../stages/os-patching/machine/command-only.ts';

/** A machine that belongs in the inventory. `row` holds what is known about it without contacting it. */
export type InventoryTarget = { readonly row: InventoryRow } & (
  | { readonly kind: 'node'; readonly host: Host; readonly node: NodeFacts }
  | { readonly kind: 'machine'; readonly host: Host; readonly machine: MachineToPatch }
  | { readonly kind: 'listed-only' }
);

/** Returns the node on which a guest runs. */
export function getTargetNode({ row }: InventoryTarget): string | undefined {
  return row.kind === 'guest' ? row.node : undefined;
}

export function listInventoryTargets(cluster: ClusterState, config: Config): readonly InventoryTarget[] {
  const selections = [selectGuestsToPatch, selectMachinesToPatch].map((select) =>
    skipGuestsWithoutBackup(select(config, cluster), config, cluster),
  );
  const selected = new Map(selections.flatMap(({ machines }) => machines.map((machine) => [machine.title, machine] as const)));
  const skipped = new Map(
    selections.flatMap(({ skippedMachines }) => skippedMachines.map(({ subject, ...reason }) => [subject, reason] as const)),
  );
  const guests = cluster.guests.known ? cluster.guests.value : [];
  const guestTitles = new Set(guests.map(formatGuestTitle));
  const toTarget = (row: InventoryRow, machine: MachineToPatch): InventoryTarget => ({
    kind: 'machine',
    row: {
      ...row,
      ...(machine.settings.update !== undefined && { hasUpdateCommand: true }),
      ...(machine.settings.upgrade === 'none' && { isReportOnly: true }),
    },
    machine,
    host: getMachineConnectionTarget(machine, cluster, config),
  });

  const toGuestTarget = (guest: GuestFacts): InventoryTarget => {
    const { name, node, vmid } = guest;
    const title = formatGuestTitle(guest);
    const row: InventoryRow = {
      kind: 'guest',
      name,
      title,
      node,
      vmid,
      fingerprint: getGuestFingerprint(guest),
      enrolled: true,
      cveFixes: [],
      ...(getNotRunningSkipReason(guest)?.isExpected === true ? { isStopped: true } : {}),
      ...describeNodeHold(node, cluster),
    };
    const machine = selected.get(title);
    if (machine !== undefined) return toTarget(row, machine);
    const reason = skipped.get(title);
    if (reason === undefined)
      return listWithoutContact(
        { ...row, enrolled: false, exclusion: classifyExclusion(guest, config) },
        explainUnselectedGuest(config, guest),
      );
    if (decideGuestSelection(config, guest).kind === 'forbidden' && findMachineConfigByVmid(config, vmid) === undefined)
      return listWithoutContact({ ...row, enrolled: false, exclusion: 'excluded' }, reason);
    if (reason.isStartedWhenDue === true) return { kind: 'listed-only', row: { ...row, readError: reason.why } };
    // A guest that a run skips only for now, for example for lack of a backup, is still inspected.
    const mayEnter = isGuestEnrolled(guest, config) && getNotRunningSkipReason(guest) === undefined;
    return mayEnter ? toTarget(addSkipReason(row, reason), guestToMachine(guest, config)) : listWithoutContact(row, reason);
  };

  const hosts = new HostRegistry(cluster.ownNode);
  hosts.updateNodes(cluster);
  return [
    ...cluster.nodes.map((node): InventoryTarget => {
      const { name } = node;
      const row: InventoryRow = {
        kind: 'node',
        name,
        title: name,
        node: name,
        enrolled: true,
        cveFixes: [],
        ...(isNodeExcluded(config, name) ? { exclusion: 'excluded' } : {}),
        ...describeNodeHold(name, cluster),
      };
      const skipReason = findNodeSkipReason(node, config, []) ?? findPinnedGuestsSkipReason(name, cluster, config);
      return { kind: 'node', node, host: hosts.get(name), row: addSkipReason(row, skipReason) };
    }),
    ...guests.filter(({ template }) => !template).map(toGuestTarget),
    ...[...selected.values()].flatMap((machine) => (machine.guest === undefined ? toTarget(buildMachineRow(machine.title), machine) : [])),
    // These are configuration entries that match no machine. They are listed so that the mistake is visible.
    ...[...skipped].flatMap(([subject, reason]) => (guestTitles.has(subject) ? [] : listWithoutContact(buildMachineRow(subject), reason))),
  ];
}

function classifyExclusion(guest: GuestFacts, config: Config): NonNullable<InventoryRow['exclusion']> {
  if (resolveGuestSetting(config.guests.patch, guest, () => true).kind !== 'unset') return 'excluded';
  return (guest.config.known && guest.config.value.isWindows === true) || isOciContainer({ guest }) ? 'unsupported' : 'not-enrolled';
}

function describeNodeHold(node: string, { nodes, takenAtMs }: ClusterState): Pick<InventoryRow, 'hold'> {
  const host = nodes.find(({ name }) => name === node)?.host;
  const file = host?.answered === true && host.facts.hold.known ? host.facts.hold.value : 'none';
  const hold = file === 'none' ? undefined : summarizeActiveHold([file], takenAtMs);
  return hold === undefined ? {} : { hold: { ...hold, node } };
}

function buildMachineRow(name: string): InventoryRow {
  return { kind: 'machine', name, title: name, enrolled: true, cveFixes: [] };
}

function listWithoutContact(row: InventoryRow, reason: SkipReason): InventoryTarget {
  return { kind: 'listed-only', row: { ...addSkipReason(row, reason), readError: reason.why } };
}

/**
 * Adds the reason why a run would skip the machine. If the row already has a reason, that reason is kept, because a run would report it.
 */
export function addSkipReason(row: InventoryRow, reason: SkipReason | undefined): InventoryRow {
  return reason === undefined
    ? row
    : { skipReason: { why: formatSkipReason(reason), ...omitUndefined({ blocker: reason.blocker, fix: reason.remedy }) }, ...row };
}

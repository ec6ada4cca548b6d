/** Selects the guests to patch, and says why a guest that the configuration names is skipped. */
import {
  decideGuestSelection,
  describePatchConflict,
  findGuestConfigByVmid,
  findPatchConflict,
  listSelectingKeys,
  resolveGuestPatchSettings,
} from '../../../config/guest-patching.ts';
import { findMachineConfigByVmid } from '../../../config/machine-settings.ts';
import { matchGuestSelector, parseGuestSelector, type GuestSelector } from '../../../model/guest-selectors/selector.ts';
import type { Config } from '../../../config/schema.ts';
import {
  formatClearHaErrorHint,
  formatGuestTitle,
  getHaServiceId,
  mayGuestBeRunning,
  unreadableHaState,
  type GuestFacts,
} from '../../../model/guests/guest.ts';
import type { SkippedMachine, SkipReason } from '../../../model/plan/plan.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { getNodeHoldSkipReason } from '../../os-patching/machine/node-hold.ts';
import { guestToMachine, type MachinePatchSelection } from '../../os-patching/machine/machine.ts';
import { namesDeletedGuest } from '../../../model/records/named-guests.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';
import { explainForbiddenGuest, explainRenamedGuest } from '../../../config/guest-selection-text.ts';
import { listPlaceholderUses } from '../../../config/placeholders.ts';
import { startsIfStopped } from '../../os-patching/machine/start-obstacles.ts';
import { listContradictingEntries } from '../../../config/contradicting-entries.ts';

type SelectionConfig = Pick<Config, 'guests' | 'machines'>;

export function selectGuestsToPatch(
  config: SelectionConfig,
  cluster: Pick<ClusterState, 'guests' | 'nodes' | 'namedGuests'>,
): MachinePatchSelection {
  const selectors = listSelectingKeys(config).flatMap((key) => parseGuestSelector(key) ?? []);
  if (!cluster.guests.known) {
    const everyGuest = selectors.filter(({ kind }) => kind === 'all');
    const subjects = (everyGuest.length > 0 ? everyGuest : selectors).map((selector) => describeSelectedGuests(selector, config));
    const why = `cannot list the guests of the cluster: ${cluster.guests.why}`;
    return { machines: [], skippedMachines: subjects.map((subject) => ({ subject, blocker: 'unreadable', why, remedy: fixAndCheck })) };
  }
  const all = cluster.guests.value;
  const guests: GuestFacts[] = [];
  const skipped: SkippedMachine[] = [];
  const contradictions = new Map(listContradictingEntries(config, all).map(({ guest, ...conflict }) => [guest.vmid, conflict]));
  for (const guest of all) {
    const selection = decideGuestSelection(config, guest);
    // A guest that is listed under `machines` in the configuration is left to the `machines` stage.
    if (selection.kind === 'unselected' || findMachineConfigByVmid(config, guest.vmid) !== undefined) continue;
    const name = findGuestConfigByVmid(config, guest.vmid)?.name ?? guest.name;
    const conflict = contradictions.get(guest.vmid);
    const problem: SkipReason | undefined =
      findSelectionProblem(guest, config) ?? (conflict && { blocker: 'settings', ...describePatchConflict(conflict, guest, config) });
    const reason =
      getGuestSkipReason(name, guest, 'guests.patch', problem ?? explainStoppedContainer(guest, config)) ??
      getNodeHoldSkipReason(guest, cluster);
    if (reason === undefined) guests.push(guest);
    else skipped.push({ subject: formatGuestTitle(guest), ...reason });
  }
  for (const selector of selectors) {
    // The preflight checks warn about it.
    if (namesDeletedGuest(selector, cluster.namedGuests)) continue;
    const why = explainMissingGuest(selector, all);
    if (why !== undefined)
      skipped.push({ subject: describeSelectedGuests(selector, config), blocker: 'settings', why, remedy: 'correct guests.patch' });
  }
  const getStartOrder = ({ config }: GuestFacts) => (config.known ? config.value.startOrder : undefined) ?? Number.POSITIVE_INFINITY;
  return {
    machines: guests.sort((a, b) => getStartOrder(a) - getStartOrder(b) || a.vmid - b.vmid).map((guest) => guestToMachine(guest, config)),
    skippedMachines: skipped,
  };
}

/** A run replaces this reason with the container's start, or with what speaks against that. */
function explainStoppedContainer(guest: GuestFacts, config: SelectionConfig): SkipReason | undefined {
  if (mayGuestBeRunning(guest) || guest.ha !== undefined || !startsIfStopped(guest, config)) return undefined;
  if (resolveGuestPatchSettings(config, guest).upgrade === 'none') return undefined;
  return {
    why: 'it is stopped, and is started for its updates once a week',
    remedy: rich`to patch it now: ${cmd`proxroll run ${guest.vmid}`}`,
    isExpected: true,
    isStartedWhenDue: true,
  };
}

function describeSelectedGuests(selector: GuestSelector, config: SelectionConfig): string {
  switch (selector.kind) {
    case 'vmid':
      return `guest ${selector.vmid} (${findGuestConfigByVmid(config, selector.vmid)?.name ?? ''})`;
    case 'name':
      return `guest named ${selector.name}`;
    case 'tag':
      return `guests with tag ${selector.tag}`;
    case 'pool':
      return `guests in pool ${selector.pool}`;
    case 'type':
      return selector.type === 'lxc' ? 'all containers' : 'all VMs';
    case 'all':
      return 'all guests';
  }
}

/** A group without members is not a skipped guest. The preflight checks warn about it. */
function explainMissingGuest(selector: GuestSelector, guests: readonly GuestFacts[]): string | undefined {
  if (selector.kind === 'vmid')
    return guests.some(({ vmid }) => vmid === selector.vmid) ? undefined : 'no guest in this cluster has that VMID';
  const isMissing = selector.kind === 'name' && guests.every((guest) => matchGuestSelector(selector, guest) === 'no-match');
  return isMissing ? 'no guest in this cluster has that name' : undefined;
}

/** Returns why `guests.patch` names the guest but does not let it be patched. */
export function findSelectionProblem(guest: GuestFacts, config: SelectionConfig): SkipReason | undefined {
  if (findMachineConfigByVmid(config, guest.vmid) !== undefined) return undefined;
  const selection = decideGuestSelection(config, guest);
  if (selection.kind === 'unknown')
    return { blocker: 'settings', why: `cannot tell whether guests.patch.${selection.selector} applies to the guest`, remedy: fixAndCheck };
  if (selection.kind === 'forbidden') return explainForbiddenGuest(config, guest, selection.selector);
  const conflict = findPatchConflict(config, guest);
  if (conflict !== undefined) return { blocker: 'settings', ...describePatchConflict(conflict, guest, config) };
  const [use] = selection.kind === 'selected' ? listPlaceholderUses(resolveGuestPatchSettings(config, guest).update) : [];
  return (
    use && {
      blocker: 'settings',
      why: `its setting update still has the placeholder ${use.placeholder}`,
      remedy: rich`replace it with your own value; to find the line: ${cmd`proxroll config check`}`,
    }
  );
}

const fixAndCheck = rich`fix that, then: ${cmd`proxroll check`}`;

/**
 * Returns the reason why a configured guest must be skipped, or `undefined` if it may be patched.
 *
 * @param configKey The configuration key that lists the guest. It is quoted in messages.
 * @param objection Another reason, which counts once the guest is known to be the one that is meant.
 */
export function getGuestSkipReason(name: string, guest: GuestFacts, configKey: string, objection?: SkipReason): SkipReason | undefined {
  // Proxmox VE reports a guest's name together with its status. If the status is unknown, an empty name does not mean that the guest was
  // renamed.
  if (guest.name === '' && !guest.status.known) return getNotRunningSkipReason(guest);
  if (guest.name !== name) return explainRenamedGuest(configKey, name, guest);
  if (objection !== undefined) return objection;
  if (guest.template) return { why: 'the guest is a template', remedy: `remove it from ${configKey}`, isExpected: true };
  return getHaSkipReason(guest) ?? getNotRunningSkipReason(guest);
}

/** A restart or rollback of an HA guest needs the HA manager's cooperation. */
function getHaSkipReason(guest: GuestFacts): SkipReason | undefined {
  if (guest.ha?.crmState === unreadableHaState)
    return { blocker: 'unreadable', why: 'HA manages it, and the state of the HA manager cannot be read', remedy: fixAndCheck };
  if (guest.ha?.crmState !== 'error') return undefined;
  const remedy = rich`find the cause in the Proxmox VE task log, then: ${formatClearHaErrorHint(getHaServiceId(guest))}`;
  return { blocker: 'state', why: 'its HA state is error', remedy };
}

/** Returns a reason to skip a guest that is not known to be running, or `undefined` if the guest is running. */
export function getNotRunningSkipReason({ status, node, kind }: Pick<GuestFacts, 'status' | 'node' | 'kind'>): SkipReason | undefined {
  if (!status.known)
    return {
      blocker: 'unreadable',
      why: `its node ${node} may be down (${status.why.replace(/^its node /, 'it ')})`,
      remedy: `make sure that ${node} is online and runs pvestatd`,
    };
  if (status.value.kind === 'running') return undefined;
  return {
    blocker: 'state',
    why: `the guest is ${status.value.kind === 'odd' ? status.value.word : status.value.kind}, and only running guests are patched`,
    remedy:
      kind === 'lxc' && status.value.kind === 'stopped'
        ? 'start the guest, or give it start_if_stopped: true in guests.patch'
        : 'start the guest',
    ...(status.value.kind === 'odd' ? {} : { isExpected: true }),
  };
}

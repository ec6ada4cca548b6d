/**
 * Selects the guests to patch. The configuration selects all guests, those with certain tags, or individual ones by VMID and name. In the
 * last case, both the VMID and the name must match.
 */
import {
  findGuestConfigByVmid,
  findMachineConfigByVmid,
  findGuestPatchConfig,
  type GuestPatchConfig,
} from '../../config/machine-settings.ts';
import type { Config } from '../../config/schema.ts';
import { formatGuestTitle, type GuestFacts } from '../../model/guests/guest.ts';
import { formatReleaseHoldHint } from '../../model/cluster/hold.ts';
import type { SkippedMachine, SkipReason } from '../../model/plan/plan.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { MachinePatchSelection } from '../os-patching/create-stage.ts';
import { guestToMachine } from '../os-patching/machine.ts';

export function selectGuestsToPatch(
  config: Pick<Config, 'guests' | 'machines'>,
  cluster: Pick<ClusterState, 'guests' | 'nodes'>,
): MachinePatchSelection {
  const { guests: wanted } = config;
  const formatSubject = (vmid: string) => `guest ${vmid} (${findGuestConfigByVmid({ guests: wanted }, Number(vmid))?.name ?? ''})`;
  if (!cluster.guests.known) {
    const subjects = wanted.patch_all
      ? ['all guests']
      : [...Object.keys(wanted.patch).map(formatSubject), ...wanted.patch_tags.map((tag) => `guests with tag ${tag}`)];
    const why = `cannot list the guests of the cluster: ${cluster.guests.why}`;
    return { machines: [], skippedMachines: subjects.map((subject) => ({ subject, why, remedy: fixAndCheck })) };
  }
  const all = cluster.guests.value;
  const guests: { readonly guest: GuestFacts; readonly settings: GuestPatchConfig }[] = [];
  const skipped: SkippedMachine[] = [];
  for (const guest of all) {
    const settings = findGuestPatchConfig(config, guest);
    // A guest that is listed under `machines` in the configuration is left to the `machines` stage.
    if (settings === undefined || findMachineConfigByVmid(config, guest.vmid) !== undefined) continue;
    const reason =
      getGuestSkipReason(settings.name, guest, wanted.never_patch_tags, 'guests.patch') ?? getNodeHoldSkipReason(guest, cluster);
    if (reason === undefined) guests.push({ guest, settings });
    else skipped.push({ subject: formatGuestTitle(guest), ...reason });
  }
  for (const vmid of Object.keys(wanted.patch))
    if (!all.some((guest) => guest.vmid === Number(vmid)))
      skipped.push({ subject: formatSubject(vmid), why: 'no guest in this cluster has that VMID', remedy: 'correct guests.patch' });
  const getStartOrder = ({ config }: GuestFacts) => (config.known ? config.value.startOrder : undefined) ?? Number.POSITIVE_INFINITY;
  return {
    machines: guests
      .sort((a, b) => getStartOrder(a.guest) - getStartOrder(b.guest) || a.guest.vmid - b.guest.vmid)
      .map(({ guest, settings }) => ({ ...guestToMachine(guest, config), settings })),
    skippedMachines: skipped,
  };
}

const fixAndCheck = 'fix that, then: proxroll check';

/**
 * Returns the reason why a configured guest must be skipped, or `undefined` if it may be patched.
 *
 * @param configKey The configuration key that lists the guest. It is quoted in messages.
 */
export function getGuestSkipReason(
  name: string,
  guest: GuestFacts,
  neverPatchTags: readonly string[],
  configKey: string,
): SkipReason | undefined {
  const { vmid, tags } = guest;
  // Proxmox VE reports a guest's name together with its status. If the status is unknown, an empty name does not mean that the guest was
  // renamed.
  if (guest.name === '' && !guest.status.known) return getNotRunningSkipReason(guest);
  if (guest.name !== name)
    return {
      why: `${configKey} expects the name ${name}, so the VMID may now belong to a different guest`,
      remedy: `if this is the right guest, change the entry to ${vmid}: ${guest.name}`,
    };
  const tag = tags.find((candidate) => neverPatchTags.includes(candidate));
  if (tag !== undefined)
    return { why: `the guest has the tag ${tag}, which is listed in guests.never_patch_tags`, remedy: 'remove the tag from the guest' };
  if (guest.template) return { why: 'the guest is a template', remedy: `remove it from ${configKey}` };
  return getNotRunningSkipReason(guest);
}

/** Returns a reason to skip the guest if its node is on hold, because a hold also protects the node's guests from being restarted. */
export function getNodeHoldSkipReason({ node: name }: GuestFacts, { nodes }: Pick<ClusterState, 'nodes'>): SkipReason | undefined {
  const host = nodes.find((node) => node.name === name)?.host;
  const hold = host?.answered === true && host.facts.hold.known ? host.facts.hold.value : 'none';
  return hold === 'none'
    ? undefined
    : { why: `its node ${name} is on hold because ${hold.path} exists`, remedy: formatReleaseHoldHint(name, hold.path) };
}

/** Returns a reason to skip a guest that is not known to be running, or `undefined` if the guest is running. */
export function getNotRunningSkipReason({ status }: Pick<GuestFacts, 'status'>): SkipReason | undefined {
  if (!status.known) return { why: `cannot tell whether the guest is running: ${status.why}`, remedy: fixAndCheck };
  if (status.value.kind === 'running') return undefined;
  return {
    why: `the guest is ${status.value.kind === 'odd' ? status.value.word : status.value.kind}, and only running guests are patched`,
    remedy: 'start the guest',
  };
}

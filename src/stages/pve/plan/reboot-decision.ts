/** Whether a patched node reboots now, on what is known of it. Pure. */
import type { Config } from '../../../config/schema.ts';
import { formatGuestTitle } from '../../../model/guests/guest.ts';
import { isEmptyPackageSet, type PackageSet } from '../../../model/packages/package-set.ts';
import { getGuestPolicy } from '../../../model/guests/evacuation-method.ts';
import type { HostFacts } from '../../../model/cluster/node.ts';
import { getNodeOrThrow, type ClusterState } from '../../../model/cluster/cluster-state.ts';
import { listCurrentRebootReasons, predictRebootReasons, listRebootReasonsAfterUpgrade } from './reboot-reasons.ts';
import { getHostFacts, listActiveGuests } from '../discovery/node-selectors.ts';

/**
 * What must be known before it is decided how a patched node goes on: whether it reboots, what must leave it, what must come back.
 * @returns the first thing that is not known, and why
 */
export function findUnreadableRebootFact(name: string, snapshot: ClusterState): string | undefined {
  const { membership } = snapshot;
  if (membership.kind === 'cluster' && membership.unheard !== undefined) return membership.unheard;
  const { host } = getNodeOrThrow(snapshot, name);
  if (!host.answered) return host.why;
  const { bootId, kernel, rebootRequired } = host.facts;
  for (const reading of [bootId, kernel, rebootRequired, snapshot.guests, snapshot.ha, snapshot.ceph])
    if (!reading.known) return reading.why;
  return undefined;
}

/** After the upgrade, on fresh facts: does it reboot, and if not although it should, why not. */
export function decideReboot(
  name: string,
  snapshot: ClusterState,
  config: Config,
  installed: PackageSet,
): { readonly reasons: readonly string[]; readonly left?: string } {
  const reasons = applyRebootAlways(listRebootReasonsAfterUpgrade(getHostFacts(snapshot, name), installed), installed, config);
  const stuck = reasons.length === 0 ? undefined : findRebootBlocker(name, snapshot, config);
  return stuck === undefined
    ? { reasons }
    : { reasons: [], left: `a reboot is due (${reasons.join('; ')}) and was left, because ${stuck}` };
}

/** Why it will have to reboot once `set` is installed, whether or not its guests allow that. */
export function listPlannedRebootReasons(facts: HostFacts, set: PackageSet, config: Config): readonly string[] {
  return applyRebootAlways(isEmptyPackageSet(set) ? listCurrentRebootReasons(facts) : predictRebootReasons(facts, set), set, config);
}

/** Why a node that should reboot is not rebooted by us, as far as policy says. Everything else is a check's business. */
export function findRebootBlocker(name: string, snapshot: ClusterState, config: Config): string | undefined {
  if (config.reboot === 'never') return 'reboot is set to never';
  if (snapshot.membership.kind === 'cluster') return undefined;
  const staying = listActiveGuests(snapshot, name).filter((guest) => !['shutdown', 'leave'].includes(getGuestPolicy(guest, config)));
  if (staying.length === 0) return undefined;
  return `${staying.map(formatGuestTitle).join(', ')} would stop, there is no other node, and their policy does not allow it (guests.default: shutdown)`;
}

/** With `always` a node reboots without a reason too: after every upgrade, and in a round of reboots that installs nothing. */
function applyRebootAlways(reasons: readonly string[], set: PackageSet, config: Config): readonly string[] {
  if (reasons.length > 0 || config.reboot !== 'always') return reasons;
  if (config.upgrade === 'none') return ['it was asked for'];
  return isEmptyPackageSet(set) ? [] : ['reboot: always'];
}

/** Lets a guest that must stay in place hold back the reboot of its own node, instead of blocking the run. */
import { isRebootHeldBack, isRebootOnlyConfig, suggestNodeSetting } from '../../../../config/node-settings.ts';
import type { GuestFacts } from '../../../../model/guests/guest.ts';
import type { SuggestedFix } from '../../../../model/run/finding.ts';
import { formatList } from '../../../../model/text/format.ts';
import { willEvacuateGuest, type PreflightContext } from '../check-context.ts';
import { getPurpose } from '../../../../model/run/run-spec.ts';
import { isIntervention } from '../../../../model/run/purpose.ts';

/** Returns true if the administrator has chosen to reboot the node personally, so that guests which cannot leave it are no news. */
export function keepsGuestsInPlace(node: string, { config, willEvacuate }: PreflightContext): boolean {
  return isRebootHeldBack(config, node) && !willEvacuate(node);
}

/** The same for one guest, which may stay while the node's HA guests leave. */
export function keepsGuestInPlace(guest: GuestFacts, context: PreflightContext): boolean {
  return isRebootHeldBack(context.config, guest.node) && !willEvacuateGuest(guest, context);
}

/** Suggests `reboot: never` for the nodes of these guests, except where the setting would not let this run continue. */
export function suggestHoldingBackReboots(guests: readonly GuestFacts[], context: PreflightContext): readonly SuggestedFix[] {
  if (!mayHoldBackReboots(context)) return [];
  const nodes = [...new Set(guests.map(({ node }) => node))];
  const how = `keep ${guests.length === 1 ? 'it' : 'them'} running, and reboot ${formatList(nodes)} yourself when it suits you`;
  return [suggestNodeSetting(how, context.config, nodes, 'reboot', 'never')];
}

/** Returns false if the reboot is the purpose of the run, or is about to happen. */
export function mayHoldBackReboots({ config, scope }: PreflightContext): boolean {
  const isForThisNode = isIntervention(getPurpose(config)) || isRebootOnlyConfig(config);
  return !isForThisNode && !(scope.when === 'before-node' && scope.reboots === true);
}

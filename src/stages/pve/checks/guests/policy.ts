/**
 * Checks that no guest prevents its node from rebooting. A guest can do so because of its policy, or because there is no other node to
 * migrate it to.
 */
import { formatList } from '../../../../model/text/format.ts';
import type { Config } from '../../../../config/schema.ts';
import { formatSuggestedFixes, maxSuggestedFixes, type SuggestedFix } from '../../../../model/run/finding.ts';
import { formatGuestTitle, type GuestFacts } from '../../../../model/guests/guest.ts';
import { formatConfigKeyWithLocation } from '../../../../config/source.ts';
import {
  getEffectiveGuestPolicy,
  getGuestPolicy,
  getGuestPolicySelector,
  isHaManagedGuest,
  resolveGuestPolicy,
} from '../../../../model/guests/evacuation-method.ts';
import { guestToMachineIdentity, listStoragesProvidedByMachine, providesQuorumVote } from '../../../../gates/dependencies.ts';
import { isClusterRouter } from '../../../../gates/routers.ts';
import { listActiveGuests } from '../../discovery/node-selectors.ts';
import { listPlannedRebootReasons } from '../../plan/reboot-decision.ts';
import { suggestGuestPolicyFixes } from './policy-fixes.ts';
import {
  getSeverityOfGuestProblem,
  type PreflightCheck,
  type PreflightContext,
  type FindingWithoutCheckName,
  type PreflightCheckFindings,
} from '../check-context.ts';
import { isNodeNeverRebooted } from '../../../../config/node-settings.ts';
import { keepsGuestInPlace, suggestHoldingBackReboots } from './held-reboots.ts';

export const checkGuestPolicy: PreflightCheck = (context) => {
  const { config, cluster } = context;
  if (cluster.membership.kind === 'lone') return checkStandaloneNode(context);
  return context.checkedNodes.flatMap((node) =>
    listActiveGuests(cluster, node.name).flatMap((guest): PreflightCheckFindings => {
      const toFinding = (headline: string, evidence: string, fixes: readonly SuggestedFix[]): FindingWithoutCheckName => {
        const common = { severity: getSeverityOfGuestProblem(guest, context), subject: formatGuestTitle(guest) };
        return { ...common, headline: `${formatGuestTitle(guest)} ${headline}`, evidence, advice: formatSuggestedFixes(fixes), fixes };
      };
      const setting = resolveGuestPolicy(guest, config);
      const locate = (selector: string) => formatConfigKeyWithLocation(config, ['guests', 'policy', selector]);
      if (setting.kind === 'unknown')
        return toFinding(`runs on ${node.name}, and its policy is unknown`, `cannot tell whether ${locate(setting.selector)} applies`, [
          { how: `wait until ${node.name} reports the guest` },
          { how: `set guests.policy.${guest.vmid}` },
        ]);
      if (setting.kind === 'conflict')
        return toFinding(
          `runs on ${node.name}, and its tags select conflicting policies in guests.policy`,
          formatList(setting.entries.map(({ selector, value }) => `${locate(selector)} is ${value}`)),
          suggestWorkingPolicies(guest, context).slice(0, maxSuggestedFixes),
        );
      const policy = getGuestPolicy(guest, config);
      if (policy === 'block' && !keepsGuestInPlace(guest, context))
        return toFinding(
          `keeps ${node.name} from rebooting`,
          `its policy is block${formatPolicySource(guest, config)}`,
          suggestUnblocking(guest, context),
        );
      if (policy === 'leave' && isHaManagedGuest(guest, cluster))
        return toFinding(
          `on ${node.name} is an HA resource, so the HA manager would move it despite its policy`,
          'its policy is leave, which means that it should stay on its node',
          [{ how: 'remove it from HA' }, ...suggestWorkingPolicies(guest, context).slice(0, maxSuggestedFixes - 1)],
        );
      return [];
    }),
  );
};

/** Stopping a guest that provides a vote, a route or a storage to the cluster would only cause the next refusal. */
function suggestUnblocking(guest: GuestFacts, context: PreflightContext): readonly SuggestedFix[] {
  const { cluster } = context;
  const identity = guestToMachineIdentity(guest);
  const isNeeded =
    providesQuorumVote(identity, cluster) ||
    isClusterRouter(guest.vmid, cluster) ||
    listStoragesProvidedByMachine(identity, cluster).length > 0;
  const settings = [...suggestWorkingPolicies(guest, context).slice(0, 1), ...suggestHoldingBackReboots([guest], context)];
  return isNeeded && settings.length > 0 ? settings : [{ how: 'stop it' }, ...settings];
}

/** The policies are ordered from least to most disruptive. */
function suggestWorkingPolicies(guest: GuestFacts, context: PreflightContext): readonly SuggestedFix[] {
  return suggestGuestPolicyFixes(['migrate', 'migrate-with-disks', 'restart', 'shutdown'], [guest], context);
}

/** Names the line of the configuration file that sets the guest's policy, if there is one. */
function formatPolicySource(guest: GuestFacts, config: Config): string {
  const path = ['guests', 'policy', getGuestPolicySelector(guest, config)];
  const keyLabel = formatConfigKeyWithLocation(config, path);
  return keyLabel === path.join('.') ? '' : `, by ${keyLabel}`;
}

/**
 * Checks the guests of a standalone node, which has no other node to migrate them to. The guests are shut down if their policies allow it;
 * otherwise the administrator must reboot the node manually.
 */
function checkStandaloneNode({ config, cluster, hosts }: PreflightContext): readonly FindingWithoutCheckName[] {
  return hosts.flatMap(({ node, facts }): PreflightCheckFindings => {
    if (isNodeNeverRebooted(config, node)) return [];
    if (facts.pending.known && listPlannedRebootReasons(node, facts, facts.pending.value, config).length === 0) return [];
    const staying = listActiveGuests(cluster, node).filter(
      (guest) => !['shutdown', 'leave'].includes(getEffectiveGuestPolicy(guest, cluster, config)),
    );
    if (staying.length === 0) return [];
    const fixes = suggestGuestPolicyFixes(['shutdown'], staying, { cluster, config });
    const titles = staying.map(formatGuestTitle);
    return {
      severity: 'warning',
      subject: node,
      headline: `${node} would have to be rebooted manually`,
      evidence: `there is no other node that could host ${formatList(titles)}`,
      advice: formatSuggestedFixes(fixes),
      fixes,
      ...(titles.length === 1 ? {} : { guests: titles }),
      leavesReboot: true,
    };
  });
}

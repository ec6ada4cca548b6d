/** Checks that the HA manager cannot move a guest to a node with `receive_guests: false`. */
import { formatGuestTitle, type GuestFacts } from '../../../../model/guests/guest.ts';
import { formatSuggestedFixes } from '../../../../model/run/finding.ts';
import { formatList } from '../../../../model/text/format.ts';
import { formatTruncatedList } from '../../../../model/text/truncated-list.ts';
import { listForbiddenHaTargets } from '../../placement/forbidden-ha-targets.ts';
import { getSeverityOfDrainProblem, type PreflightCheckFindings, type PreflightContext } from '../check-context.ts';
import { suggestGuestPolicyFixes } from './policy-fixes.ts';
import { getNodeSettings, locateNodeSetting } from '../../../../config/node-settings.ts';

/** @param guests The guests that would migrate off the node. */
export function checkForbiddenHaTargets(guests: readonly GuestFacts[], node: string, context: PreflightContext): PreflightCheckFindings {
  const { cluster, config } = context;
  const affected = guests.filter((guest) => listForbiddenHaTargets(guest, cluster, config).length > 0);
  if (affected.length === 0) return [];
  const titles = affected.map(formatGuestTitle);
  const targets = [...new Set(affected.flatMap((guest) => listForbiddenHaTargets(guest, cluster, config)))];
  const preferred = cluster.nodes.map(({ name }) => name).filter((name) => name === node || getNodeSettings(config, name).receive_guests);
  const fixes = [
    { how: `add an HA node affinity rule (an HA group on Proxmox VE 8) that prefers ${formatList(preferred)}` },
    ...suggestGuestPolicyFixes(['shutdown'], affected, context),
    { how: `remove ${formatList(targets.map((target) => locateNodeSetting(config, target, 'receive_guests')))}` },
  ];
  return {
    severity: getSeverityOfDrainProblem(node, context),
    subject: node,
    headline: `the HA manager may send ${formatTruncatedList(titles)} from ${node} to ${targets.join(' or ')}, which receive_guests: false forbids`,
    evidence: 'the HA manager picks the target itself, and follows only its own rules',
    advice: formatSuggestedFixes(fixes),
    fixes,
    guests: titles,
  };
}

/** Checks that ProxPatch cannot reboot a node during the run, and translates its settings for administrators who switch from it. */
import { isSetInConfigFile } from '../../../../config/source.ts';
import type { ProxpatchConfig, ProxpatchFacts } from '../../../../model/cluster/proxpatch.ts';
import type { QueryResult } from '../../../../model/query-result.ts';
import { formatSuggestedFixes } from '../../../../model/run/finding.ts';
import { formatList } from '../../../../model/text/format.ts';
import { buildReadFailureFinding, type PreflightCheck, type PreflightCheckFindings, type PreflightContext } from '../check-context.ts';
import { getNodeSettings } from '../../../../config/node-settings.ts';
import { cmd, rich } from '../../../../model/text/rich-text.ts';

/** ProxPatch reboots all nodes of the cluster from the one that it runs on, so excluded nodes are checked too. */
export const checkProxpatch: PreflightCheck = (context) => [checkReachableNodes(context), checkUnreachableNodes(context)].flat();

function checkReachableNodes(context: PreflightContext): PreflightCheckFindings {
  return context.allHosts.flatMap(({ node, facts: { proxpatch } }) => {
    if (proxpatch === undefined) return [];
    if (!proxpatch.known) return buildReadFailureFinding(node, `cannot tell whether ProxPatch is running on ${node}`, proxpatch.why);
    const { service, config } = proxpatch.value;
    const showsSettings = config !== undefined && context.scope.when === 'start';
    return [checkService(node, service), showsSettings ? describeSettings(node, config, context) : []].flat();
  });
}

function checkService(node: string, service: ProxpatchFacts['service']): PreflightCheckFindings {
  if (service === 'off') return [];
  const command = rich`on ${node}: ${cmd`systemctl disable --now proxpatch.service`}`;
  return service === 'active'
    ? {
        severity: 'blocker',
        subject: node,
        headline: `ProxPatch is running on ${node} and could reboot a second node during the run`,
        evidence: 'proxpatch.service is active',
        advice: rich`make sure that it is not patching right now (${cmd`journalctl -u proxpatch`}), then ${command}`,
      }
    : {
        severity: 'blocker',
        subject: node,
        headline: `ProxPatch would start patching as soon as ${node} reboots`,
        evidence: 'proxpatch.service is stopped but enabled',
        advice: command,
      };
}

/**
 * An unreachable node that is not going to be patched normally causes only a warning. In a cluster that has ProxPatch, it blocks the run,
 * because ProxPatch could be running there.
 */
function checkUnreachableNodes({ cluster, allHosts, checkedNodes }: PreflightContext): PreflightCheckFindings {
  const withProxpatch = allHosts.filter(({ facts }) => facts.proxpatch?.known === true).map(({ node }) => node);
  if (withProxpatch.length === 0) return [];
  return cluster.nodes
    .filter((node) => node.online && !node.host.answered && !checkedNodes.includes(node))
    .map(({ name }) => ({
      severity: 'unknown',
      subject: name,
      headline: `cannot tell whether ProxPatch is running on ${name}`,
      evidence: `${name} cannot be reached over SSH, and ProxPatch or its configuration is present on ${formatList(withProxpatch)}`,
      advice: `restore SSH access to ${name}; or, if ProxPatch does not run there, remove its package and configuration from ${formatList(withProxpatch)}`,
    }));
}

function describeSettings(node: string, file: QueryResult<ProxpatchConfig>, context: PreflightContext): PreflightCheckFindings {
  if (!file.known)
    return {
      severity: 'info',
      subject: node,
      headline: `the ProxPatch configuration on ${node} could not be read, so its settings were not compared`,
      evidence: file.why,
      advice: 'compare the settings yourself, as described in docs/installation.md, then remove the file',
    };
  const { path } = file.value;
  const lines = listMissingSettings(file.value, context);
  if (lines.size === 0) return [];
  const sudoAdvice = ' (that user then needs the broader sudo rule that proxroll config sudoers prints; omit ssh_user to keep using root)';
  const fixes = [
    { how: `use the same settings${lines.has('ssh_user') ? sudoAdvice : ''}`, lines: [...lines].map(([key, value]) => `${key}: ${value}`) },
    { how: `if you no longer need them, remove ${path} on ${node}` },
  ];
  return {
    severity: 'info',
    subject: node,
    headline: `the ProxPatch configuration on ${node} has settings that proxroll does not use yet`,
    evidence: `${path} exists${[...lines.keys()].some((key) => key.endsWith('.receive_guests')) ? '; in ProxPatch, an excluded node also receives no guests' : ''}`,
    advice: formatSuggestedFixes(fixes),
    fixes,
  };
}

/** Returns the equivalent settings that are not in effect, by key. A value that the administrator has set explicitly is not questioned. */
function listMissingSettings(
  { user, deactivateProxlb, excludedNodes }: ProxpatchConfig,
  { cluster, config }: PreflightContext,
): ReadonlyMap<string, string> {
  const settings = new Map<string, string>();
  // ProxPatch ignores names that are not in the cluster, whereas proxroll would refuse them.
  const excluded = cluster.nodes.map(({ name }) => name).filter((name) => excludedNodes.includes(name));
  for (const node of excluded)
    for (const key of ['patch', 'receive_guests'] as const)
      if (getNodeSettings(config, node)[key] && !isSetInConfigFile(config, ['nodes', node, key]))
        settings.set(`nodes.${node}.${key}`, 'false');
  if (deactivateProxlb && !config.deactivate_proxlb && !isSetInConfigFile(config, ['deactivate_proxlb']))
    settings.set('deactivate_proxlb', 'true');
  if (user !== undefined && config.ssh_user === 'root' && !isSetInConfigFile(config, ['ssh_user'])) settings.set('ssh_user', user);
  return settings;
}

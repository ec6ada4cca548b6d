/** Checks that neither ProxLB nor the HA manager's own balancer moves guests during the run. */
import { isHaRebalanceEnabled, withHaRebalanceDisabled } from '../../clients/ha-scheduler.ts';
import { buildReadFailureFinding, type PreflightCheck, type PreflightContext, type FindingWithoutCheckName } from '../check-context.ts';
import { posixQuote } from '../../../../model/text/posix-quote.ts';
import { cmd, rich, type RichText } from '../../../../model/text/rich-text.ts';

export const checkGuestLoadBalancersInactive: PreflightCheck = (context) =>
  [checkProxlbService(context), checkHaRebalancing(context)].flat();

/** Since Proxmox VE 9.2, the HA manager can rebalance its guests at any time, even onto a node that has just rebooted. */
function checkHaRebalancing({ cluster: { crs, ha }, config, scope }: PreflightContext): readonly FindingWithoutCheckName[] {
  if (crs === undefined || !isHaRebalanceEnabled(crs) || (ha.known && ha.value.kind === 'unused')) return [];
  const evidence = `crs is ${crs} in datacenter.cfg`;
  const disableCommand = cmd`pvesh set /cluster/options --crs ${posixQuote(withHaRebalanceDisabled(crs))}`;
  const toFinding = (
    severity: FindingWithoutCheckName['severity'],
    headline: string,
    advice: RichText,
  ): readonly FindingWithoutCheckName[] => [{ severity, subject: 'cluster', headline, evidence, advice }];
  if (!config.deactivate_rebalance)
    return toFinding(
      'blocker',
      'automatic HA rebalancing is on and would move guests during the run',
      rich`set deactivate_rebalance: true to disable it during the run, or disable it yourself: ${disableCommand}; afterwards: ${cmd`pvesh set /cluster/options --crs ${posixQuote(crs)}`}`,
    );
  if (scope.when === 'before-node')
    return toFinding(
      'blocker',
      'automatic HA rebalancing was re-enabled after this run disabled it',
      rich`find out who enabled rebalancing, then disable it again: ${disableCommand}`,
    );
  return toFinding('info', 'automatic HA rebalancing will be disabled during the run', '');
}

const checkProxlbService: PreflightCheck = ({ allHosts, config, scope }) =>
  allHosts.flatMap(({ node, facts: { proxlb } }) => {
    if (!proxlb.known) return buildReadFailureFinding(node, `cannot tell whether ProxLB is running on ${node}`, proxlb.why);
    if (!proxlb.value) return [];
    const evidence = 'proxlb.service is active';
    if (!config.deactivate_proxlb)
      return {
        severity: 'blocker',
        subject: node,
        headline: `ProxLB is running on ${node} and would move guests during the run`,
        evidence,
        advice: 'set deactivate_proxlb: true to stop ProxLB during the run, or stop ProxLB manually',
      };
    if (scope.when === 'before-node')
      return {
        severity: 'blocker',
        subject: node,
        headline: `ProxLB is running on ${node} again, although this run stopped it`,
        evidence,
        advice: rich`find out who started ProxLB, then on ${node}: ${cmd`systemctl stop proxlb.service`}`,
      };
    return { severity: 'info', subject: node, headline: `ProxLB on ${node} will be stopped during the run`, evidence, advice: '' };
  });

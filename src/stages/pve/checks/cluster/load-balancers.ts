/** Checks that neither ProxLB nor the HA manager's own balancer moves guests during the run. */
import { isHaRebalanceEnabled, withHaRebalanceDisabled } from '../../clients/ha-scheduler.ts';
import { unknownFinding, type PreflightCheck, type CheckContext, type FindingDraft } from '../check-context.ts';

export const checkLoadBalancers: PreflightCheck = (context) => [checkProxlbService(context), checkHaRebalancing(context)].flat();

/** Since Proxmox VE 9.2, the HA manager can rebalance its guests at any time, even onto a node that has just rebooted. */
function checkHaRebalancing({ cluster: { crs, ha }, config, scope }: CheckContext): readonly FindingDraft[] {
  if (crs === undefined || !isHaRebalanceEnabled(crs) || (ha.known && ha.value.kind === 'unused')) return [];
  const seen = `crs is ${crs} in datacenter.cfg`;
  const disableCommand = `pvesh set /cluster/options --crs ${withHaRebalanceDisabled(crs)}`;
  const toFinding = (severity: FindingDraft['severity'], what: string, next: string): readonly FindingDraft[] => [
    { severity, subject: 'cluster', what, seen, next },
  ];
  if (!config.deactivate_rebalance)
    return toFinding(
      'blocker',
      'the HA manager rebalances by itself and would move guests at the same time',
      `let it be switched off for the time of the run with deactivate_rebalance: true, or do it yourself: ${disableCommand}; afterwards: pvesh set /cluster/options --crs ${crs}`,
    );
  if (scope.when === 'before-node')
    return toFinding(
      'blocker',
      'the HA manager rebalances by itself again, although this run had switched that off',
      `find out who did it, then: ${disableCommand}`,
    );
  return toFinding('info', 'rebalancing by the HA manager will be switched off for the time of the run', '');
}

const checkProxlbService: PreflightCheck = ({ allHosts, config, scope }) =>
  allHosts.flatMap(({ node, facts: { proxlb } }) => {
    if (!proxlb.known) return unknownFinding(node, `it is unknown whether ProxLB runs on ${node}`, proxlb.why);
    if (!proxlb.value) return [];
    const seen = 'proxlb.service is active';
    if (!config.deactivate_proxlb)
      return {
        severity: 'blocker',
        subject: node,
        what: `ProxLB runs on ${node} and would move guests at the same time`,
        seen,
        next: 'let it be stopped for the time of the run with deactivate_proxlb: true, or stop it yourself',
      };
    if (scope.when === 'before-node')
      return {
        severity: 'blocker',
        subject: node,
        what: `ProxLB runs on ${node} again, although this run stopped it`,
        seen,
        next: `find out who started it, then on ${node}: systemctl stop proxlb.service`,
      };
    return { severity: 'info', subject: node, what: `ProxLB on ${node} will be stopped for the time of the run`, seen, next: '' };
  });

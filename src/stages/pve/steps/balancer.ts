/** Balancers that would move guests at the same time: ProxLB's service on a node, and a setting of the HA manager. */
import { setHaSchedulerOptions, isHaRebalanceEnabled, withHaRebalanceDisabled } from '../clients/ha-scheduler.ts';
import { clusterConfigQuery } from '../../../clients/proxmox/cluster/cluster-config.ts';
import { isProxlbActiveQuery, startProxlb, stopProxlb } from '../clients/proxlb.ts';
import { runQuery } from '../../../clients/core/query.ts';
import { formatRevertCommand, type TemporaryChange } from '../../../model/run/temporary-change.ts';
import type { BalancerOffStep, BalancerOnStep } from '../../../model/plan/step.ts';
import { getHostShell, getLocalShell, type RunContext, type StepHandler } from '../../../engine/run-context.ts';

export const balancerOffHandler: StepHandler<BalancerOffStep> = {
  run: async ({ node, balancer }, _remembered, context) => {
    if (balancer === 'ha-manager') return stopRebalancing(node, context);
    await context.record({ type: 'loan.taken', loan: { kind: 'proxlb', node } });
    await stopProxlb(getHostShell(context, node));
  },
  probe: async ({ node, balancer }, _remembered, context) => {
    if (balancer === 'ha-manager') {
      const crs = await readCrsSetting(context);
      return isHaRebalanceEnabled(crs) ? { yes: false, seen: `crs is still ${crs ?? ''}` } : { yes: true };
    }
    return (await runQuery(getHostShell(context, node), isProxlbActiveQuery))
      ? { yes: false, seen: `ProxLB still runs on ${node}` }
      : { yes: true };
  },
  onTimeout: ({ node, balancer }, seen) => ({
    code: 'balancer.failed',
    reason:
      balancer === 'ha-manager'
        ? {
            what: 'the HA manager could not be kept from rebalancing by itself',
            seen,
            next: 'see whether /etc/pve can be written (pvecm status), then: proxroll resume',
          }
        : { what: `ProxLB on ${node} does not stop`, seen, next: `on ${node}: systemctl stop proxlb.service, then: proxroll resume` },
  }),
};

export const balancerOnHandler: StepHandler<BalancerOnStep> = {
  run: async ({ node, balancer }, _remembered, context) => {
    if (balancer !== 'ha-manager') return startProxlb(getHostShell(context, node));
    const loan = findRebalanceChange(context);
    // What somebody else has set meanwhile stays.
    if (loan !== undefined && (await readCrsSetting(context)) === loan.during)
      await setHaSchedulerOptions(getLocalShell(context), loan.crs);
  },
  probe: async ({ node, balancer }, _remembered, context) => {
    if (balancer === 'ha-manager') return verifyRebalancingRestored(context);
    if (!(await runQuery(getHostShell(context, node), isProxlbActiveQuery))) return { yes: false, seen: `ProxLB does not run on ${node}` };
    await context.record({ type: 'loan.returned', loan: { kind: 'proxlb', node } });
    return { yes: true };
  },
  onTimeout: ({ node, balancer }, seen) => ({
    code: 'balancer.failed',
    reason:
      balancer === 'ha-manager'
        ? {
            what: 'the setting that lets the HA manager rebalance could not be put back',
            seen,
            next: 'proxroll loans names the command that puts it back; then: proxroll resume',
          }
        : {
            what: `ProxLB on ${node} does not start again`,
            seen,
            next: `on ${node}: systemctl start proxlb.service, then: proxroll resume`,
          },
  }),
};

/** The old setting is journaled before it is changed, so that a new process can put it back. */
async function stopRebalancing(node: string, context: RunContext): Promise<void> {
  const crs = await readCrsSetting(context);
  if (crs === undefined || !isHaRebalanceEnabled(crs)) return;
  const loan = { kind: 'rebalance', node, crs, during: withHaRebalanceDisabled(crs) } as const;
  await context.record({ type: 'loan.taken', loan });
  await setHaSchedulerOptions(getLocalShell(context), loan.during);
}

async function verifyRebalancingRestored(
  context: RunContext,
): Promise<{ readonly yes: true } | { readonly yes: false; readonly seen: string }> {
  const loan = findRebalanceChange(context);
  if (loan === undefined) return { yes: true };
  const crs = await readCrsSetting(context);
  if (crs === loan.during) return { yes: false, seen: `crs is still ${crs}` };
  const changed = crs === loan.crs ? undefined : `somebody has changed crs to ${crs ?? 'nothing'} meanwhile, and it stays so`;
  if (changed !== undefined)
    await context.record({
      type: 'warned',
      subject: 'cluster',
      what: changed,
      next: `as it was before the run: ${formatRevertCommand(loan)}`,
    });
  await context.record({ type: 'loan.returned', loan, ...(changed === undefined ? {} : { detail: changed }) });
  return { yes: true };
}

function findRebalanceChange(context: RunContext): Extract<TemporaryChange, { kind: 'rebalance' }> | undefined {
  return context.state().loans.find((loan) => loan.kind === 'rebalance');
}

async function readCrsSetting(context: RunContext): Promise<string | undefined> {
  return (await runQuery(getLocalShell(context), clusterConfigQuery)).crs;
}

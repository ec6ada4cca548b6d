/** Suspends and restores the load balancers that would move guests during a run: ProxLB and the HA manager's automatic rebalancing. */
import { setHaSchedulerOptions, isHaRebalanceEnabled, withHaRebalanceDisabled } from '../../clients/ha-scheduler.ts';
import { clusterConfigQuery } from '../../../../clients/proxmox/cluster/cluster-config.ts';
import { isProxlbActiveQuery, startProxlb, stopProxlb } from '../../clients/proxlb.ts';
import { runQuery } from '../../../../clients/core/query.ts';
import { formatRevertCommand, type TemporaryChange } from '../../../../model/run/temporary-change.ts';
import type { DisableBalancerStep, EnableBalancerStep } from '../../../../model/plan/step.ts';
import { getHostShell, getLocalShell, type RunContext } from '../../../../engine/context/run-context.ts';
import type { StepHandler } from '../../../../engine/context/step-handler.ts';
import { cmd, rich } from '../../../../model/text/rich-text.ts';

export const suspendLoadBalancerHandler: StepHandler<DisableBalancerStep> = {
  run: async ({ machine: node, balancer }, _remembered, context) => {
    if (balancer === 'ha-manager') return stopRebalancing(node, context);
    await context.record({ type: 'change.made', change: { kind: 'proxlb', node } });
    await stopProxlb(getHostShell(context, node));
  },
  probe: async ({ machine: node, balancer }, _remembered, context) => {
    if (balancer === 'ha-manager') {
      const crs = await readCrsSetting(context);
      return isHaRebalanceEnabled(crs)
        ? { yes: false, evidence: `HA rebalancing is still on in datacenter.cfg (crs: ${crs ?? ''})` }
        : { yes: true };
    }
    return (await runQuery(getHostShell(context, node), isProxlbActiveQuery))
      ? { yes: false, evidence: `ProxLB is still running on ${node}` }
      : { yes: true };
  },
  onTimeout: ({ machine: node, balancer }, evidence) => ({
    code: 'balancer.failed',
    reason:
      balancer === 'ha-manager'
        ? {
            headline: "could not turn off the HA manager's automatic rebalancing",
            evidence,
            advice: rich`check that /etc/pve is writable (${cmd`pvecm status`}), then: ${cmd`proxroll resume`}`,
          }
        : {
            headline: `could not stop ProxLB on ${node}`,
            evidence,
            advice: rich`on ${node}: ${cmd`systemctl stop proxlb.service`}, then: ${cmd`proxroll resume`}`,
          },
  }),
};

export const resumeLoadBalancerHandler: StepHandler<EnableBalancerStep> = {
  run: async ({ machine: node, balancer }, _remembered, context) => {
    if (balancer !== 'ha-manager') return startProxlb(getHostShell(context, node));
    const change = findRebalanceChange(context);
    // If someone else has changed the setting in the meantime, their value is kept.
    if (change !== undefined && (await readCrsSetting(context)) === change.during)
      await setHaSchedulerOptions(getLocalShell(context), change.crs);
  },
  probe: async ({ machine: node, balancer }, _remembered, context) => {
    if (balancer === 'ha-manager') return verifyRebalancingRestored(context);
    if (!(await runQuery(getHostShell(context, node), isProxlbActiveQuery)))
      return { yes: false, evidence: `ProxLB is not running on ${node}` };
    await context.record({ type: 'change.reverted', change: { kind: 'proxlb', node } });
    return { yes: true };
  },
  onTimeout: ({ machine: node, balancer }, evidence) => ({
    code: 'balancer.failed',
    reason:
      balancer === 'ha-manager'
        ? {
            headline: "could not turn the HA manager's automatic rebalancing back on",
            evidence,
            advice: rich`restore the setting with the command that "proxroll changes" shows; then: ${cmd`proxroll resume`}`,
          }
        : {
            headline: `could not restart ProxLB on ${node}`,
            evidence,
            advice: rich`on ${node}: ${cmd`systemctl start proxlb.service`}, then: ${cmd`proxroll resume`}`,
          },
  }),
};

/** The old setting is journaled before it is changed, so that a new process can restore it. */
async function stopRebalancing(node: string, context: RunContext): Promise<void> {
  const crs = await readCrsSetting(context);
  if (crs === undefined || !isHaRebalanceEnabled(crs)) return;
  const change = { kind: 'rebalance', node, crs, during: withHaRebalanceDisabled(crs) } as const;
  await context.record({ type: 'change.made', change });
  await setHaSchedulerOptions(getLocalShell(context), change.during);
}

async function verifyRebalancingRestored(
  context: RunContext,
): Promise<{ readonly yes: true } | { readonly yes: false; readonly evidence: string }> {
  const change = findRebalanceChange(context);
  if (change === undefined) return { yes: true };
  const crs = await readCrsSetting(context);
  if (crs === change.during) return { yes: false, evidence: `HA rebalancing is still off in datacenter.cfg (crs: ${crs})` };
  const changed =
    crs === change.crs ? undefined : `someone changed the crs setting to ${crs ?? 'an empty value'} during the run, so it was not restored`;
  if (changed !== undefined)
    await context.record({
      type: 'warned',
      subject: 'cluster',
      headline: changed,
      advice: rich`to restore the value from before the run: ${formatRevertCommand(change)}`,
    });
  await context.record({ type: 'change.reverted', change, ...(changed === undefined ? {} : { detail: changed }) });
  return { yes: true };
}

function findRebalanceChange(context: RunContext): Extract<TemporaryChange, { kind: 'rebalance' }> | undefined {
  return context.state().temporaryChanges.find((change) => change.kind === 'rebalance');
}

async function readCrsSetting(context: RunContext): Promise<string | undefined> {
  return (await runQuery(getLocalShell(context), clusterConfigQuery)).crs;
}

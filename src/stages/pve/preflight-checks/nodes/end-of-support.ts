/** Warns about nodes whose Proxmox VE release gets no more updates. Such a node has nothing pending, so it would otherwise look healthy. */
import { oldRelease, releaseCheckCommand } from '../../../../model/cluster/supported-upgrade.ts';
import { findProxmoxSupportEnd, formatSupportEnd } from '../../../../model/inventory/end-of-support.ts';
import { hasSupportEnded } from '../../../../model/inventory/status.ts';
import { getMajorVersion } from '../../../../model/packages/version.ts';
import type { PreflightCheck } from '../check-context.ts';
import { rich } from '../../../../model/text/rich-text.ts';

export const checkEndOfSupport: PreflightCheck = ({ allHosts, cluster, scope }) =>
  allHosts.flatMap(({ node, facts: { pveVersion } }) => {
    if (scope.when !== 'start' || !pveVersion.known) return [];
    const end = findProxmoxSupportEnd('Proxmox VE', pveVersion.value, cluster.takenAtMs);
    if (!hasSupportEnded(end.supportEndsOn, cluster.takenAtMs)) return [];
    return {
      severity: 'warning',
      subject: node,
      headline: `${node} runs Proxmox VE ${getMajorVersion(pveVersion.value)}, which no longer gets security updates`,
      evidence: `support ended ${formatSupportEnd(end)}`,
      advice:
        getMajorVersion(pveVersion.value) === oldRelease.pveMajor
          ? rich`upgrade to the next major release; to check the cluster and get the commands: ${releaseCheckCommand}`
          : 'upgrade to the next major release by hand, as https://pve.proxmox.com/wiki/Category:Upgrade describes',
    };
  });

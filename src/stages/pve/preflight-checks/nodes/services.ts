/** Checks a node's services, failed units and outdated processes. */
import { lrmUnit } from '../../../../model/cluster/ha-lrm.ts';
import { isLrmBlocked } from '../../../../model/run/temporary-change.ts';
import { pluralize, formatList } from '../../../../model/text/format.ts';
import { buildReadFailureFinding, type PreflightCheck, type PreflightCheckFindings } from '../check-context.ts';
import { cmd, rich } from '../../../../model/text/rich-text.ts';

/** A node cannot be a cluster member without these services. */
const clusterServices = ['pve-cluster', 'corosync'];
/** HA guests cannot be moved off a node without these services. */
const haServices = ['pve-ha-lrm', 'pve-ha-crm'];

/** Checks that the node's essential services are running. */
export const checkEssentialNodeServices: PreflightCheck = ({ hosts, cluster, scope }) =>
  hosts.flatMap(({ node, facts: { services } }) => {
    if (!services.known) return buildReadFailureFinding(node, `the state of the services of ${node} is unknown`, services.why);
    const isStandalone = cluster.membership.kind === 'lone';
    const haUnused = cluster.ha.known && cluster.ha.value.kind === 'unused';
    return Object.entries(services.value).flatMap(([name, state]): PreflightCheckFindings => {
      const shortName = name.replace(/\.service$/, '');
      if (state === 'active' || (isStandalone && shortName === 'corosync')) return [];
      if (shortName === lrmUnit && state === 'inactive' && isLrmBlocked(node, scope.temporaryChanges ?? [])) return [];
      const headline = `${name} is not running on ${node}`;
      // Many administrators disable the HA services when they have no HA resources, so an inactive HA service is not a failure in that
      // case.
      if (haServices.includes(shortName) && haUnused && state === 'inactive')
        return {
          severity: 'info',
          subject: node,
          headline,
          evidence: `the service is ${state}, which is harmless because HA is not in use`,
          advice: '',
        };
      const isBlocking = !isStandalone && (clusterServices.includes(shortName) || (haServices.includes(shortName) && !haUnused));
      return {
        severity: isBlocking ? 'blocker' : 'warning',
        subject: node,
        headline,
        evidence: `it is ${state}`,
        advice: rich`on ${node}: ${cmd`systemctl status ${name}`}`,
      };
    });
  });

/** The node's baseline needs both lists, and must not take an unreadable one for empty. */
export const checkFailedUnits: PreflightCheck = ({ hosts }) =>
  hosts.flatMap(({ node, facts: { services, failedUnits, restartingUnits } }): PreflightCheckFindings => {
    for (const list of services.known ? [failedUnits, restartingUnits] : [])
      if (list?.known === false) return buildReadFailureFinding(node, `the state of the units of ${node} is unknown`, list.why);
    return failedUnits.known && failedUnits.value.length > 0
      ? [
          {
            severity: 'info',
            subject: node,
            headline: `${pluralize(failedUnits.value.length, 'unit')} on ${node} ${failedUnits.value.length === 1 ? 'has' : 'have'} already failed`,
            evidence: formatList(failedUnits.value),
            advice: '',
          },
        ]
      : [];
  });

/**
 * Reports processes whose executables were replaced by an upgrade. The finding is only informational, because the processes keep working.
 */
export const checkOutdatedProcesses: PreflightCheck = ({ hosts, cluster }) =>
  hosts.flatMap(({ node, facts: { staleProcesses, vmProcesses } }) => {
    if (staleProcesses === undefined || !staleProcesses.known) return [];
    const pids = new Set(staleProcesses.value.map(({ pid }) => pid));
    const vms =
      vmProcesses?.known === true ? Object.entries(vmProcesses.value).flatMap(([vmid, pid]) => (pids.has(pid) ? [vmid] : [])) : [];
    const daemons = staleProcesses.value.filter(({ program }) => !/\/(qemu-system-[^/]*|kvm)$/.test(program));
    return [
      describeOutdatedVms(node, vms, cluster.membership.kind === 'lone'),
      describeOutdatedDaemons(
        node,
        daemons.map(({ program }) => program.replace(/^.*\//, '')),
      ),
    ].flat();
  });

function describeOutdatedVms(node: string, vms: readonly string[], isStandalone: boolean): PreflightCheckFindings {
  if (vms.length === 0) return [];
  return {
    severity: 'info',
    subject: node,
    headline: `${pluralize(vms.length, 'VM')} on ${node} ${vms.length === 1 ? 'runs' : 'run'} an older QEMU version than the one installed`,
    evidence: `${vms.length === 1 ? 'vm' : 'vms'} ${formatList(vms)}; ${isStandalone ? 'stop and start a VM to use the new version' : 'migrate a VM to use the new version'}`,
    advice: '',
  };
}

function describeOutdatedDaemons(node: string, names: readonly string[]): PreflightCheckFindings {
  if (names.length === 0) return [];
  const counts = [...new Set(names)].sort().map((name) => {
    const count = names.filter((each) => each === name).length;
    return count === 1 ? name : `${name} (${count})`;
  });
  return {
    severity: 'info',
    subject: node,
    headline: `${pluralize(names.length, 'process', 'processes')} on ${node} ${names.length === 1 ? 'runs' : 'run'} from binaries that an upgrade has replaced`,
    evidence: `${formatList(counts)}; restart them or reboot the node to use the new versions`,
    advice: '',
  };
}

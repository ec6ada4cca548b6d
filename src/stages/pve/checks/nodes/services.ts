/** Services and other programs of the node. */
import { pluralize, formatList } from '../../../../model/text/format.ts';
import { unknownFinding, type PreflightCheck, type CheckResult } from '../check-context.ts';

/** Without these the node is no member. */
const clusterServices = ['pve-cluster', 'corosync'];
/** Without these nothing that the HA manager has in hand can be moved off it. */
const haServices = ['pve-ha-lrm', 'pve-ha-crm'];

/** Services of the node: those it cannot do without are up; what has failed already is known before we touch it. */
export const checkServices: PreflightCheck = ({ hosts, snapshot }) =>
  hosts.flatMap(({ node, facts: { services } }) => {
    if (!services.known) return unknownFinding(node, `the state of the services of ${node} is unknown`, services.why);
    const lone = snapshot.membership.kind === 'lone';
    const haUnused = snapshot.ha.known && snapshot.ha.value.kind === 'unused';
    return Object.entries(services.value).flatMap(([name, state]): CheckResult => {
      const short = name.replace(/\.service$/, '');
      if (state === 'active' || (lone && short === 'corosync')) return [];
      const what = `${name} does not run on ${node}`;
      // Many switch them off where they have no HA resources; that is no failure.
      if (haServices.includes(short) && haUnused && state === 'inactive')
        return { severity: 'info', subject: node, what, seen: `it is ${state}, and HA is not in use`, next: '' };
      const firm = !lone && (clusterServices.includes(short) || (haServices.includes(short) && !haUnused));
      return {
        severity: firm ? 'blocker' : 'warning',
        subject: node,
        what,
        seen: `it is ${state}`,
        next: `on ${node}: systemctl status ${name}`,
      };
    });
  });

export const checkFailedUnits: PreflightCheck = ({ hosts }) =>
  hosts.flatMap(({ node, facts: { failedUnits } }) =>
    failedUnits.known && failedUnits.value.length > 0
      ? [
          {
            severity: 'info',
            subject: node,
            what: `${pluralize(failedUnits.value.length, 'unit')} on ${node} ${failedUnits.value.length === 1 ? 'has' : 'have'} failed already`,
            seen: formatList(failedUnits.value),
            next: '',
          },
        ]
      : [],
  );

/** What still runs from files that an upgrade has replaced: a remark, as nothing is broken by it. */
export const checkReplacedPrograms: PreflightCheck = ({ hosts, snapshot }) =>
  hosts.flatMap(({ node, facts: { staleProcesses, vmProcesses } }) => {
    if (staleProcesses === undefined || !staleProcesses.known) return [];
    const pids = new Set(staleProcesses.value.map(({ pid }) => pid));
    const vms =
      vmProcesses?.known === true ? Object.entries(vmProcesses.value).flatMap(([vmid, pid]) => (pids.has(pid) ? [vmid] : [])) : [];
    const daemons = staleProcesses.value.filter(({ program }) => !/\/(qemu-system-[^/]*|kvm)$/.test(program));
    return [
      describeOutdatedVms(node, vms, snapshot.membership.kind === 'lone'),
      describeOutdatedDaemons(
        node,
        daemons.map(({ program }) => program.replace(/^.*\//, '')),
      ),
    ].flat();
  });

function describeOutdatedVms(node: string, vms: readonly string[], lone: boolean): CheckResult {
  if (vms.length === 0) return [];
  return {
    severity: 'info',
    subject: node,
    what: `${pluralize(vms.length, 'VM')} on ${node} ${vms.length === 1 ? 'runs' : 'run'} an older QEMU than is installed`,
    seen: `${vms.length === 1 ? 'vm' : 'vms'} ${formatList(vms)}; ${lone ? 'it gets the new one when it is stopped and started' : 'a migration to another node is enough'}`,
    next: '',
  };
}

function describeOutdatedDaemons(node: string, names: readonly string[]): CheckResult {
  if (names.length === 0) return [];
  const counts = [...new Set(names)].sort().map((name) => {
    const times = names.filter((each) => each === name).length;
    return times === 1 ? name : `${name} (${times})`;
  });
  return {
    severity: 'info',
    subject: node,
    what: `${pluralize(names.length, 'process', 'processes')} on ${node} ${names.length === 1 ? 'runs' : 'run'} from programs that were replaced`,
    seen: `${formatList(counts)}; a restart of each, or a reboot, brings the new ones`,
    next: '',
  };
}

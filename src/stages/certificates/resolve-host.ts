/** Resolves a host that the `certificates` section refers to: a VMID, a name under `machines`, or a node. */
import { buildNodeConnectionTarget, type HostShell } from '../../clients/core/command.ts';
import { guestLocationsQuery } from '../../clients/proxmox/cluster/pmxcfs.ts';
import { runQuery } from '../../clients/core/query.ts';
import type { MachineReference } from '../../config/sections/certificates.ts';
import { listConfiguredMachines, getMachineSshTarget } from '../../config/machine-settings.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { Host } from '../../ports/shell.ts';
import { CertificateTargetError } from './targets/target.ts';
import type { Runtime } from '../../engine/context/runtime.ts';

export type CertificateHostLookupContext = Pick<Runtime, 'ports' | 'config'> & {
  readonly cluster: Pick<ClusterState, 'nodes' | 'ownNode'>;
};

export function getLocalNodeShell({ ports: { shell }, cluster }: Pick<CertificateHostLookupContext, 'ports' | 'cluster'>): HostShell {
  return { shell, host: { name: cluster.ownNode, own: true } };
}

/**
 * Resolves a machine reference to a host. A guest's node is looked up on every call, because the guest may have migrated.
 *
 * @throws CertificateTargetError if there is no such host.
 * @throws CommandFailedError, UnparsableOutputError, ShellError
 */
export async function resolveCertificateHost(reference: MachineReference, lookup: CertificateHostLookupContext): Promise<Host> {
  const { config, cluster } = lookup;
  const getNodeHost = (name: string) =>
    buildNodeConnectionTarget(cluster.nodes.find((node) => node.name === name) ?? { name }, cluster.ownNode);
  if (typeof reference === 'string' && cluster.nodes.some(({ name }) => name === reference)) return getNodeHost(reference);
  const [, machine] = typeof reference === 'string' ? (listConfiguredMachines(config).find(([name]) => name === reference) ?? []) : [];
  const vmid = typeof reference === 'number' ? reference : machine?.vmid;
  if (vmid === undefined) {
    if (machine === undefined)
      throw new CertificateTargetError(
        `there is no node or machine named ${reference}`,
        'add the host to the machines section of the configuration, or correct the name',
      );
    return { name: `${reference}`, own: false, ...getMachineSshTarget(config, { machine: `${reference}` }) };
  }
  const guest = (await runQuery(getLocalNodeShell(lookup), guestLocationsQuery)).find((location) => location.vmid === vmid);
  if (guest === undefined) throw new CertificateTargetError(`no guest in this cluster has VMID ${vmid}`, 'correct the VMID');
  const { kind, node } = guest;
  const name = `${kind === 'qemu' ? 'vm' : 'ct'} ${vmid}`;
  return {
    name,
    own: false,
    through: { node: getNodeHost(node), kind, vmid },
    ...getMachineSshTarget(config, { machine: name, guest: { kind, vmid } }),
  };
}

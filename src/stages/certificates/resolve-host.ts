/** Resolves a host that the `certificates` section refers to: a VMID, a name under `machines`, or a node. */
import { buildNodeHost, type HostShell } from '../../clients/core/command.ts';
import { guestLocationsQuery } from '../../clients/proxmox/cluster/pmxcfs.ts';
import { runQuery } from '../../clients/core/query.ts';
import type { MachineReference } from '../../config/sections/certificates.ts';
import { listConfiguredMachines, getMachineSshTarget } from '../../config/machine-settings.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { Host } from '../../ports/shell.ts';
import { CertificateTargetError } from './targets/target.ts';
import type { Runtime } from '../../engine/runtime.ts';

export type HostLookupContext = Pick<Runtime, 'ports' | 'config'> & { readonly seen: Pick<ClusterState, 'nodes' | 'ownNode'> };

export function getOwnNodeShell({ ports: { shell }, seen }: Pick<HostLookupContext, 'ports' | 'seen'>): HostShell {
  return { shell, host: { name: seen.ownNode, own: true } };
}

/**
 * Looks a guest up again on every call, because it may have migrated.
 *
 * @throws CertificateTargetError if there is no such host.
 * @throws CommandFailedError, UnparsableOutputError, ShellError
 */
export async function resolveCertificateHost(place: MachineReference, around: HostLookupContext): Promise<Host> {
  const { config, seen } = around;
  const nodeAt = (name: string) => buildNodeHost(seen.nodes.find((node) => node.name === name) ?? { name }, seen.ownNode);
  if (typeof place === 'string' && seen.nodes.some(({ name }) => name === place)) return nodeAt(place);
  const [, machine] = typeof place === 'string' ? (listConfiguredMachines(config).find(([name]) => name === place) ?? []) : [];
  const vmid = typeof place === 'number' ? place : machine?.vmid;
  if (vmid === undefined) {
    if (machine === undefined)
      throw new CertificateTargetError(`there is no node or machine with the name ${place}`, 'name it under machines, or correct the name');
    return { name: `${place}`, own: false, ...getMachineSshTarget(config, { node: `${place}` }) };
  }
  const guest = (await runQuery(getOwnNodeShell(around), guestLocationsQuery)).find((one) => one.vmid === vmid);
  if (guest === undefined) throw new CertificateTargetError(`no guest of this cluster has the vmid ${vmid}`, 'correct the vmid');
  const { kind, node } = guest;
  const name = `${kind === 'qemu' ? 'vm' : 'ct'} ${vmid}`;
  return {
    name,
    own: false,
    through: { node: nodeAt(node), kind, vmid },
    ...getMachineSshTarget(config, { node: name, guest: { kind, vmid } }),
  };
}

import type { HostShell } from '../../clients/core/command.ts';
import { tryQuery } from '../../clients/core/query.ts';
import { readClusterMembers } from '../../clients/proxmox/cluster/pmxcfs.ts';
import { buildProxmoxWebUrl } from '../../model/network/address.ts';
import { resolveHostnameQuery } from '../../stages/pve/clients/boot/next-boot.ts';

/** Returns the URL of the Proxmox VE web interface without reading the whole cluster. */
export async function readProxmoxUrl(localShell: HostShell, configuredUrl: string): Promise<string> {
  if (configuredUrl !== 'auto') return configuredUrl;
  const members = await readClusterMembers(localShell);
  const { ownNode } = members;
  const address = members.kind === 'lone' ? undefined : members.nodes.find(({ name }) => name === ownNode)?.address;
  return buildProxmoxWebUrl(ownNode, address, await tryQuery(localShell, resolveHostnameQuery(ownNode)));
}

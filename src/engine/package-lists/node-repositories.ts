/**
 * Decides whether a node can be patched while some of its repositories are broken. That is safe only if they are a vendor's, and supply
 * nothing that must keep up with the kernel or with Proxmox VE. apt keeps their last lists, which show what they supply.
 */
import { formatRepository, packageRepositoriesQuery, type BrokenRepositories } from '../../clients/apt/broken-repositories.ts';
import { packagesOwningFilesQuery } from '../../clients/apt/dpkg.ts';
import type { HostShell } from '../../clients/core/command.ts';
import { tryQuery } from '../../clients/core/query.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { RepositoryFacts } from '../../model/cluster/node.ts';
import { isProxmoxVeRepository, isThirdPartyRepository } from '../../model/packages/repository-origin.ts';
import { valueOrDefault } from '../../model/query-result.ts';

/** Every package with a file in a folder owns that folder too. */
const moduleAndPluginPaths = ['/lib/modules', '/usr/lib/modules', '/usr/src/*/dkms.conf', '/usr/share/perl5/PVE/Storage/Custom'];
/** These reveal a mirror that signs with its own origin. */
const systemPackages = ['libc6', 'pve-manager', 'ceph-common'];

function isVendorRepository(row: RepositoryFacts): boolean {
  return isThirdPartyRepository(row) && !isProxmoxVeRepository(row) && !/\bceph\b/.test(row.uri) && !row.suite.endsWith('-security');
}

/** Returns false if a fact cannot be read. */
export async function canNodeDoWithout(
  { names, areOthersRefreshed }: BrokenRepositories,
  node: HostShell,
  cluster: ClusterState,
): Promise<boolean> {
  const host = cluster.nodes.find(({ name }) => name === node.host.name)?.host;
  const configured = host?.answered === true ? valueOrDefault(host.facts.repositories, []) : [];
  const broken = names.map((name) => configured.filter(({ uri, suite }) => formatRepository(uri, suite) === name));
  if (!areOthersRefreshed || !broken.every((rows) => rows.length > 0 && rows.every(isVendorRepository))) return false;
  const owners = await tryQuery(node, packagesOwningFilesQuery(moduleAndPluginPaths));
  if (!owners.known) return false;
  const offers = await tryQuery(node, packageRepositoriesQuery([...systemPackages, ...owners.value]));
  if (!offers.known || offers.value.some(({ repository }) => names.includes(repository))) return false;
  // A repository without lists may be the source of any package that no other offers.
  const hasKnownSource = (owner: string): boolean => /^(proxmox|pve)-/.test(owner) || offers.value.some(({ name }) => name === owner);
  return broken.every((rows) => rows.some(({ trusted }) => trusted !== undefined)) || owners.value.every(hasKnownSource);
}

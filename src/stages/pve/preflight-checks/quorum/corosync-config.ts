/** Checks that all nodes have the same corosync configuration. */
import { buildReadFailureFinding, type PreflightCheck, type PreflightCheckFindings } from '../check-context.ts';
import type { CorosyncConfigFacts } from '../../../../model/cluster/node.ts';
import { cmd, rich } from '../../../../model/text/rich-text.ts';

const clusterConfigPath = '/etc/pve/corosync.conf';
const localConfigPath = '/etc/corosync/corosync.conf';

/**
 * Checks that each node's local corosync.conf matches the cluster's. A node with a stale copy can keep running for months, but the other
 * nodes reject it after its next boot.
 */
export const checkCorosyncConfig: PreflightCheck = ({ cluster, allHosts }) => {
  if (cluster.membership.kind === 'lone') return [];
  const localNodeConfig = allHosts.find(({ node }) => node === cluster.ownNode)?.facts.corosyncConfig;
  const version = localNodeConfig?.known === true ? localNodeConfig.value.cluster?.version : undefined;
  return allHosts.flatMap(({ node, facts: { corosyncConfig: config } }) => {
    if (config === undefined) return [];
    if (!config.known) return buildReadFailureFinding(node, `cannot read the corosync configuration of ${node}`, config.why);
    return compareCorosyncConfigs(node, config.value, cluster.ownNode, version);
  });
};

function compareCorosyncConfigs(
  node: string,
  config: CorosyncConfigFacts,
  ownNode: string,
  version: number | undefined,
): PreflightCheckFindings {
  const { cluster: clusterFile, local: localFile } = config;
  const diffCommand = rich`on ${node}: ${cmd`diff ${clusterConfigPath} ${localConfigPath}`}`;
  if (clusterFile !== undefined && version !== undefined && clusterFile.version !== version)
    return {
      severity: 'blocker',
      subject: node,
      headline: `/etc/pve on ${node} differs from the copy on ${ownNode}`,
      evidence: `${clusterConfigPath} has config_version ${clusterFile.version} on ${node}, and ${version} on ${ownNode}`,
      advice: rich`on ${node}: ${cmd`systemctl status pve-cluster corosync`}; ${cmd`journalctl -u pve-cluster`}`,
    };
  const expectedVersion = clusterFile?.version ?? version;
  if (expectedVersion === undefined || localFile?.version === expectedVersion) return [];
  return {
    severity: 'blocker',
    subject: node,
    headline: `${node} would not rejoin the cluster after its next boot`,
    evidence: `${localConfigPath} there ${localFile === undefined ? 'is missing' : `has config_version ${localFile.version}`}, and ${clusterConfigPath} has ${expectedVersion}`,
    advice: rich`${diffCommand}; if ${clusterConfigPath} is correct: ${cmd`cp ${clusterConfigPath} ${localConfigPath}`}, then ${cmd`corosync-cfgtool -R`}`,
  };
}

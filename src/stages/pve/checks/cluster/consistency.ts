/** Checks that all nodes agree on the Proxmox VE release, the time and the corosync configuration. */
import { extractPveVersion } from '../../../../model/guests/migration-obstacles.ts';
import { findUnknownPointRelease, hasMixedPveReleases, newestKnownPointRelease } from '../../../../model/cluster/pve-release.ts';
import { getMajorVersion } from '../../../../model/packages/version.ts';
import {
  buildReadFailureFinding,
  type PreflightCheck,
  type FindingWithoutCheckName,
  type PreflightContext,
  type PreflightCheckFindings,
} from '../check-context.ts';
import { formatList, formatDuration } from '../../../../model/text/format.ts';
import type { CorosyncConfigFacts } from '../../../../model/cluster/node.ts';
import { cmd, rich } from '../../../../model/text/rich-text.ts';

const minSupportedMajor = 8;

/**
 * Requires Proxmox VE 8 or newer. A patch run also needs the same major release on all nodes. A drain does not, because it is how the nodes
 * are upgraded one at a time.
 */
export const checkPveVersions: PreflightCheck = (context) => [checkSupportedVersions(context), describeUnknownReleases(context)].flat();

/** A point release is an ordinary update and usually changes nothing that matters here, so it must not stop security updates. */
function describeUnknownReleases({ allHosts, scope }: PreflightContext): PreflightCheckFindings {
  if (scope.when !== 'start') return [];
  const newer = allHosts.flatMap(({ node, facts: { pveVersion, pending } }) => {
    const update = pending.known ? pending.value.changes.find(({ name }) => name === 'pve-manager')?.to : undefined;
    const version = update ?? (pveVersion.known ? extractPveVersion(pveVersion.value) : '');
    const release = findUnknownPointRelease(version);
    return release === undefined ? [] : [{ release, evidence: `${node} ${update === undefined ? 'runs' : 'will get'} ${version}` }];
  });
  if (newer.length === 0) return [];
  const releases = formatList([...new Set(newer.map(({ release }) => release))]);
  return {
    severity: 'warning',
    subject: 'cluster',
    headline: `this version of proxroll knows Proxmox VE up to ${newestKnownPointRelease}, not ${releases}`,
    evidence: newer.map(({ evidence }) => evidence).join(', '),
    advice: 'look for an update of proxroll; until then, read the plan before you let it run',
  };
}

const checkSupportedVersions: PreflightCheck = ({ hosts, allHosts, scope, cluster, manualNode }) => {
  const unreadable = hosts.flatMap(({ node, facts }) =>
    facts.pveVersion.known ? [] : [buildReadFailureFinding(node, `the version of Proxmox VE on ${node} is unknown`, facts.pveVersion.why)],
  );
  const versions = allHosts.flatMap(({ node, facts }) =>
    facts.pveVersion.known ? [{ node, version: extractPveVersion(facts.pveVersion.value) }] : [],
  );
  const unparsable = versions
    .filter(({ version }) => getMajorVersion(version) === undefined)
    .map(({ node, version }) =>
      buildReadFailureFinding(node, `the version of Proxmox VE on ${node} is unknown`, `unrecognised version: ${version}`),
    );
  const unsupported = versions
    .filter(({ version }) => (getMajorVersion(version) ?? minSupportedMajor) < minSupportedMajor)
    .map(describeUnsupportedVersion);
  const versionList = versions.map(({ node, version }) => `${node} ${version}`).join(', ');
  if (hasMixedPveReleases(cluster))
    return [...unreadable, ...unparsable, ...unsupported, describeMixedReleases(versionList, manualNode !== undefined)];
  // Different versions are reported only at the start of a run. During a run they are expected, because nodes are patched one at a time.
  if (scope.when === 'start' && new Set(versions.map(({ version }) => version)).size > 1)
    return [
      ...unreadable,
      ...unparsable,
      ...unsupported,
      {
        severity: 'info',
        subject: 'cluster',
        headline: 'the nodes run different versions of Proxmox VE',
        evidence: versionList,
        advice: '',
      },
    ];
  return [...unreadable, ...unparsable, ...unsupported];
};

function describeMixedReleases(versionList: string, isDrain: boolean): FindingWithoutCheckName {
  const common = { subject: 'cluster', headline: 'the nodes run different releases of Proxmox VE' };
  return isDrain
    ? { severity: 'info', ...common, evidence: `${versionList}; guests migrate only to the same or a newer release`, advice: '' }
    : {
        severity: 'blocker',
        ...common,
        evidence: versionList,
        advice: rich`finish the upgrade first; for the remaining steps: ${cmd`proxroll check --release 9`}`,
      };
}

function describeUnsupportedVersion({ node, version }: { readonly node: string; readonly version: string }): FindingWithoutCheckName {
  return {
    severity: 'blocker',
    subject: node,
    headline: `${node} runs Proxmox VE ${version}, which is too old`,
    evidence: `${minSupportedMajor} is the oldest supported major release`,
    advice: `upgrade ${node} to Proxmox VE ${minSupportedMajor} or newer`,
  };
}

/** Checks that the nodes' clocks agree, because the HA manager and Ceph depend on them. */
export const checkNodeClocksInSync: PreflightCheck = (context) => {
  const { hosts, allHosts } = context;
  const unreadable = hosts.flatMap(({ node, facts }) =>
    facts.clockOffsetMs.known ? [] : [buildReadFailureFinding(node, `cannot read the clock of ${node}`, facts.clockOffsetMs.why)],
  );
  const unsynchronised = allHosts.filter(({ facts }) => !facts.clockSynchronised.known || !facts.clockSynchronised.value);
  return [
    unreadable,
    checkClockOffset(context),
    unsynchronised.length === 0
      ? []
      : {
          severity: 'warning' as const,
          subject: 'cluster',
          headline: `the time on ${formatList(unsynchronised.map(({ node }) => node))} may not be synchronised`,
          evidence: 'timedatectl does not report NTPSynchronized=yes',
          advice: rich`on each of these nodes: ${cmd`systemctl status chrony`}; ${cmd`chronyc tracking`}`,
        },
  ].flat();
};

function checkClockOffset({ allHosts, config, cluster }: PreflightContext): PreflightCheckFindings {
  if (cluster.membership.kind === 'lone') return [];
  const offsets = allHosts
    .flatMap(({ node, facts }) => (facts.clockOffsetMs.known ? [{ node, ms: facts.clockOffsetMs.value }] : []))
    .sort((a, b) => a.ms - b.ms);
  const [slowest, fastest] = [offsets[0], offsets.at(-1)];
  if (slowest === undefined || fastest === undefined || fastest.ms - slowest.ms <= config.limits.clock_offset_ms) return [];
  return {
    severity: 'blocker',
    subject: 'cluster',
    headline: `the clocks of ${slowest.node} and ${fastest.node} are about ${formatDuration(roundToSeconds(fastest.ms - slowest.ms))} apart`,
    evidence: `${offsets.map(({ node, ms }) => `${node} ${ms >= 0 ? '+' : ''}${ms} ms`).join(', ')}; the limit is ${config.limits.clock_offset_ms} ms`,
    advice: rich`on ${slowest.node} and ${fastest.node}: check the time with ${cmd`chronyc tracking`}, and correct it with ${cmd`chronyc makestep`}`,
  };
}

/**
 * Rounds offsets of a second or more to whole seconds, because a remote clock cannot be read more precisely. The details of the finding
 * still show the measured values.
 */
function roundToSeconds(ms: number): number {
  return ms < 1000 ? ms : Math.round(ms / 1000) * 1000;
}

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

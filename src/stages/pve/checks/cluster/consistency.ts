/** What all nodes must have in common: the release of Proxmox VE, the time, and the configuration of the cluster. */
import { extractPveVersion } from '../../../../model/guests/migration-obstacles.ts';
import { getMajorVersion } from '../../../../model/packages/version.ts';
import { unknownFinding, type PreflightCheck, type FindingDraft, type CheckContext, type CheckResult } from '../check-context.ts';
import { formatList, formatDuration } from '../../../../model/text/format.ts';
import type { CorosyncConfigFacts } from '../../../../model/cluster/node.ts';

const minSupportedMajor = 8;

/** 8 or newer, and one release in the whole cluster: patches do not cross releases. */
export const checkPveVersions: PreflightCheck = ({ hosts, allHosts, scope }) => {
  const unread = hosts.flatMap(({ node, facts }) =>
    facts.pveVersion.known ? [] : [unknownFinding(node, `the version of Proxmox VE on ${node} is unknown`, facts.pveVersion.why)],
  );
  const versions = allHosts.flatMap(({ node, facts }) =>
    facts.pveVersion.known ? [{ node, version: extractPveVersion(facts.pveVersion.value) }] : [],
  );
  const odd = versions
    .filter(({ version }) => getMajorVersion(version) === undefined)
    .map(({ node, version }) => unknownFinding(node, `the version of Proxmox VE on ${node} is unknown`, `it says ${version}`));
  const old = versions
    .filter(({ version }) => (getMajorVersion(version) ?? minSupportedMajor) < minSupportedMajor)
    .map(describeUnsupportedVersion);
  const list = versions.map(({ node, version }) => `${node} ${version}`).join(', ');
  if (new Set(versions.map(({ version }) => getMajorVersion(version))).size > 1)
    return [
      ...unread,
      ...odd,
      ...old,
      {
        severity: 'blocker',
        subject: 'cluster',
        what: 'the nodes run different releases of Proxmox VE',
        seen: list,
        next: 'finish the upgrade to the new release on all nodes first',
      },
    ];
  // Later on the nodes differ because of us.
  if (scope.when === 'start' && new Set(versions.map(({ version }) => version)).size > 1)
    return [
      ...unread,
      ...odd,
      ...old,
      { severity: 'info', subject: 'cluster', what: 'the nodes are patched differently', seen: list, next: '' },
    ];
  return [...unread, ...odd, ...old];
};

function describeUnsupportedVersion({ node, version }: { readonly node: string; readonly version: string }): FindingDraft {
  return {
    severity: 'blocker',
    subject: node,
    what: `${node} runs Proxmox VE ${version}, which is too old`,
    seen: `${minSupportedMajor} is the oldest release that is supported`,
    next: `upgrade ${node} to Proxmox VE ${minSupportedMajor} or newer`,
  };
}

/** The clocks of the nodes agree: the HA manager and Ceph go by them. */
export const checkClocks: PreflightCheck = (context) => {
  const { hosts, allHosts } = context;
  const unread = hosts.flatMap(({ node, facts }) =>
    facts.clockOffsetMs.known ? [] : [unknownFinding(node, `the clock of ${node} could not be compared`, facts.clockOffsetMs.why)],
  );
  const unsynchronised = allHosts.filter(({ facts }) => !facts.clockSynchronised.known || !facts.clockSynchronised.value);
  return [
    unread,
    checkClockOffset(context),
    unsynchronised.length === 0
      ? []
      : {
          severity: 'warning' as const,
          subject: 'cluster',
          what: `the time of ${formatList(unsynchronised.map(({ node }) => node))} may not be synchronised`,
          seen: 'timedatectl does not say NTPSynchronized=yes',
          next: 'on each of them: systemctl status chrony; chronyc tracking',
        },
  ].flat();
};

function checkClockOffset({ allHosts, config, snapshot }: CheckContext): CheckResult {
  if (snapshot.membership.kind === 'lone') return [];
  const offsets = allHosts
    .flatMap(({ node, facts }) => (facts.clockOffsetMs.known ? [{ node, ms: facts.clockOffsetMs.value }] : []))
    .sort((a, b) => a.ms - b.ms);
  const [slowest, fastest] = [offsets[0], offsets.at(-1)];
  if (slowest === undefined || fastest === undefined || fastest.ms - slowest.ms <= config.limits.clock_offset_ms) return [];
  return {
    severity: 'blocker',
    subject: 'cluster',
    what: `the clocks of ${slowest.node} and ${fastest.node} are about ${formatDuration(roundToSeconds(fastest.ms - slowest.ms))} apart`,
    seen: `${offsets.map(({ node, ms }) => `${node} ${ms >= 0 ? '+' : ''}${ms} ms`).join(', ')}; the limit is ${config.limits.clock_offset_ms} ms`,
    next: `on ${slowest.node} and ${fastest.node}: chronyc tracking; chronyc makestep sets a clock that is off`,
  };
}

/** A clock on another host is not read more exactly than that; `seen` has the measured figures. */
function roundToSeconds(ms: number): number {
  return ms < 1000 ? ms : Math.round(ms / 1000) * 1000;
}

const clusterConfigPath = '/etc/pve/corosync.conf';
const localConfigPath = '/etc/corosync/corosync.conf';

/**
 * Every node starts corosync from the configuration that the cluster has. One that does not runs on with the old one for
 * months, and is refused by the others after its next boot.
 */
export const checkCorosyncConfig: PreflightCheck = ({ snapshot, allHosts }) => {
  if (snapshot.membership.kind === 'lone') return [];
  const ofOwn = allHosts.find(({ node }) => node === snapshot.ownNode)?.facts.corosyncConfig;
  const version = ofOwn?.known === true ? ofOwn.value.cluster?.version : undefined;
  return allHosts.flatMap(({ node, facts: { corosyncConfig: config } }) => {
    if (config === undefined) return [];
    if (!config.known) return unknownFinding(node, `it is unknown which configuration corosync on ${node} starts from`, config.why);
    return compareCorosyncConfigs(node, config.value, snapshot.ownNode, version);
  });
};

function compareCorosyncConfigs(node: string, config: CorosyncConfigFacts, ownNode: string, version: number | undefined): CheckResult {
  const { cluster, local: copy } = config;
  const compare = `on ${node}: diff ${clusterConfigPath} ${localConfigPath}`;
  if (cluster !== undefined && version !== undefined && cluster.version !== version)
    return {
      severity: 'blocker',
      subject: node,
      what: `/etc/pve on ${node} differs from that on ${ownNode}`,
      seen: `${clusterConfigPath} has config_version ${cluster.version} on ${node}, and ${version} on ${ownNode}`,
      next: `on ${node}: systemctl status pve-cluster corosync; journalctl -u pve-cluster`,
    };
  const wanted = cluster?.version ?? version;
  if (wanted === undefined || copy?.version === wanted) return [];
  return {
    severity: 'blocker',
    subject: node,
    what: `${node} would not find the cluster after its next boot`,
    seen: `${localConfigPath} there ${copy === undefined ? 'is missing' : `has config_version ${copy.version}`}, and ${clusterConfigPath} has ${wanted}`,
    next: `${compare}; when ${clusterConfigPath} is the right one: cp ${clusterConfigPath} ${localConfigPath}, then corosync-cfgtool -R`,
  };
}

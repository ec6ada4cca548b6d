/** Checks that Ceph can tolerate the loss of one host: nothing is degraded or down, and all health codes are known to be harmless. */
import { pluralize, formatList } from '../../../../model/text/format.ts';
import type { CephFacts } from '../../../../model/cluster/ceph.ts';
import { compareVersions } from '../../../../model/packages/version.ts';
import { buildNodePlan } from '../../plan/plan.ts';
import {
  buildReadFailureFinding,
  getSeverityOfDrainProblem,
  type PreflightCheck,
  type PreflightContext,
  type ReachableNode,
  type FindingWithoutCheckName,
  type PreflightCheckFindings,
} from '../check-context.ts';

/**
 * According to Ceph's documentation, an upgrade or a daemon restart clears these health codes, so they do not block a run even as errors.
 * DAEMON_OLD_VERSION becomes an error once three versions are running, and MGR_MODULE_ERROR is always an error.
 */
const codesClearedByPatching: readonly string[] = [
  'DAEMON_OLD_VERSION',
  'MGR_MODULE_ERROR',
  'MGR_MODULE_DEPENDENCY',
  'BLUESTORE_NO_COMPRESSION',
];

/**
 * These codes do not affect whether a host can be taken down. TOO_MANY_PGS is excluded because a restarted OSD may refuse placement groups
 * above its limit. Codes about failing disks or low capacity are excluded too. Source: Ceph's documentation, "Health checks".
 */
export const harmlessCephCodes: readonly string[] = [
  // Proxmox VE itself ignores these during rolling restarts.
  'MON_CLOCK_SKEW',
  'RECENT_CRASH',
  'TELEMETRY_CHANGED',
  'AUTH_INSECURE_GLOBAL_ID_RECLAIM',
  'AUTH_INSECURE_GLOBAL_ID_RECLAIM_ALLOWED',
  'BLUESTORE_DISK_SIZE_MISMATCH',
  'BLUESTORE_SLOW_OP_ALERT',
  'PG_NOT_SCRUBBED',
  'PG_NOT_DEEP_SCRUBBED',
  'LARGE_OMAP_OBJECTS',
  ...codesClearedByPatching,
  // This code reports a past event.
  'RECENT_MGR_MODULE_CRASH',
  // These codes report suboptimal settings, which a reboot does not affect.
  'OSD_UPGRADE_FINISHED',
  'MON_MSGR2_NOT_ENABLED',
  'OLD_CRUSH_TUNABLES',
  'OLD_CRUSH_STRAW_CALC_VERSION',
  'OSD_FILESTORE',
  'OSD_NO_DOWN_OUT_INTERVAL',
  'OSD_ORPHAN',
  'POOL_APP_NOT_ENABLED',
  'POOL_PG_NUM_NOT_POWER_OF_TWO',
  'POOL_TOO_FEW_PGS',
  'POOL_TOO_MANY_PGS',
  'TOO_FEW_PGS',
  'MANY_OBJECTS_PER_PG',
  'POOL_SCRUB_FLAGS',
  'SMALLER_PGP_NUM',
  'POOL_TARGET_SIZE_BYTES_OVERCOMMITTED',
  'POOL_HAS_TARGET_SIZE_BYTES_AND_RATIO',
  'DASHBOARD_DEBUG',
  // These codes report reduced performance or less precise accounting.
  'PG_SLOW_SNAP_TRIMMING',
  'MDS_CLIENT_RECALL',
  'MDS_CLIENT_RECALL_MANY',
  'BLUEFS_SPILLOVER',
  'BLUESTORE_FREE_FRAGMENTATION',
  'BLUESTORE_LEGACY_STATFS',
  'BLUESTORE_NO_PER_POOL_OMAP',
  'BLUESTORE_NO_PER_PG_OMAP',
  // Ceph raises MON_DISK_LOW at 30 % free space, and a separate check covers the nodes' disk usage. MON_DISK_CRIT still blocks.
  'MON_DISK_LOW',
  'MON_DISK_BIG',
];

/** Proxmox VE allows these cluster-wide flags to stay set while hosts reboot. Administrators often set noout before patching. */
const harmlessFlags: readonly string[] = ['noout', 'noscrub', 'nodeep-scrub', 'notieragent'];

export const checkCeph: PreflightCheck = (context) => {
  const { ceph } = context.cluster;
  if (!ceph.known) return buildReadFailureFinding('cluster', 'the health of Ceph is unknown', ceph.why);
  return ceph.value.kind === 'absent' ? [] : checkCephHealth(ceph.value, context);
};

type PresentCeph = CephFacts & { readonly kind: 'present' };

function checkCephHealth(ceph: PresentCeph, context: PreflightContext): readonly FindingWithoutCheckName[] {
  const findings: FindingWithoutCheckName[] = [];
  const addBlocker = (what: string, seen: string, next: string): void =>
    void findings.push({ severity: 'blocker', subject: 'cluster', what, seen, next });
  const isInError = ceph.health === 'HEALTH_ERR' && !hasOnlyErrorsClearedByPatching(ceph);
  if (isInError)
    addBlocker(
      'Ceph reports an error',
      `${ceph.health}: ${formatList(ceph.checks)}`,
      'see ceph health detail, and fix the error before any node reboots',
    );
  else if (!['HEALTH_OK', 'HEALTH_WARN', 'HEALTH_ERR'].includes(ceph.health))
    findings.push(buildReadFailureFinding('cluster', 'the health of Ceph is unknown', `unrecognised health status: ${ceph.health}`));
  if (ceph.osdsUp < ceph.osds)
    addBlocker(
      `${pluralize(ceph.osds - ceph.osdsUp, 'OSD')} of Ceph ${ceph.osds - ceph.osdsUp === 1 ? 'is' : 'are'} down`,
      `${ceph.osdsUp} of ${ceph.osds} are up`,
      'find them with ceph osd tree down, start them, and wait until Ceph is clean',
    );
  if (ceph.unsettledPgs > 0)
    addBlocker(
      `${pluralize(ceph.unsettledPgs, 'placement group')} of Ceph ${ceph.unsettledPgs === 1 ? 'is' : 'are'} not active+clean`,
      `health is ${ceph.health}`,
      'wait until ceph -s shows all of them active+clean',
    );
  const codes = ceph.checks.filter(
    (code) =>
      !harmlessCephCodes.includes(code) && !context.config.harmless_ceph_checks.includes(code) && !isCausedByHarmlessFlags(code, ceph),
  );
  if (codes.length > 0 && !isInError)
    addBlocker(
      'Ceph has a health warning that may make a reboot unsafe',
      `${ceph.health}: ${formatList(codes)}`,
      codes.includes('OSDMAP_FLAGS')
        ? `see ceph health detail, and unset leftover flags, for example: ceph osd unset ${listBlockingFlags(ceph)[0] ?? 'noout'}`
        : 'see ceph health detail and fix it; if it is harmless, add the code to harmless_ceph_checks or run ceph health mute CODE',
    );
  findings.push(
    ...[checkUnmatchedCrushHosts(ceph, context), checkDaemonRedundancy(ceph, context), checkOutdatedDaemons(ceph, context)].flat(),
  );
  if (ceph.checks.includes('OSDMAP_FLAGS') && isCausedByHarmlessFlags('OSDMAP_FLAGS', ceph))
    findings.push({
      severity: 'warning',
      subject: 'cluster',
      what: `cluster-wide Ceph flags are set: ${formatList(ceph.flags ?? [])}`,
      seen: 'proxroll did not set it and will not unset it',
      next: `if it is no longer needed: ${(ceph.flags ?? []).map((flag) => `ceph osd unset ${flag}`).join('; ')}`,
    });
  const unexpectedNoout = ceph.nooutHosts.filter((host) => !context.ownedByRun.noout.includes(host));
  if (unexpectedNoout.length > 0)
    findings.push({
      severity: 'warning',
      subject: 'cluster',
      what: `noout is set for ${formatList(unexpectedNoout)}`,
      seen: 'proxroll did not set it and will not unset it',
      next: `if it is no longer needed: ${unexpectedNoout.map((host) => `ceph osd unset-group noout ${host}`).join('; ')}`,
    });
  return findings;
}

/** A cluster state saved by an older proxroll release does not say which health codes are errors, so the result is false for it. */
function hasOnlyErrorsClearedByPatching({ errors = [] }: PresentCeph): boolean {
  return errors.length > 0 && errors.every((code) => codesClearedByPatching.includes(code));
}

/** Ceph reports all cluster-wide flags as OSDMAP_FLAGS and all per-host flags as OSD_FLAGS. The only known per-host flag is noout. */
function isCausedByHarmlessFlags(code: string, ceph: PresentCeph): boolean {
  if (code === 'OSDMAP_FLAGS') return ceph.flags !== undefined && ceph.flags.length > 0 && listBlockingFlags(ceph).length === 0;
  return code === 'OSD_FLAGS' && ceph.nooutHosts.length > 0;
}

function listBlockingFlags({ flags = [] }: PresentCeph): readonly string[] {
  return flags.filter((flag) => !harmlessFlags.includes(flag));
}

/**
 * OSDs are matched to nodes by their host bucket in the CRUSH tree, which normally has the node's name. OSDs in a bucket with another name
 * may belong to this node, and the run would not check whether they can be stopped.
 */
function checkUnmatchedCrushHosts({ osdsByHost }: PresentCeph, context: PreflightContext): readonly FindingWithoutCheckName[] {
  const nodes = context.cluster.nodes.map(({ name }) => name);
  const unmatchedHosts = Object.entries(osdsByHost).flatMap(([host, osds]) => (osds.length > 0 && !nodes.includes(host) ? [host] : []));
  if (unmatchedHosts.length === 0) return [];
  return context.checkedNodes.flatMap(({ name }) => {
    const hasOwnOsds = (osdsByHost[name] ?? []).length > 0;
    // A bucket such as `pve1-ssd` next to `pve1` is the usual way to split the disks of one host.
    const candidates = hasOwnOsds
      ? unmatchedHosts.filter((host) => host.startsWith(name) && /^[^A-Za-z0-9]/.test(host.slice(name.length)))
      : unmatchedHosts;
    if (candidates.length === 0) return [];
    const seen = `the CRUSH tree has OSDs under ${formatList(candidates)}, which is not a node of this cluster${hasOwnOsds ? '' : `, and none under ${name}`}`;
    return buildReadFailureFinding(name, `cannot tell which OSDs are on ${name}`, seen, context.willEvacuate(name) ? 'unknown' : 'warning');
  });
}

/**
 * Checks that Ceph keeps its monitor quorum and a manager while a node is down. Ceph stops without that quorum, and its health cannot be
 * read without a manager.
 */
function checkDaemonRedundancy({ monitors, managers }: PresentCeph, context: PreflightContext): readonly FindingWithoutCheckName[] {
  return context.checkedNodes.flatMap(({ name }): readonly FindingWithoutCheckName[] => {
    const toFinding = (what: string, seen: string, next: string): FindingWithoutCheckName => ({
      severity: getSeverityOfDrainProblem(name, context),
      subject: name,
      what,
      seen,
      next,
    });
    const needed = monitors === undefined ? 0 : Math.floor(monitors.configured / 2) + 1;
    return [
      ...(monitors?.inQuorum.includes(name) === true && monitors.inQuorum.length - 1 < needed
        ? [
            toFinding(
              `Ceph would lose monitor quorum without ${name}`,
              `${monitors.inQuorum.length} of ${monitors.configured} are in quorum, and ${needed} are needed`,
              'start the monitors that are down (see ceph mon stat), or add a monitor on another node',
            ),
          ]
        : []),
      ...(managers?.active === name && managers.standbys.every((standby) => standby === name)
        ? [
            toFinding(
              `Ceph would have no manager without ${name}`,
              'this node runs the active Ceph manager, and there is no standby',
              'add a manager on another node: pveceph mgr create',
            ),
          ]
        : []),
    ];
  });
}

/**
 * Reports outdated daemons that this run will not upgrade and restart. All Ceph packages on a node come from one repository, so the version
 * of ceph-common stands for all of them. The check runs only at the start, because the run itself makes the versions differ.
 */
function checkOutdatedDaemons(ceph: PresentCeph, context: PreflightContext): PreflightCheckFindings {
  if (!ceph.checks.includes('DAEMON_OLD_VERSION') || context.scope.when !== 'start') return [];
  const hosts = context.allHosts.filter(({ node }) => runsCephDaemon(node, ceph)).map((host) => forecastCephVersion(host, context));
  const newest = hosts.map(({ version }) => version).reduce((a, b) => (compareVersions(a, b) < 0 ? b : a), '');
  const behind = hosts.filter(({ version }) => version !== '' && version !== newest);
  const notRestarted = hosts.filter((host) => !behind.includes(host) && host.restart === 'wanted');
  if (behind.length + notRestarted.length === 0 && hosts.some(({ restart }) => restart === 'comes')) return [];
  const seen = [
    ...behind.map(({ node, version }) => `${node} stays at ${version} while other nodes have ${newest}`),
    ...notRestarted.map(({ node }) => `${node} will not reboot, so its daemons keep running the old version`),
  ];
  const next = [
    ...(behind.length === 0 ? [] : [`patch ${formatList(behind.map(({ node }) => node))} as well, from the same repositories`]),
    ...notRestarted.map(({ node }) => `on ${node}, when Ceph is healthy: systemctl restart ceph.target`),
  ];
  return {
    severity: 'info',
    subject: 'cluster',
    what: 'Ceph reports outdated daemons, and this run will not update them all',
    seen: seen.join('; ') || 'no node in this run has a newer Ceph version pending',
    next: next.join('; ') || 'list them with ceph health detail or ceph versions',
  };
}

function runsCephDaemon(node: string, { osdsByHost, monitors, managers }: PresentCeph): boolean {
  const daemonHosts = [...(monitors?.inQuorum ?? []), ...(managers === undefined ? [] : [managers.active, ...managers.standbys])];
  return (osdsByHost[node] ?? []).length > 0 || daemonHosts.includes(node);
}

interface CephForecast {
  readonly node: string;
  /** The version is empty if it is unknown. */
  readonly version: string;
  /**
   * `comes` means that the run reboots the node, which restarts its outdated daemons. `wanted` means that they need a restart that the run
   * will not do. `needless` means that no daemon will be outdated.
   */
  readonly restart: 'comes' | 'wanted' | 'needless';
}

function forecastCephVersion({ node, facts }: ReachableNode, { hosts, cluster, config }: PreflightContext): CephForecast {
  const installed = facts.versions.known ? facts.versions.value['ceph-common'] : undefined;
  const patched = hosts.some((host) => host.node === node);
  const pending = patched && facts.pending.known ? facts.pending.value.changes.find(({ name }) => name === 'ceph-common') : undefined;
  const stale =
    facts.staleProcesses?.known === true && facts.staleProcesses.value.some(({ program }) => /\/ceph-(mon|mgr|osd|mds)$/.test(program));
  const planned = patched ? buildNodePlan(node, cluster, config) : undefined;
  const reboots = planned?.kind === 'track' && planned.track.rebootReasons.length > 0;
  const isOld = pending !== undefined || stale;
  return { node, version: pending?.to ?? installed ?? '', restart: !isOld ? 'needless' : reboots ? 'comes' : 'wanted' };
}

/** Ceph can do without one host now: nothing degraded, nothing down, no health code but those known to be harmless. */
import { pluralize, formatList } from '../../../../model/text/format.ts';
import type { CephFacts } from '../../../../model/cluster/cluster-state.ts';
import { compareVersions } from '../../../../model/packages/version.ts';
import { buildNodePlan } from '../../plan/plan.ts';
import {
  unknownFinding,
  getEvacuationSeverity,
  type PreflightCheck,
  type CheckContext,
  type ReachableNode,
  type FindingDraft,
  type CheckResult,
} from '../check-context.ts';

/** What new packages, or the restart of daemons that comes with a reboot, ends by the advice of Ceph itself. It raises the first as an error once there are three versions, the second always. */
const codesClearedByPatching: readonly string[] = [
  'DAEMON_OLD_VERSION',
  'MGR_MODULE_ERROR',
  'MGR_MODULE_DEPENDENCY',
  'BLUESTORE_NO_COMPRESSION',
];

/**
 * Codes that say nothing about whether a host can be spared. Source: Ceph's documentation, "Health checks". TOO_MANY_PGS is none of them: OSDs that
 * restart may refuse what is over their limit. Nor is what tells of disks that fail, or of room that runs out.
 */
export const harmlessCephCodes: readonly string[] = [
  // What Proxmox VE itself passes over in rolling restarts.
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
  // What is over.
  'RECENT_MGR_MODULE_CRASH',
  // Settings that could be better, and stay as they are through a reboot.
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
  // Slower, or counted less exactly.
  'PG_SLOW_SNAP_TRIMMING',
  'MDS_CLIENT_RECALL',
  'MDS_CLIENT_RECALL_MANY',
  'BLUEFS_SPILLOVER',
  'BLUESTORE_FREE_FRAGMENTATION',
  'BLUESTORE_LEGACY_STATFS',
  'BLUESTORE_NO_PER_POOL_OMAP',
  'BLUESTORE_NO_PER_PG_OMAP',
  // Raised from 30 % of free space down; how full the disk of a node may be is asked by a check of its own. MON_DISK_CRIT is another matter.
  'MON_DISK_LOW',
  'MON_DISK_BIG',
];

/** Flags of the whole cluster that may stay set while hosts reboot, again by the word of Proxmox VE. Administrators set noout before they patch. */
const harmlessFlags: readonly string[] = ['noout', 'noscrub', 'nodeep-scrub', 'notieragent'];

export const checkCeph: PreflightCheck = (context) => {
  const { ceph } = context.snapshot;
  if (!ceph.known) return unknownFinding('cluster', 'the health of Ceph is unknown', ceph.why);
  return ceph.value.kind === 'absent' ? [] : checkCephHealth(ceph.value, context);
};

type PresentCeph = CephFacts & { readonly kind: 'present' };

function checkCephHealth(ceph: PresentCeph, context: CheckContext): readonly FindingDraft[] {
  const said: FindingDraft[] = [];
  const blocked = (what: string, seen: string, next: string): void =>
    void said.push({ severity: 'blocker', subject: 'cluster', what, seen, next });
  const isInError = ceph.health === 'HEALTH_ERR' && !hasOnlyErrorsClearedByPatching(ceph);
  if (isInError)
    blocked(
      'Ceph is in error',
      `${ceph.health}: ${formatList(ceph.checks)}`,
      'ceph health detail; no host may leave before that is repaired',
    );
  else if (!['HEALTH_OK', 'HEALTH_WARN', 'HEALTH_ERR'].includes(ceph.health))
    said.push(unknownFinding('cluster', 'the health of Ceph is unknown', `it says ${ceph.health}, which this proxroll does not know`));
  if (ceph.osdsUp < ceph.osds)
    blocked(
      `${pluralize(ceph.osds - ceph.osdsUp, 'OSD')} of Ceph ${ceph.osds - ceph.osdsUp === 1 ? 'is' : 'are'} down`,
      `${ceph.osdsUp} of ${ceph.osds} are up`,
      'ceph osd tree down; bring them back and wait until Ceph is clean',
    );
  if (ceph.unsettledPgs > 0)
    blocked(
      `${pluralize(ceph.unsettledPgs, 'placement group')} of Ceph ${ceph.unsettledPgs === 1 ? 'is' : 'are'} not active+clean`,
      `health is ${ceph.health}`,
      'wait until ceph -s shows all of them active+clean',
    );
  const codes = ceph.checks.filter(
    (code) =>
      !harmlessCephCodes.includes(code) && !context.config.harmless_ceph_checks.includes(code) && !isCausedByHarmlessFlags(code, ceph),
  );
  if (codes.length > 0 && !isInError)
    blocked(
      'Ceph warns of something that may matter',
      `${ceph.health}: ${formatList(codes)}`,
      codes.includes('OSDMAP_FLAGS')
        ? `ceph health detail; remove flags that were left behind, such as: ceph osd unset ${listBlockingFlags(ceph)[0] ?? 'noout'}`
        : 'ceph health detail; repair it, or say that it is harmless: harmless_ceph_checks in the config, or ceph health mute CODE',
    );
  said.push(...[checkUnmatchedCrushHosts(ceph, context), checkDaemonRedundancy(ceph, context), checkOutdatedDaemons(ceph, context)].flat());
  if (ceph.checks.includes('OSDMAP_FLAGS') && isCausedByHarmlessFlags('OSDMAP_FLAGS', ceph))
    said.push({
      severity: 'warning',
      subject: 'cluster',
      what: `${formatList(ceph.flags ?? [])} is set for all of Ceph`,
      seen: 'proxroll did not set it, so it stays',
      next: `if it was left behind: ${(ceph.flags ?? []).map((flag) => `ceph osd unset ${flag}`).join('; ')}`,
    });
  const foreign = ceph.nooutHosts.filter((host) => !context.ownedByRun.noout.includes(host));
  if (foreign.length > 0)
    said.push({
      severity: 'warning',
      subject: 'cluster',
      what: `noout is set for ${formatList(foreign)}`,
      seen: 'proxroll did not set it, so it stays',
      next: `if it was left behind: ${foreign.map((host) => `ceph osd unset-group noout ${host}`).join('; ')}`,
    });
  return said;
}

/** Which code is an error is missing in what an older release saved; then each may be it. */
function hasOnlyErrorsClearedByPatching({ errors = [] }: PresentCeph): boolean {
  return errors.length > 0 && errors.every((code) => codesClearedByPatching.includes(code));
}

/** Flags are raised as one code, those of single hosts as another; a noout of a host is the one we know. */
function isCausedByHarmlessFlags(code: string, ceph: PresentCeph): boolean {
  if (code === 'OSDMAP_FLAGS') return ceph.flags !== undefined && ceph.flags.length > 0 && listBlockingFlags(ceph).length === 0;
  return code === 'OSD_FLAGS' && ceph.nooutHosts.length > 0;
}

function listBlockingFlags({ flags = [] }: PresentCeph): readonly string[] {
  return flags.filter((flag) => !harmlessFlags.includes(flag));
}

/**
 * OSDs are found by the host they stand below in the CRUSH tree, which is the node's name as a rule. Below another name they may
 * be this node's, and nobody would ask whether they can be spared.
 */
function checkUnmatchedCrushHosts({ osdsByHost }: PresentCeph, context: CheckContext): readonly FindingDraft[] {
  const nodes = context.snapshot.nodes.map(({ name }) => name);
  const others = Object.entries(osdsByHost).flatMap(([host, osds]) => (osds.length > 0 && !nodes.includes(host) ? [host] : []));
  if (others.length === 0) return [];
  return context.checkedNodes.flatMap(({ name }) => {
    const own = (osdsByHost[name] ?? []).length > 0;
    // `pve1-ssd` beside `pve1`: the usual way to part the disks of one host.
    const mayBeIts = own ? others.filter((host) => host.startsWith(name) && /^[^A-Za-z0-9]/.test(host.slice(name.length))) : others;
    if (mayBeIts.length === 0) return [];
    const seen = `the CRUSH tree has OSDs below ${formatList(mayBeIts)}, which is no node of this cluster${own ? '' : `, and none below ${name}`}`;
    return unknownFinding(name, `it is unknown which OSDs live on ${name}`, seen, context.willEvacuate(name) ? 'unknown' : 'warning');
  });
}

/** Without a quorum of monitors Ceph stops, and without a manager its state is unknown. */
function checkDaemonRedundancy({ monitors, managers }: PresentCeph, context: CheckContext): readonly FindingDraft[] {
  return context.checkedNodes.flatMap(({ name }): readonly FindingDraft[] => {
    const said = (what: string, seen: string, next: string): FindingDraft => ({
      severity: getEvacuationSeverity(name, context),
      subject: name,
      what,
      seen,
      next,
    });
    const needed = monitors === undefined ? 0 : Math.floor(monitors.configured / 2) + 1;
    return [
      ...(monitors?.inQuorum.includes(name) === true && monitors.inQuorum.length - 1 < needed
        ? [
            said(
              `Ceph would lose the quorum of its monitors without ${name}`,
              `${monitors.inQuorum.length} of ${monitors.configured} are in quorum, and ${needed} are needed`,
              'bring the others back (ceph mon stat), or add a monitor on another node',
            ),
          ]
        : []),
      ...(managers?.active === name && managers.standbys.every((standby) => standby === name)
        ? [
            said(
              `Ceph would have no manager without ${name}`,
              'its manager is the active one, and there is no standby',
              'add a manager on another node: pveceph mgr create',
            ),
          ]
        : []),
    ];
  });
}

/**
 * Daemons of an older version are what a run ends, where it brings the new one and restarts them. All packages of Ceph that a node has come from
 * one repository, so one of them tells the version. Later on the nodes differ because of us.
 */
function checkOutdatedDaemons(ceph: PresentCeph, context: CheckContext): CheckResult {
  if (!ceph.checks.includes('DAEMON_OLD_VERSION') || context.scope.when !== 'start') return [];
  const hosts = context.allHosts.filter(({ node }) => runsCephDaemon(node, ceph)).map((host) => forecastCephVersion(host, context));
  const newest = hosts.map(({ version }) => version).reduce((a, b) => (compareVersions(a, b) < 0 ? b : a), '');
  const behind = hosts.filter(({ version }) => version !== '' && version !== newest);
  const asBefore = hosts.filter((host) => !behind.includes(host) && host.restart === 'wanted');
  if (behind.length + asBefore.length === 0 && hosts.some(({ restart }) => restart === 'comes')) return [];
  const seen = [
    ...behind.map(({ node, version }) => `${node} stays at ${version}, and others have ${newest}`),
    ...asBefore.map(({ node }) => `${node} is not rebooted, so its daemons keep the version they run`),
  ];
  const next = [
    ...(behind.length === 0 ? [] : [`patch ${formatList(behind.map(({ node }) => node))} as well, from the same repositories`]),
    ...asBefore.map(({ node }) => `on ${node}, when Ceph is healthy: systemctl restart ceph.target`),
  ];
  return {
    severity: 'info',
    subject: 'cluster',
    what: 'Ceph warns of daemons that run an older version, and this run does not end that',
    seen: seen.join('; ') || 'no node of this run has a newer version for them',
    next: next.join('; ') || 'ceph health detail names them; ceph versions counts them',
  };
}

function runsCephDaemon(node: string, { osdsByHost, monitors, managers }: PresentCeph): boolean {
  const named = [...(monitors?.inQuorum ?? []), ...(managers === undefined ? [] : [managers.active, ...managers.standbys])];
  return (osdsByHost[node] ?? []).length > 0 || named.includes(node);
}

interface CephForecast {
  readonly node: string;
  /** Empty where it is not known. */
  readonly version: string;
  /** Of daemons that run an older version than the node has by then. */
  readonly restart: 'comes' | 'wanted' | 'needless';
}

function forecastCephVersion({ node, facts }: ReachableNode, { hosts, snapshot, config }: CheckContext): CephForecast {
  const installed = facts.versions.known ? facts.versions.value['ceph-common'] : undefined;
  const patched = hosts.some((host) => host.node === node);
  const pending = patched && facts.pending.known ? facts.pending.value.changes.find(({ name }) => name === 'ceph-common') : undefined;
  const stale =
    facts.staleProcesses?.known === true && facts.staleProcesses.value.some(({ program }) => /\/ceph-(mon|mgr|osd|mds)$/.test(program));
  const planned = patched ? buildNodePlan(node, snapshot, config) : undefined;
  const reboots = planned?.kind === 'track' && planned.track.rebootReasons.length > 0;
  const isOld = pending !== undefined || stale;
  return { node, version: pending?.to ?? installed ?? '', restart: !isOld ? 'needless' : reboots ? 'comes' : 'wanted' };
}

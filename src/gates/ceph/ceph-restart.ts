/** Decides which outdated Ceph daemons can be restarted without an outage, and in which order. */
import { cephDaemonTypes, isServingCephFs, type CephDaemon, type PresentCephFacts } from '../../model/cluster/ceph.ts';
import { compareNamesNaturally } from '../../model/text/compare-names.ts';

/** The daemons of a group are restarted together. They have the same type and host. */
export type CephRestartGroup = readonly [CephDaemon, ...CephDaemon[]];

/**
 * Groups and orders daemons for their restarts: monitors, managers, OSDs and then metadata servers, as Ceph's upgrade notes require. The
 * OSDs of a host form one group. An active manager or metadata server comes after its standbys, so that it fails over only once.
 */
export function orderCephRestarts(
  daemons: readonly CephDaemon[],
  ceph: Pick<PresentCephFacts, 'managers' | 'cephFs'>,
): readonly CephRestartGroup[] {
  const isActive = ({ type, id }: CephDaemon) =>
    type === 'mgr' ? ceph.managers?.active === id : type === 'mds' && ceph.cephFs !== undefined && isServingCephFs(ceph.cephFs, id);
  const sorted = [...daemons].sort(
    (a, b) =>
      cephDaemonTypes.indexOf(a.type) - cephDaemonTypes.indexOf(b.type) ||
      Number(isActive(a)) - Number(isActive(b)) ||
      compareNamesNaturally(a.host, b.host) ||
      compareNamesNaturally(a.id, b.id),
  );
  const groups: [CephDaemon, ...CephDaemon[]][] = [];
  for (const daemon of sorted) {
    const last = groups.at(-1);
    if (daemon.type === 'osd' && last?.[0].type === 'osd' && last[0].host === daemon.host) last.push(daemon);
    else groups.push([daemon]);
  }
  return groups;
}

/**
 * Returns the reason why a Ceph daemon cannot be restarted without an outage, and waiting is unlikely to help. Even if there is no such
 * reason, Ceph's `ok-to-stop` command is still consulted right before the restart.
 */
export function findCephRestartObstacle(
  { type, id }: CephDaemon,
  {
    monitors,
    osdsByHost,
    cephFs,
    checks,
    mutedChecks,
  }: Pick<PresentCephFacts, 'monitors' | 'osdsByHost' | 'cephFs' | 'checks' | 'mutedChecks'>,
): string | undefined {
  if (type === 'mon' && monitors !== undefined && monitors.configured < 3)
    return 'Ceph needs three monitors to keep its quorum during a restart';
  if (type === 'osd' && Object.keys(osdsByHost).length < 2) return 'no other host has OSDs';
  if (type !== 'mds' || cephFs === undefined || !isServingCephFs(cephFs, id)) return undefined;
  if (cephFs.standbys.length === 0) return 'CephFS has no standby metadata server to take over during a restart';
  const warning = failoverBlockingChecks.find((code) => checks.includes(code) || mutedChecks?.includes(code) === true);
  return warning === undefined ? undefined : `Ceph refuses to fail over an active metadata server while it reports ${warning}`;
}

/** A takeover can take very long in these states, so Ceph refuses `ceph mds fail`, even if the warning is muted. */
const failoverBlockingChecks = ['MDS_TRIM', 'MDS_CACHE_OVERSIZED'];

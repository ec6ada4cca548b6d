/** Compares a node's ZFS pools and the redundancy of its DRBD, multipath and GlusterFS volumes with its baseline. */
import type { NodeReadings } from '../../model/cluster/node-health.ts';
import { describeZfsPoolProblem, lacksOnlyRedundancy, type ZfsPoolFacts } from '../../model/cluster/node.ts';
import type { RedundantStorageFacts, VolumeBaseline } from '../../model/storage/storage-redundancy.ts';
import { knownValue } from '../../model/query-result.ts';
import { listRedundancyShortfalls } from '../storage/storage-redundancy.ts';
import { compareReading, isVerified, warnIf, type Difference, type NodeHealthQuestion } from './question.ts';

export function comparePools(question: NodeHealthQuestion, readings: NodeReadings): readonly Difference[] {
  return [...listUnhealthyPools(question, readings), ...listMissingPools(question, readings)];
}

/**
 * A pool with full redundancy is no problem, even if ZFS has a notice about it. A degraded pool may be accepted here, unlike before a
 * reboot, because the run does not reboot this node again.
 */
function listUnhealthyPools(question: NodeHealthQuestion, { zfs }: NodeReadings): readonly Difference[] {
  const { node, moment, baseline, mayHaveRebooted } = question;
  // Releases up to 0.5.0 did not record the degraded pools, but never rebooted a node that had one. A drain may have been meant to repair one.
  const wasDegraded = (pool: ZfsPoolFacts) =>
    moment !== 'undrain' && lacksOnlyRedundancy(pool) && (baseline.degradedPools?.includes(pool.name) ?? !mayHaveRebooted);
  return compareReading('pool', zfs, (health) => {
    if (health.kind !== 'unhealthy') return [];
    const { pools = [], text } = health;
    if (pools.length === 0) return [{ headline: `ZFS on ${node}: ${text}` }];
    return pools
      .filter((pool) => pool.condition !== 'whole' && pool.condition !== 'repaired' && !wasDegraded(pool))
      .map((pool) => {
        const headline = `${describeZfsPoolProblem(node, pool)}: ${pool.evidence}`;
        if (pool.condition === 'healing') return { headline, isHealing: true, ...warnIf(isVerified(question)) };
        return pool.state === 'DEGRADED'
          ? { headline, key: { kind: 'degraded-pool', names: [pool.name, ...listPoolFaults(pool)] } }
          : { headline };
      });
  });
}

/** Lists a pool's faults, such as `sdb3-UNAVAIL`, so that accepting one lost disk does not cover a second. */
function listPoolFaults({ faults }: ZfsPoolFacts): readonly string[] {
  return faults.map((fault) => fault.replaceAll(' ', '-'));
}

/** Between runs a pool may have been exported on purpose. If it is still needed, its storage is missing too. */
function listMissingPools({ node, moment, baseline }: NodeHealthQuestion, { zfs, zfsPools }: NodeReadings): readonly Difference[] {
  const { zfsPools: before = [] } = baseline;
  if (before.length === 0 || zfsPools === undefined || moment === 'later-run') return [];
  const isZfsGone = zfs.known && zfs.value.kind === 'absent';
  return compareReading('pool', zfsPools, (imported) =>
    before
      .filter((pool) => isZfsGone || !imported.includes(pool))
      .map((pool) => ({ headline: `ZFS pool ${pool} is no longer imported on ${node}`, key: { kind: 'zfs-pool', names: [pool] } })),
  );
}

/** Returns at most one difference, which covers all volumes. */
export function compareRedundancy(question: NodeHealthQuestion, { redundancy = knownValue([]) }: NodeReadings): readonly Difference[] {
  const checked = listCheckedVolumes(question);
  if (checked.length === 0) return [];
  return compareReading('redundancy', redundancy, (storages) => {
    const expected = isVerified(question) ? checked.filter((volume) => mayBeLocalFault(volume, storages)) : checked;
    const shortfalls = listRedundancyShortfalls(question.node, expected, storages);
    // A volume that will not heal by itself is named first, because it needs the administrator.
    const stuck = shortfalls.find(({ isHealing }) => !isHealing);
    const first = stuck ?? shortfalls[0];
    if (first === undefined) return [];
    const names = shortfalls.flatMap(({ remainingPaths }) => remainingPaths ?? []);
    return [
      {
        headline: shortfalls.length === 1 ? first.problem : `${first.problem}, and ${shortfalls.length - 1} more`,
        system: first.system,
        ...(names.length === shortfalls.length ? { key: { kind: 'multipath', names } } : {}),
        ...(stuck === undefined ? { isHealing: true, ...warnIf(isVerified(question)) } : {}),
      },
    ];
  });
}

export function listCheckedVolumes({ baseline, config }: Pick<NodeHealthQuestion, 'baseline' | 'config'>): readonly VolumeBaseline[] {
  return (baseline.redundantVolumes ?? []).filter(({ system }) => !config.unchecked_storage.includes(system));
}

/** Volumes come and go with their guests, and a copy on another node is down whenever that node is. */
function mayBeLocalFault({ system, name }: VolumeBaseline, storages: readonly RedundantStorageFacts[]): boolean {
  const volumes = storages.find((storage) => storage.system === system)?.volumes;
  if (volumes?.known !== true) return volumes !== undefined;
  const members = volumes.value.find((volume) => volume.name === name)?.members;
  if (members === undefined) return false;
  return system === 'multipath' || system === 'nvme' || members.some(({ isLocal, state }) => isLocal === true && state === 'failed');
}

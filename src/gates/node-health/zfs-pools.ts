/** Compares a node's ZFS pools with its baseline. */
import type { NodeReadings } from '../../model/cluster/node-health.ts';
import { describeZfsPoolProblem, lacksOnlyRedundancy, type ZfsPoolFacts } from '../../model/cluster/node.ts';
import { compareReading, isVerified, warnIf, type Difference, type NodeHealthQuestion } from './comparison.ts';

export function comparePools(question: NodeHealthQuestion, readings: NodeReadings): readonly Difference[] {
  return [...listUnhealthyPools(question, readings), ...listMissingPools(question, readings)];
}

/**
 * A pool with full redundancy is no problem, even if ZFS has a notice about it. A degraded pool may be accepted here, unlike before a
 * reboot, because the run does not reboot this node again.
 */
function listUnhealthyPools(question: NodeHealthQuestion, { zfs }: NodeReadings): readonly Difference[] {
  const { node, moment, baseline, mayHaveRebooted } = question;
  // A baseline without that list counts only until a reboot. A drain may have been meant to repair a pool.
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

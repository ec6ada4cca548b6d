/** Checks that no other run holds the cluster lock or has left a job running. */
import { formatDuration, formatList } from '../../../../model/text/format.ts';
import { buildReadFailureFinding, type PreflightCheck } from '../check-context.ts';
import { findForeignDrainLock, formatOrphanedDrainAdvice } from '../../../../model/run/orphaned-drain.ts';
import { posixQuoteAll } from '../../../../model/text/posix-quote.ts';
import { cmd, rich } from '../../../../model/text/rich-text.ts';
import { formatZonedDateTime } from '../../../../model/time/time-zone.ts';

/** Checks that no other run holds the cluster lock and that this run has not lost it. */
export const checkClusterLock: PreflightCheck = ({ cluster, config, scope, ownedByRun }) => {
  const { lock } = cluster;
  if (!lock.known) return buildReadFailureFinding('cluster', 'cannot tell whether another run holds the cluster lock', lock.why);
  if (lock.value === 'free') {
    if (scope.when === 'start') return [];
    return {
      severity: 'blocker',
      subject: 'cluster',
      headline: 'this run has lost the cluster lock',
      evidence: `run ${scope.run} is in progress, but no run holds the lock, so a second run could start`,
      advice: 'check whether another proxroll process took the lock',
    };
  }
  const { node, run, sinceMs, manualNode } = lock.value;
  if (run === ownedByRun.run || config.reservations?.some((paused) => paused.run === run) === true) return [];
  const headline =
    manualNode === undefined
      ? `another run is in progress on ${node}`
      : `${manualNode} is in manual maintenance, begun with proxroll drain on ${node}`;
  const evidence = `run ${run} has held the cluster lock since ${formatZonedDateTime(sinceMs)} (${formatDuration(Math.max(0, cluster.takenAtMs - sinceMs))})`;
  const blocker = { severity: 'blocker', subject: 'cluster', headline, evidence } as const;
  if (node === cluster.ownNode) {
    const drain = findForeignDrainLock(lock.value, ownedByRun.run);
    if (drain !== undefined)
      return {
        ...blocker,
        evidence: `${evidence}, but ${node} has no journal to continue it from`,
        advice: formatOrphanedDrainAdvice(drain.manualNode),
      };
    // Only one run at a time can lock this node's state directory, and this run holds that lock. Any other cluster lock that names this
    // node must therefore be a stale lock from a process that has ended.
    if (scope.when === 'start' && ownedByRun.run !== undefined) return [];
  }
  const wait =
    manualNode === undefined
      ? rich`wait for it to finish (on ${node}: ${cmd`proxroll status`})`
      : rich`when the work is done, run ${cmd`proxroll undrain ${manualNode}`} on ${node}`;
  return {
    ...blocker,
    advice: rich`${wait}, or cancel it there with ${cmd`proxroll cancel`}. If ${node} is permanently gone, check what that run left unfinished, then: ${cmd`rm /etc/pve/priv/proxroll-holder.json`}`,
  };
};

/** Blocks while a job or timer of another run may be active. The unit of a finished job only holds its result. */
export const checkLeftoverSystemdUnits: PreflightCheck = ({ allHosts, ownedByRun, config: { reservations = [] } }) =>
  allHosts.flatMap(({ node, facts: { ourUnits, finishedUnits = [] } }) => {
    if (!ourUnits.known)
      return buildReadFailureFinding(node, `cannot tell whether an earlier run is still active on ${node}`, ourUnits.why);
    const leftoverUnits = ourUnits.value.filter(
      (unit) =>
        !finishedUnits.includes(unit) && ![ownedByRun, ...reservations].some(({ run }) => run !== undefined && belongsToRun(unit, run)),
    );
    if (leftoverUnits.length === 0) return [];
    return {
      severity: 'blocker',
      subject: node,
      headline: `another run has left systemd units on ${node}, and their jobs may still be running`,
      evidence: formatList(leftoverUnits),
      advice: rich`check whether these units are still running on ${node}: ${cmd`systemctl status ${posixQuoteAll(leftoverUnits)}`}; once they have finished: ${cmd`systemctl stop ${posixQuoteAll(leftoverUnits)}`}; ${cmd`systemctl reset-failed ${posixQuoteAll(leftoverUnits)}`}`,
    };
  });

/** Unit names look like `proxroll-upgrade-RUN` or `proxroll-guest-101-RUN-2`, with or without a `.service` or `.timer` suffix. */
function belongsToRun(unit: string, run: string): boolean {
  return `${unit.replace(/\.(service|timer)$/, '')}-`.includes(`-${run}-`);
}

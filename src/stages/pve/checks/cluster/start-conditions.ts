/** Checks whether a run may start now, given the maintenance windows, other runs and holds. */
import { formatDuration, formatList } from '../../../../model/text/format.ts';
import { getConfiguredWindowStatus } from '../../../../engine/safety/time-left.ts';
import { unknownFinding, type PreflightCheck } from '../check-context.ts';
import type { Finding } from '../../../../model/run/finding.ts';
import { formatHoldSummary, formatUnholdHint, type ClusterHold } from '../../../../model/cluster/hold.ts';
import type { HoldFacts } from '../../../../model/cluster/node.ts';

/** Blocks a run outside the maintenance windows. */
export const checkMaintenanceWindow: PreflightCheck = ({ cluster, config }) => {
  const window = getConfiguredWindowStatus(config, cluster.takenAtMs);
  if (window.kind !== 'closed') return [];
  return {
    severity: 'blocker',
    subject: 'cluster',
    what: 'no maintenance window is open',
    seen: `the next one opens in ${formatDuration(window.opensInMinutes * 60_000)}`,
    next: 'wait for it, or change windows in the config',
  };
};

/** Checks that no other run holds the cluster lock and that this run has not lost it. */
export const checkClusterLock: PreflightCheck = ({ cluster, scope, ownedByRun }) => {
  const { lock } = cluster;
  if (!lock.known) return unknownFinding('cluster', 'it is unknown whether another run holds the lock of the cluster', lock.why);
  if (lock.value === 'free') {
    if (scope.when === 'start') return [];
    return {
      severity: 'blocker',
      subject: 'cluster',
      what: 'this run has lost the lock of the cluster',
      seen: `the lock is free, although run ${scope.run} is under way`,
      next: 'see whether another proxroll took it; then: proxroll resume',
    };
  }
  const { node, run, sinceMs } = lock.value;
  if (run === ownedByRun.run) return [];
  // A run holds the lock of the state folder as well, so a lock with this node's name was left by a process that has ended.
  if (scope.when === 'start' && ownedByRun.run !== undefined && node === cluster.ownNode) return [];
  return {
    severity: 'blocker',
    subject: 'cluster',
    what: `another run is under way, from ${node}`,
    seen: `run ${run} holds the lock of the cluster since ${new Date(sinceMs).toISOString().slice(0, 16).replace('T', ' ')} UTC (${formatDuration(Math.max(0, cluster.takenAtMs - sinceMs))})`,
    next: `on ${node}: proxroll status; wait for its end, or there: proxroll cancel. When ${node} is gone for good: rm /etc/pve/priv/proxroll-holder.json, after a look at what that run may have left half done`,
  };
};

export const checkLeftoverUnits: PreflightCheck = ({ allHosts, ownedByRun }) =>
  allHosts.flatMap(({ node, facts: { ourUnits } }) => {
    if (!ourUnits.known) return unknownFinding(node, `it is unknown whether an earlier run still works on ${node}`, ourUnits.why);
    const leftoverUnits = ourUnits.value.filter((unit) => ownedByRun.run === undefined || !belongsToRun(unit, ownedByRun.run));
    if (leftoverUnits.length === 0) return [];
    return {
      severity: 'blocker',
      subject: node,
      what: `units of another run are on ${node}`,
      seen: formatList(leftoverUnits),
      next: `see whether they still work, on ${node}: systemctl status ${leftoverUnits.join(' ')}; when they have ended: systemctl stop ${leftoverUnits.join(' ')}; systemctl reset-failed ${leftoverUnits.join(' ')}`,
    };
  });

/** Unit names look like `proxroll-upgrade-RUN` or `proxroll-guest-101-RUN-2`, with or without a `.service` or `.timer` suffix. */
function belongsToRun(unit: string, run: string): boolean {
  return `${unit.replace(/\.(service|timer)$/, '')}-`.includes(`-${run}-`);
}

/** Reports nodes that a hold file excludes from the run. */
export const checkHolds: PreflightCheck = ({ allHosts, config, scope }) =>
  allHosts.flatMap(({ node, facts: { hold } }) => {
    if (config.excluded_nodes.includes(node) || (scope.when === 'before-node' && scope.node !== node)) return [];
    if (!hold.known) return unknownFinding(node, `it is unknown whether ${node} is on hold`, hold.why);
    if (hold.value === 'none') return [];
    return {
      severity: 'warning',
      subject: node,
      what: `${node} is on hold: it is not patched and takes no guests`,
      seen: describeHoldFile(hold.value),
      next: formatUnholdHint(node, hold.value.path),
    };
  });

/** A cluster-wide hold is only a warning, because an administrator may still start a run manually. */
export function buildClusterHoldFinding(hold: ClusterHold): Finding {
  return {
    check: 'hold',
    severity: 'warning',
    subject: 'cluster',
    what: 'the cluster is on hold: the timer starts nothing',
    seen: describeHoldFile(hold),
    next: formatUnholdHint(undefined, hold.path),
  };
}

function describeHoldFile({ path, text }: HoldFacts): string {
  const summary = formatHoldSummary(text);
  return `${path}${summary === '' ? ' is there' : ` says: ${summary}`}`;
}

/** Whether anything may begin now: the maintenance windows, other runs, and holds. */
import { formatDuration, formatList } from '../../../../model/text/format.ts';
import { getConfiguredWindowStatus } from '../../../../engine/safety/time-left.ts';
import { unknownFinding, type PreflightCheck } from '../check-context.ts';
import type { Finding } from '../../../../model/run/finding.ts';
import { formatHoldSummary, formatUnholdHint, type ClusterHold } from '../../../../model/cluster/hold.ts';
import type { HoldFacts } from '../../../../model/cluster/node.ts';

/** Outside of the maintenance windows nothing is begun. */
export const checkMaintenanceWindow: PreflightCheck = ({ snapshot, config }) => {
  const window = getConfiguredWindowStatus(config, snapshot.takenAtMs);
  if (window.kind !== 'closed') return [];
  return {
    severity: 'blocker',
    subject: 'cluster',
    what: 'no maintenance window is open',
    seen: `the next one opens in ${formatDuration(window.opensInMinutes * 60_000)}`,
    next: 'wait for it, or change windows in the config',
  };
};

/** One run in the cluster, and nothing of an older one still at work. */
export const checkClusterLock: PreflightCheck = ({ snapshot, scope, ownedByRun: ours }) => {
  const { lock } = snapshot;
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
  if (run === ours.run) return [];
  // A run holds the lock of the state folder as well, so a lock with this node's name was left by a process that has ended.
  if (scope.when === 'start' && ours.run !== undefined && node === snapshot.ownNode) return [];
  return {
    severity: 'blocker',
    subject: 'cluster',
    what: `another run is under way, from ${node}`,
    seen: `run ${run} holds the lock of the cluster since ${new Date(sinceMs).toISOString().slice(0, 16).replace('T', ' ')} UTC (${formatDuration(Math.max(0, snapshot.takenAtMs - sinceMs))})`,
    next: `on ${node}: proxroll status; wait for its end, or there: proxroll cancel. When ${node} is gone for good: rm /etc/pve/priv/proxroll-holder.json, after a look at what that run may have left half done`,
  };
};

export const checkLeftoverUnits: PreflightCheck = ({ allHosts, ownedByRun: ours }) =>
  allHosts.flatMap(({ node, facts: { ourUnits } }) => {
    if (!ourUnits.known) return unknownFinding(node, `it is unknown whether an earlier run still works on ${node}`, ourUnits.why);
    const foreign = ourUnits.value.filter((unit) => ours.run === undefined || !belongsToRun(unit, ours.run));
    if (foreign.length === 0) return [];
    return {
      severity: 'blocker',
      subject: node,
      what: `units of another run are on ${node}`,
      seen: formatList(foreign),
      next: `see whether they still work, on ${node}: systemctl status ${foreign.join(' ')}; when they have ended: systemctl stop ${foreign.join(' ')}; systemctl reset-failed ${foreign.join(' ')}`,
    };
  });

/** `proxroll-upgrade-RUN`, `proxroll-guest-101-RUN-2`, with a suffix or without. */
function belongsToRun(unit: string, run: string): boolean {
  return `${unit.replace(/\.(service|timer)$/, '')}-`.includes(`-${run}-`);
}

/** A hold file keeps a node out of the run. */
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

/** A person may start a run all the same. */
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
  const words = formatHoldSummary(text);
  return `${path}${words === '' ? ' is there' : ` says: ${words}`}`;
}

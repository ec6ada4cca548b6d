/** Checks that the nodes' clocks agree. */
import { buildReadFailureFinding, type PreflightCheck, type PreflightContext, type PreflightCheckFindings } from '../check-context.ts';
import { formatList, formatDuration } from '../../../../model/text/format.ts';
import { cmd, rich } from '../../../../model/text/rich-text.ts';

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
          advice: rich`on ${unsynchronised.length === 1 ? 'that node' : 'each of these nodes'}: ${cmd`systemctl status chrony`}; ${cmd`chronyc tracking`}`,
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

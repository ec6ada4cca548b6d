/** Reports the damage of a node that is rolled back. The bad version is the likely cause, so no advice replaces or removes anything. */
import type { RepairAssessment } from '../../../gates/rollback/node-rollback.ts';
import { formatCephDaemons } from '../../../model/cluster/ceph.ts';
import { describeZfsPoolProblem } from '../../../model/cluster/node.ts';
import { formatGuestTitle } from '../../../model/guests/guest.ts';
import { formatRollbackCommand } from '../../../model/run/rollback.ts';
import { formatList } from '../../../model/text/format.ts';
import { listGuestsToEvacuate } from '../discovery/nodes/node-selectors.ts';
import type { FindingWithoutCheckName, PreflightContext } from './check-context.ts';
import { posixQuote } from '../../../model/text/posix-quote.ts';
import { cmd, rich, type RichText } from '../../../model/text/rich-text.ts';

type Findings = readonly FindingWithoutCheckName[];

const waitForRollback = 'no action needed; the rollback may repair this, so leave the disks and OSDs as they are until it has finished';

export function describeLostCephDaemons(node: string, { lostCephDaemons }: RepairAssessment): Findings {
  if (lostCephDaemons.length === 0) return [];
  const evidence = formatCephDaemons(lostCephDaemons);
  return [{ severity: 'warning', subject: node, headline: `Ceph daemons of ${node} are down already`, evidence, advice: waitForRollback }];
}

export function describeDegradedPools(node: string, { degradedPools }: RepairAssessment): Findings {
  return degradedPools.map((pool) => ({
    severity: 'warning',
    subject: node,
    headline: describeZfsPoolProblem(node, pool),
    evidence: pool.evidence,
    advice: waitForRollback,
  }));
}

/** A pool that has lost more than its redundancy may hang the shutdown, or fail to import at the next boot. */
export function formatDamagedPoolAdvice(node: string): RichText {
  return rich`on ${node}: ${cmd`zpool status -v`}; replace no disk while the node runs the bad version, and reboot it yourself with its console at hand`;
}

export function describeNodeOutsideCluster(node: string): FindingWithoutCheckName {
  return {
    severity: 'warning',
    subject: node,
    headline: `${node} is outside the cluster, so the rollback does not drain it`,
    evidence: 'it answers over SSH, but corosync on the local node does not list it as a member',
    advice: 'no action needed; the rollback may repair this',
  };
}

/** A guest can neither migrate nor be started again without quorum, so only its owner may decide to stop it. */
export function describeStrandedGuests(node: string, { cluster, config }: PreflightContext): Findings {
  const guests = listGuestsToEvacuate(cluster, node, config).map(formatGuestTitle);
  if (guests.length === 0) return [];
  return [
    {
      severity: 'blocker',
      subject: node,
      headline: `${formatList(guests)} cannot leave ${node}, which is outside the cluster`,
      evidence: 'a guest cannot migrate without quorum, and the reboot would stop it',
      advice: 'shut each one down from inside the guest; a guest without onboot then stays stopped until you start it',
      guests,
    },
  ];
}

/** The node has to get back into the cluster first. A pin for one boot leaves the lasting pin to the rollback, which lifts it again later. */
export function describeRollbackWithoutQuorum(node: string, previousKernel: string): FindingWithoutCheckName {
  const boot = rich`on ${node}: ${cmd`proxmox-boot-tool kernel pin ${posixQuote(previousKernel)} --next-boot && proxmox-boot-tool refresh`}; then reboot ${node} (this stops its guests)`;
  return {
    severity: 'blocker',
    subject: node,
    headline: `${node} is outside the cluster, and the local node has no quorum`,
    evidence: '/etc/pve is read-only, so the rollback can neither lock the cluster nor reject the kernel',
    advice: rich`${boot}; then: ${formatRollbackCommand({ node })}`,
  };
}

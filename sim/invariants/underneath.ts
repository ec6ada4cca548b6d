/** Checks what Proxmox VE's configuration does not show: the guests that route the cluster's votes. */
import { nodeRebootCauses } from '../guests/stop-causes.ts';
import { wasShutDownByOperator, type RunHistory } from './history.ts';
import { findStopsByOperator } from './operator-stops.ts';

const runStopCauses: readonly string[] = ['shutdown', 'restart', 'restart-migration', 'rollback', ...nodeRebootCauses];

/** Judges by the routes and not by corosync, which goes on counting a vote for some seconds. */
export function checkVotesStayRouted({ facts, journal, world, config }: RunHistory): string | undefined {
  const routes = world.spec.routes ?? [];
  if (routes.length === 0) return undefined;
  const stopsByOperator = findStopsByOperator({ facts, journal, world });
  const stoppedByRun = new Set<number>();
  for (const { event, index } of facts) {
    if (event.type === 'guest.runs') stoppedByRun.delete(event.vmid);
    if (event.type !== 'guest.stopped' && event.type !== 'node.asked-to-reboot') continue;
    if (stopsByOperator.has(index) || wasShutDownByOperator(facts, event.node, index)) continue;
    if (event.type === 'guest.stopped') {
      if (!runStopCauses.includes(event.cause)) continue;
      stoppedByRun.add(event.vmid);
      const cut = routes.find(({ through, to, hidden }) => through === event.vmid && hidden !== true && world.findNode(to) !== undefined);
      if (cut !== undefined) return `${event.title} was stopped although it routes the cluster's traffic to ${cut.to}`;
      continue;
    }
    const router = routes.find(
      ({ through, to }) => to === 'qdevice' && through !== undefined && (stoppedByRun.has(through) || event.guests.includes(through)),
    );
    const otherVotes = world.nodes.reduce((sum, { name, votes }) => sum + (name === event.node ? 0 : votes), 0);
    if (router !== undefined && otherVotes < event.needed && !config.accept_quorum_loss)
      return `${event.node} was rebooted without guest ${router.through}, which is the router to the quorum device`;
  }
  return undefined;
}

/** Lets a run go on without the nodes that their owner has removed from the cluster, as `pvecm delnode` does. */
import { hasLeftCluster, type ClusterState } from '../../model/cluster/cluster-state.ts';
import { toNoteFields, toRemark } from '../../model/run/cause.ts';
import type { RunEvent } from '../../model/run/event.ts';
import { formatRevertCommand, type TemporaryChange, getChangedMachine } from '../../model/run/temporary-change.ts';
import { rich } from '../../model/text/rich-text.ts';
import type { RunContext } from '../context/run-context.ts';

const detail = 'its node has left the cluster';
/** These changes end with their node. Ceph keeps its `noout` flag, which is therefore reverted as usual. */
const localKinds: readonly TemporaryChange['kind'][] = ['ha-maintenance', 'lrm-blocked', 'osds-stopped', 'proxlb', 'kernel-trial', 'guard'];

/** Ends their turns, and closes the temporary changes that nothing could revert any more. */
export async function endTurnsOfRemovedNodes(
  cluster: ClusterState,
  { state, record }: Pick<RunContext, 'state' | 'record'>,
): Promise<void> {
  const isRemoved = (node: string): boolean => hasLeftCluster(cluster, node);
  for (const change of state().temporaryChanges) for (const event of closeChange(change, isRemoved)) await record(event);
  for (const { node } of state().plan?.nodePlans ?? [])
    if (isRemoved(node) && state().nodesDone.every((turn) => turn.machine !== node))
      await record({
        type: 'node.done',
        machine: node,
        packages: 0,
        rebooted: false,
        ...toNoteFields([toRemark('it has left the cluster')]),
      });
}

function closeChange(change: TemporaryChange, isRemoved: (node: string) => boolean): readonly RunEvent[] {
  const closed = { type: 'change.reverted', change, detail } as const;
  if (change.kind === 'autostart-off') {
    const advice = 'once you have recovered it, turn that option on again';
    const warnings = change.guests.map(({ title }): RunEvent => ({
      type: 'warned',
      subject: title,
      headline: `"Start at boot" of ${title} is off, and ${detail}`,
      advice,
    }));
    return isRemoved(change.node) ? [...warnings, closed] : [];
  }
  if (!('vmid' in change)) return localKinds.includes(change.kind) && isRemoved(getChangedMachine(change)) ? [closed] : [];
  const { title, home } = change;
  if (change.kind === 'guest-moved' && !isRemoved(change.to)) return isRemoved(home) ? [{ ...closed, staysOn: change.to }] : [];
  if (change.kind === 'ha-moved') return isRemoved(home) ? [closed] : [];
  if (change.kind !== 'guest-moved' && !isRemoved(home)) return [];
  const start = change.kind === 'ha-stopped' ? rich`then: ${formatRevertCommand(change)}` : 'then start it';
  const advice = rich`unless you have done so, recover it on another node; ${start}`;
  return [
    { type: 'warned', subject: title, headline: `the run cannot bring ${title} back, because ${detail}`, advice },
    { ...closed, gone: true },
  ];
}

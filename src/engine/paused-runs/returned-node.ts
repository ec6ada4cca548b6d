/** Asks the node again for whose silence a run has paused. The journal only knows what was true then. */
import { buildNodeConnectionTarget } from '../../clients/core/command.ts';
import { tryQuery } from '../../clients/core/query.ts';
import { bootIdQuery, isSameBootIgnoringSoftReboots } from '../../clients/linux/host.ts';
import { runningKernelQuery } from '../../clients/linux/kernel/kernel.ts';
import { clusterMembersQuery } from '../../clients/proxmox/cluster/pmxcfs.ts';
import type { RebootStep } from '../../model/plan/step.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';
import type { Shell } from '../../ports/shell.ts';
import { getStepRecoveryData, isRunUnattended, type RunState } from '../journal/run-state.ts';

interface SilentNode {
  readonly name: string;
  /** Says why the node is not yet as its reboot should leave it. */
  readonly shortfall: string | undefined;
  readonly hasLeftCluster?: true;
}

/** Returns the node's reboot whose deadline has caused the run's last pause. */
export function findOverdueReboot({ paused, steps }: RunState): RebootStep | undefined {
  const step = paused?.code === 'reboot.deadline' && paused.step !== undefined ? steps.get(paused.step)?.step : undefined;
  return step?.kind === 'reboot' ? step : undefined;
}

/** Returns true if the timer may continue this run once its node is back. */
export function awaitsLateNode(state: RunState): boolean {
  return (
    state.phase === 'paused' && isRunUnattended(state) && state.paused?.stopsOtherRuns !== true && findOverdueReboot(state) !== undefined
  );
}

export function findSilentHost(state: RunState): string | undefined {
  if (state.phase !== 'paused') return undefined;
  return state.paused?.code === 'host.silent' ? state.paused.suspects?.[0] : findOverdueReboot(state)?.machine;
}

/** Returns true if the node has booted the intended kernel and joined a quorate cluster. The resumed run verifies the rest. */
export async function isLateNodeBack(shell: Shell, state: RunState): Promise<boolean> {
  const node = await askSilentNode(shell, state, 'if-online');
  return node !== undefined && node.shortfall === undefined;
}

/** `if-online` does not wait for a connection to a node that the cluster lists as offline. */
export type NodeProbe = 'always' | 'if-online';

/** Returns the run with a pause that says what is true now. The result is only for display. */
export async function withCurrentNodeState(shell: Shell, state: RunState, probe: NodeProbe): Promise<RunState> {
  const node = await askSilentNode(shell, state, probe);
  if (node === undefined || state.paused === undefined) return state;
  const { name, shortfall } = node;
  if (node.hasLeftCluster === true) {
    const { votes: _votes, suspects: _suspects, acceptable: _acceptable, step: _step, ...paused } = state.paused;
    const advice = rich`to go on without it: ${cmd`proxroll resume`}; to end the run: ${cmd`proxroll cancel`}`;
    return { ...state, paused: { ...paused, headline: `${name} has left the cluster`, evidence: 'the run had paused for it', advice } };
  }
  if (shortfall !== undefined) {
    const evidence = `when the run paused: ${state.paused.evidence}`;
    return { ...state, paused: { ...state.paused, headline: `${name} answers, but ${shortfall}`, evidence } };
  }
  const { votes: _votes, suspects: _suspects, ...paused } = state.paused;
  if (paused.code === 'host.silent')
    return { ...state, paused: { ...paused, headline: `${name} answers again`, evidence: `when the run paused: ${paused.evidence}` } };
  const accept = (paused.acceptable ?? []).map(({ id }) => ` --accept ${id}`).join('');
  const current = {
    headline: `${name} is back, but its reboot took longer than deadlines.reboot`,
    evidence: 'it answers and has joined the cluster; the run has yet to verify it',
    advice: rich`if it was only slow, raise deadlines.reboot, and continue now: ${cmd`proxroll resume${accept}`}; if its kernel hung: ${cmd`proxroll rollback ${name}`}`,
  };
  return { ...state, returnedNode: name, paused: { ...paused, ...current } };
}

async function askSilentNode(shell: Shell, state: RunState, probe: NodeProbe): Promise<SilentNode | undefined> {
  const name = findSilentHost(state);
  if (name === undefined) return undefined;
  const members = await tryQuery({ shell, host: { name: state.node, own: true } }, clusterMembersQuery);
  if (!members.known || members.value.kind === 'lone') return undefined;
  const member = members.value.nodes.find((node) => node.name === name);
  if (member === undefined)
    return members.value.noContactReason === undefined ? { name, shortfall: 'has left the cluster', hasLeftCluster: true } : undefined;
  if (!member.online && probe === 'if-online') return undefined;
  const hostShell = { shell, host: buildNodeConnectionTarget(member, members.value.ownNode) };
  const bootId = await tryQuery(hostShell, bootIdQuery);
  if (!bootId.known) return undefined;
  if (!member.online) return { name, shortfall: 'has not joined the cluster' };
  if (!members.value.quorate) return { name, shortfall: 'the cluster has no quorum' };
  const reboot = findOverdueReboot(state);
  if (reboot === undefined) return { name, shortfall: undefined };
  const before = String(getStepRecoveryData(state, reboot.id)?.['bootId'] ?? bootId.value);
  if (reboot.by === 'soft' ? before === bootId.value : isSameBootIgnoringSoftReboots(before, bootId.value))
    return { name, shortfall: 'has not rebooted' };
  const kernel = await tryQuery(hostShell, runningKernelQuery);
  if (!kernel.known) return { name, shortfall: 'its kernel cannot be read' };
  const { expectedKernel = kernel.value } = reboot;
  return { name, shortfall: kernel.value === expectedKernel ? undefined : `runs kernel ${kernel.value} instead of ${expectedKernel}` };
}

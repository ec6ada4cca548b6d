/**
 * Checks the guests at the end of a node's turn. A pause protects the nodes whose turn is still to come. After the last node, the run goes
 * on instead, and its final check leaves a problem for each guest that is still damaged.
 */
import type { RunContext } from '../../../../engine/context/run-context.ts';
import { listUnrecoveredGuests, waitForRestartedGuestsOrPause } from '../../../../engine/health/recovery-gate.ts';
import { listMovesOfGuest, type RunState } from '../../../../engine/journal/run-state.ts';
import type { UnrecoveredGuest } from '../../../../model/health/health.ts';
import { listKernelRecords } from '../../../../model/kernels/update-trials.ts';
import { PauseError } from '../../../../model/run/pause.ts';
import { formatRollbackCommand } from '../../../../model/run/rollback.ts';
import { listGuestsAwaitingStart } from '../../../../model/run/temporary-change.ts';
import { formatShortList } from '../../../../model/text/format.ts';
import { cmd, rich } from '../../../../model/text/rich-text.ts';
import { changeUpdateTrials, readUpdateTrials } from '../../discovery/kernels/update-trials.ts';
import { findNextNode } from '../../guest-decisions/return/return-failures.ts';
import { blameStoppedStorageProviders, blameUpdates } from '../../steps/return/guest-failure-causes.ts';
import { markGuestsLeftDamaged } from '../../../../gates/kernels/damaged-guests.ts';
import { hasKernelOrLater } from '../../../../gates/kernels/lead-node.ts';

/**
 * Waits until the guests that were restarted for the node work as before.
 *
 * @returns The guests that do not, if no other node's turn remains.
 * @throws PauseError if they do not, and another node's turn remains.
 */
export async function waitForGuestsOfNode(node: string, context: RunContext): Promise<readonly UnrecoveredGuest[]> {
  if (findNextNode({ machine: node }, context.state()) !== undefined) {
    await waitForRestartedGuestsOrPause(node, context);
    return [];
  }
  const stopped = listGuestsLeftDown(node, context.state());
  const vmids = stopped.map(({ vmid }) => vmid);
  return [...stopped, ...(await listUnrecoveredGuests(node, context, vmids))];
}

function listGuestsLeftDown(node: string, run: RunState): readonly UnrecoveredGuest[] {
  const failedToStart = listGuestsAwaitingStart(run.temporaryChanges).filter(({ vmid }) => {
    const last = listMovesOfGuest(run, vmid).at(-1);
    return last?.how === 'start' && last.to === node && last.targetError !== undefined;
  });
  const lost = run.warnings.flatMap(({ subject: title, stoppedVmid: vmid, isLost }) => (isLost && vmid ? { vmid, title } : []));
  return [...failedToStart, ...lost].map(({ vmid, title }) => ({ vmid, title }));
}

/**
 * Holds the damage against the node's new kernel and guest packages, as a pause would, so that no later run gives them to another node.
 *
 * @returns The guests, with advice if a cause is suspected.
 */
export async function blameUpdatesForGuests(
  guests: readonly UnrecoveredGuest[],
  node: string,
  context: RunContext,
): Promise<readonly UnrecoveredGuest[]> {
  const damage = new PauseError('guest.unresponsive', {
    headline: `${formatShortList(guests.map(({ title }) => title))} did not recover from the maintenance of ${node}`,
    evidence: '',
    advice: 'then check that it works',
    guestsDown: guests.map(({ vmid }) => vmid),
  });
  const outage = await blameStoppedStorageProviders(damage, node, context);
  if (outage !== undefined) return guests.map((guest) => ({ ...guest, advice: outage.reason.advice }));
  await blameUpdates(damage, node, context);
  await changeUpdateTrials(context.runtime.ports, (trials) => markGuestsLeftDamaged(trials, node, context.state().run));
  const suspect = listKernelRecords({ updateTrials: await readUpdateTrials(context.runtime.ports.store) }).find(
    (record) => record.node === node && record.run === context.state().run && record.failure?.guests !== undefined,
  );
  if (suspect === undefined) return guests;
  const { kernel, failure } = suspect;
  const rollback = rich`roll ${node} back to ${failure?.workedOn ?? 'its previous one'}: ${formatRollbackCommand({ node })}`;
  const isAwaited = context
    .getClusterState()
    .nodes.some(
      ({ name, host }) =>
        name !== node && !(host.answered && host.facts.kernel.known && hasKernelOrLater([host.facts.kernel.value.running], kernel)),
    );
  if (!isAwaited)
    return guests.map((guest) => ({ ...guest, advice: rich`repair it, or if the new kernel ${kernel} is the cause, ${rollback}` }));
  const advice = rich`repair it, which releases the new kernel ${kernel} to the other nodes, or if that kernel is the cause, ${rollback}`;
  const stopped = listGuestsLeftDown(node, context.state()).map(({ vmid }) => vmid);
  return guests.map((guest) => {
    const accept = rich`; to release the kernel with the guest as it is: ${cmd`proxroll updates ${guest.vmid} --accept`}`;
    return { ...guest, advice: stopped.includes(guest.vmid) ? advice : rich`${advice}${accept}` };
  });
}

/**
 * Discards a control request that an earlier start of the service has left behind, so that any later one is meant for this start.
 *
 * A request names the systemd invocation to which it was sent. One for an earlier invocation stays if an unfinished run has yet to obey it.
 */
import { tryQuery } from '../../clients/core/query.ts';
import { proxrollServiceStateQuery } from '../../clients/linux/systemd/proxroll-units.ts';
import { findUnfinishedRun, isRunAddressed } from '../stored-runs/stored-runs.ts';
import type { Runtime } from '../context/runtime.ts';
import { clearControlRequest, readAddressedRequest } from '../requests/control-requests.ts';
import { findRunAwaitingRollback } from './take-over.ts';
import { canBePassed } from '../paused-runs/reservations.ts';

/** The caller must hold the run lock, and must not have acted on any request yet. */
export async function discardEarlierRequest(runtime: Runtime): Promise<void> {
  const { store } = runtime.ports;
  const request = await readAddressedRequest(store);
  if (request === undefined || (await isOwnInvocation(request.invocation, runtime))) return;
  // An interrupted run has not handled its request yet. A paused run has handled a pause, but no cancellation.
  const unfinished = await findUnfinishedRun(store);
  const isOpen =
    unfinished === undefined ? (await findRunAwaitingRollback(store)) !== undefined : unfinished.phase !== 'paused' || request.endsRun;
  // The request may have been meant for a run that has passed this one.
  const isForOtherRun = unfinished !== undefined && canBePassed(unfinished) && !(await isRunAddressed(store, unfinished.run));
  if (isOpen && !isForOtherRun) return;
  // A request for this start may have replaced the earlier one meanwhile.
  const current = await readAddressedRequest(store);
  if (current?.invocation === request.invocation) await clearControlRequest(store);
}

/** systemd counts the service as active while its program is still loading. If systemd does not answer, the request is obeyed. */
async function isOwnInvocation(invocation: string | undefined, { ports: { shell } }: Runtime): Promise<boolean> {
  if (invocation === undefined) return false;
  const service = await tryQuery({ shell, host: { name: 'this node', own: true } }, proxrollServiceStateQuery);
  return !service.known || (service.value.active && service.value.invocation === invocation);
}

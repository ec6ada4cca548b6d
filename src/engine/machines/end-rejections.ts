/** Removes the automatic rejections that are over. Planning does not rely on that, so a failure is only a warning. */
import { liftRejections, RejectionListError } from '../../clients/proxmox/cluster/rejections.ts';
import { isRejectionOfGoneGuest } from '../../gates/failure-limits/failure-limit.ts';
import { listEndedRejections, omitInstalledRejections } from '../../model/rejected-versions/rejection-expiry.ts';
import { isSameRejection, listAutomaticRejections, type Rejection } from '../../model/rejected-versions/rejection.ts';
import type { MachinePlan } from '../../model/plan/plan.ts';
import { knownValue } from '../../model/query-result.ts';
import { listUnpassedTurns, type MachineRecord } from '../../model/records/machine-record.ts';
import { readMachineRecords, readRecordBeforeRun, updateMachineRecords } from '../records/record-store.ts';
import type { RunContext } from '../context/run-context.ts';
import { isTransientError } from '../errors/transient-errors.ts';
import { listTurnUpdates } from '../turns/turn-updates.ts';
import { retireRecord } from '../records/match-cluster.ts';
import { findDoubt } from '../turns/remaining-work.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';

export async function endRejectionsOfVerifiedGuest(turn: MachinePlan, context: RunContext): Promise<void> {
  const { rejections = knownValue([]) } = context.getClusterState();
  const { withheld = [], withheldCommand = [] } = turn.set ?? {};
  const updates = listTurnUpdates(turn);
  // A run that only restarts has not looked at what is on offer.
  if (updates.length === 0 || findDoubt(turn.machine, context.state()) !== undefined) return;
  const own = listAutomaticRejections(String(turn.steps[0]?.guest?.vmid), rejections.known ? rejections.value : []);
  const inForce = omitInstalledRejections(own, [...updates, ...withheld]);
  // A guest that is still broken or doubtful may yet be rolled back by hand.
  const isDamaged = listUnpassedTurns(await readRecordBeforeRun(turn.machine, context)).length > 0;
  const installed = isDamaged ? [] : own.filter((one) => !inForce.includes(one));
  await removeRejections(turn.machine, [...installed, ...listEndedRejections(inForce, updates, withheld.concat(withheldCommand))], context);
}

/** The record of a destroyed guest is kept until its rejections are gone. */
export async function endRejectionsOfGoneGuests(context: RunContext): Promise<void> {
  const [{ ports }, cluster] = [context.runtime, context.getClusterState()];
  const { rejections = knownValue([]), guests } = cluster;
  if (!rejections.known || !guests.known) return;
  const records = await readMachineRecords(ports.store, cluster);
  const vmids = new Set<string | undefined>(guests.value.map(({ vmid }) => String(vmid)));
  const ended = rejections.value.filter(
    (one) => (one.automatic === true && !vmids.has(one.machine)) || isRejectionOfGoneGuest(one, records),
  );
  const isKept = ({ isGone, harmfulUpdate }: MachineRecord): boolean => isGone === true && harmfulUpdate !== undefined;
  if (!(await removeRejections('guests', ended, context)) || !records.some(isKept)) return;
  await updateMachineRecords(
    ports,
    (all) => all.flatMap((record) => (isKept(record) ? retireRecord({ ...record, harmfulUpdate: undefined }) : record)),
    cluster,
  );
}

async function removeRejections(subject: string, ended: readonly Rejection[], context: RunContext): Promise<boolean> {
  if (ended.length === 0) return true;
  try {
    await liftRejections(context.runtime.ports.shell, (stored) => ended.some((other) => isSameRejection(stored, other)));
    return true;
  } catch (error) {
    if (!(error instanceof RejectionListError) && !isTransientError(error)) throw error;
    const headline = `rejections that have ended could not be removed: ${error.message}`;
    await context.record({ type: 'warned', subject, headline, advice: rich`to see them: ${cmd`proxroll reject`}` });
    return false;
  }
}

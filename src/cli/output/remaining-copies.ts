/** Lists proxroll's snapshots and backups. Nothing else removes them once proxroll is gone. */
import { isRemainingBackup, type CopyRetention } from '../../model/records/guest-copy.ts';
import { listKeptSnapshots } from '../../model/copies/decide-copies.ts';
import { formatBackupRemoval } from '../../stages/os-patching/clients/vzdump.ts';
import type { CliActions } from '../interfaces.ts';
import type { CliSession } from '../session.ts';
import { listOpenProblems } from '../../model/records/open-problems.ts';
import type { MachineRecord } from '../../model/records/machine-record.ts';
import { getGuestCliTool } from '../../model/guests/guest.ts';
import { pluralize } from '../../model/text/format.ts';
import { formatZonedDateTime } from '../../model/time/time-zone.ts';
import { formatTitledBlock, wrapWithIndent } from '../../report/terminal/text-layout.ts';
import { posixQuote } from '../../model/text/posix-quote.ts';
import { cmd, rich, type RichText } from '../../model/text/rich-text.ts';

export async function printRemainingCopies(session: CliSession, actions: CliActions): Promise<void> {
  const recorded = (await actions.readMachineRecords()).filter(({ copies = [] }) => copies.length > 0);
  if (recorded.length === 0) return;
  const records = await actions.omitDeletedCopies(recorded);
  const format = (advice: RichText): readonly string[] => wrapWithIndent('  ', advice, session.textOptions().width);
  const lines = [
    ...formatTitledBlock('proxroll has left these snapshots. To delete one:', records.flatMap(listSnapshotRemovals).flatMap(format)),
    ...formatTitledBlock(
      'proxroll has left these backups. No retention removes a protected one. To delete one:',
      records.flatMap(listBackupRemovals).flatMap(format),
    ),
  ];
  if (lines.length > 0) session.print(lines.join('\n'));
  // A folder whose disk is unplugged looks as if its backups had been deleted.
  const missing = recorded.flatMap(listBackupRemovals).length - records.flatMap(listBackupRemovals).length;
  if (missing > 0) session.printNotice(`proxroll: ${pluralize(missing, 'backup')} could not be found: deleted, or on an unplugged disk`);
}

/** The snapshots of a destroyed guest have gone with it. */
function listSnapshotRemovals(record: MachineRecord): readonly RichText[] {
  const { guest, isGone, copies = [] } = record;
  if (guest === undefined || isGone === true) return [];
  return copies.flatMap(({ name, backup, state, isReleased, retention }) =>
    name === undefined || backup !== undefined || state === 'foreign'
      ? []
      : rich`${isReleased === true ? record.title : describeGuest(record)}${describeSavedState(retention)}${describeKeptSnapshot(record, name)}${describeOnlyCopyRisk(record)}, on its node: ${cmd`${getGuestCliTool(guest.kind)} delsnapshot ${guest.vmid} ${posixQuote(name)}`}`,
  );
}

function describeSavedState(retention: CopyRetention | undefined): string {
  return retention?.reason === 'saved-state'
    ? `, with the data that a rollback has discarded (kept until ${formatZonedDateTime(retention.untilMs)})`
    : '';
}

function describeKeptSnapshot(record: MachineRecord, name: string): string {
  const untilMs = listKeptSnapshots(record).find((copy) => copy.name === name)?.retention?.untilMs;
  return untilMs === undefined ? '' : `, for taking its update back (kept until ${formatZonedDateTime(untilMs)})`;
}

function describeOnlyCopyRisk(record: MachineRecord): string {
  const isDamaged = listOpenProblems([record]).some(({ kind }) => kind === 'damage');
  return isDamaged ? ' (not before the guest runs, because after a failed rollback the snapshot is the only copy of its disk)' : '';
}

function listBackupRemovals(record: MachineRecord): readonly RichText[] {
  return (record.copies ?? []).filter(isRemainingBackup).map(({ name = '', backup: { node } = { node: '' }, state, retention }) => {
    // A turn may have relied on the administrator's own backup.
    const doubt = state === 'unchecked' ? ', if its notes name proxroll' : '';
    return rich`${describeGuest(record)}${describeSavedState(retention)}, on ${node}${doubt}: ${formatBackupRemoval(node, name)}`;
  });
}

function describeGuest(record: MachineRecord): string {
  const mayNeedCopy = listOpenProblems([record]).some(({ kind }) => kind === 'damage' || kind === 'doubt' || kind === 'failure');
  return `${record.title}${mayNeedCopy ? ', which has an open problem and may still need it' : ''}`;
}

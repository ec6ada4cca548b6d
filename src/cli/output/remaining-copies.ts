/** Lists proxroll's snapshots and backups. Nothing else removes them once proxroll is gone. */
import { isRemainingBackup, isSnapshotCopy } from '../../model/records/guest-copy.ts';
import { decideCopies, type CopyVerdict } from '../../model/copies/decide-copies.ts';
import { formatBackupRemoval, formatProtectionRemoval } from '../../stages/os-patching/clients/vzdump.ts';
import type { CliActions } from '../interfaces.ts';
import type { CliSession } from '../session.ts';
import { listOpenProblems } from '../../model/records/open-problems.ts';
import type { MachineRecord } from '../../model/records/machine-record.ts';
import { getGuestCliTool } from '../../model/guests/guest.ts';
import { formatList, pluralize } from '../../model/text/format.ts';
import { formatTitledBlock, wrapWithIndent } from '../../report/terminal/text-layout.ts';
import { posixQuote } from '../../model/text/posix-quote.ts';
import { cmd, joinText, rich, type RichText } from '../../model/text/rich-text.ts';
import { listUnfinishedRollbacks } from '../../engine/records/run-copies.ts';
import { describeCopyVerdict } from '../../model/copies/copy-text.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { listZfsSaveNodes, listZfsSaveParents } from '../../model/guests/zfs-save.ts';

/** @param keepDays - `keep_snapshot_days`, if the configuration can be read. */
export async function printRemainingCopies(session: CliSession, actions: CliActions, keepDays?: number): Promise<void> {
  const recorded = (await actions.readMachineRecords()).filter(({ copies = [] }) => copies.length > 0);
  if (recorded.length === 0) return;
  const records = await actions.omitDeletedCopies(recorded);
  const runs = (await actions.readRuns()).flatMap((stored) => (stored.kind === 'read' ? stored.state : []));
  const facts = { nowMs: session.environment.clock.now(), ...omitUndefined({ keepDays }) };
  const decided = records.map((record) => ({
    record,
    verdicts: decideCopies(record, { ...facts, rollbacks: listUnfinishedRollbacks(record.title, runs) }),
  }));
  const format = (advice: RichText): readonly string[] => wrapWithIndent('  ', advice, session.textOptions().width);
  const lines = [
    ...formatTitledBlock('proxroll has left these snapshots. To delete one:', decided.flatMap(listSnapshotRemovals).flatMap(format)),
    ...formatTitledBlock('proxroll has left these saves on ZFS. To delete one:', decided.flatMap(listZfsSaveRemovals).flatMap(format)),
    ...formatTitledBlock(
      'proxroll has left these backups. No retention removes a protected one. To delete one:',
      decided.flatMap(listBackupRemovals).flatMap(format),
    ),
  ];
  if (lines.length > 0) session.print(lines.join('\n'));
  // A folder whose disk is unplugged looks as if its backups had been deleted.
  const missing = countBackups(recorded) - countBackups(records);
  if (missing > 0) session.printNotice(`proxroll: ${pluralize(missing, 'backup')} could not be found: deleted, or on an unplugged disk`);
}

function countBackups(records: readonly MachineRecord[]): number {
  return records.flatMap(({ copies = [] }) => copies.filter(isRemainingBackup)).length;
}

interface DecidedRecord {
  readonly record: MachineRecord;
  readonly verdicts: readonly CopyVerdict[];
}

/** The snapshots of a destroyed guest have gone with it. */
function listSnapshotRemovals({ record, verdicts }: DecidedRecord): readonly RichText[] {
  const { guest, isGone, title } = record;
  if (guest === undefined || isGone === true) return [];
  return verdicts.flatMap((verdict) => {
    const { name, state } = verdict.copy;
    return name === undefined || !isSnapshotCopy(verdict.copy) || state === 'foreign'
      ? []
      : rich`${title}, ${describeCopyVerdict(verdict)}${describeOnlyCopyRisk(record)}, on its node: ${cmd`${getGuestCliTool(guest.kind)} delsnapshot ${guest.vmid} ${posixQuote(name)}`}`;
  });
}

function listZfsSaveRemovals({ record: { title }, verdicts }: DecidedRecord): readonly RichText[] {
  return verdicts.flatMap((verdict) => {
    const { name, zfs, isMissing } = verdict.copy;
    if (zfs === undefined || isMissing === true) return [];
    const commands = listZfsSaveParents(zfs).map((parent) => cmd`zfs destroy -r ${posixQuote(`${parent}/${name}`)}`);
    return rich`${title}, ${describeCopyVerdict(verdict)}, on ${formatList(listZfsSaveNodes(zfs))}: ${joinText(commands, '; ')}`;
  });
}

function describeOnlyCopyRisk(record: MachineRecord): string {
  const isDamaged = listOpenProblems([record]).some(({ kind }) => kind === 'damage');
  return isDamaged ? ' (not before the guest runs, because after a failed rollback the snapshot is the only copy of its disk)' : '';
}

/** Only the administrator deletes the backups of a destroyed guest. */
function listBackupRemovals({ record: { title, isGone }, verdicts }: DecidedRecord): readonly RichText[] {
  return verdicts
    .filter(({ copy }) => isRemainingBackup(copy))
    .map((verdict) => {
      const { name = '', backup: { node } = { node: '' }, state } = verdict.copy;
      if (state === 'held-foreign')
        return rich`${title}, your own backup, which proxroll has protected; to end only that, on ${node}: ${formatProtectionRemoval(node, name)}`;
      // The administrator may have taken it over.
      const doubt = state === 'unchecked' ? ', if its notes name proxroll' : '';
      const why = isGone === true || state === 'unchecked' ? '' : `, ${describeCopyVerdict(verdict)}`;
      return rich`${title}${why}, on ${node}${doubt}: ${formatBackupRemoval(node, name)}`;
    });
}

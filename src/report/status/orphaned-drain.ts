/** Describes a drain whose journal is lost, and what is left to do after its release. */
import {
  describeLostJournal,
  formatOrphanedDrainAdvice,
  type OrphanedDrain,
  type OrphanedDrainRemains,
} from '../../model/run/orphaned-drain.ts';
import { describeTemporaryChange, formatRevertCommand } from '../../model/run/temporary-change.ts';
import { capitalizeSentence, formatTitledBlock, wrapWithIndent, wrapText } from '../terminal/text-layout.ts';
import { formatDateTime } from '../terminal/time-format.ts';

export function formatOrphanedDrainNotice(drain: OrphanedDrain, width: number): string {
  const { node, sinceMs } = drain;
  return [
    ...wrapWithIndent('proxroll: ', `${node} has been drained since ${formatDateTime(sinceMs)}, so no run can start`, width),
    ...wrapWithIndent('    seen: ', `${describeLostJournal(drain)}, so its temporary changes cannot be listed reliably`, width),
    ...wrapWithIndent('    next: ', formatOrphanedDrainAdvice(node), width),
  ].join('\n');
}

/** @param isChecked Whether the node was found to be up, with its packages fully installed. */
export function formatOrphanedDrainRelease(drain: OrphanedDrain, remains: OrphanedDrainRemains, isChecked: boolean, width: number): string {
  const { node, run, journal } = drain;
  const summary = [
    `The drain of ${node} is released, so runs may patch and reboot it again.`,
    isChecked ? 'The node is up, and its packages are fully installed.' : 'The node was not verified.',
    `${capitalizeSentence(describeLostJournal(drain))}, so proxroll has undone nothing.`,
  ];
  const changes = remains.changes.flatMap((change) => [
    ...wrapWithIndent('  ', describeTemporaryChange(change), width),
    ...wrapWithIndent('    ', formatRevertCommand(change), width),
  ]);
  return [
    ...wrapText(summary.join(' '), width),
    ...formatTitledBlock('undo these yourself, unless they are intended or already undone', changes),
    ...formatTitledBlock(
      'unknown',
      remains.unknown.flatMap((text) => wrapWithIndent('  - ', text, width)),
    ),
    ...formatTitledBlock(
      'no run starts until the damaged journal is moved away',
      journal === 'damaged' ? [`  mv /var/lib/proxroll/runs/${run} /root/`] : [],
    ),
  ].join('\n');
}

export function buildOrphanedDrainReleaseJson({ node, run, journal }: OrphanedDrain, { changes, unknown }: OrphanedDrainRemains) {
  const temporaryChanges = changes.map((change) => ({
    ...change,
    what: describeTemporaryChange(change),
    byHand: formatRevertCommand(change),
  }));
  return { outcome: 'released' as const, node, run, journal, temporaryChanges, unknown };
}

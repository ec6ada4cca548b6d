/** Chooses the buttons that dismiss a machine's reminders or put it on hold, and that undo either. */
import { dismissMachine, type SiteProblems } from '../../../model/inventory/dismissals.ts';
import type { InventoryRow } from '../../../model/inventory/inventory.ts';
import { isLeftAlone, needsAttention, type SummarizedRow } from '../../../model/inventory/machine-summary.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import type { WebUiViewData } from '../../page-data.ts';
import { reasonAndEndFields, type Button } from '../buttons.ts';
import { cancelPlannedHoldsLabel } from '../holds.ts';
import { getMachineTarget } from './machine-link.ts';

export function createDismissButtons({ row, summary, problems = [] }: SummarizedRow, site: SiteProblems | undefined): readonly Button[] {
  const fields = { target: getMachineTarget(row) };
  const hasDoubt = row.kind !== 'node' && problems.some(({ kind }) => kind === 'doubt');
  const dismiss: Button = {
    action: 'dismiss',
    label: 'Dismiss',
    fields,
    confirmation: {
      question: `Stop the reminders for ${row.title}?`,
      consequences: [
        'You still hear of any new cause. This page and the reports show your name and reason.',
        ...(problems.some(({ kind }) => kind === 'damage') ? ['A damaged machine still needs attention until it is repaired.'] : []),
        ...(hasDoubt
          ? [
              'Without an end date, it is accepted although it may be broken, and the copy from before its update is no longer kept for that.',
            ]
          : []),
      ],
      label: 'Stop the reminders',
      inputs: reasonAndEndFields,
    },
  };
  const machine = { machine: row.title, ...omitUndefined({ vmid: row.vmid }) };
  const hasCause = site !== undefined && dismissMachine(machine, { atMs: 0 }, site, []).length > 0;
  const isDismissed = problems.some(({ dismissal }) => dismissal !== undefined);
  const isCovered = isDismissed && problems.every(({ dismissal, facts }) => dismissal !== undefined && facts?.hasOtherCause !== true);
  const undo: Button = { action: 'undo-dismissal', label: 'Undo the dismissal', fields };
  return [
    ...(hasCause && (needsAttention(summary.level) || problems.length > 0) && !isCovered ? [dismiss] : []),
    ...(isDismissed ? [undo] : []),
  ];
}

/** A hold is a file on the machine, which proxroll can write only on nodes and running guests. A node's hold is released on its own page. */
export function createMachineHoldButtons(row: InventoryRow, { rootFacts }: WebUiViewData): readonly Button[] {
  if (row.kind === 'machine' || isLeftAlone(row) || (row.kind === 'guest' && row.hold?.node !== undefined)) return [];
  const fields = { target: getMachineTarget(row) };
  const states = (rootFacts?.holds ?? []).flatMap(({ node, state }) => (row.kind === 'node' && node === row.name ? state : []));
  if (states.includes('manual')) return [];
  if (row.hold !== undefined) return [{ action: 'unhold-machine', label: 'Release the hold', fields }];
  const hold: Button = {
    action: 'hold-machine',
    label: 'Hold',
    fields,
    confirmation: {
      question: `Put ${row.title} on hold?`,
      consequences: [`No run patches it${row.kind === 'node' ? ' or its guests' : ''} until the hold ends.`],
      label: 'Set the hold',
      inputs: reasonAndEndFields,
    },
  };
  const isPlanned = row.plannedHold !== undefined || states.includes('planned');
  return isPlanned ? [hold, { action: 'unhold-machine', label: cancelPlannedHoldsLabel, fields }] : [hold];
}

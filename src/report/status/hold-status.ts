/** Formats a hold for the terminal. */
import { describeHold, formatReleaseHoldHint, nodeHoldPath, type HoldStatus } from '../../model/holds-and-freezes/holds-and-freezes.ts';
import { type InventoryRow, getRowMachine } from '../../model/inventory/inventory.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';
import { formatDateTime } from '../terminal/time-format.ts';
import type { TextOutputOptions } from '../plan/findings.ts';
import { capitalizeSentence, wrapWithIndent, wrapText } from '../terminal/text-layout.ts';
import { describeScheduleHold, formatScheduleRelease, listOpenHolds } from '../../model/holds-and-freezes/schedule-hold.ts';
import type { ScheduleStatus } from '../../model/schedules/schedule-status.ts';
import { getShortName } from '../../model/guests/guest-identities.ts';

/** Only the hint is laid out as advice, because the reason for a hold is a user's text and may quote any command. */
export function formatHoldBlock(hold: HoldStatus, { width }: TextOutputOptions): string {
  const hint = hold.known ? wrapWithIndent('  ', formatReleaseHoldHint(hold.node, hold.path), width) : [];
  return [...wrapText(describeHold(hold), width), ...hint].join('\n');
}

export function formatScheduleHolds({ name, holds = [] }: ScheduleStatus, nowMs: number, { width }: TextOutputOptions): readonly string[] {
  const open = listOpenHolds(holds, nowMs);
  if (open.length === 0) return [];
  const lines = open.flatMap((hold) => wrapText(`${capitalizeSentence(describeScheduleHold(name, hold, nowMs))}.`, width));
  return [[...lines, ...wrapWithIndent('  ', capitalizeSentence(formatScheduleRelease(name, open)), width)].join('\n')];
}

/** Lists the holds inside guests and other machines. They come from the inventory, because asking each machine would take too long. */
export function formatGuestHolds(rows: readonly InventoryRow[], nowMs: number, { width }: TextOutputOptions): readonly string[] {
  return rows.flatMap((row) => {
    const { kind, vmid, hold } = row;
    if (kind === 'node' || hold === undefined || hold.node !== undefined || (hold.untilMs ?? Infinity) <= nowMs) return [];
    const end = hold.untilMs === undefined ? 'with no end' : `until ${formatDateTime(hold.untilMs)}`;
    const release =
      vmid !== undefined && hold.path === nodeHoldPath ? rich`run: ${cmd`proxroll unhold ${vmid}`}` : `delete its file ${hold.path}.`;
    return wrapText(rich`${getShortName(getRowMachine(row))} is on hold ${end}. To release it, ${release}`, width);
  });
}

/** Says when the timer next patches one machine. */
import type { InventoryRow } from '../../model/inventory/inventory.ts';
import type { RefusedStart } from '../../model/inventory/patch-outlook.ts';
import type { ComingStart, TimerOutlook } from '../../model/schedules/timer-outlook.ts';
import { formatDateTime } from '../terminal/time-format.ts';

const startConditions: Readonly<Record<NonNullable<ComingStart['obstacle']>, string>> = {
  approval: 'if its plan is approved by then',
  hold: 'because the earlier starts are on hold',
  'unfinished-run': 'if the unfinished run has ended by then',
  configuration: 'but the configuration does not let it start',
};

export function describeNextStart(row: InventoryRow, { starts }: TimerOutlook): string {
  const own = starts.filter(({ schedule }) => row.schedules?.includes(schedule) ?? true);
  const [first] = own;
  if (first === undefined) return starts.length === 0 ? 'only when you start a run, because the timer starts none' : '';
  const [start] = own
    .map((one) => (one.obstacle === 'hold' ? { ...one, atMs: one.afterHoldMs ?? Infinity } : one))
    .filter(({ atMs }) => Number.isFinite(atMs))
    .sort((a, b) => a.atMs - b.atMs);
  if (start === undefined) return 'only after a hold has been released';
  const obstacle = start.obstacle ?? (first.obstacle === 'hold' && first.atMs < start.atMs ? 'hold' : undefined);
  return `${formatStart(row, start)}${obstacle === undefined ? '' : `, ${startConditions[obstacle]}`}`;
}

export function describeRefusedStart(row: InventoryRow, start: RefusedStart): string {
  return `refused on ${formatStart(row, start)}, because ${start.finding.headline}`;
}

function formatStart({ schedules }: InventoryRow, { atMs, schedule }: Pick<ComingStart, 'atMs' | 'schedule'>): string {
  return `${formatDateTime(atMs)}${schedules === undefined ? '' : ` (${schedule})`}`;
}

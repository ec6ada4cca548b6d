/** Renders the holds on the cluster and its schedules, and the buttons that set and release them. */
import type { InventoryRow } from '../../model/inventory/inventory.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { defaultScheduleName } from '../../model/schedules/run-schedule.ts';
import { emptyHtml, markup, type SafeHtml } from '../../report/html/markup.ts';
import { formatWeekdayDateTime } from '../../report/terminal/time-format.ts';
import type { DisplayedHold } from '../page-actions.ts';
import type { WebUiViewData } from '../page-data.ts';
import { reasonAndEndFields, type Button } from './buttons.ts';
import { toSentenceCase } from './sentence-case.ts';

export function describeDisplayedHold({ text, node = '' }: DisplayedHold): string {
  return `${toSentenceCase(text, [node])}.`;
}

export function renderHolds(holds: readonly DisplayedHold[]): SafeHtml {
  return markup`${holds.map((hold) => markup`<small class="${hold.state === 'planned' ? '' : 'warn'}">${describeDisplayedHold(hold)}</small>`)}`;
}

export function renderPlannedHold({ plannedHold }: InventoryRow): SafeHtml {
  if (plannedHold === undefined) return emptyHtml;
  const { fromMs, untilMs, reason } = plannedHold;
  const end = untilMs === undefined ? 'with no end' : `until ${formatWeekdayDateTime(untilMs)}`;
  const text = `It will be on hold from ${formatWeekdayDateTime(fromMs)} ${end}${reason === undefined ? '' : ` (${reason})`}.`;
  return markup`<p class="note neutral">${text}</p>`;
}

/** A release removes all planned holds, but only while none is in force. */
export const cancelPlannedHoldsLabel = 'Cancel planned holds';

/** Lists the holds in force that keep the timer from starting this schedule. */
export function listStartHolds({ rootFacts }: WebUiViewData, schedule = defaultScheduleName): readonly DisplayedHold[] {
  return (rootFacts?.holds ?? []).filter((hold) => isInForce(hold) && hold.node === undefined && (hold.schedule ?? schedule) === schedule);
}

function isInForce({ state }: DisplayedHold): boolean {
  return state === 'active' || state === 'manual';
}

/** @param schedule - Without one, the buttons are for the whole cluster. */
export function createHoldButtons({ rootFacts }: WebUiViewData, schedule?: string): readonly Button[] {
  const holds = (rootFacts?.holds ?? []).filter((hold) => hold.node === undefined && hold.schedule === schedule);
  const current = holds.find(isInForce);
  const fields = omitUndefined({ schedule });
  if (current !== undefined) return current.state === 'manual' ? [] : [{ action: 'unhold', label: 'Release the hold', fields }];
  const cancel: Button = { action: 'unhold', label: cancelPlannedHoldsLabel, fields };
  const hold: Button = {
    action: 'hold',
    label: schedule === undefined ? 'Hold scheduled runs' : 'Hold',
    fields,
    confirmation: {
      question: schedule === undefined ? 'Put the whole cluster on hold?' : `Put schedule ${schedule} on hold?`,
      consequences: ['The timer skips its starts until the hold ends. You can still start a run yourself.'],
      label: 'Set the hold',
      inputs: reasonAndEndFields,
    },
  };
  return [...(rootFacts?.nextRunAtMs === undefined ? [] : [hold]), ...(holds.some(({ state }) => state === 'planned') ? [cancel] : [])];
}

/** Renders the holds on the cluster and its schedules, and the buttons that set and release them. */
import { omitUndefined } from '../../model/omit-undefined.ts';
import { defaultScheduleName } from '../../model/schedules/run-schedule.ts';
import { markup, type SafeHtml } from '../../report/html/markup.ts';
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

/** Lists the holds in force that keep the timer from starting this schedule. */
export function listStartHolds({ rootFacts }: WebUiViewData, schedule = defaultScheduleName): readonly DisplayedHold[] {
  return (rootFacts?.holds ?? []).filter((hold) => isInForce(hold) && hold.node === undefined && (hold.schedule ?? schedule) === schedule);
}

function isInForce({ state }: DisplayedHold): boolean {
  return state === 'active' || state === 'manual';
}

/** @param schedule - Without one, the button is for the whole cluster. */
export function createHoldButton({ rootFacts }: WebUiViewData, schedule?: string): Button | undefined {
  const current = rootFacts?.holds.find((hold) => isInForce(hold) && hold.node === undefined && hold.schedule === schedule);
  const fields = omitUndefined({ schedule });
  if (current !== undefined) return current.state === 'manual' ? undefined : { action: 'unhold', label: 'Release the hold', fields };
  if (rootFacts?.nextRunAtMs === undefined) return undefined;
  return {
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
}

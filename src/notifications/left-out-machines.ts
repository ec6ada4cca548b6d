/** A skip also ends if its machine is stopped, put on hold or excluded. That must not read as if the machine were patched again. */
import type { RunState } from '../engine/journal/run-state.ts';
import type { InventoryRow } from '../model/inventory/inventory.ts';
import { isSkippedAsUpToDate } from '../model/plan/plan.ts';
import type { Alert } from './news-and-reminders.ts';
import { findGuestIdentity } from '../model/guests/guest-identities.ts';

export function markExcluded(ended: readonly Alert[], rows: readonly InventoryRow[]): readonly Alert[] {
  const excluded = new Set(rows.flatMap(({ title, enrolled, exclusion }) => (enrolled && exclusion !== 'excluded' ? [] : title)));
  return ended.map((alert) => (excluded.has(alert.subject) ? { ...alert, whyLeftOut: 'it is excluded from patching' } : alert));
}

/** A run's result is sent before the refresh that would show this in the inventory. */
export function markLeftOutByRun(ended: readonly Alert[], state: RunState): readonly Alert[] {
  return ended.map((alert) => ({ ...alert, whyLeftOut: alert.whyLeftOut ?? explainOmission(alert, state) }));
}

function explainOmission({ subject, vmid, hasEnded }: Alert, { plan, trigger, identities }: RunState): string | undefined {
  if (plan === undefined || hasEnded === true) return undefined;
  const skip = plan.skippedMachines.find((other) => other.subject === subject);
  if (skip !== undefined) return skip.isExpected === true && !isSkippedAsUpToDate(skip) ? skip.why : undefined;

  if (vmid === undefined || trigger !== 'timer') return undefined;
  const titles = [...(plan.machines ?? []).map(({ machine }) => machine), ...plan.skippedMachines.map((other) => other.subject)];
  return titles.some((title) => findGuestIdentity(title, { identities })?.vmid === vmid) ? undefined : 'its schedule no longer selects it';
}

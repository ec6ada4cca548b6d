import type { AssessedRow } from '../../src/model/inventory/status.ts';
import { emptyHtml } from '../../src/report/html/markup.ts';
import { renderMachineDetails } from '../../src/web/views/inventory/machine-details.ts';
import { addSummary } from '../model/inventory/rows.ts';

/** Renders the facts on a machine's page, without its buttons and its history. */
export function renderMachineFacts(assessed: AssessedRow, isRestricted: boolean, nowMs: number): string {
  const parts = { actions: emptyHtml, history: emptyHtml };
  return renderMachineDetails(addSummary(assessed), { isRestricted, areRunsSuspended: false }, { nowMs }, parts).source;
}

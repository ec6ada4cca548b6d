/** Answers "am I patched?" with a headline and a few totals. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { getInventoryRowId, type Inventory, type InventoryRow } from '../../../model/inventory/inventory.ts';
import {
  assessInventory,
  type AssessedRow,
  type InventoryAssessment,
  sumRows,
  type InventoryTotals,
} from '../../../model/inventory/status.ts';
import { mapQueryResult, type QueryResult } from '../../../model/query-result.ts';
import { pluralize } from '../../../model/text/format.ts';
import { markup, emptyHtml, type SafeHtml } from '../../../report/html/markup.ts';
import { toSentenceCase } from '../sentence-case.ts';
import { buildTableUrl } from '../../table-selection.ts';
import { formatAge, formatRoughDuration, renderHeading, renderNote, renderTiles, type Tile, type Tone } from '../components.ts';
import { compareUrgency, isLeftAlone, type AttentionLevel, type SummarizedRow } from '../../../model/inventory/machine-summary.ts';
import { classifyRun, decideAttention, type SiteAttention } from '../../../report/status/attention.ts';
import type { SiteVerdict } from '../../../report/updates/verdict.ts';
import { collectAttentionFacts, restrictAttentionFacts } from '../../attention-facts.ts';
import type { WebAccount } from '../../auth/login.ts';
import { mayAuditRow, restrictInventory, restrictProblems } from '../../auth/visible-inventory.ts';
import { findUnfinishedDisplayedRun, type WebUiViewData } from '../../page-data.ts';
import { formatDateTime } from '../../../report/terminal/time-format.ts';

export interface AssessedInventory extends InventoryAssessment, Omit<Inventory, 'rows'> {
  readonly rows: readonly SummarizedRow[];
  /** It changes with each refresh, and with the state of any row. */
  readonly version: string;
  /** They leave out the machines that proxroll leaves alone, such as stopped guests. */
  readonly totals: InventoryTotals;
  /** True if the account may see only part of the cluster, so rows and details have been removed. */
  readonly isRestricted: boolean;
  /** True while a node is drained, because no run patches a node until it is back in service. */
  readonly areRunsSuspended: boolean;
}

export type DisplayedInventory = QueryResult<AssessedInventory> & { readonly attention: SiteAttention };

/** Judging a thousand machines is slow, so the accounts that see all of them share the result until something that it rests on changes. */
export function getSharedInventory(data: WebUiViewData): DisplayedInventory {
  const { runs, timer, hasOrphanedDrain, areHoldsUnknown } = collectAttentionFacts(data);
  const runStates = runs?.map((run) => [classifyRun(run), run.manualNode]);
  const version = JSON.stringify([Math.floor(data.nowMs / 60_000), runStates, timer, hasOrphanedDrain, areHoldsUnknown]);
  return data.stored.inventoryCache('inventory', version, () => toDisplayedInventory(data));
}

/** @param restrictedTo - An account that may see only part of the cluster. */
export function toDisplayedInventory(data: WebUiViewData, restrictedTo?: WebAccount): DisplayedInventory {
  const { stored, nowMs } = data;
  const facts = collectAttentionFacts(data);
  const visible = restrictedTo && restrictAttentionFacts(facts, (row) => mayAuditRow(row, restrictedTo.permissions));
  const attention = decideAttention(visible ?? facts, nowMs);
  const areRunsSuspended = findUnfinishedDisplayedRun(stored)?.state.manualNode !== undefined;
  const shown = restrictedTo === undefined ? stored.inventory : restrictInventory(stored.inventory, restrictedTo.permissions);
  const assessed = mapQueryResult(shown, (inventory) => {
    const { assessment: judged } = attention;
    assert(judged !== undefined);
    const problems = restrictedTo && restrictProblems(facts.problems ?? [], stored.inventory, restrictedTo);
    const assessment = problems === undefined ? judged : keepVerdicts(assessInventory(inventory, nowMs, problems), judged.rows);
    const totals = sumRows(assessment.rows, (row) => !isLeftAlone(row));
    const states = [
      inventory.refreshedAtMs,
      areRunsSuspended,
      assessment.rows.map(({ row, status, summary }) => [row.hold, row.schedules, status, summary]),
    ];
    const version = createHash('sha256').update(JSON.stringify(states)).digest('hex').slice(0, 16);
    return { ...inventory, ...assessment, version, totals, isRestricted: restrictedTo !== undefined, areRunsSuspended };
  });
  return { ...assessed, attention };
}

/** Gives rows without details the verdicts that were made from the whole data. A verdict names no package and no other machine. */
function keepVerdicts(redacted: InventoryAssessment, judged: readonly SummarizedRow[]) {
  const verdicts = new Map(judged.map(({ row, status, summary }) => [getInventoryRowId(row), { status, summary }]));
  const rows = redacted.rows.flatMap((assessed) => {
    const verdict = verdicts.get(getInventoryRowId(assessed.row));
    return verdict === undefined ? [] : { ...assessed, ...verdict };
  });
  return { ...redacted, rows: rows.sort(compareUrgency) };
}

const tonesByLevel: Readonly<Record<AttentionLevel, Tone>> = {
  broken: 'bad',
  attention: 'warn',
  unknown: 'warn',
  dismissed: 'neutral',
  routine: 'live',
  ok: 'good',
  unchecked: 'neutral',
};

const verdictLabels: Readonly<Record<SiteVerdict['level'], string>> = {
  broken: 'action needed',
  attention: 'action needed',
  unknown: 'unknown',
  dismissed: 'no new problems',
  routine: 'no problems',
  ok: 'all is well',
};

export function getRowTone({ summary }: SummarizedRow): Tone {
  return tonesByLevel[summary.level];
}

export function describeRowHold({ untilMs }: NonNullable<InventoryRow['hold']>): string {
  return untilMs === undefined ? 'on hold' : `on hold until ${formatDateTime(untilMs)}`;
}

/** A rollback resets the guest, but not the date of the update in the records. */
export function wasLastUpdateUndone({ lastPatchedAtMs = Infinity }: InventoryRow, problems: AssessedRow['problems'] = []): boolean {
  return problems.some(({ sinceMs, facts: { rollback, isTakenBack } = {} }) =>
    rollback === undefined
      ? isTakenBack === true && lastPatchedAtMs <= sinceMs
      : rollback.fromMs <= lastPatchedAtMs && lastPatchedAtMs <= rollback.toMs,
  );
}

/** @param cluster - The name of the cluster, if it is known and the account may see it. */
export function renderInventoryHeading(inventory: DisplayedInventory, nowMs: number, buttons: SafeHtml, cluster?: string): SafeHtml {
  const { level, headline, nextRun, unchecked, needsAttention } = inventory.attention;
  const verdict = { tone: tonesByLevel[level], status: needsAttention ? 'action needed' : verdictLabels[level], title: headline, buttons };
  if (!inventory.known) return renderHeading({ ...verdict, context: cluster ?? '', subtitle: toSentenceCase(inventory.why) });
  const { refreshedAtMs, guestListError } = inventory.value;
  const heading = renderHeading({
    ...verdict,
    context: `${cluster === undefined ? 'Checked' : `${cluster}, checked`} ${formatAge(refreshedAtMs, nowMs)}`,
    explanation: markup`<p class="soft">${nextRun === undefined ? emptyHtml : markup`<a href="#outlook">${nextRun}.</a> `}${unchecked === undefined ? '' : `${unchecked}.`}</p>`,
  });
  return markup`${heading}${guestListError === undefined ? emptyHtml : renderNote('warn', 'The guests could not be listed, so some may be missing', guestListError)}`;
}

export function renderInventoryTiles(inventory: DisplayedInventory, nowMs: number): SafeHtml {
  if (!inventory.known || inventory.value.totals.enrolled === 0) return emptyHtml;
  const { rows, totals } = inventory.value;
  const { security, pending, unclassified, securitySinceMs } = totals.updates;
  const hasCounts = ({ counts }: AssessedRow) => counts !== undefined;
  const hasRestartState = (assessed: AssessedRow) => hasCounts(assessed) && assessed.needsRestart !== undefined;
  const withUpdates = rows.filter(({ row, lastKnownCounts }) => !isLeftAlone(row) && (lastKnownCounts?.pending ?? 0) > 0).length;
  const securityDetails = [
    ...(securitySinceMs === undefined ? [] : [`oldest: ${formatRoughDuration(nowMs - securitySinceMs)}`]),
    ...(unclassified === 0 ? [] : [`${unclassified} more may be security updates (the vendor does not say)`]),
  ];
  const pendingDetails = withUpdates === 0 ? [] : [`on ${pluralize(withUpdates, 'machine')}`];
  const restartDetails = totals.needRestart === 0 ? [] : ['to run what is installed'];
  return renderTiles('figures', [
    {
      label: 'Security updates',
      ...describeTotal(inventory.value, security, hasCounts, securityDetails),
      href: buildTableUrl({ show: 'security' }),
    },
    {
      label: 'All updates',
      ...describeTotal(inventory.value, pending, hasCounts, pendingDetails),
      href: buildTableUrl({ sort: 'updates', order: 'desc' }),
    },
    {
      label: 'Restart needed',
      ...describeTotal(inventory.value, totals.needRestart, hasRestartState, restartDetails),
      href: buildTableUrl({ show: 'restart' }),
    },
    {
      label: 'No current data',
      value: String(totals.unknown),
      detail: totals.unknown === 0 ? '' : 'the totals may miss updates on these machines',
      tone: totals.unknown > rows.filter(({ isCommandOnly }) => isCommandOnly).length ? 'warn' : undefined,
      href: buildTableUrl({ show: 'unknown' }),
    },
    {
      label: 'Out of support',
      value: String(totals.outOfSupport),
      detail: totals.outOfSupport === 0 ? '' : 'no more security fixes',
      tone: totals.outOfSupport > 0 ? 'bad' : undefined,
      href: buildTableUrl({ show: 'unsupported' }),
    },
  ]);
}

/**
 * Words a total that may miss some machines. It then reads `3+`, or `0` with the number of machines that this is true for. It is `unknown`
 * only if it is true for none.
 */
function describeTotal(
  { rows, totals, guestListError }: AssessedInventory,
  total: number,
  isKnown: (assessed: AssessedRow) => boolean,
  details: readonly string[],
): Pick<Tile, 'value' | 'detail'> {
  const known = rows.filter((assessed) => !isLeftAlone(assessed.row) && isKnown(assessed)).length;
  const unknown = totals.enrolled - known;
  const gaps = [...(unknown === 0 ? [] : [`${unknown} unknown`]), ...(guestListError === undefined ? [] : ['others may be missing'])];
  if (gaps.length === 0) return { value: String(total), detail: details.join('; ') };
  if (total > 0) return { value: `${total}+`, detail: details.join('; ') };
  if (known === 0) return { value: 'unknown', detail: details.join('; ') };
  return { value: '0', detail: [[`on ${pluralize(known, 'machine')}`, ...gaps].join(', '), ...details].join('; ') };
}

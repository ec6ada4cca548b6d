/** Answers "am I patched?" with a headline and a few totals. */
import { getInventoryRowId, type Inventory } from '../../../model/inventory/inventory.ts';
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
import { capitalizeSentence } from '../../../report/terminal/text-layout.ts';
import { buildTableUrl } from '../../table-selection.ts';
import { formatAge, formatRoughDuration, renderHeading, renderNote, renderTiles, type Tile, type Tone } from '../components.ts';
import { needsOwner, omitRepeatedProblems } from '../../../model/records/open-problems.ts';
import {
  compareUrgency,
  isLeftAlone,
  summarizeMachine,
  type AttentionLevel,
  type SummarizedRow,
} from '../../../model/inventory/machine-summary.ts';
import type { TimerOutlook } from '../../../model/schedules/timer-outlook.ts';
import { judgeSite, type SiteVerdict } from '../../../report/updates/verdict.ts';
import type { AccountPermissions } from '../../auth/permissions.ts';
import { restrictInventory, restrictProblems } from '../../auth/visible-inventory.ts';
import type { WebUiStoredData } from '../../page-data.ts';

export interface AssessedInventory extends InventoryAssessment, Omit<Inventory, 'rows'> {
  readonly rows: readonly SummarizedRow[];
  readonly verdict: SiteVerdict;
  /** They leave out the machines that proxroll leaves alone, such as stopped guests. */
  readonly totals: InventoryTotals;
  /** True if the account may see only part of the cluster, so rows and details have been removed. */
  readonly isRestricted: boolean;
  /** True while a node is drained, because no run patches a node until it is back in service. */
  readonly areRunsSuspended: boolean;
}

export type DisplayedInventory = QueryResult<AssessedInventory>;

interface InventoryViewOptions {
  readonly timer?: TimerOutlook | undefined;
  /** The permissions of an account that may see only part of the cluster. */
  readonly restrictedTo?: AccountPermissions;
  readonly areRunsSuspended?: boolean;
}

export function toDisplayedInventory(
  stored: Pick<WebUiStoredData, 'inventory' | 'problems'>,
  nowMs: number,
  { timer, restrictedTo, areRunsSuspended = false }: InventoryViewOptions = {},
): DisplayedInventory {
  const isRestricted = restrictedTo !== undefined;
  const open = stored.problems.known ? stored.problems.value : [];
  const problems = isRestricted ? restrictProblems(open, stored.inventory, restrictedTo) : open;
  // A summary hides nothing, but is derived from package names, which a restricted row lacks.
  const originals = new Map((stored.inventory.known ? stored.inventory.value.rows : []).map((row) => [getInventoryRowId(row), row]));
  const summarize = (assessed: AssessedRow): SummarizedRow => ({
    ...assessed,
    summary: summarizeMachine({ ...assessed, row: originals.get(getInventoryRowId(assessed.row)) ?? assessed.row }, timer, nowMs),
  });
  return mapQueryResult(isRestricted ? restrictInventory(stored.inventory, restrictedTo) : stored.inventory, (inventory) => {
    const assessment = assessInventory(inventory, nowMs, problems);
    const rows = assessment.rows.map(summarize).sort(compareUrgency);
    const totals = sumRows(rows, (row) => !isLeftAlone(row));
    const verdict = judgeSite({ ...inventory, rows, problems: stored.problems.known ? problems : undefined, timer, isRestricted }, nowMs);
    return { ...inventory, ...assessment, rows, totals, verdict, isRestricted, areRunsSuspended };
  });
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

/** @param cluster - The name of the cluster, if it is known and the account may see it. */
export function renderInventoryHeading(inventory: DisplayedInventory, nowMs: number, buttons: SafeHtml, cluster?: string): SafeHtml {
  if (!inventory.known) {
    const subtitle = capitalizeSentence(inventory.why);
    return renderHeading({
      tone: 'warn',
      status: 'unknown',
      context: cluster ?? '',
      title: 'The update status is unknown',
      subtitle,
      buttons,
    });
  }
  const { verdict, refreshedAtMs, guestListError } = inventory.value;
  const { level, headline, nextRun, unchecked } = verdict;
  const problems = omitRepeatedProblems(inventory.value.problems);
  const heading = renderHeading({
    tone: tonesByLevel[level],
    status: problems.some(needsOwner) ? pluralize(problems.length, 'open problem') : verdictLabels[level],
    context: `${cluster === undefined ? 'Checked' : `${cluster}, checked`} ${formatAge(refreshedAtMs, nowMs)}`,
    title: headline,
    explanation: markup`<p class="soft">${nextRun === undefined ? emptyHtml : markup`<a href="#outlook">${nextRun}.</a> `}${unchecked === undefined ? '' : `${unchecked}.`}</p>`,
    buttons,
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

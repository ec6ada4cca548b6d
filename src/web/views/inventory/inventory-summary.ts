/** Answers "am I patched?" with a headline and a few totals. */
import type { Inventory } from '../../../model/inventory/inventory.ts';
import {
  assessInventory,
  isOnlyUntracked,
  isProblemOfRow,
  isWatched,
  needsAttention,
  updateStatusLabels,
  type AssessedRow,
  type InventoryAssessment,
  type UpdateStatus,
} from '../../../model/inventory/status.ts';
import { mapQueryResult, type QueryResult } from '../../../model/query-result.ts';
import { pluralize } from '../../../model/text/format.ts';
import { markup, emptyHtml, type SafeHtml } from '../../../report/html/markup.ts';
import { capitalizeSentence } from '../../../report/terminal/text-layout.ts';
import { buildTableUrl } from '../../table-selection.ts';
import { formatAge, formatRoughDuration, renderHeading, renderNote, renderTiles, type Tile, type Tone } from '../components.ts';
import { omitRepeatedProblems, type MachineProblem } from '../../../model/records/open-problems.ts';
import { getProblemTone } from './open-problems.ts';

export interface AssessedInventory extends InventoryAssessment, Omit<Inventory, 'rows'> {
  /** True if the account may see only part of the cluster, so rows and details have been removed. */
  readonly isRestricted: boolean;
  /** True while a node is drained, because no run patches a node until it is back in service. */
  readonly areRunsSuspended: boolean;
}

export type DisplayedInventory = QueryResult<AssessedInventory>;

export function toDisplayedInventory(
  inventory: QueryResult<Inventory>,
  problems: readonly MachineProblem[],
  nowMs: number,
  isRestricted: boolean,
  areRunsSuspended = false,
): DisplayedInventory {
  return mapQueryResult(inventory, (value) => ({ ...value, ...assessInventory(value, nowMs, problems), isRestricted, areRunsSuspended }));
}

const tonesByStatus: Readonly<Record<UpdateStatus, Tone>> = {
  'needs-repair': 'bad',
  'got-worse': 'bad',
  'out-of-support': 'bad',
  'security-updates': 'bad',
  unknown: 'warn',
  stale: 'warn',
  'rejected-version': 'warn',
  'restart-needed': 'warn',
  'kernel-pinned': 'warn',
  updates: 'live',
  drained: 'warn',
  skipped: 'neutral',
  'open-problem': 'warn',
  'up-to-date': 'good',
  'not-enrolled': 'neutral',
};

export function getRowTone({ status, problems: [problem] = [] }: AssessedRow): Tone {
  return problem === undefined ? tonesByStatus[status] : getProblemTone(problem);
}

/** @param cluster - The name of the cluster, if it is known and the account may see it. */
export function renderInventoryHeading(inventory: DisplayedInventory, nowMs: number, buttons: SafeHtml, cluster?: string): SafeHtml {
  const prefix = cluster === undefined ? '' : `${cluster}: `;
  if (!inventory.known) {
    const subtitle = capitalizeSentence(inventory.why);
    return renderHeading({
      tone: 'warn',
      status: 'unknown',
      context: '',
      title: `${prefix}The update status is unknown`,
      subtitle,
      buttons,
    });
  }
  const { status, refreshedAtMs, guestListError } = inventory.value;
  const problems = omitRepeatedProblems(inventory.value.problems);
  const tone = isIncompleteByDesign(inventory.value) ? 'neutral' : tonesByStatus[status];
  const heading = renderHeading({
    tone: problems.length === 0 || tone === 'bad' ? tone : 'warn',
    status: problems.length === 0 ? formatWorstStatus(inventory.value) : pluralize(problems.length, 'open problem'),
    context: `Checked ${formatAge(refreshedAtMs, nowMs)}`,
    title: `${prefix}${formatHeadline(inventory.value)}`,
    buttons,
  });
  return markup`${heading}${guestListError === undefined ? emptyHtml : renderNote('warn', 'The guests could not be listed, so some may be missing', guestListError)}`;
}

function isIncompleteByDesign({ rows: [worst], guestListError }: AssessedInventory): boolean {
  return worst !== undefined && isOnlyUntracked(worst) && guestListError === undefined;
}

/** Says how many machines have the worst status, so that the status of one container does not read as that of the cluster. */
function formatWorstStatus({ status, rows, totals }: AssessedInventory): string {
  const count = rows.filter((assessed) => assessed.row.enrolled && assessed.status === status).length;
  return `${updateStatusLabels[status]}${count === 0 || count === totals.enrolled ? '' : `: ${pluralize(count, 'machine')}`}`;
}

function formatHeadline({ status, rows, problems, totals: { enrolled, notEnrolled }, isRestricted }: AssessedInventory): string {
  const noun = notEnrolled === 0 ? 'machine' : 'enrolled machine';
  const scope = isRestricted ? ' that you can see' : '';
  const affected = rows.filter((assessed) => assessed.row.enrolled && needsAttention(assessed) && !isOnlyUntracked(assessed)).length;
  const others = problems.filter((problem) => isWatched(problem) && !rows.some(({ row }) => row.enrolled && isProblemOfRow(problem, row)));
  const total = affected + new Set(others.map(({ machine }) => machine)).size;
  if (total > affected) return `${pluralize(total, 'machine')}${scope} ${total === 1 ? 'needs' : 'need'} attention`;
  if (enrolled === 0) return `No machine${scope} is enrolled for patching`;
  if (status === 'up-to-date')
    return enrolled === 1 ? `The only ${noun}${scope} is up to date` : `All ${enrolled} ${noun}s${scope} are up to date`;
  if (affected === 0) return 'The update status is incomplete';
  return `${affected} of ${pluralize(enrolled, noun)}${scope} ${affected === 1 ? 'needs' : 'need'} attention`;
}

export function renderInventoryTiles(inventory: DisplayedInventory, nowMs: number): SafeHtml {
  if (!inventory.known || inventory.value.totals.enrolled === 0) return emptyHtml;
  const { rows, totals } = inventory.value;
  const { security, pending, unclassified, securitySinceMs } = totals.updates;
  const hasCounts = ({ counts }: AssessedRow) => counts !== undefined;
  const hasRestartState = (assessed: AssessedRow) => hasCounts(assessed) && assessed.needsRestart !== undefined;
  const withUpdates = rows.filter(({ row, lastKnownCounts }) => row.enrolled && (lastKnownCounts?.pending ?? 0) > 0).length;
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
      tone: security > 0 ? 'bad' : undefined,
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
      tone: totals.needRestart > 0 ? 'warn' : undefined,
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
  const known = rows.filter((assessed) => assessed.row.enrolled && isKnown(assessed)).length;
  const unknown = totals.enrolled - known;
  const gaps = [...(unknown === 0 ? [] : [`${unknown} unknown`]), ...(guestListError === undefined ? [] : ['others may be missing'])];
  if (gaps.length === 0) return { value: String(total), detail: details.join('; ') };
  if (total > 0) return { value: `${total}+`, detail: details.join('; ') };
  if (known === 0) return { value: 'unknown', detail: details.join('; ') };
  return { value: '0', detail: [[`on ${pluralize(known, 'machine')}`, ...gaps].join(', '), ...details].join('; ') };
}

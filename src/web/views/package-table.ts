/** Renders the parts that all tables of packages share. */
import type { PendingUpdate, UpdateClass } from '../../model/inventory/inventory.ts';
import { formatWithholding } from '../../model/rejected-versions/rejection-text.ts';
import { markup, emptyHtml, type SafeHtml } from '../../report/html/markup.ts';
import { formatRoughDuration, renderBadge, renderSmall, type Tone } from './components.ts';
import type { WaitingMachine } from '../../model/inventory/by-package.ts';

/** A kernel update can name hundreds of CVEs, so longer lists are collapsed. */
const maxUnfoldedCves = 4;

const classTones: Readonly<Record<UpdateClass, Tone>> = { security: 'bad', unclassified: 'warn', other: 'neutral' };

/** On a phone, the stylesheet puts the second column below the first. */
export function renderPackageTable(headings: readonly [string, string, string], rows: readonly SafeHtml[]): SafeHtml {
  return markup`<div class="table"><table class="packages"><thead><tr>${headings.map((heading) => markup`<th scope="col">${heading}</th>`)}</tr></thead>
    <tbody>${rows}</tbody></table></div>`;
}

export function renderVersionChange({ from, to }: Pick<PendingUpdate, 'from' | 'to'>): SafeHtml {
  return markup`<code>${to}</code> ${renderSmall(from === undefined ? 'new package' : `from ${from}`)}`;
}

export function renderUpdateClass(updateClass: UpdateClass, firstSeenAtMs: number | undefined, nowMs: number): SafeHtml {
  const age = firstSeenAtMs === undefined ? '' : `open for ${formatRoughDuration(nowMs - firstSeenAtMs)}`;
  return markup`${renderBadge(classTones[updateClass], updateClass)} ${renderSmall(age)}`;
}

/** Renders the version for which a machine waits, and why no run installs it, if that is so. */
export function renderAwaitedVersion({ update, keptBackFix }: WaitingMachine): SafeHtml {
  if (update !== undefined) return markup`${renderVersionChange(update)}${renderLeftOutReason(update)}`;
  return markup`${keptBackFix === undefined ? emptyHtml : renderVersionChange(keptBackFix)}<small class="warn">kept back by apt</small>`;
}

/** Says why no run installs the update, if that is so. */
function renderLeftOutReason({ withheld, skippedByConfig }: PendingUpdate): SafeHtml {
  const reason = withheld === undefined ? skippedByConfig && 'excluded by the upgrade setting' : formatWithholding(withheld);
  return reason === undefined ? emptyHtml : markup`<small class="warn">${reason}</small>`;
}

export function renderCves(cves: readonly string[]): SafeHtml {
  const list = renderSmall(cves.join(', '));
  return cves.length <= maxUnfoldedCves ? list : markup`<details class="fold"><summary>${cves.length} CVEs</summary>${list}</details>`;
}

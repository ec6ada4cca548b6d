/** Renders the overview: the run if there is one, and otherwise the verdict and the main action above the machines, and the next run below them. */
import { markup, emptyHtml, type SafeHtml } from '../../report/html/markup.ts';
import { findUnfinishedDisplayedRun, type WebUiViewData } from '../page-data.ts';
import { checkForUpdatesButton, renderButtons, type WebUiUser } from './buttons.ts';
import { renderHeading } from './components.ts';
import { emptyHomeSections, type HomePageSections } from './live-sections.ts';
import { renderInventoryHeading, renderInventoryTiles, type DisplayedInventory } from './inventory/inventory-summary.ts';
import { renderRecentRunResult } from './runs/last-run.ts';
import { chooseNextRunButtons, renderNextRunCard, renderPlanCaveat } from './next-run.ts';
import { isRunActive, renderRunSections } from './runs/run.ts';
import { renderScheduleList } from './schedules.ts';
import { renderSecurityChart } from './inventory/security-chart.ts';
import { isCheckRunning, isRunStarting, renderStartNotices } from './start-notices.ts';
import { renderOpenProblems } from './inventory/open-problems.ts';

export function renderHomeSections(data: WebUiViewData, viewer: WebUiUser, inventory: DisplayedInventory): HomePageSections {
  const { damaged } = data.stored;
  if (damaged !== undefined) {
    const title = `The journal of run ${damaged.run} is damaged`;
    const now = markup`${renderHeading({ tone: 'bad', status: 'action needed', context: '', title, subtitle: damaged.why })}
      <p class="advice">To see the remaining temporary changes and how to recover, run <code class="command">proxroll status</code></p>${renderOpenProblems(data)}`;
    return { ...emptyHomeSections, now };
  }
  const run = findUnfinishedDisplayedRun(data.stored);
  if (run !== undefined) {
    const sections = renderRunSections(run, data, viewer);
    // Older problems must not push the map of a working run off the screen.
    const place = isRunActive(run.state, data) ? 'cluster' : 'now';
    return { ...sections, [place]: markup`${sections[place]}${renderOpenProblems(data)}` };
  }
  const isBusy = isCheckRunning(data) || isRunStarting(data);
  const { main } = chooseNextRunButtons(data);
  const check = isBusy ? undefined : { ...checkForUpdatesButton, isPrimary: main === undefined && !inventory.known };
  const buttons = markup`${renderPlanCaveat(data)}${renderButtons(viewer, main, check)}`;
  const cluster = (inventory.known ? inventory.value.cluster : undefined) ?? data.stored.run?.state.cluster;
  const now = markup`${renderInventoryHeading(inventory, data.nowMs, buttons, cluster)}
    <div>${renderOpenProblems(data)}${renderStartNotices(data)}${renderRecentRunResult(data)}${renderOutdatedNotice(data, inventory)}</div>`;
  const outlook = markup`${renderInventoryTiles(inventory, data.nowMs)}
    <div class="panels">${renderNextRunCard(data, viewer)}${inventory.known ? renderSecurityChart(inventory.value.history, data.nowMs) : emptyHtml}</div>
    ${renderScheduleList(data, viewer)}`;
  return { ...emptyHomeSections, now, outlook };
}

/**
 * Renders a notice if the inventory is older than the last run. A run refreshes the inventory only after it has ended, and that refresh can
 * take a minute or fail.
 */
function renderOutdatedNotice({ stored }: WebUiViewData, inventory: DisplayedInventory): SafeHtml {
  const isOutdated = inventory.known && inventory.value.refreshedAtMs < (stored.run?.state.lastAtMs ?? 0);
  return isOutdated ? markup`<p class="note neutral">The figures below were collected before the last run ended.</p>` : emptyHtml;
}

/** Renders the applications of a machine. */
import {
  applicationKindLabels,
  describeApplicationState,
  formatAvailableVersion,
  formatInstalledVersion,
} from '../../../model/applications/application-text.ts';
import type { Application } from '../../../model/applications/application.ts';
import type { InventoryRow } from '../../../model/inventory/inventory.ts';
import { emptyHtml, markup, type SafeHtml } from '../../../report/html/markup.ts';
import { formatAge, renderBadge, renderSmall } from '../components.ts';
import { renderPackageTable } from '../package-table.ts';

export function countApplicationUpdates({ applications = [] }: InventoryRow): number {
  return applications.filter(({ available }) => available.state === 'outdated').length;
}

export function renderApplications({ applications = [] }: InventoryRow, nowMs: number): SafeHtml {
  if (applications.length === 0) return emptyHtml;
  return markup`<h2>Applications</h2>${renderPackageTable(
    ['Application', 'Installed', 'Available'],
    applications.map((one) => renderApplication(one, nowMs)),
  )}`;
}

function renderApplication(application: Application, nowMs: number): SafeHtml {
  const { name, kind, available, lastUpdate } = application;
  const version = formatAvailableVersion(application);
  return markup`<tr><th scope="row">${name} ${renderSmall(applicationKindLabels[kind])}</th>
    <td><code>${formatInstalledVersion(application)}</code> ${renderSmall(lastUpdate && `updated ${formatAge(lastUpdate.atMs, nowMs)}`)}</td>
    <td>${available.state === 'outdated' ? markup`<code>${version}</code>` : renderBadge(available.state === 'current' ? 'good' : 'neutral', version)} ${renderSmall(describeApplicationState(application))}</td></tr>`;
}

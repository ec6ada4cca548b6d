/** Renders a guest's history, with the buttons that plan and then start its rollback. */
import type { InventoryRow } from '../../../model/inventory/inventory.ts';
import type { QueryResult } from '../../../model/query-result.ts';
import {
  guestPatchLabels,
  listVersionChanges,
  summarizeGuestPatch,
  type GuestPatch,
  type GuestPatchResult,
} from '../../../report/history/guest-patches.ts';
import { markup, emptyHtml, type SafeHtml } from '../../../report/html/markup.ts';
import { formatDateTime } from '../../../report/terminal/time-format.ts';
import { findMissingPrivileges, getClusterVisibility } from '../../auth/permissions.ts';
import { getTargetPermissionScope } from '../../auth/scope.ts';
import { maxShownPatches, type GuestHistory } from '../../guest-history.ts';
import type { RollbackPreview } from '../../page-actions.ts';
import type { WebUiViewData } from '../../page-data.ts';
import { renderButtons, type Button, type WebUiUser } from '../buttons.ts';
import { renderBadge, renderNote, renderSmall, type Tone } from '../components.ts';
import { renderPackageTable } from '../package-table.ts';
import { findCurrentRequest, renderRequest } from '../start-notices.ts';
import { getMachineDetailsPath } from './machine-link.ts';
import { describeSaves, formatSaveDeletion } from '../../../model/copies/saves.ts';

const resultTones: Readonly<Record<GuestPatchResult, Tone>> = {
  verified: 'good',
  doubtful: 'warn',
  failed: 'bad',
  unverified: 'warn',
  'rolled-back': 'warn',
  'taken-back': 'neutral',
};

export function renderGuestHistory(
  row: InventoryRow,
  history: QueryResult<GuestHistory | undefined>,
  data: WebUiViewData,
  viewer: WebUiUser,
): SafeHtml {
  const hasFullView = getClusterVisibility(viewer.permissions) === 'full';
  if (!history.known) return renderNote('warn', 'Its history cannot be read', hasFullView ? history.why : undefined);
  if (history.value === undefined) return emptyHtml;
  // An entry under another title may be that of somebody else's guest with the same VMID.
  const patches = history.value.patches.filter(({ machine }) => hasFullView || machine === row.title);
  if (patches.length === 0 && history.value.snapshotAtMs === undefined && history.value.saves === undefined) return emptyHtml;
  const rows = patches.map((patch) => renderPatch(patch, row.title, hasFullView));
  return markup`<section id="guest-history" data-page="${getMachineDetailsPath(row)}"><h2>History</h2>
    <div>${renderRollback(row, history.value, data, viewer)}${renderSaves(history.value)}</div>
    ${renderPackageTable(['Time', 'Changes', 'Result'], rows)}
    ${patches.length < maxShownPatches ? emptyHtml : markup`<p class="soft">For earlier updates: <code>proxroll history ${String(row.vmid)}</code></p>`}</section>`;
}

function renderPatch(patch: GuestPatch, title: string, hasFullView: boolean): SafeHtml {
  const { run, atMs, result, removed } = patch;
  const packages = listVersionChanges(patch);
  const summary = summarizeGuestPatch(patch, title);
  const lines = [...packages.map(({ name, from = 'new', to }) => `${name} ${from} → ${to}`), ...removed.map((name) => `${name} removed`)];
  return markup`<tr><th scope="row"><a href="/runs/${run}">${formatDateTime(atMs)}</a></th>
    <td>${hasFullView && lines.length > 0 ? markup`<details class="fold"><summary>${summary}</summary>${lines.map(renderSmall)}</details>` : summary}</td>
    <td>${renderBadge(resultTones[result], guestPatchLabels[result])}</td></tr>`;
}

function renderSaves({ saves }: GuestHistory): SafeHtml {
  if (saves === undefined) return emptyHtml;
  return markup`<p class="soft">${describeSaves(saves)}. To read the data: <code>proxroll saves ${String(saves.vmid)}</code>. To delete it: <code>${String(formatSaveDeletion(saves.vmid))}</code></p>`;
}

function renderRollback(
  { vmid, title }: InventoryRow,
  { snapshotAtMs, isBackup }: GuestHistory,
  data: WebUiViewData,
  account: WebUiUser,
): SafeHtml {
  const target = String(vmid);
  if (snapshotAtMs === undefined)
    return markup`<p class="soft">It has no snapshot of proxroll to roll back to. For other ways back: <code>proxroll rollback ${target}</code></p>`;
  const viewer: WebUiUser = {
    ...account,
    findMissing: (action) => findMissingPrivileges(account.permissions, action, getTargetPermissionScope(target)),
  };
  const current = findCurrentRequest(data);
  const request = current?.action === 'plan-rollback' && current.target === target ? current : undefined;
  if (request !== undefined && request.answeredAtMs === undefined) return renderRequest(data);
  const preview = request?.rollback;
  const planButton: Button = {
    action: 'plan-rollback',
    label: preview === undefined ? 'Plan a rollback' : 'Plan again',
    fields: { target },
  };
  return markup`${
    preview === undefined
      ? markup`<p class="soft">It can return to its ${isBackup ? 'backup' : 'snapshot'} from ${formatDateTime(snapshotAtMs)}.</p>`
      : markup`<div class="note warn"><b>Plan of the rollback</b><ul>${preview.lines.map((line) => markup`<li>${line}</li>`)}</ul></div>`
  }${request === undefined ? emptyHtml : renderRequest(data)}${renderButtons(viewer, preview && createRollbackButton(title, target, preview), planButton)}`;
}

function createRollbackButton(title: string, target: string, { plan, snapshot, snapshotAtMs }: RollbackPreview): Button {
  return {
    action: 'rollback',
    label: 'Roll back',
    fields: { target, snapshot, plan },
    confirmation: {
      question: `Roll back ${title} now?`,
      consequences: [`The guest is stopped and saved, and then goes back to its state of ${formatDateTime(snapshotAtMs)}.`],
      label: 'Save and roll back',
      isDestructive: true,
    },
  };
}

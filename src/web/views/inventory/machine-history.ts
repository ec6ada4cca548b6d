/** Renders a machine's history, and a guest's restore points and saves with the buttons that plan and then start its rollback. */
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
import { getClusterVisibility } from '../../auth/permissions.ts';
import { maxShownPatches, type MachineHistory } from '../../machine-history.ts';
import type { RollbackPreview } from '../../page-actions.ts';
import type { WebUiViewData } from '../../page-data.ts';
import { renderButtons, scopeToTarget, type Button, type WebUiUser } from '../buttons.ts';
import { renderBadge, renderNote, renderSmall, type Tone } from '../components.ts';
import { renderPackageTable } from '../package-table.ts';
import { findCurrentRequest, renderRequest } from '../start-notices.ts';
import { getMachineTarget } from './machine-link.ts';
import { formatSaveDeletion } from '../../../model/copies/saves.ts';
import { describeCopy, type GuestCopy } from '../../../model/records/guest-copy.ts';
import { getCopyKind } from '../../../model/records/rollback-snapshots.ts';

const resultTones: Readonly<Record<GuestPatchResult, Tone>> = {
  verified: 'good',
  doubtful: 'warn',
  failed: 'bad',
  unverified: 'warn',
  'rolled-back': 'warn',
  'taken-back': 'neutral',
};

export function renderMachineHistory(
  row: InventoryRow,
  history: QueryResult<MachineHistory>,
  data: WebUiViewData,
  viewer: WebUiUser,
): SafeHtml {
  const hasFullView = getClusterVisibility(viewer.permissions) === 'full';
  if (!history.known) return renderNote('warn', 'Its history cannot be read', hasFullView ? history.why : undefined);
  // An entry under another title may be that of somebody else's guest with the same VMID.
  const patches = history.value.patches.filter(({ machine }) => hasFullView || machine === row.title);
  const rows = patches.map((patch) => renderPatch(patch, row.title, hasFullView));
  const hasPast = patches.length + history.value.restorePoints.length + history.value.saves.length > 0;
  return markup`<section id="restore">${row.kind === 'guest' && hasPast ? markup`<h2>Restore points and saves</h2><div>${renderRollback(row, history.value, data, viewer)}</div>${renderCopies(row, history.value, hasFullView)}` : emptyHtml}</section>
    <section id="history">${rows.length === 0 ? emptyHtml : markup`<h2>History</h2>${renderPackageTable(['Run', 'Changes', 'Result'], rows)}`}
    ${history.value.isPartial ? markup`<p class="soft">Reading older runs&hellip;</p>` : emptyHtml}${patches.length < maxShownPatches ? emptyHtml : markup`<p class="soft">For earlier updates: <code>proxroll history ${getMachineTarget(row)}</code></p>`}</section>`;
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

/** The name of a backup or a dataset includes its storage, which the account may not be allowed to see. */
function renderCopies({ vmid = 0 }: InventoryRow, { restorePoints, saves }: MachineHistory, hasFullView: boolean): SafeHtml {
  const render = (copy: GuestCopy, badge: SafeHtml) =>
    markup`<tr><th scope="row"><a href="/runs/${copy.run}">${formatDateTime(copy.atMs)}</a></th><td>${hasFullView ? describeCopy(copy) : ''}</td><td>${badge}</td></tr>`;
  const rows = [
    ...restorePoints.map((copy) => render(copy, renderBadge('good', 'restore point'))),
    ...saves.map((copy) => render(copy, renderBadge('warn', 'saved before rollback'))),
  ];
  return markup`${rows.length === 0 ? emptyHtml : renderPackageTable(['Made', 'Name', 'Type'], rows)}
    ${saves.length === 0 ? emptyHtml : markup`<p class="soft">A save stays until you delete it. To read the data: <code>proxroll saves ${vmid}</code>. To delete it: <code>${String(formatSaveDeletion(vmid))}</code></p>`}`;
}

function renderRollback(
  { vmid, title }: InventoryRow,
  { restorePoints: [newest] }: MachineHistory,
  data: WebUiViewData,
  account: WebUiUser,
): SafeHtml {
  const target = String(vmid);
  if (newest === undefined)
    return markup`<p class="soft">It has no snapshot of proxroll to roll back to. For other ways back: <code>proxroll rollback ${target}</code></p>`;
  const viewer = scopeToTarget(account, target);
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
      ? markup`<p class="soft">It can return to its ${getCopyKind(newest.name)} from ${formatDateTime(newest.atMs)}.</p>`
      : markup`<div class="note warn"><b>Plan of the rollback</b><ul>${preview.lines.map((line) => markup`<li>${line}</li>`)}</ul></div>`
  }${request === undefined ? emptyHtml : renderRequest(data)}${renderButtons(viewer, preview && createRollbackButton(title, target, preview), planButton)}`;
}

function createRollbackButton(title: string, target: string, { plan, snapshot, snapshotAtMs, isSaved }: RollbackPreview): Button {
  const goal = `goes back to its state of ${formatDateTime(snapshotAtMs)}`;
  return {
    action: 'rollback',
    label: 'Roll back',
    fields: { target, snapshot, plan },
    confirmation: {
      question: `Roll back ${title} now?`,
      consequences: [
        isSaved
          ? `The guest is stopped and saved, and then ${goal}. What it has written since stays in the save.`
          : `The guest ${goal}. This plan makes no new save.`,
      ],
      label: isSaved ? 'Save and roll back' : 'Roll back without a new save',
      isDestructive: true,
    },
  };
}

/** Renders the actions of the web UI as HTML forms, so that they also work without JavaScript. */
import { maxRunReasonLength } from '../../model/run/audit.ts';
import { markup, emptyHtml, type SafeHtml } from '../../report/html/markup.ts';
import type { RunState } from '../../engine/journal/run-state.ts';
import { getTargetPermissionScope } from '../auth/scope.ts';
import { findMissingPrivileges, formatMissingPrivileges, type MissingPrivileges } from '../auth/permissions.ts';
import type { WebAccount } from '../auth/login.ts';
import type { WebUiAction } from '../page-actions.ts';

export interface WebUiUser extends WebAccount {
  /** The CSRF token that every form of this account includes. */
  readonly token: string;
  /** Lists the Proxmox VE privileges that the user lacks to perform an action on the displayed plan or run. */
  findMissing(action: WebUiAction['wish']): readonly MissingPrivileges[];
}

export interface Button {
  readonly action: WebUiAction['wish'];
  readonly label: string;
  readonly fields?: Readonly<Record<string, string>>;
  /** The primary button is highlighted. */
  readonly isPrimary?: boolean;
  /** If this is set, the first click only shows the question, and a second button sends the action. */
  readonly confirmation?: {
    readonly question: string;
    readonly consequences: readonly string[];
    /** Long lists, which are folded away so that the button stays on the screen. */
    readonly details?: readonly string[];
    readonly label: string;
    readonly isDestructive?: true;
    /** Further fields that the user may fill in. */
    readonly inputs?: SafeHtml;
  };
}

export const checkForUpdatesButton: Button = { action: 'look', label: 'Check for updates' };

/** Returns the user with the privileges that count for the actions on one machine. */
export function scopeToTarget(account: WebUiUser, target: string): WebUiUser {
  const { permissions } = account;
  return { ...account, findMissing: (action) => findMissingPrivileges(permissions, action, getTargetPermissionScope(target, permissions)) };
}

export function createCancelButton({ run, phase, manualNode }: RunState): Button {
  const when = phase === 'running' ? 'The run ends at the next safe point. ' : '';
  const consequences = [
    `${when}Its temporary changes are undone, and guests move back.`,
    manualNode === undefined
      ? 'Machines that are already patched stay patched. The others are left unchanged.'
      : 'The node goes back into service without any further check.',
  ];
  return {
    action: 'cancel',
    label: 'Cancel run',
    fields: { run },
    confirmation: { question: 'Cancel this run?', consequences, label: 'Cancel the run', isDestructive: true },
  };
}

/**
 * Renders the buttons that the user is allowed to press. If a button is omitted for lack of privileges, a note lists the privileges that
 * the first such button needs.
 */
export function renderButtons(viewer: WebUiUser, ...buttons: readonly (Button | undefined)[]): SafeHtml {
  const checked = buttons.flatMap((button) => (button === undefined ? [] : { button, missing: viewer.findMissing(button.action) }));
  const allowed = checked.filter(({ missing }) => missing.length === 0).map(({ button }) => renderButton(button, viewer));
  const denied = checked.find(({ missing }) => missing.length > 0);
  return markup`${allowed.length === 0 ? emptyHtml : markup`<div class="buttons">${allowed}</div>`}${
    denied === undefined
      ? emptyHtml
      : markup`<p class="denied"><small>To use &ldquo;${denied.button.label}&rdquo;, ${viewer.name} needs ${formatMissingPrivileges(denied.missing)}.</small></p>`
  }`;
}

function renderButton({ action, label, fields = {}, isPrimary, confirmation }: Button, viewer: WebUiUser): SafeHtml {
  const hidden = markup`${Object.entries(fields).map(([name, value]) => renderHiddenField(name, value))}`;
  const style = isPrimary === true ? 'primary' : '';
  if (confirmation === undefined) return renderActionForm(viewer, action, label, hidden, style);
  // The element's id includes the form's field values. If a live update changes the plan or the pause, the id changes too, which closes an
  // open confirmation.
  return markup`<details class="confirm" id="${['confirm', action, ...Object.values(fields)].join('-')}"><summary class="${style}"><span>${label}&hellip;</span><span>Go back</span></summary>
    <div><b>${confirmation.question}</b>${confirmation.consequences.map((text) => markup`<p>${text}</p>`)}${renderDetails(confirmation.details)}
    ${renderActionForm(viewer, action, confirmation.label, markup`${hidden}${confirmation.inputs ?? renderReasonField(fields['plan'])}`, confirmation.isDestructive ? 'danger' : 'primary')}</div></details>`;
}

function renderDetails(details: readonly string[] = []): SafeHtml {
  if (details.length === 0) return emptyHtml;
  return markup`<details class="fold"><summary>Details</summary><div tabindex="0">${details.map((text) => markup`<p>${text}</p>`)}</div></details>`;
}

export const reasonAndEndFields = markup`<label class="reason">Reason<input type="text" name="reason" maxlength="${maxRunReasonLength}" placeholder="Optional" autocomplete="off"></label>
  <label class="reason">Until the start of this day (optional)<input type="date" name="until" max="9999-12-31"></label>`;

/** Every action that names a plan starts or approves it, and records a reason. */
function renderReasonField(digest: string | undefined): SafeHtml {
  if (digest === undefined) return emptyHtml;
  return markup`<label class="reason">Reason, recorded with plan <code>${digest}</code><input type="text" name="reason" maxlength="${maxRunReasonLength}" placeholder="Optional, such as a ticket number" autocomplete="off" /></label>`;
}

/**
 * Renders a form that posts an action with the account's CSRF token. The form's id contains the action, so that a live update replaces the
 * button instead of relabelling it under the user's focus.
 *
 * @param content - The fields that are sent along with the action.
 */
export function renderActionForm(
  { token }: WebUiUser,
  action: WebUiAction['wish'],
  label: string,
  content: SafeHtml,
  style = '',
): SafeHtml {
  return markup`<form id="do-${action}" method="post" action="/wish">${renderHiddenField('wish', action)}${renderHiddenField('token', token)}${content}<button class="${style}">${label}</button></form>`;
}

function renderHiddenField(name: string, value: string): SafeHtml {
  return markup`<input type="hidden" name="${name}" value="${value}" />`;
}

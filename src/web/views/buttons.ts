/** Renders the page's actions as HTML forms, so that they also work without JavaScript. */
import { markup, emptyHtml, type SafeHtml } from '../../report/html/markup.ts';
import type { RunState } from '../../engine/journal/run-state.ts';
import { formatMissingPrivileges, type MissingPrivileges } from '../auth/permissions.ts';
import type { WebAccount } from '../auth/login.ts';
import type { WebUiAction } from '../page-actions.ts';

export interface WebUiUser extends WebAccount {
  /** The CSRF token that every form of this account includes. */
  readonly token: string;
  /** Lists what the account lacks to perform an action on the plan or run that is shown. */
  findMissing(action: WebUiAction['wish']): readonly MissingPrivileges[];
}

interface ButtonOptions {
  /** The primary button is highlighted. */
  readonly isPrimary?: true;
  /** If this is set, the user has to read this text and confirm before the action is sent. */
  readonly confirmation?: string;
}

interface Button extends ButtonOptions {
  readonly action: WebUiAction['wish'];
  readonly label: string;
  readonly fields: Readonly<Record<string, string>>;
}

export function createButton(action: WebUiAction['wish'], label: string, fields: Button['fields'], options: ButtonOptions = {}): Button {
  return { action, label, fields, ...options };
}

export function createStartButton(digest: string): Button {
  return createButton('start', 'Start now', { plan: digest }, { isPrimary: true });
}

export function createCancelButton({ run, phase }: RunState): Button {
  const when = phase === 'running' ? 'The run ends at the next safe point. ' : '';
  const confirmation = `${when}Its temporary changes are undone, and guests move back. Machines that are already patched stay patched; the rest are left unchanged.`;
  return createButton('cancel', 'Cancel run', { run }, { confirmation });
}

/** Renders the buttons that the account may press. If any are not allowed, a note names the missing privileges for the first of them. */
export function renderButtons(viewer: WebUiUser, ...buttons: readonly Button[]): SafeHtml {
  const checked = buttons.map((button) => ({ one: button, missing: viewer.findMissing(button.action) }));
  const allowed = checked.filter(({ missing }) => missing.length === 0).map(({ one: button }) => renderButton(button, viewer));
  const denied = checked.find(({ missing }) => missing.length > 0);
  return markup`${allowed.length === 0 ? emptyHtml : markup`<div class="buttons">${allowed}</div>`}${
    denied === undefined
      ? emptyHtml
      : markup`<p class="soft">For &ldquo;${denied.one.label}&rdquo;, ${viewer.name} needs ${formatMissingPrivileges(denied.missing)}.</p>`
  }`;
}

function renderButton(button: Button, viewer: WebUiUser): SafeHtml {
  const { action, label, confirmation } = button;
  if (confirmation === undefined) return renderButtonForm(button, viewer);
  return markup`<details class="ask" id="ask-${action}"><summary>${label} &hellip;</summary>
    <p>${confirmation}</p>
    ${renderButtonForm(button, viewer)}</details>`;
}

/** The form's id contains its action. If a live update changes the action, the button is replaced and cannot be pressed by mistake. */
function renderButtonForm({ action, label, fields, isPrimary, confirmation }: Button, viewer: WebUiUser): SafeHtml {
  const hidden = Object.entries(fields).map(([name, value]) => renderHiddenField(name, value));
  const classAttribute = isPrimary === true ? markup` class="main"` : confirmation === undefined ? emptyHtml : markup` class="bad"`;
  return renderActionForm(viewer, action, label, markup`${hidden}`, classAttribute);
}

/**
 * Renders a form that posts an action with the account's CSRF token.
 *
 * @param content - The fields that are sent along with the action.
 */
export function renderActionForm(
  { token }: WebUiUser,
  action: WebUiAction['wish'],
  label: string,
  content: SafeHtml,
  classAttribute: SafeHtml = emptyHtml,
): SafeHtml {
  return markup`<form id="do-${action}" method="post" action="/wish">${renderHiddenField('wish', action)}${renderHiddenField('token', token)}${content}<button${classAttribute}>${label}</button></form>`;
}

function renderHiddenField(name: string, value: string): SafeHtml {
  return markup`<input type="hidden" name="${name}" value="${value}" />`;
}

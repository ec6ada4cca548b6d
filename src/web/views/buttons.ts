/** What a person can ask for, as forms: they work without a script too. */
import { markup, emptyHtml, type SafeHtml } from '../../report/html/markup.ts';
import type { RunState } from '../../engine/journal/run-state.ts';
import { formatMissingPrivileges, type MissingPrivileges } from '../auth/permissions.ts';
import type { WebAccount } from '../auth/login.ts';
import type { PageAction } from '../page-actions.ts';

export interface PageViewer extends WebAccount {
  /** In every form of theirs: another page of the same browser does not know it. */
  readonly token: string;
  /** Lists what the account lacks to perform an action on the plan or run that is shown. */
  findMissing(action: PageAction['wish']): readonly MissingPrivileges[];
}

interface ButtonOptions {
  /** The one that most people want. */
  readonly isMain?: true;
  /** What it does, said before it can be pressed. */
  readonly asks?: string;
}

interface Button extends ButtonOptions {
  readonly wish: PageAction['wish'];
  readonly label: string;
  readonly fields: Readonly<Record<string, string>>;
}

export function createButton(wish: PageAction['wish'], label: string, fields: Button['fields'], look: ButtonOptions = {}): Button {
  return { wish, label, fields, ...look };
}

export function createStartButton(digest: string): Button {
  return createButton('start', 'Start now', { plan: digest }, { isMain: true });
}

export function createCancelButton({ run, phase }: RunState): Button {
  const when = phase === 'running' ? 'The run ends at the next safe point. ' : '';
  const asks = `${when}Its temporary changes are undone, and guests move back. Machines that are done stay patched, all others stay as they are.`;
  return createButton('cancel', 'Cancel run', { run }, { asks });
}

/** Renders the buttons that the account may press, and names the privileges that the first of the others needs. */
export function renderButtons(viewer: PageViewer, ...all: readonly Button[]): SafeHtml {
  const checked = all.map((one) => ({ one, missing: viewer.findMissing(one.wish) }));
  const allowed = checked.filter(({ missing }) => missing.length === 0).map(({ one }) => renderButton(one, viewer));
  const denied = checked.find(({ missing }) => missing.length > 0);
  return markup`${allowed.length === 0 ? emptyHtml : markup`<div class="buttons">${allowed}</div>`}${
    denied === undefined
      ? emptyHtml
      : markup`<p class="soft">For &ldquo;${denied.one.label}&rdquo;, ${viewer.name} needs ${formatMissingPrivileges(denied.missing)}.</p>`
  }`;
}

function renderButton(one: Button, person: PageViewer): SafeHtml {
  const { wish, label, asks } = one;
  if (asks === undefined) return renderButtonForm(one, person);
  return markup`<details class="ask" id="ask-${wish}"><summary>${label} &hellip;</summary>
    <p>${asks}</p>
    ${renderButtonForm(one, person)}</details>`;
}

/** Named by its wish: one that turns into another must not keep the finger that is on it. */
function renderButtonForm({ wish, label, fields, isMain, asks }: Button, viewer: PageViewer): SafeHtml {
  const hidden = Object.entries(fields).map(([name, value]) => renderHiddenField(name, value));
  const look = isMain === true ? markup` class="main"` : asks === undefined ? emptyHtml : markup` class="bad"`;
  return renderActionForm(viewer, wish, label, markup`${hidden}`, look);
}

/** @param content what is sent with the wish */
export function renderActionForm(
  { token }: PageViewer,
  wish: PageAction['wish'],
  label: string,
  content: SafeHtml,
  look: SafeHtml = emptyHtml,
): SafeHtml {
  return markup`<form id="do-${wish}" method="post" action="/wish">${renderHiddenField('wish', wish)}${renderHiddenField('token', token)}${content}<button${look}>${label}</button></form>`;
}

function renderHiddenField(name: string, value: string): SafeHtml {
  return markup`<input type="hidden" name="${name}" value="${value}" />`;
}

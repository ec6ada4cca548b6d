/** What a person can ask for, as forms: they work without a script too. */
import { markup, nothing, type Markup } from '../report/page/markup.ts';
import type { RunState } from '../run/state.ts';
import { formatMissingPrivileges, type MissingPrivileges } from './permissions.ts';
import type { Person } from './login.ts';
import type { Wish } from './wish.ts';

export interface Viewer extends Person {
  /** In every form of theirs: another page of the same browser does not know it. */
  readonly token: string;
  /** Lists what the account lacks to perform an action on the plan or run that is shown. */
  findMissing(action: Wish['wish']): readonly MissingPrivileges[];
}

interface Look {
  /** The one that most people want. */
  readonly isMain?: true;
  /** What it does, said before it can be pressed. */
  readonly asks?: string;
}

interface Button extends Look {
  readonly wish: Wish['wish'];
  readonly label: string;
  readonly fields: Readonly<Record<string, string>>;
}

export function button(wish: Wish['wish'], label: string, fields: Button['fields'], look: Look = {}): Button {
  return { wish, label, fields, ...look };
}

export function startButton(digest: string): Button {
  return button('start', 'Start now', { plan: digest }, { isMain: true });
}

export function cancelButton({ run, phase }: RunState): Button {
  const when = phase === 'running' ? 'The run ends at the next safe point. ' : '';
  const asks = `${when}Its temporary changes are undone, and guests move back. Machines that are done stay patched, all others stay as they are.`;
  return button('cancel', 'Cancel run', { run }, { asks });
}

/** Renders the buttons that the account may press, and names the privileges that the first of the others needs. */
export function buttons(viewer: Viewer, ...all: readonly Button[]): Markup {
  const checked = all.map((one) => ({ one, missing: viewer.findMissing(one.wish) }));
  const allowed = checked.filter(({ missing }) => missing.length === 0).map(({ one }) => shown(one, viewer));
  const denied = checked.find(({ missing }) => missing.length > 0);
  return markup`${allowed.length === 0 ? nothing : markup`<div class="buttons">${allowed}</div>`}${
    denied === undefined
      ? nothing
      : markup`<p class="soft">For &ldquo;${denied.one.label}&rdquo;, ${viewer.name} needs ${formatMissingPrivileges(denied.missing)}.</p>`
  }`;
}

function shown(one: Button, person: Viewer): Markup {
  const { wish, label, asks } = one;
  if (asks === undefined) return formOf(one, person);
  return markup`<details class="ask" id="ask-${wish}"><summary>${label} &hellip;</summary>
    <p>${asks}</p>
    ${formOf(one, person)}</details>`;
}

/** Named by its wish: one that turns into another must not keep the finger that is on it. */
function formOf({ wish, label, fields, isMain, asks }: Button, viewer: Viewer): Markup {
  const hidden = Object.entries(fields).map(([name, value]) => hiddenField(name, value));
  const look = isMain === true ? markup` class="main"` : asks === undefined ? nothing : markup` class="bad"`;
  return formWith(viewer, wish, label, markup`${hidden}`, look);
}

/** @param content what is sent with the wish */
export function formWith({ token }: Viewer, wish: Wish['wish'], label: string, content: Markup, look: Markup = nothing): Markup {
  return markup`<form id="do-${wish}" method="post" action="/wish">${hiddenField('wish', wish)}${hiddenField('token', token)}${content}<button${look}>${label}</button></form>`;
}

function hiddenField(name: string, value: string): Markup {
  return markup`<input type="hidden" name="${name}" value="${value}" />`;
}

/** Answers browsers. Nothing here can change anything: what a person asks for is handed to the part that may. */
import { createHmac, timingSafeEqual } from 'node:crypto';
import { defined } from '../model/defined.ts';
import type { Clock } from '../ports/clock.ts';
import type { Http } from '../ports/http.ts';
import type { Store } from '../ports/store.ts';
import { dateTime } from '../report/clock-time.ts';
import { markup, type Markup } from '../report/page/markup.ts';
import { reportPage } from '../report/page/page.ts';
import { headlineText } from '../report/result.ts';
import { runReport } from '../report/run-report.ts';
import { JournalDamaged, journalPath, parseJournal } from '../run/journal.ts';
import { keptPlan, newestPlan } from '../run/seen-plans.ts';
import { isOver, type RunState } from '../run/state.ts';
import type { Viewer } from './buttons.ts';
import { markOf, readFacts, type Facts, type Seen } from './facts.ts';
import { closed, page } from './frame.ts';
import { homeParts, type Parts } from './home.ts';
import { cacheLogins } from './login-cache.ts';
import { verifyLogin, type Person } from './login.ts';
import { describePhase, renderPartialHome, renderPartialPlan, renderPartialReport } from './partial-view.ts';
import { findMissingPrivileges, formatMissingPrivileges, getVisibility, hasLostVisibility } from './permissions.ts';
import { planView } from './plan-view.ts';
import { guards, html, type PageAnswer, type PageRequest } from './request.ts';
import { cacheResources } from './resource-cache.ts';
import { rootOf } from './root.ts';
import { getPlanScope, getRunScope, type Scope } from './scope.ts';
import { script } from './script.ts';
import { style } from './style.ts';
import { extractTicket } from './ticket.ts';
import { wishIn, type Wish, type WishAnswer, type WishRequest } from './wish.ts';

export interface PageWorld {
  readonly store: Store;
  readonly http: Http;
  readonly clock: Clock;
  /** Only this page knows it, and it outlives a restart. */
  readonly secret: string;
  /** Hands a wish to the part that may fulfil it. */
  readonly ask: (request: WishRequest) => Promise<WishAnswer>;
  readonly isCarried: () => Promise<boolean>;
  /** Another address in tests. */
  readonly api?: string;
}

/** There is one set of views for accounts that may audit the whole cluster, and one for all others. */
interface Views {
  readonly home: (seen: Seen, viewer: Viewer) => Parts;
  readonly plan: (seen: Seen, viewer: Viewer) => Markup | Promise<Markup>;
  readonly headline: (state: RunState) => string;
  readonly report: (run: string, seen: Seen, viewer: Viewer) => Promise<PageAnswer | undefined>;
}

/** How long something takes is shown anew. */
const everyMs = 2000;
/** Whether something was written is looked at. */
const glanceMs = 500;
/** A browser that hears nothing for long takes this node for gone. */
const aliveMs = 10_000;
const mostWatchers = 20;

export function pageAnswers(world: PageWorld): (request: PageRequest) => Promise<PageAnswer> {
  const { store, clock, secret } = world;
  const listResources = cacheResources(clock, world.ask);
  const getLogin = cacheLogins(clock, (ticket, from) => verifyLogin(world, ticket, from, () => listResources(ticket, from)));
  const root = rootOf(world);
  let facts: Facts = {};
  let looked: { readonly atMs: number; readonly mark: string; readonly seen: Promise<Seen> } | undefined;
  let marked: { readonly atMs: number; readonly mark: Promise<string> } | undefined;
  let watchers = 0;

  return async (request) => {
    const { method, path } = request;
    if (method === 'GET' && path === '/style.css') return { status: 200, headers: { ...guards, 'content-type': 'text/css' }, body: style };
    if (method === 'GET' && path === '/script.js')
      return { status: 200, headers: { ...guards, 'content-type': 'text/javascript' }, body: script };
    const host = hostIn(request.headers['host']);
    const ticket = extractTicket(request.headers['cookie']);
    if (ticket === undefined) return html(401, closed('none', host, ''));
    const login = await getLogin(ticket, request.from);
    if (login.kind === 'silent') return html(503, closed('silent', host, login.why));
    if (login.kind !== 'person') return html(401, closed(login.kind, host, ''));
    const { person } = login;
    if (getVisibility(person.permissions) === 'none') return html(403, closed('no-right', host, person.name));
    if (method === 'GET' && path === '/live') return live(ticket, request.from, person);
    const { seen, viewer, views } = await openView(person, ticket, request.from);
    if (method === 'POST' && path === '/wish') return fulfil(request, viewer, ticket);
    if (method !== 'GET') return html(405, notThere(viewer));
    if (path === '/') return html(200, home(views.home(seen, viewer), viewer));
    if (path === '/plan') return html(200, framed('The plan', viewer, await views.plan(seen, viewer), path));
    if (path === '/runs') return html(200, framed('Runs', viewer, runsView(seen.facts, views.headline), path));
    const [, run] = /^\/runs\/(\d{8}-\d{4}-[0-9a-f]{1,8})$/.exec(path) ?? [];
    const report = run === undefined ? undefined : await views.report(run, seen, viewer);
    return report ?? html(404, notThere(viewer));
  };

  /** Every route gets its data and its views here, so that none of them decides for itself what an account may see. */
  async function openView(person: Person, ticket: string, from: string): Promise<{ seen: Seen; viewer: Viewer; views: Views }> {
    const shared = await seenNow();
    const viewer: Viewer = {
      ...person,
      token: createHmac('sha256', secret).update(person.name).digest('hex').slice(0, 32),
      findMissing: (action) => findMissingPrivileges(person.permissions, action, getShownScope(action, shared.facts)),
    };
    if (getVisibility(person.permissions) !== 'full')
      return {
        seen: { ...shared, ...defined({ look: root.look }) },
        viewer,
        views: { home: renderPartialHome, plan: renderPartialPlan, headline: describePhase, report: partialReport },
      };
    return {
      seen: { ...shared, ...defined({ root: root.facts(ticket, from), look: root.look, whatIf: root.whatIf }) },
      viewer,
      views: { home: homeParts, plan: thePlan, headline: headlineText, report: fullReport },
    };
  }

  /** Shared by all who watch. */
  async function seenNow(): Promise<Seen> {
    const mark = await markNow();
    if (looked?.mark === mark && clock.elapsed() - looked.atMs < everyMs / 2) return looked.seen;
    const seen = look();
    looked = { atMs: clock.elapsed(), mark, seen };
    return seen;
  }

  function markNow(): Promise<string> {
    if (marked === undefined || clock.elapsed() - marked.atMs >= glanceMs / 2) marked = { atMs: clock.elapsed(), mark: markOf(store) };
    return marked.mark;
  }

  /** Ends as soon as something is written, or when it is time to show how long it takes. */
  async function news(mark: string | undefined, gone: AbortSignal): Promise<void> {
    for (let waitedMs = 0; waitedMs < everyMs && !gone.aborted; waitedMs += glanceMs) {
      await clock.sleep(glanceMs, gone);
      if ((await markNow()) !== mark) return;
    }
  }

  async function look(): Promise<Seen> {
    facts = await readFacts(store, facts);
    const isUnfinished = facts.run !== undefined && !isOver(facts.run.state);
    const isCarried = isUnfinished && (await world.isCarried());
    return { nowMs: clock.now(), facts, isCarried };
  }

  /** Beside the one that is approved, or else the one before it. */
  async function thePlan(seen: Seen, viewer: Viewer): Promise<Markup> {
    const {
      facts: { planned, run },
      root: { approved } = {},
    } = seen;
    const isSame = approved !== undefined && approved.digest === planned?.digest;
    if (planned === undefined || isSame) return planView(seen, viewer);
    if (approved !== undefined) return planView(seen, viewer, await keptPlan(store, approved.digest));
    const before = (await newestPlan(store, planned.plan.takenAtMs))?.plan;
    const isOfThisTime = before !== undefined && !((run?.state.beganAtMs ?? 0) > before.takenAtMs);
    return planView(seen, viewer, isOfThisTime ? before : undefined);
  }

  async function fulfil({ headers, body, from }: PageRequest, viewer: Viewer, ticket: string): Promise<PageAnswer> {
    const { token = '', ...fields } = Object.fromEntries(new URLSearchParams(body));
    const isOurs = headers['origin'] === `https://${headers['host'] ?? ''}` && sameText(token, viewer.token);
    const wish = isOurs ? wishIn(fields) : undefined;
    if (wish === undefined || wish.wish === 'facts' || wish.wish === 'resources')
      return told(viewer, 400, { refused: 'this did not come from a button of this page', next: 'go back and reload it' });
    const missing = viewer.findMissing(wish.wish);
    if (missing.length > 0) {
      const seen = `it needs ${formatMissingPrivileges(missing)}`;
      return told(viewer, 403, { refused: `${viewer.name} may not do that`, seen, next: 'ask an administrator' });
    }
    const answer = await root.ask({ ticket, from, wish }, viewer);
    looked = undefined;
    return told(viewer, 'refused' in answer ? 409 : 200, answer);
  }

  function live(ticket: string, from: string, person: Person): PageAnswer {
    if (watchers >= mostWatchers) {
      const text = markup`<h1>${mostWatchers} others watch already</h1><p>Reload the page to see what is new.</p>`;
      return html(503, framed('Too many watch', person, text), { 'retry-after': '60' });
    }
    return {
      live: async (send, gone) => {
        watchers += 1;
        try {
          let before: Partial<Record<string, string>> = {};
          let { permissions } = person;
          let sentMs = clock.elapsed();
          const tell = (event: string, data: string) => {
            sentMs = clock.elapsed();
            send(event, data);
          };
          while (!gone.aborted) {
            const login = await getLogin(ticket, from);
            // The browser reloads on this event, which also removes what the account may no longer see.
            if (login.kind !== 'person' || hasLostVisibility(permissions, login.person.permissions)) return send('login', '');
            ({ permissions } = login.person);
            const { seen, viewer, views } = await openView(login.person, ticket, from);
            const parts = Object.entries(views.home(seen, viewer)).map(([id, { source }]) => [id, source] as const);
            for (const [id, source] of parts) if (before[id] !== source) tell(id, source);
            if (clock.elapsed() - sentMs >= aliveMs) tell('alive', '');
            before = Object.fromEntries(parts);
            await news(seen.facts.mark, gone);
          }
        } finally {
          watchers -= 1;
        }
      },
    };
  }

  async function fullReport(run: string, { facts: { run: shown } }: Seen): Promise<PageAnswer | undefined> {
    const now = shown?.state.run === run && !isOver(shown.state) ? shown : undefined;
    const written = now === undefined ? await store.read(`runs/${run}/report.html`) : undefined;
    const body = written ?? (await reportNow(run, now?.earlier ?? []));
    // It has its styles in itself, and no scripts.
    const policy = "default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";
    return body === undefined ? undefined : html(200, body, { 'content-security-policy': policy });
  }

  /** Of a run that is not over, or that an older release has left without a page. */
  async function reportNow(run: string, earlier: readonly RunState[]): Promise<string | undefined> {
    const journal = await readJournal(run);
    return journal === undefined ? undefined : reportPage(runReport(journal.entries, earlier));
  }

  async function partialReport(run: string, _seen: Seen, viewer: Viewer): Promise<PageAnswer | undefined> {
    const journal = await readJournal(run);
    return journal === undefined ? undefined : html(200, framed(`Run ${run}`, viewer, renderPartialReport(journal.state, viewer)));
  }

  async function readJournal(run: string): Promise<ReturnType<typeof parseJournal> | undefined> {
    const text = await store.read(journalPath(run));
    if (text === undefined) return undefined;
    try {
      return parseJournal(run, text);
    } catch (error) {
      if (error instanceof JournalDamaged) return undefined;
      throw error;
    }
  }
}

/** The scope of an action on the plan or run that the page shows. The root process checks the one that the request names. */
function getShownScope(action: Wish['wish'], { planned, run }: Facts): Scope {
  if (action === 'start' || action === 'approve') return getPlanScope(planned?.plan);
  return action === 'pause' || action === 'resume' || action === 'cancel' ? getRunScope(run?.state) : 'cluster';
}

function home(all: Parts, viewer: Viewer): string {
  const parts = Object.entries(all).map(([id, part]) => markup`<section id="${id}" data-live>${part}</section>\n`);
  return framed('proxroll', viewer, markup`${parts}`, '/');
}

function framed(title: string, { name }: Person, content: Markup, at?: string): string {
  return page({ title, who: name, ...defined({ at }) }, content);
}

function notThere(viewer: Viewer): string {
  return framed('Not found', viewer, markup`<h1>There is no such page</h1><p><a href="/">To the run</a></p>`);
}

function told(viewer: Viewer, status: number, answer: WishAnswer): PageAnswer {
  const [title, text] =
    'refused' in answer
      ? [answer.refused, [answer.seen, answer.next].filter(Boolean).join('; ')]
      : ['said' in answer ? answer.said : '', ''];
  return html(
    status,
    framed(
      title,
      viewer,
      markup`<h1 id="answer">${title}</h1>
        <p>${text}</p>
        <p><a href="/">Back to the run</a></p>`,
    ),
  );
}

function sameText(a: string, b: string): boolean {
  const [first, second] = [Buffer.from(a), Buffer.from(b)];
  return first.length === second.length && timingSafeEqual(first, second);
}

/** The name by which this page was opened, for links to Proxmox VE beside it. */
function hostIn(header = ''): string {
  return /^([A-Za-z0-9.-]{1,253}|\[[0-9a-f:]{2,45}\])(:\d{1,5})?$/i.exec(header)?.[1] ?? 'localhost';
}

/** Runs of the past, newest first, each with its report. */
function runsView({ run }: Facts, headline: Views['headline']): Markup {
  const states = run === undefined ? [] : [run.state, ...[...run.earlier].reverse()];
  if (states.length === 0) return markup`<h1>There has been no run yet</h1>`;
  return markup`<h1>Runs</h1>
    <ol class="runs">
      ${states.map(
        (state) => markup`<li><time>${dateTime(state.beganAtMs)}</time><a href="/runs/${state.run}">${headline(state)}</a></li>`,
      )}
    </ol>
    <p class="soft">Older ones: <code>proxroll history</code></p>`;
}

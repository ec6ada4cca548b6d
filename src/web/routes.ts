/** Answers browsers. Nothing here can change anything: what a person asks for is handed to the part that may. */
import { createHmac, timingSafeEqual } from 'node:crypto';
import { omitUndefined } from '../model/omit-undefined.ts';
import type { Clock } from '../ports/clock.ts';
import type { Http } from '../ports/http.ts';
import type { StateStore } from '../ports/store.ts';
import { formatDateTime } from '../report/terminal/time-format.ts';
import { markup, type SafeHtml } from '../report/html/markup.ts';
import { renderHtmlReport } from '../report/html/html-report.ts';
import { formatRunHeadline } from '../report/status/results.ts';
import { buildRunReport } from '../report/run-report/run-report.ts';
import { JournalDamagedError, getJournalPath, parseJournal } from '../engine/journal/journal.ts';
import { findPlanByDigest, readNewestFullPlan } from '../engine/planning/saved-plans.ts';
import { isRunOver, type RunState } from '../engine/journal/run-state.ts';
import type { PageViewer } from './views/buttons.ts';
import { readChangeMarker, readStoredPageData, type StoredPageData, type PageViewData } from './page-data.ts';
import { renderAccessDeniedPage, renderPageLayout } from './views/layout.ts';
import { renderHomeSections, type HomePageSections } from './views/home.ts';
import { cacheLogins } from './auth/login-cache.ts';
import { verifyLogin, type WebAccount } from './auth/login.ts';
import { describeRunPhase, renderPartialHome, renderPartialPlan, renderPartialReport } from './views/partial-view.ts';
import { findMissingPrivileges, formatMissingPrivileges, getVisibility, hasLostVisibility } from './auth/permissions.ts';
import { renderPlanView } from './views/plan.ts';
import { securityHeaders, buildHtmlResponse, type PageResponse, type PageRequest } from './http-messages.ts';
import { cacheClusterResources } from './auth/resource-cache.ts';
import { createRootHelperClient } from './root-helper-client.ts';
import { getPlanScope, getRunScope, type PermissionScope } from './auth/scope.ts';
import { browserScript } from './views/browser-script.ts';
import { pageStylesheet } from './views/stylesheet.ts';
import { extractTicket } from './auth/ticket.ts';
import { parsePageAction, type PageAction, type PageActionResult, type PageActionRequest } from './page-actions.ts';

export interface PageDependencies {
  readonly store: StateStore;
  readonly http: Http;
  readonly clock: Clock;
  /** Only this page knows it, and it outlives a restart. */
  readonly secret: string;
  /** Hands a wish to the part that may fulfil it. */
  readonly ask: (request: PageActionRequest) => Promise<PageActionResult>;
  readonly isCarried: () => Promise<boolean>;
  /** Another address in tests. */
  readonly api?: string;
}

/** There is one set of views for accounts that may audit the whole cluster, and one for all others. */
interface Views {
  readonly home: (seen: PageViewData, viewer: PageViewer) => HomePageSections;
  readonly plan: (seen: PageViewData, viewer: PageViewer) => SafeHtml | Promise<SafeHtml>;
  readonly headline: (state: RunState) => string;
  readonly report: (run: string, seen: PageViewData, viewer: PageViewer) => Promise<PageResponse | undefined>;
}

/** How long something takes is shown anew. */
const refreshIntervalMs = 2000;
/** Whether something was written is looked at. */
const pollIntervalMs = 500;
/** A browser that hears nothing for long takes this node for gone. */
const keepAliveMs = 10_000;
const maxLiveStreams = 20;

export function createPageHandler(world: PageDependencies): (request: PageRequest) => Promise<PageResponse> {
  const { store, clock, secret } = world;
  const listResources = cacheClusterResources(clock, world.ask);
  const getLogin = cacheLogins(clock, (ticket, from) => verifyLogin(world, ticket, from, () => listResources(ticket, from)));
  const root = createRootHelperClient(world);
  let facts: StoredPageData = {};
  let looked: { readonly atMs: number; readonly mark: string; readonly seen: Promise<PageViewData> } | undefined;
  let marked: { readonly atMs: number; readonly mark: Promise<string> } | undefined;
  let watchers = 0;

  return async (request) => {
    const { method, path } = request;
    if (method === 'GET' && path === '/style.css')
      return { status: 200, headers: { ...securityHeaders, 'content-type': 'text/css' }, body: pageStylesheet };
    if (method === 'GET' && path === '/script.js')
      return { status: 200, headers: { ...securityHeaders, 'content-type': 'text/javascript' }, body: browserScript };
    const host = parseHostHeader(request.headers['host']);
    const ticket = extractTicket(request.headers['cookie']);
    if (ticket === undefined) return buildHtmlResponse(401, renderAccessDeniedPage('none', host, ''));
    const login = await getLogin(ticket, request.from);
    if (login.kind === 'silent') return buildHtmlResponse(503, renderAccessDeniedPage('silent', host, login.why));
    if (login.kind !== 'person') return buildHtmlResponse(401, renderAccessDeniedPage(login.kind, host, ''));
    const { person } = login;
    if (getVisibility(person.permissions) === 'none') return buildHtmlResponse(403, renderAccessDeniedPage('no-right', host, person.name));
    if (method === 'GET' && path === '/live') return live(ticket, request.from, person);
    const { seen, viewer, views } = await openView(person, ticket, request.from);
    if (method === 'POST' && path === '/wish') return fulfil(request, viewer, ticket);
    if (method !== 'GET') return buildHtmlResponse(405, renderNotFound(viewer));
    if (path === '/') return buildHtmlResponse(200, renderHomePage(views.home(seen, viewer), viewer));
    if (path === '/plan') return buildHtmlResponse(200, renderAccountPage('The plan', viewer, await views.plan(seen, viewer), path));
    if (path === '/runs') return buildHtmlResponse(200, renderAccountPage('Runs', viewer, renderRunList(seen.facts, views.headline), path));
    const [, run] = /^\/runs\/(\d{8}-\d{4}-[0-9a-f]{1,8})$/.exec(path) ?? [];
    const report = run === undefined ? undefined : await views.report(run, seen, viewer);
    return report ?? buildHtmlResponse(404, renderNotFound(viewer));
  };

  /** Every route gets its data and its views here, so that none of them decides for itself what an account may see. */
  async function openView(
    person: WebAccount,
    ticket: string,
    from: string,
  ): Promise<{ seen: PageViewData; viewer: PageViewer; views: Views }> {
    const shared = await seenNow();
    const viewer: PageViewer = {
      ...person,
      token: createHmac('sha256', secret).update(person.name).digest('hex').slice(0, 32),
      findMissing: (action) => findMissingPrivileges(person.permissions, action, getShownScope(action, shared.facts)),
    };
    if (getVisibility(person.permissions) !== 'full')
      return {
        seen: { ...shared, ...omitUndefined({ look: root.look }) },
        viewer,
        views: { home: renderPartialHome, plan: renderPartialPlan, headline: describeRunPhase, report: partialReport },
      };
    return {
      seen: { ...shared, ...omitUndefined({ root: root.facts(ticket, from), look: root.look, whatIf: root.whatIf }) },
      viewer,
      views: { home: renderHomeSections, plan: thePlan, headline: formatRunHeadline, report: fullReport },
    };
  }

  /** Shared by all who watch. */
  async function seenNow(): Promise<PageViewData> {
    const mark = await markNow();
    if (looked?.mark === mark && clock.elapsed() - looked.atMs < refreshIntervalMs / 2) return looked.seen;
    const seen = look();
    looked = { atMs: clock.elapsed(), mark, seen };
    return seen;
  }

  function markNow(): Promise<string> {
    if (marked === undefined || clock.elapsed() - marked.atMs >= pollIntervalMs / 2)
      marked = { atMs: clock.elapsed(), mark: readChangeMarker(store) };
    return marked.mark;
  }

  /** Ends as soon as something is written, or when it is time to show how long it takes. */
  async function news(mark: string | undefined, gone: AbortSignal): Promise<void> {
    for (let waitedMs = 0; waitedMs < refreshIntervalMs && !gone.aborted; waitedMs += pollIntervalMs) {
      await clock.sleep(pollIntervalMs, gone);
      if ((await markNow()) !== mark) return;
    }
  }

  async function look(): Promise<PageViewData> {
    facts = await readStoredPageData(store, facts);
    const isUnfinished = facts.run !== undefined && !isRunOver(facts.run.state);
    const isCarried = isUnfinished && (await world.isCarried());
    return { nowMs: clock.now(), facts, isCarried };
  }

  /** Beside the one that is approved, or else the one before it. */
  async function thePlan(seen: PageViewData, viewer: PageViewer): Promise<SafeHtml> {
    const {
      facts: { planned, run },
      root: { approved } = {},
    } = seen;
    const isSame = approved !== undefined && approved.digest === planned?.digest;
    if (planned === undefined || isSame) return renderPlanView(seen, viewer);
    if (approved !== undefined) return renderPlanView(seen, viewer, await findPlanByDigest(store, approved.digest));
    const before = (await readNewestFullPlan(store, planned.plan.takenAtMs))?.plan;
    const isOfThisTime = before !== undefined && !((run?.state.beganAtMs ?? 0) > before.takenAtMs);
    return renderPlanView(seen, viewer, isOfThisTime ? before : undefined);
  }

  async function fulfil({ headers, body, from }: PageRequest, viewer: PageViewer, ticket: string): Promise<PageResponse> {
    const { token = '', ...fields } = Object.fromEntries(new URLSearchParams(body));
    const isOurs = headers['origin'] === `https://${headers['host'] ?? ''}` && isSameSecret(token, viewer.token);
    const wish = isOurs ? parsePageAction(fields) : undefined;
    if (wish === undefined || wish.wish === 'facts' || wish.wish === 'resources')
      return buildActionResponse(viewer, 400, { refused: 'this did not come from a button of this page', next: 'go back and reload it' });
    const missing = viewer.findMissing(wish.wish);
    if (missing.length > 0) {
      const seen = `it needs ${formatMissingPrivileges(missing)}`;
      return buildActionResponse(viewer, 403, { refused: `${viewer.name} may not do that`, seen, next: 'ask an administrator' });
    }
    const answer = await root.ask({ ticket, from, wish }, viewer);
    looked = undefined;
    return buildActionResponse(viewer, 'refused' in answer ? 409 : 200, answer);
  }

  function live(ticket: string, from: string, person: WebAccount): PageResponse {
    if (watchers >= maxLiveStreams) {
      const text = markup`<h1>${maxLiveStreams} others watch already</h1><p>Reload the page to see what is new.</p>`;
      return buildHtmlResponse(503, renderAccountPage('Too many watch', person, text), { 'retry-after': '60' });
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
            if (clock.elapsed() - sentMs >= keepAliveMs) tell('alive', '');
            before = Object.fromEntries(parts);
            await news(seen.facts.mark, gone);
          }
        } finally {
          watchers -= 1;
        }
      },
    };
  }

  async function fullReport(run: string, { facts: { run: shown } }: PageViewData): Promise<PageResponse | undefined> {
    const now = shown?.state.run === run && !isRunOver(shown.state) ? shown : undefined;
    const written = now === undefined ? await store.read(`runs/${run}/report.html`) : undefined;
    const body = written ?? (await reportNow(run, now?.earlier ?? []));
    // It has its styles in itself, and no scripts.
    const policy = "default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";
    return body === undefined ? undefined : buildHtmlResponse(200, body, { 'content-security-policy': policy });
  }

  /** Of a run that is not over, or that an older release has left without a page. */
  async function reportNow(run: string, earlier: readonly RunState[]): Promise<string | undefined> {
    const journal = await readJournal(run);
    return journal === undefined ? undefined : renderHtmlReport(buildRunReport(journal.entries, earlier));
  }

  async function partialReport(run: string, _seen: PageViewData, viewer: PageViewer): Promise<PageResponse | undefined> {
    const journal = await readJournal(run);
    return journal === undefined
      ? undefined
      : buildHtmlResponse(200, renderAccountPage(`Run ${run}`, viewer, renderPartialReport(journal.state, viewer)));
  }

  async function readJournal(run: string): Promise<ReturnType<typeof parseJournal> | undefined> {
    const text = await store.read(getJournalPath(run));
    if (text === undefined) return undefined;
    try {
      return parseJournal(run, text);
    } catch (error) {
      if (error instanceof JournalDamagedError) return undefined;
      throw error;
    }
  }
}

/** The scope of an action on the plan or run that the page shows. The root process checks the one that the request names. */
function getShownScope(action: PageAction['wish'], { planned, run }: StoredPageData): PermissionScope {
  if (action === 'start' || action === 'approve') return getPlanScope(planned?.plan);
  return action === 'pause' || action === 'resume' || action === 'cancel' ? getRunScope(run?.state) : 'cluster';
}

function renderHomePage(all: HomePageSections, viewer: PageViewer): string {
  const parts = Object.entries(all).map(([id, part]) => markup`<section id="${id}" data-live>${part}</section>\n`);
  return renderAccountPage('proxroll', viewer, markup`${parts}`, '/');
}

function renderAccountPage(title: string, { name }: WebAccount, content: SafeHtml, at?: string): string {
  return renderPageLayout({ title, who: name, ...omitUndefined({ at }) }, content);
}

function renderNotFound(viewer: PageViewer): string {
  return renderAccountPage('Not found', viewer, markup`<h1>There is no such page</h1><p><a href="/">To the run</a></p>`);
}

function buildActionResponse(viewer: PageViewer, status: number, answer: PageActionResult): PageResponse {
  const [title, text] =
    'refused' in answer
      ? [answer.refused, [answer.seen, answer.next].filter(Boolean).join('; ')]
      : ['said' in answer ? answer.said : '', ''];
  return buildHtmlResponse(
    status,
    renderAccountPage(
      title,
      viewer,
      markup`<h1 id="answer">${title}</h1>
        <p>${text}</p>
        <p><a href="/">Back to the run</a></p>`,
    ),
  );
}

function isSameSecret(a: string, b: string): boolean {
  const [first, second] = [Buffer.from(a), Buffer.from(b)];
  return first.length === second.length && timingSafeEqual(first, second);
}

/** The name by which this page was opened, for links to Proxmox VE beside it. */
function parseHostHeader(header = ''): string {
  return /^([A-Za-z0-9.-]{1,253}|\[[0-9a-f:]{2,45}\])(:\d{1,5})?$/i.exec(header)?.[1] ?? 'localhost';
}

/** Runs of the past, newest first, each with its report. */
function renderRunList({ run }: StoredPageData, headline: Views['headline']): SafeHtml {
  const states = run === undefined ? [] : [run.state, ...[...run.earlier].reverse()];
  if (states.length === 0) return markup`<h1>There has been no run yet</h1>`;
  return markup`<h1>Runs</h1>
    <ol class="runs">
      ${states.map(
        (state) => markup`<li><time>${formatDateTime(state.beganAtMs)}</time><a href="/runs/${state.run}">${headline(state)}</a></li>`,
      )}
    </ol>
    <p class="soft">Older ones: <code>proxroll history</code></p>`;
}

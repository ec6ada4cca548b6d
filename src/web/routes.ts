/** Handles the HTTP requests of the web page. This process is unprivileged, so it forwards every action to the root helper. */
import { createHmac, timingSafeEqual } from 'node:crypto';
import { groupUpdatesByPackage } from '../model/inventory/by-package.ts';
import { omitUndefined } from '../model/omit-undefined.ts';
import { defaultScheduleName } from '../model/schedules/run-schedule.ts';
import type { Clock } from '../ports/clock.ts';
import type { HttpClient } from '../ports/http.ts';
import type { StateStore } from '../ports/store.ts';
import { markup, emptyHtml, type SafeHtml } from '../report/html/markup.ts';
import { renderHtmlReport } from '../report/html/html-report.ts';
import { cssColourVariables } from '../report/html/stylesheet.ts';
import { buildRunReport } from '../report/run-report/run-report.ts';
import { JournalDamagedError, getJournalPath, parseJournal } from '../engine/journal/journal.ts';
import { findPlanByDigest, readNewestFullPlan } from '../engine/approval/saved-plans.ts';
import { isRunOver, type RunState } from '../engine/journal/run-state.ts';
import { createCachingLoginVerifier } from './auth/login-cache.ts';
import { verifyLogin, type WebAccount } from './auth/login.ts';
import { findMissingPrivileges, formatMissingPrivileges, getClusterVisibility, hasLostAuditPrivileges } from './auth/permissions.ts';
import { createCachingResourceLoader } from './auth/resource-cache.ts';
import { getPlanPermissionScope, getRunPermissionScope, getTargetPermissionScope, type PermissionScope } from './auth/scope.ts';
import { extractPveTicketFromCookies } from './auth/ticket.ts';
import { bundleWebAssets } from './bundle-assets.mjs';
import { createDashboardStatusRoute } from './status-api/status-route.ts';
import { dashboardStatusPath } from './status-api/status-schema.ts';
import { httpSecurityHeaders, buildHtmlResponse, type WebUiResponse, type WebUiRequest, type WebUiTextResponse } from './http-messages.ts';
import { parsePackageSelection } from './package-selection.ts';
import { parseWebUiAction, type WebUiAction, type WebUiActionResult, type WebUiActionRequest } from './page-actions.ts';
import {
  findUnfinishedDisplayedRun,
  isPlanNewerThanRun,
  isSameFingerprint,
  readListedRuns,
  readStateFingerprint,
  readWebUiStoredData,
  rereadProblems,
  selectSchedulePlan,
  type OfferedPlan,
  type StateFingerprint,
  type WebUiStoredData,
  type WebUiViewData,
} from './page-data.ts';
import { createRootHelperClient } from './root-helper-client.ts';
import { findNextSchedule, scheduleNameSchema, selectTimerFacts } from './schedule-facts.ts';
import { parseTableSelection } from './table-selection.ts';
import type { WebUiUser } from './views/buttons.ts';
import { renderHomePageContent, type HomePageSections } from './views/live-sections.ts';
import { renderHomeSections } from './views/home.ts';
import { renderInventoryHeading, toDisplayedInventory, type DisplayedInventory } from './views/inventory/inventory-summary.ts';
import { getInventoryTableVersion, renderInventoryTable } from './views/inventory/inventory-table.ts';
import { renderAccessDeniedPage, renderPageLayout } from './views/layout.ts';
import { renderDismissButtons } from './views/inventory/dismiss-buttons.ts';
import { renderMachineDetails } from './views/inventory/machine-details.ts';
import { getMachineDetailsPath } from './views/inventory/machine-link.ts';
import { findTargetPlanDigest, getMachineTarget, renderMachineRun } from './views/inventory/machine-run.ts';
import { getPackageDetailsPath, renderPackageDetails, renderPackagesView } from './views/inventory/packages.ts';
import {
  renderRestrictedHomeSections,
  renderRestrictedPlanView,
  renderRestrictedRunReport,
  restrictedPackagesView,
} from './views/partial-view.ts';
import { renderRestrictedRunList, renderRunList } from './views/runs/run-list.ts';
import { renderPlanView } from './views/plan/plan.ts';
import { isRunActive } from './views/runs/run.ts';
import { getManualUrl, manualPagePath } from '../model/network/address.ts';
import { knownValue, unknownValue } from '../model/query-result.ts';
import { readGuestHistory } from './guest-history.ts';
import { renderGuestHistory } from './views/inventory/guest-history.ts';

export interface WebUiDependencies {
  readonly store: StateStore;
  readonly http: HttpClient;
  readonly clock: Clock;
  /** The key from which CSRF tokens are derived. Only this process knows it, and it survives restarts. */
  readonly secret: string;
  /** Sends an action to the root helper, which checks the permissions again and performs it. */
  readonly sendAction: (request: WebUiActionRequest) => Promise<WebUiActionResult>;
  readonly isServiceActive: () => Promise<boolean>;
  /** A line of text that is shown at the top of every page. */
  readonly banner?: string;
  /** Overrides the address of the Proxmox VE API. Only tests set this. */
  readonly api?: string;
}

/**
 * The functions that render the pages. One implementation serves accounts that may see the whole cluster, and another serves all other
 * accounts.
 */
interface Views {
  readonly home: (data: WebUiViewData, viewer: WebUiUser, inventory: DisplayedInventory) => HomePageSections;
  readonly plan: (data: WebUiViewData, viewer: WebUiUser) => SafeHtml | Promise<SafeHtml>;
  /** Renders the table of packages or one package. It returns `undefined` if the path names no pending package. */
  readonly packages: (request: WebUiRequest, data: WebUiViewData, inventory: DisplayedInventory) => SafeHtml | undefined;
  readonly runs: (runs: readonly RunState[], data: WebUiViewData) => SafeHtml;
  readonly report: (run: string, data: WebUiViewData, viewer: WebUiUser) => Promise<WebUiResponse | undefined>;
}

/** The live view is rendered at least this often, so that elapsed times keep advancing. */
const refreshIntervalMs = 2000;
/** The state directory is polled for changes this often. */
const pollIntervalMs = 500;
const problemsTtlMs = 10_000;
/** The live stream sends an event at least this often, because the browser treats a long silence as a lost connection. */
const keepAliveMs = 10_000;
const maxLiveStreams = 20;
/**
 * How often the root-only data is refreshed while the proxroll service is active but has not begun a run. That data shows whether the
 * service is waiting for a failed check to pass.
 */
const startingFactsTtlMs = 30_000;

const notFound = markup`<h1>Page not found</h1><p><a href="/">Back to the overview</a></p>`;

export function createWebUiRequestHandler(dependencies: WebUiDependencies): (request: WebUiRequest) => Promise<WebUiResponse> {
  const { store, clock, secret } = dependencies;
  const listResources = createCachingResourceLoader(clock, dependencies.sendAction);
  const getLogin = createCachingLoginVerifier(clock, (ticket, from) =>
    verifyLogin(dependencies, ticket, from, () => listResources(ticket, from)),
  );
  const root = createRootHelperClient(dependencies);
  const serveDashboardStatus = createDashboardStatusRoute(dependencies, getViewData);
  const serverStartedAtMs = clock.now();
  let latest: WebUiViewData | undefined;
  let cachedData: { readonly atMs: number; readonly fingerprint: StateFingerprint; readonly data: Promise<WebUiViewData> } | undefined;
  let problemsReadAtMs = clock.elapsed();
  let cachedFingerprint: { readonly atMs: number; readonly fingerprint: Promise<StateFingerprint> } | undefined;
  let liveStreams = 0;

  return async (request) => {
    const { method, path } = request;
    if (method === 'GET' && path === '/style.css')
      return buildAssetResponse('text/css', `${cssColourVariables}\n${(await bundleWebAssets()).stylesheet}`);
    if (method === 'GET' && path === '/script.js') return buildAssetResponse('text/javascript', (await bundleWebAssets()).script);
    if (path === dashboardStatusPath) return serveDashboardStatus(request);
    const host = parseHostHeader(request.headers['host']);
    if (method === 'GET' && path === manualPagePath) return buildHtmlResponse(302, '', { location: getManualUrl(`https://${host}:8006`) });
    const ticket = extractPveTicketFromCookies(request.headers['cookie']);
    if (ticket === undefined) return buildHtmlResponse(401, renderAccessDeniedPage('none', host, ''));
    const login = await getLogin(ticket, request.from);
    if (login.kind === 'silent') return buildHtmlResponse(503, renderAccessDeniedPage('silent', host, login.why));
    if (login.kind !== 'person') return buildHtmlResponse(401, renderAccessDeniedPage(login.kind, host, ''));
    const { account } = login;
    if (getClusterVisibility(account.permissions) === 'none')
      return buildHtmlResponse(403, renderAccessDeniedPage('no-right', host, account.name));
    if (method === 'GET' && path === '/live') return openLiveStream(ticket, request.from, account);
    const { data, inventory, viewer, views } = await (path === '/'
      ? openOverview(account, ticket, request.from)
      : openView(account, ticket, request.from, findRequestedSchedule(request)));
    if (method === 'POST' && path === '/wish') return handleAction(request, viewer, ticket);
    if (method !== 'GET') return buildPage(405, 'Not found', viewer, notFound);
    if (path === '/') {
      const table = renderInventoryTable(inventory, parseTableSelection(request.query), data.nowMs);
      return buildPage(200, 'Overview', viewer, renderHomePageContent(views.home(data, viewer, inventory), table), path);
    }
    if (path === '/plan') return buildPage(200, 'Plan', viewer, await views.plan(data, viewer), path);
    if (path === '/runs') return buildPage(200, 'Runs', viewer, views.runs(await readListedRuns(store, data.stored), data), path);
    if (path === '/packages' || path.startsWith('/packages/')) {
      const content = views.packages(request, data, inventory);
      if (content !== undefined) return buildPage(200, 'Packages', viewer, content, '/packages');
    }
    if (path.startsWith('/machines/') && inventory.known) {
      const { rows, isRestricted, areRunsSuspended } = inventory.value;
      const machine = rows.find(({ row }) => getMachineDetailsPath(row) === path);
      if (machine !== undefined) {
        const planned = await readTargetPlan(findTargetPlanDigest(getMachineTarget(machine.row), data));
        const history = await readGuestHistory(store, machine.row.title, data.stored.cache).then(knownValue, (error: unknown) =>
          unknownValue(String(error)),
        );
        const actions = markup`${renderDismissButtons(machine, viewer)}${renderMachineRun(machine.row, planned, data, viewer)}${renderGuestHistory(machine.row, history, data, viewer)}`;
        return buildPage(
          200,
          machine.row.title,
          viewer,
          renderMachineDetails(machine, isRestricted, data.nowMs, areRunsSuspended, actions),
        );
      }
    }
    const [, run] = /^\/runs\/(\d{8}-\d{4}-[0-9a-f]{1,8})$/.exec(path) ?? [];
    const report = run === undefined ? undefined : await views.report(run, data, viewer);
    return report ?? buildPage(404, 'Not found', viewer, notFound);
  };

  /**
   * Returns the page data and the renderers that are appropriate for an account. All routes use this function, so that only one place
   * decides what an account may see.
   */
  async function openView(
    account: WebAccount,
    ticket: string,
    from: string,
    schedule?: string,
  ): Promise<{ data: WebUiViewData; inventory: DisplayedInventory; viewer: WebUiUser; views: Views }> {
    const common = await getViewData();
    const shared = schedule === undefined ? common : { ...common, stored: await selectSchedulePlan(store, common.stored, schedule) };
    const { stored, nowMs } = shared;
    const { request, rehearsal } = root;
    const areRunsSuspended = findUnfinishedDisplayedRun(stored)?.state.manualNode !== undefined;
    const viewer: WebUiUser = {
      ...account,
      token: createHmac('sha256', secret).update(account.name).digest('hex').slice(0, 32),
      findMissing: (action) => findMissingPrivileges(account.permissions, action, getShownScope(action, stored)),
    };
    if (getClusterVisibility(account.permissions) !== 'full') {
      // A user who may see only part of the cluster is shown only their own requests, whose answers the root helper has redacted. Answers
      // to other users may name nodes and guests that this user must not see.
      const isOwnRequest = request?.by === account.name && request.isRedacted;
      return {
        data: isOwnRequest ? { ...shared, request } : shared,
        inventory: toDisplayedInventory(stored, nowMs, { restrictedTo: account.permissions, areRunsSuspended }),
        viewer,
        views: {
          home: renderRestrictedHomeSections,
          plan: async (data) => {
            const mayApprove = stored.planned !== undefined && viewer.findMissing('approve').length === 0;
            return renderRestrictedPlanView(data, viewer, mayApprove && (await root.mayNeedApproval(ticket, from, schedule)));
          },
          packages: () => restrictedPackagesView,
          runs: renderRestrictedRunList,
          report: servePartialReport,
        },
      };
    }
    const isBeforeRun = shared.isServiceActive && findUnfinishedDisplayedRun(stored) === undefined;
    const rootFacts = root.getFacts(ticket, from, isBeforeRun ? startingFactsTtlMs : undefined);
    return {
      data: { ...shared, ...omitUndefined({ rootFacts, request, rehearsal }) },
      inventory: common.stored.cache('inventory', JSON.stringify([Math.floor(nowMs / 60_000), rootFacts?.timer]), () =>
        toDisplayedInventory(stored, nowMs, { timer: rootFacts?.timer, areRunsSuspended }),
      ),
      viewer,
      views: {
        home: renderHomeSections,
        plan: renderLatestPlan,
        packages: renderPackages,
        runs: renderRunList,
        report: serveFullReport,
      },
    };
  }

  /** The overview offers the plan of the schedule that starts next. */
  async function openOverview(account: WebAccount, ticket: string, from: string): ReturnType<typeof openView> {
    const view = await openView(account, ticket, from);
    const next = findNextSchedule(view.data.rootFacts?.schedules)?.name ?? defaultScheduleName;
    return next === defaultScheduleName || findUnfinishedDisplayedRun(view.data.stored) !== undefined
      ? view
      : openView(account, ticket, from, next);
  }

  /** Returns the current page data. It is cached briefly and shared by all connected browsers. */
  async function getViewData(): Promise<WebUiViewData> {
    const fingerprint = await getFingerprint();
    if (
      cachedData !== undefined &&
      isSameFingerprint(cachedData.fingerprint, fingerprint) &&
      clock.elapsed() - cachedData.atMs < refreshIntervalMs / 2
    )
      return cachedData.data;
    const data = loadViewData();
    cachedData = { atMs: clock.elapsed(), fingerprint, data };
    return data;
  }

  function getFingerprint(): Promise<StateFingerprint> {
    if (cachedFingerprint === undefined || clock.elapsed() - cachedFingerprint.atMs >= pollIntervalMs / 2)
      cachedFingerprint = { atMs: clock.elapsed(), fingerprint: readStateFingerprint(store, latest?.stored.fingerprint) };
    return cachedFingerprint.fingerprint;
  }

  /** Resolves when the state directory or the latest request changes, or when the elapsed times on the page need a refresh. */
  async function waitForChange(fingerprint: StateFingerprint, disconnected: AbortSignal): Promise<void> {
    const { request, lastFacts } = root;
    for (let waitedMs = 0; waitedMs < refreshIntervalMs && !disconnected.aborted; waitedMs += pollIntervalMs) {
      await clock.sleep(pollIntervalMs, disconnected);
      if (root.request !== request || root.lastFacts !== lastFacts || !isSameFingerprint(await getFingerprint(), fingerprint)) return;
    }
  }

  async function loadViewData(): Promise<WebUiViewData> {
    let stored = await readWebUiStoredData(store, latest?.stored);
    if (clock.elapsed() - problemsReadAtMs >= problemsTtlMs) {
      problemsReadAtMs = clock.elapsed();
      stored = await rereadProblems(store, stored);
    }
    const isServiceActive = await dependencies.isServiceActive();
    // When the proxroll service starts or stops, the next scheduled start, the plan approval and the last refused start can change, so the
    // cached values are expired. If no page was open meanwhile, only the journal shows that the service has run.
    const [before, now] = [latest?.stored.run?.state, stored.run?.state];
    const hasRunMoved = before?.run !== now?.run || before?.phase !== now?.phase || before?.pauses.length !== now?.pauses.length;
    if (latest !== undefined && (latest.isServiceActive !== isServiceActive || hasRunMoved)) root.expireFacts();
    return (latest = { nowMs: clock.now(), serverStartedAtMs, stored, isServiceActive });
  }

  function buildPage(status: number, title: string, { name }: WebAccount, content: SafeHtml, currentPath?: string): WebUiTextResponse {
    const options = { title, accountName: name, ...omitUndefined({ currentPath, banner: dependencies.banner }) };
    return buildHtmlResponse(status, renderPageLayout(options, content));
  }

  function buildActionResponse(viewer: WebUiUser, status: number, result: WebUiActionResult): WebUiResponse {
    const [title = '', ...details] =
      'refused' in result ? [result.refused, result.evidence, result.advice] : 'said' in result ? [result.said] : [];
    const content = markup`<h1 id="answer">${title}</h1>
      <p>${details.filter(Boolean).join('; ')}</p>
      <p><a href="/">Back to the overview</a></p>`;
    return buildPage(status, title, viewer, content);
  }

  /** Renders the latest plan and compares it with the approved plan or, if none is approved, with the previous plan. */
  async function renderLatestPlan(data: WebUiViewData, viewer: WebUiUser): Promise<SafeHtml> {
    const { planned, run, schedule } = data.stored;
    const { approved } = selectTimerFacts(data.rootFacts, schedule);
    const isSame = approved !== undefined && approved.digest === planned?.digest;
    if (planned === undefined || isSame) return renderPlanView(data, viewer);
    if (approved !== undefined) return renderPlanView(data, viewer, await findPlanByDigest(store, approved.digest));
    const previous = await readNewestFullPlan(store, planned.counter, schedule);
    const isSinceLastRun = previous !== undefined && isPlanNewerThanRun(previous, run);
    return renderPlanView(data, viewer, isSinceLastRun ? previous.plan : undefined);
  }

  /** Returns the saved plan if it has targets. The root helper has refused to make it if a check blocked it, so it has no findings. */
  async function readTargetPlan(digest: string | undefined): Promise<OfferedPlan | undefined> {
    const plan = digest === undefined ? undefined : await findPlanByDigest(store, digest);
    return digest === undefined || plan?.targets === undefined ? undefined : { plan, digest, findings: [] };
  }

  /** Returns `undefined` unless the action comes from a machine's page, which does not show the latest plan. */
  async function findScopeOfOneMachine(action: WebUiAction): Promise<PermissionScope | undefined> {
    if ('target' in action) return getTargetPermissionScope(action.target);
    const planned = action.wish === 'start' ? await readTargetPlan(action.plan) : undefined;
    return planned && getPlanPermissionScope(planned.plan);
  }

  async function handleAction({ headers, body, from }: WebUiRequest, viewer: WebUiUser, ticket: string): Promise<WebUiResponse> {
    const { token = '', ...fields } = Object.fromEntries(new URLSearchParams(body));
    const passesCsrfCheck = headers['origin'] === `https://${headers['host'] ?? ''}` && isSameSecret(token, viewer.token);
    const action = passesCsrfCheck ? parseWebUiAction(fields) : undefined;
    if (action === undefined || ['facts', 'resources', 'approval-needed'].includes(action.wish))
      return buildActionResponse(viewer, 400, {
        refused: 'the request did not come from a form on this page',
        advice: 'go back, reload the page and try again',
      });
    const scope = await findScopeOfOneMachine(action);
    const missing = scope === undefined ? viewer.findMissing(action.wish) : findMissingPrivileges(viewer.permissions, action.wish, scope);
    if (missing.length > 0) {
      const evidence = `missing privileges: ${formatMissingPrivileges(missing)}`;
      return buildActionResponse(viewer, 403, {
        refused: `${viewer.name} is not allowed to do that`,
        evidence,
        advice: 'ask an administrator',
      });
    }
    const result = await root.perform({ ticket, from, wish: action }, viewer);
    cachedData = cachedFingerprint = undefined;
    return buildActionResponse(viewer, 'refused' in result ? 409 : 200, result);
  }

  function openLiveStream(ticket: string, from: string, account: WebAccount): WebUiResponse {
    if (liveStreams >= maxLiveStreams) {
      const text = markup`<h1>Too many live connections</h1><p>The limit is ${maxLiveStreams}. Reload the page to see the current status.</p>`;
      const response = buildPage(503, 'Too many connections', account, text);
      return { ...response, headers: { ...response.headers, 'retry-after': '60' } };
    }
    return {
      live: async (send, disconnected) => {
        liveStreams += 1;
        try {
          let sentSections: Partial<Record<string, string>> = {};
          let { permissions } = account;
          let sentMs = clock.elapsed();
          const sendEvent = (event: string, data: string) => {
            sentMs = clock.elapsed();
            send(event, data);
          };
          while (!disconnected.aborted) {
            const login = await getLogin(ticket, from);
            // The `login` event makes the browser reload the page, which removes any content that the account may no longer see.
            if (login.kind !== 'person' || hasLostAuditPrivileges(permissions, login.account.permissions)) return send('login', '');
            ({ permissions } = login.account);
            const { data, inventory, viewer, views } = await openOverview(login.account, ticket, from);
            // The machine table depends on each browser's filter, so only a version string is sent. The browser fetches the table again
            // when that string changes.
            const parts = [
              ['inventory', getInventoryTableVersion(inventory, data.nowMs)] as const,
              ...Object.entries(views.home(data, viewer, inventory)).map(([id, { source }]) => [id, source] as const),
            ];
            for (const [id, source] of parts) if (sentSections[id] !== source) sendEvent(id, source);
            if (clock.elapsed() - sentMs >= keepAliveMs) sendEvent('alive', '');
            sentSections = Object.fromEntries(parts);
            await waitForChange(data.stored.fingerprint, disconnected);
          }
        } finally {
          liveStreams -= 1;
        }
      },
    };
  }

  async function serveFullReport(run: string, data: WebUiViewData): Promise<WebUiResponse | undefined> {
    const shown = data.stored.run;
    const activeRun = shown?.state.run === run && !isRunOver(shown.state) ? shown : undefined;
    const storedReport = activeRun === undefined ? await readStoredReport(run) : undefined;
    const isExecuting = activeRun !== undefined && isRunActive(activeRun.state, data);
    const body = storedReport ?? (await renderReportFromJournal(run, activeRun?.earlierRuns ?? [], isExecuting));
    // The HTML report has inline styles and no scripts, so it needs its own content security policy.
    const policy = "default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";
    return body === undefined ? undefined : buildHtmlResponse(200, addBackLink(body), { 'content-security-policy': policy });
  }

  async function readStoredReport(run: string): Promise<string | undefined> {
    const html = await store.read(`runs/${run}/report.html`);
    return html === undefined ? undefined : ((await readJournal(run))?.upgrade.maskReport(html) ?? html);
  }

  /** Renders the report from the journal, for a run that is still active or has no stored report. */
  async function renderReportFromJournal(run: string, earlierRuns: readonly RunState[], isExecuting: boolean): Promise<string | undefined> {
    const journal = await readJournal(run);
    return journal === undefined ? undefined : renderHtmlReport(buildRunReport(journal.entries, earlierRuns, isExecuting));
  }

  async function servePartialReport(run: string, _data: WebUiViewData, viewer: WebUiUser): Promise<WebUiResponse | undefined> {
    const journal = await readJournal(run);
    return journal === undefined ? undefined : buildPage(200, `Run ${run}`, viewer, renderRestrictedRunReport(journal.state, viewer));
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

/**
 * Returns the scope of an action on the plan or run that the page shows. This is only a first check: the root helper checks the permissions
 * again for the plan or run that the request names.
 */
function getShownScope(action: WebUiAction['wish'], { planned, run }: WebUiStoredData): PermissionScope {
  if (action === 'start' || action === 'approve') return getPlanPermissionScope(planned?.plan);
  return action === 'pause' || action === 'resume' || action === 'cancel' ? getRunPermissionScope(run?.state) : 'cluster';
}

/** Returns the named schedule that the plan page, or one of its forms, is about. */
function findRequestedSchedule({ path, query, body }: WebUiRequest): string | undefined {
  const fields = new URLSearchParams(path === '/plan' ? query : path === '/wish' ? body : '');
  const name = scheduleNameSchema.safeParse(fields.get('schedule')).data;
  return name === defaultScheduleName ? undefined : name;
}

function renderPackages(
  { path, query }: WebUiRequest,
  { stored, nowMs }: WebUiViewData,
  inventory: DisplayedInventory,
): SafeHtml | undefined {
  if (!inventory.known) return renderInventoryHeading(inventory, nowMs, emptyHtml);
  const packages = stored.cache('packages', Math.floor(nowMs / 60_000), () => groupUpdatesByPackage(inventory.value.rows));
  if (path === '/packages') return renderPackagesView(inventory.value, packages, parsePackageSelection(query), nowMs);
  const pending = packages.find((other) => getPackageDetailsPath(other) === path);
  return pending && renderPackageDetails(pending, nowMs);
}

function buildAssetResponse(type: string, body: string): WebUiResponse {
  return { status: 200, headers: { ...httpSecurityHeaders, 'content-type': `${type}; charset=utf-8` }, body };
}

/**
 * Adds a link to the overview to a run's HTML report. The stored report has no such link, because it is also sent by email and opened as a
 * file.
 */
function addBackLink(reportHtml: string): string {
  return reportHtml.replace('<header>', '<header><p><a href="/">&larr; Back to the overview</a></p>');
}

function isSameSecret(a: string, b: string): boolean {
  const [first, second] = [Buffer.from(a), Buffer.from(b)];
  return first.length === second.length && timingSafeEqual(first, second);
}

/** Returns the host name under which the browser opened this page. Links to the Proxmox VE web interface use the same name. */
function parseHostHeader(header = ''): string {
  return /^([A-Za-z0-9.-]{1,253}|\[[0-9a-f:]{2,45}\])(:\d{1,5})?$/i.exec(header)?.[1] ?? 'localhost';
}

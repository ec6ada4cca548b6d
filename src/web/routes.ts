/** Handles the HTTP requests of the web page. This process is unprivileged, so it forwards every action to the root helper. */
import { createHmac, timingSafeEqual } from 'node:crypto';
import { groupUpdatesByPackage } from '../model/inventory/by-package.ts';
import { omitUndefined } from '../model/omit-undefined.ts';
import { defaultScheduleName } from '../model/schedules/run-schedule.ts';
import type { Clock } from '../ports/clock.ts';
import type { HttpClient } from '../ports/http.ts';
import { markup, emptyHtml, type SafeHtml } from '../report/html/markup.ts';
import { cssColourVariables } from '../report/html/stylesheet.ts';
import { findPlanByDigest, readNewestFullPlan } from '../engine/approval/saved-plans.ts';
import type { RunState } from '../engine/journal/run-state.ts';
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
import { parseWebUiAction, type WebUiAction, type WebUiActionResult, type WebUiRootOnlyData } from './page-actions.ts';
import {
  findUnfinishedDisplayedRun,
  isPlanNewerThanRun,
  isSameFingerprint,
  readListedRuns,
  readStateFingerprint,
  readWebUiStoredData,
  applyExpiry,
  type WebUiStore,
  selectSchedulePlan,
  type OfferedPlan,
  type StateFingerprint,
  type WebUiStoredData,
  type WebUiViewData,
} from './page-data.ts';
import { createRootHelperClient, type RootHelperPorts } from './root-helper-client.ts';
import { findNextSchedule, scheduleNameSchema, selectTimerFacts } from './schedule-facts.ts';
import { parseTableSelection } from './table-selection.ts';
import type { WebUiUser } from './views/buttons.ts';
import { renderHomePageContent, type HomePageSections } from './views/live-sections.ts';
import { renderHomeSections } from './views/home.ts';
import {
  getSharedInventory,
  renderInventoryHeading,
  toDisplayedInventory,
  type AssessedInventory,
  type DisplayedInventory,
} from './views/inventory/inventory-summary.ts';
import { getInventoryTableVersion, renderInventoryTable } from './views/inventory/inventory-table.ts';
import { renderAccessDeniedPage, renderPageLayout } from './views/layout.ts';
import { createDismissButtons, createMachineHoldButtons } from './views/inventory/machine-buttons.ts';
import { renderMachineDetails } from './views/inventory/machine-details.ts';
import { getMachineDetailsPath, getMachineTarget } from './views/inventory/machine-link.ts';
import { findTargetPlanDigest, renderMachineRun } from './views/inventory/machine-run.ts';
import { getPackageDetailsPath, renderPackageDetails, renderPackagesView } from './views/inventory/packages.ts';
import { renderRestrictedHomeSections, renderRestrictedPlanView, restrictedPackagesView } from './views/partial-view.ts';
import { renderRestrictedRunList, renderRunList } from './views/runs/run-list.ts';
import { renderPauseAtMachine } from './views/runs/run-leftovers.ts';
import { renderPlanView } from './views/plan/plan.ts';
import { getManualUrl, manualPagePath } from '../model/network/address.ts';
import { knownValue, unknownValue } from '../model/query-result.ts';
import { createMachineHistoryReader } from './machine-history.ts';
import { renderMachineHistory } from './views/inventory/machine-history.ts';
import { readRunResource } from './run-pages.ts';
import { readSiteProblems } from '../engine/records/record-store.ts';
import type { SummarizedRow } from '../model/inventory/machine-summary.ts';
import { omitOutdatedSummary } from './status-api/schedule-summary.ts';
import { createCurrentDataLoader, type SummaryService } from './summary-renewal.ts';
import { renderPlannedHold } from './views/holds.ts';

export interface WebUiDependencies {
  readonly store: WebUiStore;
  readonly http: HttpClient;
  readonly clock: Clock;
  /** The key from which CSRF tokens are derived. Only this process knows it, and it survives restarts. */
  readonly secret: string;
  /** Sends an action to the root helper, which checks the permissions again and performs it. */
  readonly sendAction: RootHelperPorts['sendAction'];
  readonly isServiceActive: () => Promise<boolean>;
  /** It is missing where only proxroll's commands can change the summary's inputs, as in the demo. */
  readonly summaryService?: SummaryService;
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
}

/** The live view is rendered at least this often, so that elapsed times keep advancing. */
const refreshIntervalMs = 2000;
/** The state directory is polled for changes this often. */
const pollIntervalMs = 250;
/** The live stream sends an event at least this often, because the browser treats a long silence as a lost connection. */
const keepAliveMs = 10_000;
const maxLiveStreams = 20;
/** The live streams need this long a gap in the background work to get through their many small reads. */
const backgroundPauseMs = 40;

const notFound = markup`<h1>Page not found</h1><p><a href="/">Back to the overview</a></p>`;

export function createWebUiRequestHandler(dependencies: WebUiDependencies): (request: WebUiRequest) => Promise<WebUiResponse> {
  const { store, clock, secret, summaryService } = dependencies;
  const listResources = createCachingResourceLoader(clock, dependencies.sendAction);
  const getLogin = createCachingLoginVerifier(clock, (ticket, from) =>
    verifyLogin(dependencies, ticket, from, () => listResources(ticket, from)),
  );
  const root = createRootHelperClient(dependencies);
  const loadCurrentData = summaryService === undefined ? loadViewData : createCurrentDataLoader(summaryService, clock, loadViewData);
  const serveDashboardStatus = createDashboardStatusRoute(dependencies, loadCurrentData);
  const readMachineHistory = createMachineHistoryReader(store, yieldToRequests);
  const serverStartedAtMs = clock.now();
  let latest: WebUiViewData | undefined;
  let loading: Promise<unknown> = Promise.resolve();
  let cachedData: { readonly atMs: number; readonly fingerprint: StateFingerprint; readonly data: Promise<WebUiViewData> } | undefined;
  let cachedFingerprint: { readonly atMs: number; readonly fingerprint: Promise<StateFingerprint> } | undefined;
  let liveStreams = 0;
  let pendingRequests = 0;

  return (request) => {
    pendingRequests += 1;
    return handleRequest(request).finally(() => (pendingRequests -= 1));
  };

  async function yieldToRequests(): Promise<void> {
    do await clock.sleep(backgroundPauseMs);
    while (pendingRequests > 0);
  }

  async function handleRequest(request: WebUiRequest): Promise<WebUiResponse> {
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
    if (method === 'POST' && path === '/wish') {
      const stored = await selectPlan((await loadViewData()).stored, findRequestedSchedule(request));
      return handleAction(request, createViewer(account, stored), ticket);
    }
    const current = await (getClusterVisibility(account.permissions) === 'full' ? loadAfterRootFacts(request, ticket) : loadCurrentData());
    const { data, inventory, viewer, views } = await (path === '/'
      ? openOverview(current, account, ticket, request.from)
      : openView(current, account, ticket, request.from, findRequestedSchedule(request)));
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
      const machine = inventory.value.rows.find(({ row }) => getMachineDetailsPath(row) === path);
      if (machine !== undefined)
        return buildPage(200, machine.row.title, viewer, await renderMachinePage(machine, inventory.value, data, viewer), path);
    }
    const resource = await readRunResource(store, path, data, viewer);
    if (resource === undefined) return buildPage(404, 'Not found', viewer, notFound);
    return 'content' in resource ? buildPage(200, resource.title, viewer, resource.content, '/runs', resource.follows) : resource;
  }

  async function renderMachinePage(
    machine: SummarizedRow,
    inventory: AssessedInventory,
    data: WebUiViewData,
    viewer: WebUiUser,
  ): Promise<SafeHtml> {
    const { row } = machine;
    const { cache, problems } = data.stored;
    const planned = await readTargetPlan(findTargetPlanDigest(getMachineTarget(row), data));
    const history = await readMachineHistory(row, data.stored).then(knownValue, (error: unknown) => unknownValue(String(error)));
    const site = problems.known ? await cache('site-problems', '', () => readSiteProblems(store)) : undefined;
    const buttons = [...createMachineHoldButtons(row, data), ...createDismissButtons(machine, site)];
    return renderMachineDetails(machine, inventory, data, {
      pause: renderPauseAtMachine(row.title, data.stored.run?.state, !inventory.isRestricted),
      actions: markup`<div>${renderPlannedHold(row)}</div>${renderMachineRun(row, planned, data, viewer, buttons)}`,
      history: renderMachineHistory(row, history, data, viewer),
    });
  }

  /**
   * Returns the page data and the renderers that are appropriate for an account. All routes use this function, so that only one place
   * decides what an account may see.
   */
  async function openView(
    common: WebUiViewData,
    account: WebAccount,
    ticket: string,
    from: string,
    schedule?: string,
  ): Promise<{ data: WebUiViewData; inventory: DisplayedInventory; viewer: WebUiUser; views: Views }> {
    const shared = { ...common, stored: await selectPlan(common.stored, schedule) };
    const { stored } = shared;
    const { request, rehearsal } = root;
    const viewer = createViewer(account, stored);
    if (getClusterVisibility(account.permissions) !== 'full') {
      // A user who may see only part of the cluster is shown only their own requests, whose answers the root helper has redacted. Answers
      // to other users may name nodes and guests that this user must not see.
      const isOwnRequest = request?.by === account.name && request.isRedacted;
      return {
        data: isOwnRequest ? { ...shared, request } : shared,
        inventory: toDisplayedInventory(common, account),
        viewer,
        views: {
          home: renderRestrictedHomeSections,
          plan: async (data) => {
            const mayApprove = stored.planned !== undefined && viewer.findMissing('approve').length === 0;
            return renderRestrictedPlanView(data, viewer, mayApprove && (await root.mayNeedApproval(ticket, from, schedule)));
          },
          packages: () => restrictedPackagesView,
          runs: renderRestrictedRunList,
        },
      };
    }
    const rootFacts = await getRootFacts(common, ticket, from);
    const helperState = rootFacts !== undefined ? undefined : root.hasFailed ? 'failed' : 'working';
    const data = { ...shared, ...omitUndefined({ rootFacts, helperState, request, rehearsal } as const) };
    return {
      data,
      inventory: getSharedInventory(data),
      viewer,
      views: {
        home: renderHomeSections,
        plan: renderLatestPlan,
        packages: renderPackages,
        runs: renderRunList,
      },
    };
  }

  function getRootFacts(data: WebUiViewData, ticket: string, from: string): Promise<WebUiRootOnlyData | undefined> {
    const isBeforeRun = data.isServiceActive && findUnfinishedDisplayedRun(data.stored) === undefined;
    return root.getFacts(ticket, from, getFactsVersion(data), isBeforeRun);
  }

  /** The root helper stores the holds that it finds on the nodes, so the data is loaded again once it has answered. */
  async function loadAfterRootFacts(request: WebUiRequest, ticket: string): Promise<WebUiViewData> {
    const { lastFacts } = root;
    const data = await loadCurrentData();
    if (isReload(request)) root.dropFacts();
    return (await getRootFacts(data, ticket, request.from)) === lastFacts ? data : loadCurrentData();
  }

  function selectPlan(stored: WebUiStoredData, schedule: string | undefined): WebUiStoredData | Promise<WebUiStoredData> {
    return schedule === undefined ? stored : selectSchedulePlan(store, stored, schedule);
  }

  function createViewer(account: WebAccount, stored: WebUiStoredData): WebUiUser {
    return {
      ...account,
      token: createHmac('sha256', secret).update(account.name).digest('hex').slice(0, 32),
      findMissing: (action) => findMissingPrivileges(account.permissions, action, getShownScope(action, stored)),
    };
  }

  /** The overview offers the plan of the schedule that starts next. */
  async function openOverview(common: WebUiViewData, account: WebAccount, ticket: string, from: string): ReturnType<typeof openView> {
    const view = await openView(common, account, ticket, from);
    const next = findNextSchedule(view.data.rootFacts?.schedules)?.name ?? defaultScheduleName;
    return next === defaultScheduleName || findUnfinishedDisplayedRun(view.data.stored) !== undefined
      ? view
      : openView(common, account, ticket, from, next);
  }

  /** Returns the page data for the live streams, which share it briefly. */
  async function getSharedViewData(): Promise<WebUiViewData> {
    const fingerprint = await getFingerprint();
    if (
      cachedData !== undefined &&
      isSameFingerprint(cachedData.fingerprint, fingerprint) &&
      clock.elapsed() - cachedData.atMs < refreshIntervalMs / 2
    )
      return cachedData.data;
    const data = loadCurrentData();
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

  /** Reads whatever has changed. The reads take turns, so that each reuses the result of the one before. */
  function loadViewData(): Promise<WebUiViewData> {
    const load = async (): Promise<WebUiViewData> => {
      const read = await readWebUiStoredData(store, latest?.stored);
      const [isServiceActive, nowMs] = [await dependencies.isServiceActive(), clock.now()];
      const stored = applyExpiry(read, nowMs);
      return (latest = { nowMs, serverStartedAtMs, stored, isServiceActive, summary: omitOutdatedSummary(stored.summary, nowMs) });
    };
    const data = loading.then(load, load);
    loading = data;
    return data;
  }

  function buildPage(
    status: number,
    title: string,
    { name }: WebAccount,
    content: SafeHtml,
    currentPath?: string,
    follows = currentPath !== undefined,
  ): WebUiTextResponse {
    const options = { title, accountName: name, follows, ...omitUndefined({ currentPath, banner: dependencies.banner }) };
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
  async function findScopeOfOneMachine(action: WebUiAction, { permissions }: WebAccount): Promise<PermissionScope | undefined> {
    if ('target' in action) return getTargetPermissionScope(action.target, permissions);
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
    const scope = await findScopeOfOneMachine(action, viewer);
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
            const { data, inventory, viewer, views } = await openOverview(await getSharedViewData(), login.account, ticket, from);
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
}

/**
 * Returns the scope of an action on the plan or run that the page shows. This is only a first check: the root helper checks the permissions
 * again for the plan or run that the request names.
 */
function getShownScope(action: WebUiAction['wish'], { planned, run }: WebUiStoredData): PermissionScope {
  if (action === 'start' || action === 'approve') return getPlanPermissionScope(planned?.plan);
  return action === 'pause' || action === 'resume' || action === 'cancel' ? getRunPermissionScope(run?.state) : 'cluster';
}

/** Commands write a new summary. The service changes the approval and the last start when it starts, stops, or moves a run on. */
function getFactsVersion({ stored: { summary, run }, isServiceActive }: WebUiViewData): string {
  return JSON.stringify([summary, isServiceActive, run?.state.run, run?.state.phase, run?.state.pauses.length]);
}

/** Browsers send this header when somebody reloads a page, but not when they follow a link or the page renews itself. */
function isReload({ method, headers }: WebUiRequest): boolean {
  return method === 'GET' && /^(max-age=0|no-cache)$/.test(headers['cache-control'] ?? '');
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
  const packages = stored.inventoryCache('packages', Math.floor(nowMs / 60_000), () => groupUpdatesByPackage(inventory.value.rows));
  if (path === '/packages') return renderPackagesView(inventory.value, packages, parsePackageSelection(query), nowMs);
  const pending = packages.find((other) => getPackageDetailsPath(other) === path);
  return pending && renderPackageDetails(pending, nowMs);
}

function buildAssetResponse(type: string, body: string): WebUiResponse {
  return { status: 200, headers: { ...httpSecurityHeaders, 'content-type': `${type}; charset=utf-8` }, body };
}

function isSameSecret(a: string, b: string): boolean {
  const [first, second] = [Buffer.from(a), Buffer.from(b)];
  return first.length === second.length && timingSafeEqual(first, second);
}

/** Returns the host name under which the browser opened this page. Links to the Proxmox VE web interface use the same name. */
function parseHostHeader(header = ''): string {
  return /^([A-Za-z0-9.-]{1,253}|\[[0-9a-f:]{2,45}\])(:\d{1,5})?$/i.exec(header)?.[1] ?? 'localhost';
}

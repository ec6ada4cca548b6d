/** Talks to the root helper, which reads the data that only root can read and performs the actions of the web page. */
import { omitUndefined } from '../model/omit-undefined.ts';
import type { Clock } from '../ports/clock.ts';
import type { PendingPlanRequest, NodeFailureSimulationStatus } from './page-data.ts';
import type { WebAccount } from './auth/login.ts';
import { getClusterVisibility } from './auth/permissions.ts';
import type { WebUiRootOnlyData, WebUiActionResult, WebUiActionRequest } from './page-actions.ts';

const factsTtlMs = 5 * 60_000;
/**
 * How long the page waits for the privileged helper's response before it reports the request as in progress. This is usually long enough to
 * catch a refusal, which the helper sends before it queries the cluster.
 */
const quickAnswerTimeoutMs = 3000;

export interface RootHelperClient {
  /** Returns the cached data that only root can read, if there is any, and refreshes it in the background when it is stale. */
  getFacts(ticket: string, from: string): WebUiRootOnlyData | undefined;
  /** The plan request that is in progress, or the last one if it failed. */
  readonly planRequest: PendingPlanRequest | undefined;
  readonly rehearsal: NodeFailureSimulationStatus | undefined;
  perform(request: WebUiActionRequest, account: WebAccount): Promise<WebUiActionResult>;
}

interface RootHelperPorts {
  readonly sendAction: (request: WebUiActionRequest) => Promise<WebUiActionResult>;
  readonly clock: Clock;
}

export function createRootHelperClient({ sendAction, clock }: RootHelperPorts): RootHelperClient {
  let cached: { readonly askedMs: number; readonly facts?: WebUiRootOnlyData } | undefined;
  let planRequest: PendingPlanRequest | undefined;

  const refresh = async (ticket: string, from: string): Promise<void> => {
    const current = { askedMs: clock.elapsed(), ...omitUndefined({ facts: cached?.facts }) };
    cached = current;
    const result = await sendAction({ ticket, from, wish: { wish: 'facts' } });
    if (cached === current && 'facts' in result) cached = { ...current, facts: result.facts };
  };

  /**
   * Requests a new plan. Planning takes up to a minute on a large cluster, so it continues in the background. Only one such request runs at
   * a time.
   */
  const requestPlan = async (request: WebUiActionRequest, account: WebAccount): Promise<WebUiActionResult> => {
    if (planRequest !== undefined && planRequest.failed === undefined)
      return { refused: `a check for updates is already running (started by ${planRequest.by})`, next: 'wait for it to finish' };
    const current = { sinceMs: clock.now(), by: account.name, isRedacted: getClusterVisibility(account.permissions) !== 'full' };
    planRequest = current;
    const pending = sendAction(request);
    const quickResult = await Promise.race([pending, clock.sleep(quickAnswerTimeoutMs)]);
    if (quickResult !== undefined) {
      planRequest = undefined;
      return quickResult;
    }
    void pending.then((result) => {
      planRequest = 'refused' in result ? { ...current, failed: result } : undefined;
    });
    const nextStep =
      request.wish.wish === 'look'
        ? 'The plan will be ready in about a minute'
        : 'The run will start unless the plan has changed in the meantime';
    return { said: `Checking for updates. ${nextStep}` };
  };

  let rehearsal: NodeFailureSimulationStatus | undefined;
  const rehearse = (request: WebUiActionRequest, node: string): WebUiActionResult => {
    if (rehearsal !== undefined && rehearsal.result === undefined)
      return { refused: 'a rehearsal is already running', next: 'wait for it to finish' };
    rehearsal = { node };
    void sendAction(request).then((result) => (rehearsal = { node, result }));
    return { said: 'Rehearsal started. The result will appear in a moment' };
  };

  return {
    get planRequest() {
      return planRequest;
    },
    get rehearsal() {
      return rehearsal;
    },
    getFacts: (ticket, from) => {
      if (cached === undefined || clock.elapsed() - cached.askedMs >= factsTtlMs) void refresh(ticket, from);
      return cached?.facts;
    },
    perform: async (request, account) => {
      if (request.wish.wish === 'look' || request.wish.wish === 'start') return requestPlan(request, account);
      if (request.wish.wish === 'what-if') return rehearse(request, request.wish.node);
      const result = await sendAction(request);
      // The action may have changed the cached root-only data. The data is reloaded now if this account may see the whole cluster.
      // Otherwise it is marked as stale, so that a later request reloads it.
      if (getClusterVisibility(account.permissions) === 'full') void refresh(request.ticket, request.from);
      else cached &&= { ...cached, askedMs: -Infinity };
      return result;
    },
  };
}

/** Talks to the root helper, which reads the data that only root can read and performs the actions of the web UI. */
import { omitUndefined } from '../model/omit-undefined.ts';
import type { Clock } from '../ports/clock.ts';
import type { BackgroundRequest, NodeFailureSimulationStatus } from './page-data.ts';
import type { WebAccount } from './auth/login.ts';
import { getClusterVisibility } from './auth/permissions.ts';
import type { WebUiRootOnlyData, WebUiActionResult, WebUiActionRequest } from './page-actions.ts';

/** A change on this node shows at once. This limit is for a hold file that somebody has written on another node. */
const maxFactsAgeMs = 60_000;
/** An open page has its facts renewed in the background before they are this old. A visitor who comes later waits for new ones. */
const maxShownFactsAgeMs = 75_000;
/** Nothing tells the web server that a node is back, or that a start has stopped waiting. */
const maxUncertainFactsAgeMs = 15_000;
/**
 * How long the page waits for the root helper's response before it reports the request as in progress. This is usually long enough to
 * catch a refusal, which the helper sends before it queries the cluster.
 */
const quickAnswerTimeoutMs = 3000;
/** A page has no verdict without the facts, so it waits longer for them: the helper gives a silent node five seconds. */
const factsTimeoutMs = 8000;

const backgroundTexts: Readonly<Record<BackgroundRequest['action'], { readonly busy: string; readonly notice: string }>> = {
  check: { busy: 'a check for updates is already running', notice: 'Checking for updates. This can take a few minutes' },
  plan: { busy: 'a plan is already being made', notice: "Making the plan. It will appear on the machine's page" },
  'plan-rollback': { busy: 'a rollback is already being planned', notice: "Making the plan. It will appear on the guest's page" },
  start: { busy: 'a run is already being started', notice: 'Starting the run' },
};

export interface RootHelperClient {
  /**
   * Returns the data that only root can read. It never returns what was read for another version of the state, so it returns `undefined`
   * if the root helper is slow or fails.
   *
   * @param isUncertain - True if the data may change without a new version.
   */
  getFacts(ticket: string, from: string, version: string, isUncertain: boolean): Promise<WebUiRootOnlyData | undefined>;
  /** Makes the next `getFacts` wait for a new answer. One that is already on its way will do. */
  dropFacts(): void;
  /**
   * Asks whether scheduled runs may need an approved plan. Returns false if the systemd timer is off or starts runs without an approval,
   * and true otherwise, including when the root helper gives no answer.
   */
  mayNeedApproval(ticket: string, from: string, schedule?: string): Promise<boolean>;
  /** The latest answer, which lets a caller notice the next one. */
  readonly lastFacts: WebUiRootOnlyData | undefined;
  /** True if the root helper has failed to answer the latest request for that data. */
  readonly hasFailed: boolean;
  readonly request: BackgroundRequest | undefined;
  readonly rehearsal: NodeFailureSimulationStatus | undefined;
  perform(request: WebUiActionRequest, account: WebAccount): Promise<WebUiActionResult>;
}

export interface RootHelperPorts {
  readonly sendAction: (request: WebUiActionRequest, onCount?: (count: string) => void) => Promise<WebUiActionResult>;
  readonly clock: Clock;
}

interface FactsReading {
  readonly version: string;
  readonly askedMs: number;
  /** This is present until the root helper has answered, and resolves when a page should stop waiting for that. */
  wait: Promise<unknown> | undefined;
  facts: WebUiRootOnlyData | undefined;
  hasFailed: boolean;
}

export function createRootHelperClient({ sendAction, clock }: RootHelperPorts): RootHelperClient {
  let reading: FactsReading | undefined;
  let background: BackgroundRequest | undefined;
  let rehearsal: NodeFailureSimulationStatus | undefined;

  const expireFacts = (): void => (reading = undefined);

  const waitBriefly = async <T>(pending: Promise<T>, timeoutMs = quickAnswerTimeoutMs): Promise<T | undefined> => {
    const answered = new AbortController();
    const timeout = clock.sleep(timeoutMs, answered.signal).then(() => undefined);
    return Promise.race([pending, timeout]).finally(() => answered.abort());
  };

  const readFacts = (ticket: string, from: string, version: string, facts?: WebUiRootOnlyData): FactsReading => {
    const current: FactsReading = { version, askedMs: clock.elapsed(), wait: undefined, facts, hasFailed: false };
    const answered = sendAction({ ticket, from, wish: { wish: 'facts' } }).then((result) => {
      Object.assign(current, { wait: undefined, facts: 'facts' in result ? result.facts : undefined, hasFailed: !('facts' in result) });
    });
    current.wait = waitBriefly(answered, factsTimeoutMs);
    return current;
  };

  const getFacts: RootHelperClient['getFacts'] = async (ticket, from, version, isUncertain) => {
    const isTooOld = reading !== undefined && reading.wait === undefined && clock.elapsed() - reading.askedMs >= maxShownFactsAgeMs;
    if (reading?.version !== version || isTooOld || (reading.facts?.validUntilMs ?? Infinity) <= clock.now())
      reading = readFacts(ticket, from, version);
    const { askedMs, wait, facts } = reading;
    const maxAgeMs = isUncertain || facts === undefined || facts.hasSilentNode === true ? maxUncertainFactsAgeMs : maxFactsAgeMs;
    if (wait === undefined && clock.elapsed() - askedMs >= maxAgeMs) reading = readFacts(ticket, from, version, facts);
    const current = reading;
    if (current.facts === undefined) await current.wait;
    return current.facts;
  };

  const performInBackground = async (
    action: BackgroundRequest['action'],
    request: WebUiActionRequest,
    { name, permissions }: WebAccount,
  ): Promise<WebUiActionResult> => {
    if (background !== undefined && background.answeredAtMs === undefined) {
      return { refused: `${backgroundTexts[background.action].busy} (requested by ${background.by})`, advice: 'wait for it to finish' };
    }
    const target = 'target' in request.wish ? { target: request.wish.target } : {};
    const current = { action, ...target, sinceMs: clock.now(), by: name, isRedacted: getClusterVisibility(permissions) !== 'full' };
    background = current;
    // The count would tell a restricted account how many machines there are.
    const pending = sendAction(request, (count) => (background = current.isRedacted ? current : { ...current, count })).then((result) => {
      background = {
        ...current,
        answeredAtMs: clock.now(),
        ...('refused' in result ? { refusal: result } : {}),
        ...('said' in result ? omitUndefined({ plan: result.plan, rollback: result.rollback }) : {}),
      };
      expireFacts();
      return result;
    });
    return (await waitBriefly(pending)) ?? { said: backgroundTexts[action].notice };
  };

  const rehearse = (request: WebUiActionRequest, node: string): WebUiActionResult => {
    if (rehearsal !== undefined && rehearsal.result === undefined)
      return { refused: 'a rehearsal is already running', advice: 'wait for it to finish' };
    rehearsal = { node };
    void sendAction(request).then((result) => (rehearsal = { node, result }));
    return { said: 'Rehearsal started. The result will appear in a moment' };
  };

  return {
    get lastFacts() {
      return reading?.facts;
    },
    get hasFailed() {
      return reading?.hasFailed === true;
    },
    get request() {
      return background;
    },
    get rehearsal() {
      return rehearsal;
    },
    getFacts,
    dropFacts: () => {
      if (reading?.wait === undefined) expireFacts();
      else reading.facts = undefined;
    },
    mayNeedApproval: async (ticket, from, schedule) => {
      const result = await sendAction({ ticket, from, wish: { wish: 'approval-needed', ...omitUndefined({ schedule }) } });
      return !('isApprovalNeeded' in result) || result.isApprovalNeeded;
    },
    perform: async (request, account) => {
      const { wish: action } = request;
      if (action.wish === 'look') return performInBackground('check', request, account);
      if (action.wish === 'plan-machine') return performInBackground('plan', request, account);
      if (action.wish === 'plan-rollback') return performInBackground('plan-rollback', request, account);
      if (action.wish === 'start' || action.wish === 'rollback') return performInBackground('start', request, account);
      if (action.wish === 'what-if') return rehearse(request, action.node);
      const result = await sendAction(request);
      expireFacts();
      return result;
    },
  };
}

/** What the page asks of the part that has power: facts that only root can read, and whatever a person wishes. */
import { omitUndefined } from '../model/omit-undefined.ts';
import type { Clock } from '../ports/clock.ts';
import type { PendingPlanRequest, RehearsalStatus } from './page-data.ts';
import type { WebAccount } from './auth/login.ts';
import { getVisibility } from './auth/permissions.ts';
import type { RootOnlyFacts, PageActionResult, PageActionRequest } from './page-actions.ts';

const factsTtlMs = 5 * 60_000;
/** What is wrong is often known without a look. */
const quickAnswerTimeoutMs = 3000;

export interface RootHelperClient {
  /** Those of the last time, which may be none yet: nobody waits for them. */
  facts(ticket: string, from: string): RootOnlyFacts | undefined;
  /** The look at the cluster that goes on, or that has failed last. */
  readonly look: PendingPlanRequest | undefined;
  readonly whatIf: RehearsalStatus | undefined;
  ask(request: PageActionRequest, by: WebAccount): Promise<PageActionResult>;
}

interface RootPorts {
  readonly ask: (request: PageActionRequest) => Promise<PageActionResult>;
  readonly clock: Clock;
}

export function createRootHelperClient({ ask, clock }: RootPorts): RootHelperClient {
  let known: { readonly askedMs: number; readonly facts?: RootOnlyFacts } | undefined;
  let look: PendingPlanRequest | undefined;

  const refresh = async (ticket: string, from: string): Promise<void> => {
    const mine = { askedMs: clock.elapsed(), ...omitUndefined({ facts: known?.facts }) };
    known = mine;
    const answer = await ask({ ticket, from, wish: { wish: 'facts' } });
    if (known === mine && 'facts' in answer) known = { ...mine, facts: answer.facts };
  };

  /** It takes up to a minute with many nodes: nobody waits for that, and a second person does not start another one. */
  const startLook = async (request: PageActionRequest, by: WebAccount): Promise<PageActionResult> => {
    if (look !== undefined && look.failed === undefined)
      return { refused: `proxroll looks at the cluster already, as ${look.by} has asked for`, next: 'wait for the plan' };
    const mine = { sinceMs: clock.now(), by: by.name, isRedacted: getVisibility(by.permissions) !== 'full' };
    look = mine;
    const asked = ask(request);
    const soon = await Promise.race([asked, clock.sleep(quickAnswerTimeoutMs)]);
    if (soon !== undefined) {
      look = undefined;
      return soon;
    }
    void asked.then((answer) => {
      look = 'refused' in answer ? { ...mine, failed: answer } : undefined;
    });
    const then = request.wish.wish === 'look' ? 'The plan will be here in a minute' : 'The run starts if the plan has not changed';
    return { said: `Looking at the cluster. ${then}` };
  };

  let whatIf: RehearsalStatus | undefined;
  const rehearse = (request: PageActionRequest, node: string): PageActionResult => {
    if (whatIf !== undefined && whatIf.answer === undefined)
      return { refused: 'proxroll rehearses already', next: 'wait until that is over' };
    whatIf = { node };
    void ask(request).then((answer) => (whatIf = { node, answer }));
    return { said: 'What would happen will be here in a moment' };
  };

  return {
    get look() {
      return look;
    },
    get whatIf() {
      return whatIf;
    },
    facts: (ticket, from) => {
      if (known === undefined || clock.elapsed() - known.askedMs >= factsTtlMs) void refresh(ticket, from);
      return known?.facts;
    },
    ask: async (request, by) => {
      if (request.wish.wish === 'look' || request.wish.wish === 'start') return startLook(request, by);
      if (request.wish.wish === 'what-if') return rehearse(request, request.wish.node);
      const answer = await ask(request);
      // Only an account with full visibility may read the facts; otherwise the next such account refreshes them.
      if (getVisibility(by.permissions) === 'full') void refresh(request.ticket, request.from);
      else known &&= { ...known, askedMs: -Infinity };
      return answer;
    },
  };
}

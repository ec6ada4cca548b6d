/** Performs the actions that users request on the web page. It runs as root, but honours each user's Proxmox VE privileges. */
import { admitRun } from '../../gates/admission.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { isBlockingFinding, type Finding } from '../../model/run/finding.ts';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import { formatHoldStatus, formatHoldSummary, isProxrollHoldFile, isHoldActive } from '../../model/cluster/hold.ts';
import { parsePageActionRequest, type RootOnlyFacts, type PageAction, type PageActionResult } from '../../web/page-actions.ts';
import { formatDateTime } from '../../report/terminal/time-format.ts';
import { summarizeRehearsalOutcome } from '../../report/rehearsal/rehearsal.ts';
import type { RunState } from '../../engine/journal/run-state.ts';
import type { CliActions, PageProcessHooks, PlanResult } from '../interfaces.ts';
import { connectIgnoringWindows, approveSavedPlan } from '../commands/approve.ts';
import { performIfAuthorized } from './page-authorization.ts';
import { buildPlanChangedError } from '../plan-output.ts';
import { CommandRefusedError } from '../errors.ts';
import { runRehearseCommand } from '../commands/rehearse.ts';
import { describeWhatResumeAccepts } from '../commands/resume.ts';
import type { CliSession } from '../session.ts';
import { findBlockingRun, findNewestUnfinishedRun } from '../unfinished-run.ts';

/** @param line The request from the web server process. It is untrusted, because that process could be compromised. */
export async function handlePageActionRequest(
  session: CliSession,
  line: string,
  login: PageProcessHooks['login'],
): Promise<PageActionResult> {
  const request = parsePageActionRequest(line);
  if (request === undefined) return { refused: 'this is nothing that the page can ask for', next: 'reload the page' };
  return performIfAuthorized(session, request, login, () => performPageAction(session, request.wish));
}

async function performPageAction(session: CliSession, action: PageAction): Promise<PageActionResult> {
  switch (action.wish) {
    case 'resources':
      return { resources: await (await session.connectForControl()).listResources() };
    case 'facts':
      return { facts: await readFactsForPage(await session.connectForRecords(), session.environment.clock.now()) };
    case 'look':
      await buildFreshPlan(await connectIgnoringWindows(session));
      return { said: 'The plan is new' };
    case 'pause':
      return pause(session, action.run);
    case 'cancel':
      await getUnfinishedRunById(session, action.run);
      await (await session.connectForControl()).cancel();
      return { said: 'The run is being cancelled: its temporary changes are undone' };
    case 'resume':
      return resume(session, action);
    case 'start':
      return start(session, action.plan);
    case 'approve':
      return approve(session, action.plan);
    case 'what-if': {
      const report = await runRehearseCommand(session, { fail: [`${action.node} never-returns`] });
      return { said: summarizeRehearsalOutcome(report).join('\n') };
    }
    case 'withdraw':
      await (await session.connectForRecords()).approve(undefined);
      return { said: 'No plan is approved any more' };
    case 'hold':
      await assertNoManualHold(session);
      await (await session.connectForRecords()).hold(undefined, { reason: '' });
      return { said: 'The timer starts nothing until the hold is ended' };
    case 'unhold':
      await assertNoManualHold(session);
      await (await session.connectForRecords()).unhold(undefined);
      return { said: 'The timer starts runs again' };
    default:
      return action satisfies never;
  }
}

async function readFactsForPage(actions: CliActions, atMs: number): Promise<RootOnlyFacts> {
  const [holds, others, approval, next, controlRequest] = await Promise.all([
    actions.holds(),
    actions.listOtherNodes(),
    actions.readApproval(),
    actions.getNextTimerStart(),
    actions.readControlRequest(),
  ]);
  return {
    holds: holds.map(formatHoldStatus),
    others: [...others],
    ...omitUndefined({
      approved: approval === undefined ? undefined : { digest: approval.digest, ...omitUndefined({ by: approval.by }) },
      nextRunAtMs: next?.startsMs,
      asked: controlRequest === undefined ? undefined : { ...controlRequest, atMs },
    }),
  };
}

/** Package lists are not refreshed while a run is unfinished, because that run refreshes them itself. */
async function buildFreshPlan(actions: CliActions): Promise<PlanResult> {
  const blockingRun = await findBlockingRun(actions);
  return actions.plan({ nodes: [], ...(blockingRun === undefined ? { onRefresh: () => undefined } : {}) });
}

async function pause(session: CliSession, run: string): Promise<PageActionResult> {
  await getUnfinishedRunById(session, run);
  const response = await (await session.connectForControl()).sendControlRequest('pause-between');
  if (response === 'told') return { said: 'The run pauses once the present node is finished' };
  if (response === 'cancelled') throw new CommandRefusedError('the run is being cancelled', '', 'wait for its end');
  throw new CommandRefusedError('nothing carries the run now', '', 'resume or cancel it');
}

/**
 * @throws CommandRefusedError if the run has paused again since the page was loaded, because resuming would accept a problem
 * that the user has not seen.
 */
async function resume(session: CliSession, { run, pausedAtMs }: Extract<PageAction, { wish: 'resume' }>): Promise<PageActionResult> {
  const actions = await session.connect();
  // The service is checked first: if it is not active, the journal cannot change after it has been read.
  const isServiceActive = await actions.isServiceActive();
  const state = await getUnfinishedRunById(session, run);
  if (isServiceActive) return { said: 'The run goes on already' };
  if (state.phase === 'paused' && state.paused?.atMs !== pausedAtMs)
    throw new CommandRefusedError('the run has paused again since then', state.paused?.what ?? '', 'read why before you resume it');
  await actions.startService({ nodes: [] });
  return { said: ['The run continues', ...describeWhatResumeAccepts(state)].join('. ') };
}

/**
 * Previews the admission, so that the page can answer with a reason. The service asks the gate again, under the cluster lock.
 *
 * @throws CommandRefusedError if the run would not be admitted.
 */
async function start(session: CliSession, digest: string): Promise<PageActionResult> {
  const actions = await session.connect();
  const blockingRun = await findBlockingRun(actions);
  if (blockingRun !== undefined) throw toStartRefusal(blockingRun.finding);
  const { findings, plan } = await buildFreshPlan(actions);
  const preview = admitRun({ trigger: { kind: 'operator', plan: digest }, config: await session.config(), findings, plan });
  const blocker = preview.kind === 'blocked' ? preview.findings.find(isBlockingFinding) : undefined;
  if (blocker !== undefined) throw toStartRefusal(blocker);
  if (preview.kind === 'plan-changed') {
    const { what, seen } = await buildPlanChangedError(actions, digest, plan, { nodes: [] }, false);
    throw new CommandRefusedError(what, seen, 'look at the new plan, then start that');
  }
  await actions.startService({ nodes: [], plan: digest });
  return { said: 'The run starts' };
}

function toStartRefusal({ what, seen, next }: Finding): CommandRefusedError {
  return new CommandRefusedError(`nothing was started: ${what}`, seen, next);
}

async function approve(session: CliSession, plan: string): Promise<PageActionResult> {
  const actions = await session.connectForRecords();
  await approveSavedPlan(actions, plan);
  const [{ timer }, next] = await Promise.all([session.config(), actions.getNextTimerStart()]);
  if (timer === 'any-plan') return { said: 'The plan is approved, but the timer asks for no approval: see timer in the configuration' };
  if (next === undefined) return { said: 'The plan is approved, but the timer is off: systemctl enable --now proxroll.timer' };
  return { said: `The timer carries out this plan at ${formatDateTime(next.startsMs)}, and no other` };
}

/** @throws CommandRefusedError if somebody wrote the cluster's hold file by hand. The page must not replace or remove such a file. */
async function assertNoManualHold(session: CliSession): Promise<void> {
  const files = await (await session.connectForRecords()).readHoldFiles(undefined);
  const manualHold = files.find(({ text }) => !isProxrollHoldFile(text) && isHoldActive(text, session.environment.clock.now()));
  if (manualHold === undefined) return;
  const what = 'the cluster has a hold that was written by hand, and it was left as it is';
  throw new CommandRefusedError(
    what,
    toSingleLine(formatHoldSummary(manualHold.text)),
    `if it may go, on this node: rm ${manualHold.path}`,
  );
}

/** @throws CommandRefusedError if this run is no longer the unfinished one. */
async function getUnfinishedRunById(session: CliSession, run: string): Promise<RunState> {
  const state = await findNewestUnfinishedRun(await session.connectForControl());
  if (state?.run !== run) throw new CommandRefusedError(`run ${run} is over`, '', 'reload the page');
  return state;
}

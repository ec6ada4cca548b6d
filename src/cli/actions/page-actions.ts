/** Does what a person has asked for on the page: with the power of root, and only with the rights that Proxmox VE gives them. */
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

/** @param line what the page has handed over; anybody who took it over could have written it */
export async function handlePageActionRequest(
  session: CliSession,
  line: string,
  login: PageProcessHooks['login'],
): Promise<PageActionResult> {
  const request = parsePageActionRequest(line);
  if (request === undefined) return { refused: 'this is nothing that the page can ask for', next: 'reload the page' };
  return performIfAuthorized(session, request, login, () => performPageAction(session, request.wish));
}

async function performPageAction(session: CliSession, wish: PageAction): Promise<PageActionResult> {
  switch (wish.wish) {
    case 'resources':
      return { resources: await (await session.connectForControl()).listResources() };
    case 'facts':
      return { facts: await readFactsForPage(await session.connectForRecords(), session.environment.clock.now()) };
    case 'look':
      await buildFreshPlan(await connectIgnoringWindows(session));
      return { said: 'The plan is new' };
    case 'pause':
      return pause(session, wish.run);
    case 'cancel':
      await getUnfinishedRunById(session, wish.run);
      await (await session.connectForControl()).cancel();
      return { said: 'The run is being cancelled: its temporary changes are undone' };
    case 'resume':
      return resume(session, wish);
    case 'start':
      return start(session, wish.plan);
    case 'approve':
      return approve(session, wish.plan);
    case 'what-if': {
      const report = await runRehearseCommand(session, { fail: [`${wish.node} never-returns`] });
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
      return wish satisfies never;
  }
}

async function readFactsForPage(actions: CliActions, atMs: number): Promise<RootOnlyFacts> {
  const [holds, others, approval, next, asked] = await Promise.all([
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
      asked: asked === undefined ? undefined : { ...asked, atMs },
    }),
  };
}

/** A run that is not over refreshes the lists itself. */
async function buildFreshPlan(actions: CliActions): Promise<PlanResult> {
  const standing = await findBlockingRun(actions);
  return actions.plan({ nodes: [], ...(standing === undefined ? { onRefresh: () => undefined } : {}) });
}

async function pause(session: CliSession, run: string): Promise<PageActionResult> {
  await getUnfinishedRunById(session, run);
  const heard = await (await session.connectForControl()).sendControlRequest('pause-between');
  if (heard === 'told') return { said: 'The run pauses once the present node is finished' };
  if (heard === 'cancelled') throw new CommandRefusedError('the run is being cancelled', '', 'wait for its end');
  throw new CommandRefusedError('nothing carries the run now', '', 'resume or cancel it');
}

/** @throws CommandRefusedError when the run waits for something else by now: resuming accepts what a pause tells of */
async function resume(session: CliSession, { run, pausedAtMs }: Extract<PageAction, { wish: 'resume' }>): Promise<PageActionResult> {
  const actions = await session.connect();
  // Asked first: what nobody carries stays as it is read.
  const isCarried = await actions.isServiceActive();
  const state = await getUnfinishedRunById(session, run);
  if (isCarried) return { said: 'The run goes on already' };
  if (state.phase === 'paused' && state.paused?.atMs !== pausedAtMs)
    throw new CommandRefusedError('the run has paused again since then', state.paused?.what ?? '', 'read why before you resume it');
  await actions.startService({ nodes: [] });
  return { said: ['The run continues', ...describeWhatResumeAccepts(state)].join('. ') };
}

/**
 * Previews the admission, so that the page can answer with a reason. The service asks the gate again, under the cluster lock.
 *
 * @throws CommandRefusedError
 */
async function start(session: CliSession, digest: string): Promise<PageActionResult> {
  const actions = await session.connect();
  const standing = await findBlockingRun(actions);
  if (standing !== undefined) throw toStartRefusal(standing.finding);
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

/** @throws CommandRefusedError for what a person has written by hand: that is a person's to give up */
async function assertNoManualHold(session: CliSession): Promise<void> {
  const files = await (await session.connectForRecords()).readHoldFiles(undefined);
  const strange = files.find(({ text }) => !isProxrollHoldFile(text) && isHoldActive(text, session.environment.clock.now()));
  if (strange === undefined) return;
  const what = 'the cluster has a hold that was written by hand, and it was left as it is';
  throw new CommandRefusedError(what, toSingleLine(formatHoldSummary(strange.text)), `if it may go, on this node: rm ${strange.path}`);
}

/** @throws CommandRefusedError when another run goes on by now */
async function getUnfinishedRunById(session: CliSession, run: string): Promise<RunState> {
  const state = await findNewestUnfinishedRun(await session.connectForControl());
  if (state?.run !== run) throw new CommandRefusedError(`run ${run} is over`, '', 'reload the page');
  return state;
}

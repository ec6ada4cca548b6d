/** Does what a person has asked for on the page: with the power of root, and only with the rights that Proxmox VE gives them. */
import { admitRun } from '../gates/admission.ts';
import { defined } from '../model/defined.ts';
import { blocks, type Finding } from '../model/finding.ts';
import { oneLine } from '../model/foreign.ts';
import { holdLine, holdWords, isOwnText, stillHolds } from '../model/hold.ts';
import { requestIn, type RootFacts, type Wish, type WishAnswer } from '../page/wish.ts';
import { dateTime } from '../report/clock-time.ts';
import { endTexts } from '../report/rehearsal.ts';
import type { RunState } from '../run/state.ts';
import type { Actions, PageEdge, Planned } from './actions.ts';
import { actionsForLater, approveKept } from './approve.ts';
import { performAuthorized } from './page-authorize.ts';
import { movedPlan } from './planned-text.ts';
import { Refused } from './refused.ts';
import { rehearsed } from './rehearse.ts';
import { acceptedTexts } from './resume.ts';
import type { Session } from './session.ts';
import { standingRun, unfinishedRun } from './standing-run.ts';

/** @param line what the page has handed over; anybody who took it over could have written it */
export async function fulfilWish(session: Session, line: string, login: PageEdge['login']): Promise<WishAnswer> {
  const request = requestIn(line);
  if (request === undefined) return { refused: 'this is nothing that the page can ask for', next: 'reload the page' };
  return performAuthorized(session, request, login, () => fulfil(session, request.wish));
}

async function fulfil(session: Session, wish: Wish): Promise<WishAnswer> {
  switch (wish.wish) {
    case 'resources':
      return { resources: await (await session.control()).listResources() };
    case 'facts':
      return { facts: await facts(await session.records(), session.entrance.clock.now()) };
    case 'look':
      await newPlan(await actionsForLater(session));
      return { said: 'The plan is new' };
    case 'pause':
      return pause(session, wish.run);
    case 'cancel':
      await runMeant(session, wish.run);
      await (await session.control()).cancel();
      return { said: 'The run is being cancelled: its temporary changes are undone' };
    case 'resume':
      return resume(session, wish);
    case 'start':
      return start(session, wish.plan);
    case 'approve':
      return approve(session, wish.plan);
    case 'what-if': {
      const report = await rehearsed(session, { fail: [`${wish.node} never-returns`] });
      return { said: endTexts(report).join('\n') };
    }
    case 'withdraw':
      await (await session.records()).approve(undefined);
      return { said: 'No plan is approved any more' };
    case 'hold':
      await demandOwnHold(session);
      await (await session.records()).hold(undefined, { reason: '' });
      return { said: 'The timer starts nothing until the hold is ended' };
    case 'unhold':
      await demandOwnHold(session);
      await (await session.records()).unhold(undefined);
      return { said: 'The timer starts runs again' };
    default:
      return wish satisfies never;
  }
}

async function facts(actions: Actions, atMs: number): Promise<RootFacts> {
  const [holds, others, approval, next, asked] = await Promise.all([
    actions.holds(),
    actions.otherNodes(),
    actions.approval(),
    actions.nextStart(),
    actions.asked(),
  ]);
  return {
    holds: holds.map(holdLine),
    others: [...others],
    ...defined({
      approved: approval === undefined ? undefined : { digest: approval.digest, ...defined({ by: approval.by }) },
      nextRunAtMs: next?.startsMs,
      asked: asked === undefined ? undefined : { ...asked, atMs },
    }),
  };
}

/** A run that is not over refreshes the lists itself. */
async function newPlan(actions: Actions): Promise<Planned> {
  const standing = await standingRun(actions);
  return actions.plan({ nodes: [], ...(standing === undefined ? { onRefresh: () => undefined } : {}) });
}

async function pause(session: Session, run: string): Promise<WishAnswer> {
  await runMeant(session, run);
  const heard = await (await session.control()).tellRun('pause-between');
  if (heard === 'told') return { said: 'The run pauses once the present node is finished' };
  if (heard === 'cancelled') throw new Refused('the run is being cancelled', '', 'wait for its end');
  throw new Refused('nothing carries the run now', '', 'resume or cancel it');
}

/** @throws Refused when the run waits for something else by now: resuming accepts what a pause tells of */
async function resume(session: Session, { run, pausedAtMs }: Extract<Wish, { wish: 'resume' }>): Promise<WishAnswer> {
  const actions = await session.actions();
  // Asked first: what nobody carries stays as it is read.
  const isCarried = await actions.isCarried();
  const state = await runMeant(session, run);
  if (isCarried) return { said: 'The run goes on already' };
  if (state.phase === 'paused' && state.paused?.atMs !== pausedAtMs)
    throw new Refused('the run has paused again since then', state.paused?.what ?? '', 'read why before you resume it');
  await actions.startService({ nodes: [] });
  return { said: ['The run continues', ...acceptedTexts(state)].join('. ') };
}

/**
 * Previews the admission, so that the page can answer with a reason. The service asks the gate again, under the cluster lock.
 *
 * @throws Refused
 */
async function start(session: Session, digest: string): Promise<WishAnswer> {
  const actions = await session.actions();
  const standing = await standingRun(actions);
  if (standing !== undefined) throw refusalFor(standing.finding);
  const { findings, plan } = await newPlan(actions);
  const preview = admitRun({ trigger: { kind: 'operator', plan: digest }, config: await session.config(), findings, plan });
  const blocker = preview.kind === 'blocked' ? preview.findings.find(blocks) : undefined;
  if (blocker !== undefined) throw refusalFor(blocker);
  if (preview.kind === 'plan-changed') {
    const { what, seen } = await movedPlan(actions, digest, plan, { nodes: [] }, false);
    throw new Refused(what, seen, 'look at the new plan, then start that');
  }
  await actions.startService({ nodes: [], plan: digest });
  return { said: 'The run starts' };
}

function refusalFor({ what, seen, next }: Finding): Refused {
  return new Refused(`nothing was started: ${what}`, seen, next);
}

async function approve(session: Session, plan: string): Promise<WishAnswer> {
  const actions = await session.records();
  await approveKept(actions, plan);
  const [{ timer }, next] = await Promise.all([session.config(), actions.nextStart()]);
  if (timer === 'any-plan') return { said: 'The plan is approved, but the timer asks for no approval: see timer in the configuration' };
  if (next === undefined) return { said: 'The plan is approved, but the timer is off: systemctl enable --now proxroll.timer' };
  return { said: `The timer carries out this plan at ${dateTime(next.startsMs)}, and no other` };
}

/** @throws Refused for what a person has written by hand: that is a person's to give up */
async function demandOwnHold(session: Session): Promise<void> {
  const files = await (await session.records()).holdFiles(undefined);
  const strange = files.find(({ text }) => !isOwnText(text) && stillHolds(text, session.entrance.clock.now()));
  if (strange === undefined) return;
  const what = 'the cluster has a hold that was written by hand, and it was left as it is';
  throw new Refused(what, oneLine(holdWords(strange.text)), `if it may go, on this node: rm ${strange.path}`);
}

/** @throws Refused when another run goes on by now */
async function runMeant(session: Session, run: string): Promise<RunState> {
  const state = await unfinishedRun(await session.control());
  if (state?.run !== run) throw new Refused(`run ${run} is over`, '', 'reload the page');
  return state;
}

import type { Command } from 'commander';
import type { Config } from '../config/schema.ts';
import { isApproved } from '../gates/admission.ts';
import { defined } from '../model/defined.ts';
import { describeDifferences, planDigest } from '../model/plan-facts.ts';
import { isIdle, type Plan } from '../model/plan.ts';
import type { ApprovalOf } from '../report/coming-run.ts';
import type { Actions } from './actions.ts';
import { plannedText, refreshingText } from './planned-text.ts';
import { Refused } from './refused.ts';
import type { Session } from './session.ts';

interface ApproveOptions {
  readonly withdraw?: true;
  readonly yes?: true;
  readonly json?: true;
}

export function addApprove(program: Command, session: Session): void {
  program
    .command('approve')
    .description('let the timer carry out a plan, and no other')
    .argument('[digest]', 'the digest that proxroll plan has printed; without it the plan of this moment is shown, and you are asked')
    .option('--withdraw', 'take an approval back')
    .option('-y, --yes', 'do not ask')
    .option('--json', 'print what is approved as JSON')
    .action((digest: string | undefined, options: ApproveOptions) => approve(session, digest, options));
}

async function approve(session: Session, given: string | undefined, { withdraw, yes, json }: ApproveOptions): Promise<void> {
  const actions = await session.actions();
  if (withdraw) {
    await actions.approve(undefined);
    if (json) session.json({ approved: false });
    else session.say('No plan is approved any more.');
    return;
  }
  const digest = given ?? (await shownPlan(session, yes === true));
  if (digest === undefined) return;
  await approveKept(actions, digest);
  const { timer } = await session.config();
  if (json) session.json({ approved: true, digest });
  else session.say(`Plan ${digest} is approved: the timer carries it out, and no other.`);
  if (timer === 'any-plan')
    session.remark('The timer does not ask for an approval yet. For that, set in the configuration: timer: approved-plans');
}

/** @throws Refused for a plan that was not made here */
export async function approveKept(actions: Actions, digest: string): Promise<void> {
  if ((await actions.keptPlan(digest)) === undefined) {
    const what = `nothing was approved: there is no plan ${digest} on this node`;
    throw new Refused(what, '', 'look at the plan of this moment: proxroll plan');
  }
  await actions.approve(digest);
}

/** For a plan to be carried out later: which window is open now does not matter. */
export async function actionsForLater(session: Session): Promise<Actions> {
  return session.entrance.connect(session.globals, { ...(await session.config()), windows: [] }, 'cluster');
}

/** @returns the digest of the plan that the person has seen and agreed to */
async function shownPlan(session: Session, yes: boolean): Promise<string | undefined> {
  if (!yes && !session.entrance.interactive)
    throw new Refused(
      'nothing was approved: there is no terminal to confirm on',
      '',
      'name the plan: proxroll approve DIGEST, or add --yes',
    );
  const actions = await actionsForLater(session);
  const { findings, plan } = await actions.plan({ nodes: [], onRefresh: (machines) => session.remark(refreshingText(machines)) });
  session.remark(plannedText(findings, plan, session.textOptions(), await actions.readEarlier('')));
  if (isIdle(plan) || (!yes && !(await session.agrees('Approve this plan for the timer?')))) {
    session.remark('Nothing was approved.');
    return undefined;
  }
  return planDigest(plan);
}

/** Previews whether the stored approval would admit this plan, and says what differs if not. */
export async function approvalOf(actions: Actions, config: Pick<Config, 'moved_packages'>, plan: Plan): Promise<ApprovalOf> {
  const approval = await actions.approval();
  if (approval === undefined) return {};
  const stored = { digest: approval.digest, ...defined({ plan: await actions.keptPlan(approval.digest) }) };
  return isApproved(plan, stored, config) ? { approval } : { approval, difference: describeDifferences(stored.digest, stored.plan, plan) };
}

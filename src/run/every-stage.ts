/** All stages of a run in their order: the plan, the nodes, then the machines of each later stage. */
import type { EventOf } from '../model/event.ts';
import { defined } from '../model/defined.ts';
import { longestReason, oneLine } from '../model/foreign.ts';
import { afterTexts } from '../model/guests-after.ts';
import { isForMachine, loanId, outstandingText, type Loan } from '../model/loan.ts';
import type { MachineCondition } from '../model/metrics.ts';
import { isSettled, type LeftOut, type Plan } from '../model/plan.ts';
import type { Snapshot } from '../model/snapshot.ts';
import { isStageStep } from '../model/step.ts';
import { scheduleAroundNodes } from './before-nodes.ts';
import type { Context } from './context.ts';
import { everyMachine, isOver, machineStep } from './every-machine.ts';
import { orLeftOut } from './failures.ts';
import { checkFinalHealth } from './final-check.ts';
import { putBackLoans } from './put-back.ts';
import type { Site, Stage } from './site.ts';
import { takesNewPackages, type NodeDone } from './state.ts';

/**
 * What the journal calls done is not done again.
 *
 * @param planRun makes and journals the plan of a run that has none yet, and throws if that plan may not be executed.
 * @throws Pause, StopAsked, StopWished
 */
export async function everyStage(context: Context, wasPaused: boolean, planRun: (seen: Snapshot) => Promise<void>): Promise<void> {
  const { nodes, later } = context.site.stages;
  const isPlanned = context.state().plan !== undefined;
  const isLater = isPlanned && wasPaused && takesNewPackages(context.state());
  const [ready, refreshed] = await Promise.allSettled([
    nodes.ready(context, wasPaused),
    isPlanned && !isLater ? Promise.resolve() : refreshMachines(context.seen(), context, isLater),
  ]);
  if (ready.status === 'rejected') throw ready.reason;
  if (refreshed.status === 'rejected') throw refreshed.reason;
  if (!isPlanned) await planRun(ready.value);
  for (const stage of later) await everyMachine(stage, context, 'before-nodes');
  await nodes.carryOut(context, wasPaused);
  for (const stage of later) await everyMachine(stage, context, 'after-nodes');
  // A machine that was silent or did not start at the end of its turn may do better now.
  await putBackLoans(
    context.state().loans.filter((loan) => isForMachine(loan) || isMachine(loan, context) || mayBeDownByNow(loan, context)),
    context,
  );
}

/** Whether the stopped guest is a machine of a later stage, stopped by its own turn. */
function isMachine(loan: Loan, context: Context): boolean {
  return loan.kind === 'guest-stopped' && context.state().plan?.machines?.some(({ node }) => node === loan.title) === true;
}

/** The guest was asked to shut down and still ran at the last look, and later stages have taken time since. */
function mayBeDownByNow(loan: Loan, context: Context): boolean {
  if (!('askedAtMs' in loan)) return false;
  const { loanedAtMs, nodesDone } = context.state();
  return nodesDone.some(({ stage, atMs }) => stage !== undefined && atMs > (loanedAtMs[loanId(loan)] ?? 0));
}

async function refreshMachines(seen: Snapshot, context: Context, anew: boolean): Promise<void> {
  const { site } = context;
  const { only, approved, waves } = context.state();
  // An approved plan was made from fresh lists; newer ones would only change the plan.
  if (only.length > 0 || approved !== undefined) return;
  const planned = anew ? undefined : waves.find(({ wave }) => wave === 'refresh-machines')?.steps.filter(isStageStep);
  const steps =
    planned ??
    (await ofEveryStage(site, async (stage) => (await stage.refresh?.(site, seen, context.stop)) ?? []))
      .flatMap(notLeftOut)
      .map(({ step }) => step);
  const open = steps.filter(({ node }) => !isOver(node, context));
  if (open.length === 0) return;
  if (planned === undefined) await context.record({ type: 'steps.planned', wave: 'refresh-machines', steps: open });
  const results = await Promise.allSettled(open.map((step) => machineStep(step, context)));
  const failed = results.find((result): result is PromiseRejectedResult => result.status === 'rejected');
  if (failed !== undefined) throw failed.reason;
}

/**
 * What a run would do now on every machine.
 * @param only the nodes a person asked for; later stages are left out then
 * @param over machines whose turn is over
 */
export async function wholePlan(site: Site, seen: Snapshot, only: readonly string[], over: ReadonlySet<string> = new Set()): Promise<Plan> {
  const plan = site.stages.nodes.plan(seen, site.config, only);
  // A run that only reboots installs nothing on other machines.
  const planned = only.length > 0 || site.config.upgrade === 'none' ? [] : await ofEveryStage(site, (stage) => stage.plan(site, seen));
  const others = planned.map((one) => ('subject' in one ? { machines: [], left: [one] } : one));
  const machines = others.flatMap((other) => other.machines).filter(({ node }) => !over.has(node));
  const empty = only.length > 0 || site.onlyStages === undefined ? [] : withoutMachines(site, seen);
  return {
    ...plan,
    ...(machines.length === 0 ? {} : { machines: scheduleAroundNodes(machines, plan) }),
    left: [...plan.left, ...empty, ...others.flatMap((other) => other.left)].map((left) => ({
      ...left,
      why: oneLine(left.why, longestReason),
    })),
  };
}

/** A person who asks for a stage by name learns that the configuration has no machines for it. */
function withoutMachines({ stages, config }: Site, seen: Snapshot): readonly LeftOut[] {
  return stages.later
    .filter((stage) => stage.named?.(config, seen)?.length === 0)
    .map(({ name, linesFrom = 'man proxroll-config' }) => {
      return { subject: name, why: `none are in the configuration; the lines for it: ${linesFrom}`, lift: linesFrom };
    });
}

export async function conditionsNow(site: Site, seen: Snapshot): Promise<readonly MachineCondition[]> {
  return (await ofEveryStage(site, async (stage) => (await stage.condition?.(site, seen)) ?? [])).flatMap(notLeftOut);
}

/** Asks all later stages at once; a stage that fails is left out with the reason. */
export function ofEveryStage<T extends object>(site: Site, ask: (stage: Stage) => Promise<T>): Promise<readonly (T | LeftOut)[]> {
  return Promise.all(
    site.stages.later.map(async (stage) => {
      const answer = await orLeftOut(stage.name, site, () => ask(stage));
      return 'why' in answer ? { subject: stage.name, ...answer } : answer;
    }),
  );
}

export function notLeftOut<T>(answer: readonly T[] | LeftOut): readonly T[] {
  return 'subject' in answer ? [] : answer;
}

function wasWorkedOn({ packages, rebooted, stage, failed }: NodeDone): boolean {
  return packages > 0 || rebooted || (stage !== undefined && failed !== true);
}

export async function endingOf(context: Context): Promise<EventOf<'run.finished'>> {
  const { after, unhealthy } = await checkFinalHealth(context);
  const { loans, nodesDone, plan } = context.state();
  return {
    patched: nodesDone.filter(wasWorkedOn).map((done) => done.node),
    left: [
      ...loans.map(outstandingText),
      ...(plan?.left ?? []).filter((entry) => !isSettled(entry.why)).map((entry) => `${entry.subject}: ${entry.why}`),
      ...nodesDone.flatMap((done) => done.left.map((why) => `${done.node}: ${why}`)),
      ...(after === undefined ? [] : afterTexts(after, loans)),
    ],
    ...defined({ after }),
    ...(unhealthy.length === 0 ? {} : { unhealthy }),
  };
}

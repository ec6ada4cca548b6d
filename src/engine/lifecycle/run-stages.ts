/** All stages of a run in their order: the plan, the nodes, then the machines of each later stage. */
import type { EventPayload } from '../../model/run/event.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { maxReasonLength, toSingleLine } from '../../model/text/untrusted-text.ts';
import { listFinalGuestProblems } from '../../model/guests/final-guest-state.ts';
import {
  isChangeForNonNodeMachine,
  getTemporaryChangeId,
  formatUnrevertedChange,
  type TemporaryChange,
} from '../../model/run/temporary-change.ts';
import type { MachinePatchStatus } from '../../model/metrics.ts';
import { isUpToDate, type SkippedMachine, type Plan } from '../../model/plan/plan.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { isMachineStep } from '../../model/plan/step.ts';
import { scheduleGuestsAroundNodes } from '../machines/before-nodes.ts';
import type { RunContext } from '../run-context.ts';
import { runMachineTurns, isMachineTurnOver, executeMachineStep } from '../machines/machine-turns.ts';
import { catchAsSkipReason } from '../steps/failures.ts';
import { checkFinalHealth } from '../safety/final-health-check.ts';
import { revertTemporaryChanges } from './revert-changes.ts';
import type { Runtime, MachineStage } from '../runtime.ts';
import { shouldReplanWithNewPackages, type FinishedTurn } from '../journal/run-state.ts';

/**
 * What the journal calls done is not done again.
 *
 * @param planRun makes and journals the plan of a run that has none yet, and throws if that plan may not be executed.
 * @throws PauseError, ProcessStoppedError, CancelRequestedError
 */
export async function runAllStages(context: RunContext, wasPaused: boolean, planRun: (seen: ClusterState) => Promise<void>): Promise<void> {
  const { nodes, later } = context.runtime.stages;
  const isPlanned = context.state().plan !== undefined;
  const isLater = isPlanned && wasPaused && shouldReplanWithNewPackages(context.state());
  const [ready, refreshed] = await Promise.allSettled([
    nodes.prepare(context, wasPaused),
    isPlanned && !isLater ? Promise.resolve() : refreshMachines(context.getClusterState(), context, isLater),
  ]);
  if (ready.status === 'rejected') throw ready.reason;
  if (refreshed.status === 'rejected') throw refreshed.reason;
  if (!isPlanned) await planRun(ready.value);
  for (const stage of later) await runMachineTurns(stage, context, 'before-nodes');
  await nodes.execute(context, wasPaused);
  for (const stage of later) await runMachineTurns(stage, context, 'after-nodes');
  // A machine that was silent or did not start at the end of its turn may do better now.
  await revertTemporaryChanges(
    context
      .state()
      .loans.filter((loan) => isChangeForNonNodeMachine(loan) || isStoppedForOwnTurn(loan, context) || mayHaveStoppedSince(loan, context)),
    context,
  );
}

/** Whether the stopped guest is a machine of a later stage, stopped by its own turn. */
function isStoppedForOwnTurn(loan: TemporaryChange, context: RunContext): boolean {
  return loan.kind === 'guest-stopped' && context.state().plan?.machines?.some(({ node }) => node === loan.title) === true;
}

/** The guest was asked to shut down and still ran at the last look, and later stages have taken time since. */
function mayHaveStoppedSince(loan: TemporaryChange, context: RunContext): boolean {
  if (!('askedAtMs' in loan)) return false;
  const { loanedAtMs, nodesDone } = context.state();
  return nodesDone.some(({ stage, atMs }) => stage !== undefined && atMs > (loanedAtMs[getTemporaryChangeId(loan)] ?? 0));
}

async function refreshMachines(seen: ClusterState, context: RunContext, anew: boolean): Promise<void> {
  const { runtime: site } = context;
  const { only, approved, waves } = context.state();
  // An approved plan was made from fresh lists; newer ones would only change the plan.
  if (only.length > 0 || approved !== undefined) return;
  const planned = anew ? undefined : waves.find(({ wave }) => wave === 'refresh-machines')?.steps.filter(isMachineStep);
  const steps =
    planned ??
    (await queryLaterStages(site, async (stage) => (await stage.refresh?.(site, seen, context.stop)) ?? []))
      .flatMap(dropIfSkipped)
      .map(({ step }) => step);
  const open = steps.filter(({ node }) => !isMachineTurnOver(node, context));
  if (open.length === 0) return;
  if (planned === undefined) await context.record({ type: 'steps.planned', wave: 'refresh-machines', steps: open });
  const results = await Promise.allSettled(open.map((step) => executeMachineStep(step, context)));
  const failed = results.find((result): result is PromiseRejectedResult => result.status === 'rejected');
  if (failed !== undefined) throw failed.reason;
}

/**
 * What a run would do now on every machine.
 * @param only the nodes a person asked for; later stages are left out then
 * @param over machines whose turn is over
 */
export async function buildFullPlan(
  site: Runtime,
  seen: ClusterState,
  only: readonly string[],
  over: ReadonlySet<string> = new Set(),
): Promise<Plan> {
  const plan = site.stages.nodes.plan(seen, site.config, only);
  // A run that only reboots installs nothing on other machines.
  const planned = only.length > 0 || site.config.upgrade === 'none' ? [] : await queryLaterStages(site, (stage) => stage.plan(site, seen));
  const others = planned.map((one) => ('subject' in one ? { machines: [], left: [one] } : one));
  const machines = others.flatMap((other) => other.machines).filter(({ node }) => !over.has(node));
  const empty = only.length > 0 || site.onlyStages === undefined ? [] : listEmptyStages(site, seen);
  return {
    ...plan,
    ...(machines.length === 0 ? {} : { machines: scheduleGuestsAroundNodes(machines, plan) }),
    left: [...plan.left, ...empty, ...others.flatMap((other) => other.left)].map((left) => ({
      ...left,
      why: toSingleLine(left.why, maxReasonLength),
    })),
  };
}

/** A person who asks for a stage by name learns that the configuration has no machines for it. */
function listEmptyStages({ stages, config }: Runtime, seen: ClusterState): readonly SkippedMachine[] {
  return stages.later
    .filter((stage) => stage.listConfiguredMachines?.(config, seen)?.length === 0)
    .map(({ name, configHintCommand: linesFrom = 'man proxroll-config' }) => {
      return { subject: name, why: `none are in the configuration; the lines for it: ${linesFrom}`, lift: linesFrom };
    });
}

export async function readMachinePatchStatuses(site: Runtime, seen: ClusterState): Promise<readonly MachinePatchStatus[]> {
  return (await queryLaterStages(site, async (stage) => (await stage.readPatchStatus?.(site, seen)) ?? [])).flatMap(dropIfSkipped);
}

/** Asks all later stages at once; a stage that fails is left out with the reason. */
export function queryLaterStages<T extends object>(
  site: Runtime,
  ask: (stage: MachineStage) => Promise<T>,
): Promise<readonly (T | SkippedMachine)[]> {
  return Promise.all(
    site.stages.later.map(async (stage) => {
      const answer = await catchAsSkipReason(stage.name, site, () => ask(stage));
      return 'why' in answer ? { subject: stage.name, ...answer } : answer;
    }),
  );
}

export function dropIfSkipped<T>(answer: readonly T[] | SkippedMachine): readonly T[] {
  return 'subject' in answer ? [] : answer;
}

function wasWorkedOn({ packages, rebooted, stage, failed }: FinishedTurn): boolean {
  return packages > 0 || rebooted || (stage !== undefined && failed !== true);
}

export async function buildRunFinishedEvent(context: RunContext): Promise<EventPayload<'run.finished'>> {
  const { after, unhealthy } = await checkFinalHealth(context);
  const { loans, nodesDone, plan } = context.state();
  return {
    patched: nodesDone.filter(wasWorkedOn).map((done) => done.node),
    left: [
      ...loans.map(formatUnrevertedChange),
      ...(plan?.left ?? []).filter((entry) => !isUpToDate(entry)).map((entry) => `${entry.subject}: ${entry.why}`),
      ...nodesDone.flatMap((done) => done.left.map((why) => `${done.node}: ${why}`)),
      ...(after === undefined ? [] : listFinalGuestProblems(after, loans)),
    ],
    ...omitUndefined({ after }),
    ...(unhealthy.length === 0 ? {} : { unhealthy }),
  };
}

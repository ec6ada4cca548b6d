/** Compares a damaged machine with the baselines in the journal of the run that damaged it. This changes nothing. */
import { dpkgAuditQuery } from '../../clients/apt/dpkg.ts';
import { tryQuery } from '../../clients/core/query.ts';
import { fstabMountsAndSharesQuery } from '../../clients/linux/share-mounts.ts';
import { getHostShell, type RunContext } from '../../engine/context/run-context.ts';
import { buildRecoveryTargets, listNodeBaselines, listOutdatedBaselines, toMachineBaseline } from '../../engine/health/baselines.ts';
import { waitUntil, type PollResult } from '../../engine/waiting/wait.ts';
import { describeCrashing, listCrashing, steadyAfterMs } from '../../gates/machine-health/crash-loops.ts';
import { listCrashingSince, listFailures } from '../../gates/machine-health/services-and-containers.ts';
import { isRunning, type Workload } from '../../model/health/workload.ts';
import { findPostRestartHealthProblem } from '../../gates/machine-health/recovery.ts';
import { listUnconfiguredItems, omitRemovedItems } from '../../gates/machine-health/removed-on-purpose.ts';
import { judgeNodeByRecord } from '../../gates/node-health/watched-nodes.ts';
import type { NodeFacts } from '../../model/cluster/node.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { getStepStageName, type MachineStep } from '../../model/plan/step.ts';
import { knownValue, valueOrDefault } from '../../model/query-result.ts';
import { storageServerHealthChecks } from '../../stages/machines/server-checks.ts';
import { compareHealth, type HealthComparison } from '../../stages/os-patching/health/compare-health.ts';
import { observeMachine } from '../../stages/os-patching/health/observe-machine.ts';
import { noExtraChecks, readHealth, type Moment, type StageSpecificHealthChecks } from '../../stages/os-patching/health/read-baseline.ts';
import { getRecordedLists, type MachineHealthBaseline } from '../../stages/os-patching/health/recorded-baseline.ts';
import { readWorseReplies } from '../../stages/os-patching/health/server-replies.ts';
import { stableForMs } from '../../stages/os-patching/verdict/startup-grace-period.ts';
import { advanceVerdict, type HealthVerdict } from '../../stages/os-patching/verdict/verdict.ts';
import { listHaRecoveryProblems } from '../../stages/pve/steps/verify/rejoin-checks.ts';
import { checkWebInterface } from '../../stages/pve/steps/verify/upgrade-damage.ts';
import { readTurn } from '../../engine/turns/turn-state.ts';

export interface DamageInspection {
  /** The machine is repaired if this is empty. */
  readonly regressions: readonly string[];
  readonly removedByRun?: readonly string[];
}

export const halfInstalled = 'some packages are not fully installed';

/** @param wasVerifiedSince - Kernel errors and crashes cannot be repaired, so they count only until a later turn has verified the node. */
export async function listNodeRegressions(node: NodeFacts, wasVerifiedSince: boolean, context: RunContext): Promise<readonly string[]> {
  const { name, host } = node;
  if (!host.answered) return [host.why];
  const { dpkgAudit, kernel } = host.facts;
  if (!dpkgAudit.known) return [dpkgAudit.why];
  if (!kernel.known) return [kernel.why];
  const baseline = readTurn(context.state(), name).baseline;
  const record = { kernel: kernel.value.running, ...omitUndefined({ baseline }) };
  const { problems, warnings } = judgeNodeByRecord(node, record, context.getClusterState(), context.runtime.config);
  const open = [...problems, ...warnings.filter(({ area }) => area === 'unit')].filter(
    ({ area }) => !wasVerifiedSince || (area !== 'boot' && area !== 'kernel-log'),
  );
  const { ha, membership } = context.getClusterState();
  const haProblems = ha.known ? listHaRecoveryProblems(name, ha.value) : [ha.why];
  const webInterface = await checkWebInterface(name, context);
  return [
    ...(dpkgAudit.value === '' ? [] : [halfInstalled]),
    ...[...open, ...webInterface.problems].map(({ headline }) => headline),
    ...(membership.kind === 'lone' ? [] : haProblems),
  ];
}

/** Repeats the probes from before a machine was restarted or moved for another one. */
export async function listProbeRegressions(title: string, context: RunContext): Promise<readonly string[]> {
  const all = [
    ...listOutdatedBaselines(context),
    ...context.state().baselines.flatMap(({ guests }) => guests.map(toMachineBaseline)),
    ...listNodeBaselines(context),
  ];
  const [target] = buildRecoveryTargets(
    all.filter((baseline) => baseline.title === title),
    true,
    context,
  );
  const found = target && findPostRestartHealthProblem({ ...target, observed: knownValue(await target.probe()) });
  return found === undefined ? [] : [String(found.problem)];
}

/**
 * Repeats the verification of a machine's own turn, without what has been removed on purpose.
 *
 * @param removedByRun - What was already gone when the run ended. `now` means that the run has only just ended.
 */
export async function inspectPatchedMachine(
  step: MachineStep,
  removedByRun: readonly string[] | 'now',
  context: RunContext,
  moment: Moment = 'refresh',
): Promise<DamageInspection> {
  const before = getRecordedLists(step, context);
  const unconfigured = listUnconfiguredItems(before, await readConfiguredItems(step, before, context));
  const byRun = removedByRun === 'now' ? unconfigured : removedByRun.filter((key) => unconfigured.includes(key));
  const expected = omitRemovedItems(
    before,
    unconfigured.filter((key) => !byRun.includes(key)),
  );
  // The query fails on a machine without dpkg.
  const isInstalled = valueOrDefault(await tryQuery(getHostShell(context, step.machine), dpkgAuditQuery), '') === '';
  return {
    removedByRun: byRun,
    regressions: [...(await watchForProblems(step, expected, moment, context)), ...(isInstalled ? [] : [halfInstalled])],
  };
}

/** Nothing is starting at a refresh, so the first problem ends the watch. Only the all-clear takes as long as after an update. */
function watchForProblems(
  step: MachineStep,
  baseline: MachineHealthBaseline,
  moment: Moment,
  context: RunContext,
): Promise<readonly string[]> {
  let verdict: HealthVerdict | undefined;
  const poll = async (atMs: number): Promise<PollResult<readonly string[]>> => {
    const { observation, comparison } = await readHealth(step, baseline, moment, context, getExtraChecks(step));
    verdict = advanceVerdict(verdict, { atMs, comparison, startup: { isBooting: false, jobs: [] } }, Infinity);
    const crashing = [...listCrashingSinceTurn(comparison, step, context), ...listCrashing(verdict.crashes, atMs, 1).map(describeCrashing)];
    const problems = [...verdict.evidence, ...crashing];
    if (problems.length > 0) return { value: problems };
    if (verdict.result === 'healthy') return { value: await readWorseReplies(step, baseline, observation.lists, context) };
    return { waitingFor: 'its services to stay up', onTimeout: () => ['its services have not stayed up for long enough yet'] };
  };
  return waitUntil({ purpose: 'report', timeoutMs: steadyAfterMs + stableForMs, pollMs: 2500, poll }, context);
}

export function getExtraChecks(step: MachineStep): StageSpecificHealthChecks {
  return getStepStageName(step) === 'machines' ? storageServerHealthChecks : noExtraChecks;
}

export function listCrashingSinceTurn({ workloads }: HealthComparison, step: MachineStep, context: RunContext): readonly string[] {
  const { nodesDone, lastAtMs } = context.state();
  const sinceMs = context.runtime.ports.clock.now() - (nodesDone.find(({ machine }) => machine === step.machine)?.atMs ?? lastAtMs);
  return listCrashingSince(workloads, sinceMs);
}

/**
 * Lists what has failed or keeps crashing since a verified turn. What is merely stopped does not count, because the administrator may have
 * stopped it. Returns `undefined` if the services or containers cannot be read.
 */
export async function listLateFailures(step: MachineStep, context: RunContext): Promise<readonly string[] | undefined> {
  const before = getRecordedLists(step, context);
  const observation = await observeMachine(getHostShell(context, step.machine), before);
  const comparison = compareHealth(before, observation);
  const failed = listFailures(comparison.workloads.filter((judged) => judged.before !== undefined));
  const all = [...failed, ...listCrashingSinceTurn(comparison, step, context)];
  return all.length > 0 || Object.values(observation.workloads).every(({ known }) => known) ? all : undefined;
}

/** Reads which services, mounts and containers of the baseline are still set up to run. */
async function readConfiguredItems(step: MachineStep, before: MachineHealthBaseline, context: RunContext): Promise<MachineHealthBaseline> {
  const hostShell = getHostShell(context, step.machine);
  const observation = await observeMachine(hostShell, before);
  const fstab = await tryQuery(hostShell, fstabMountsAndSharesQuery);
  const configured = compareHealth(before, observation).workloads.filter(({ now }) => now?.startMode === 'boot' || isRunning(now));
  const listNames = (kind: Workload['kind']): readonly string[] | undefined =>
    observation.workloads[kind].known
      ? configured.flatMap((judged) => (judged.before?.kind === kind ? judged.before.name : []))
      : undefined;
  return omitUndefined({
    services: listNames('service'),
    mounts: fstab.known ? [...fstab.value.paths, ...fstab.value.nofailShares, ...(observation.lists['mounts'] ?? [])] : undefined,
    containers: listNames('container'),
  });
}

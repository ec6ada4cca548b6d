/** Builds the pauses of a canary that has failed or could not be tried, and records what a restart has shown. */
import { installedPackagesQuery } from '../../../../clients/apt/dpkg.ts';
import { tryQuery } from '../../../../clients/core/query.ts';
import { nodeUptimeQuery } from '../../../../clients/linux/host.ts';
import { readEarlierRuns } from '../../../../engine/stored-runs/stored-runs.ts';
import { readTimeline } from '../../../../engine/journal/timeline.ts';
import { getHostShell, type RunContext } from '../../../../engine/context/run-context.ts';
import { formatPackageRollbackAdvice, formatPackageVersions, type SuspectVersion } from '../../../../gates/canaries/canaries.ts';
import { isSameVersion, listUpdates } from '../../../../gates/canaries/canary-results.ts';
import type { CanaryStep, PackageVersion } from '../../../../model/plan/step.ts';
import { listAcceptedIds } from '../../../../model/run/acceptance.ts';
import { PauseError } from '../../../../model/run/pause.ts';
import { maxReasonLength, toSingleLine } from '../../../../model/text/untrusted-text.ts';
import { isUptimeWithin } from '../../../../model/time/age.ts';
import { changeUpdateTrials } from '../../discovery/kernels/update-trials.ts';
import { cmd, rich, type RichText } from '../../../../model/text/rich-text.ts';

function getAcceptanceId({ machine: node, canary }: CanaryStep): string {
  return `${node}/canary/${canary.vmid}`;
}

export function isCanaryAccepted(step: CanaryStep, context: RunContext): boolean {
  return listAcceptedIds(context.state()).includes(getAcceptanceId(step));
}

const repairAdvice = rich`repair it, then: ${cmd`proxroll resume`}`;

/** The canary has been started on the updates, and does not work. `learnFromCanaryPause` completes this pause. */
export function createFailurePause({ machine: node, canary }: CanaryStep, symptom: string, evidence: string): PauseError {
  return new PauseError('canary.failed', { headline: `the canary ${canary.title} ${symptom} on ${node}`, evidence, advice: repairAdvice });
}

export interface TrialObstacle {
  readonly evidence: string;
  readonly remedy: RichText;
  /** True if the canary is stopped or does not answer. */
  readonly isDown?: boolean;
}

/** Something other than the updates is in the way. Nothing is recorded, so this run or a later one tries them again. */
export function createNotTriedPause(step: CanaryStep, { evidence, remedy, isDown = false }: TrialObstacle): PauseError {
  const { machine: node, canary, updates } = step;
  const id = getAcceptanceId(step);
  const headline = `the canary ${canary.title} could not try ${formatPackageVersions(updates)} on ${node}`;
  return new PauseError('canary.not-tried', {
    headline,
    evidence,
    advice: rich`${remedy}; then: ${cmd`proxroll resume`}; or give the other nodes this update untried: ${cmd`proxroll resume --accept ${id}`}`,
    acceptable: [{ id, subject: node, headline }],
    ...(isDown ? { guestsDown: [canary.vmid] } : {}),
  });
}

/**
 * Records the failure of a canary, so that later runs keep its updates from the other nodes too.
 *
 * @returns The pause, extended by the suspect packages and the commands that decide for or against them.
 */
export async function learnFromCanaryPause(pause: PauseError, node: string, context: RunContext): Promise<PauseError> {
  const { step } =
    [...context.state().steps.values()].find((one) => one.step.kind === 'canary' && one.step.machine === node && one.status !== 'done') ??
    {};
  if (pause.code !== 'canary.failed' || step?.kind !== 'canary') return pause;
  const { headline, evidence, advice } = pause.reason;
  const outage = await findNodeOutage(step, context);
  if (outage !== undefined) return createNotTriedPause(step, { ...outage, evidence: `${evidence}; ${outage.evidence}`, isDown: true });
  // The node may lack a planned version, because it was rejected right before the upgrade or has been downgraded since.
  const installed = await tryQuery(getHostShell(context, node), installedPackagesQuery);
  const present = step.updates.filter(({ name, version }) => !installed.known || installed.value[name] === version);
  const suspects = await markManualInstalls(node, present, context);
  if (suspects.length === 0)
    return createNotTriedPause(step, { evidence: `${evidence}; ${node} does not have this update`, remedy: 'repair it', isDown: true });
  await recordCanaryResult(step, suspects, toSingleLine(`${headline}: ${evidence}`, maxReasonLength), context);
  const id = getAcceptanceId(step);
  return new PauseError(pause.code, {
    headline,
    evidence: `${evidence}; suspect: ${formatPackageVersions(suspects)}`,
    advice: rich`${formatPackageRollbackAdvice(node, suspects)}; or ${advice}; or give the other nodes this update anyway: ${cmd`proxroll resume --accept ${id}`}`,
    acceptable: [{ id, subject: node, headline }],
    // Only this step decides about the canary, so the recovery gate must not pause for it a second time.
    guestsDown: [step.canary.vmid],
  });
}

async function markManualInstalls(
  node: string,
  updates: readonly PackageVersion[],
  context: RunContext,
): Promise<readonly SuspectVersion[]> {
  const runs = [context.state(), ...(await readEarlierRuns(context.runtime.ports.store, context.state().run))];
  const upgraded = runs
    .flatMap(({ steps }) => [...steps.values()])
    .flatMap(({ step }) => (step.kind === 'upgrade' && step.machine === node ? listUpdates(step.set) : []));
  return updates.map((update) => (upgraded.some((one) => isSameVersion(one, update)) ? update : { ...update, isInstalledByHand: true }));
}

/** A node that crashes or is shut down takes its canary along. Each resume begins the trial again. */
async function findNodeOutage({ id, machine: node }: CanaryStep, context: RunContext): Promise<TrialObstacle | undefined> {
  const { steps, pauses } = context.state();
  const state = steps.get(id);
  const uptime = await tryQuery(getHostShell(context, node), nodeUptimeQuery);
  if (!uptime.known) return { evidence: `${node} does not answer`, remedy: `bring ${node} back online` };
  if (state?.status !== 'in-flight') return undefined;
  const resumedAtMs = pauses.flatMap(({ endedAtMs }) => endedAtMs ?? []);
  const hasBooted = [state.startedAtMs, ...resumedAtMs.slice(-1)].every((sinceMs) =>
    isUptimeWithin(readTimeline(context), uptime.value.programsS, sinceMs),
  );
  return hasBooted ? { evidence: `${node} has booted meanwhile`, remedy: 'repair it' } : undefined;
}

/** @param failure - It is `undefined` if the canary has passed. */
export function recordCanaryResult(
  { machine: node, canary: { vmid, kind } }: CanaryStep,
  tried: readonly SuspectVersion[],
  failure: string | undefined,
  context: RunContext,
): Promise<void> {
  const suspects = tried.map(({ name, version }) => ({ name, version }));
  return changeUpdateTrials(context.runtime.ports, ({ canaries }) => ({
    canaries: [
      ...canaries.filter(
        (old) => old.vmid !== vmid || !tried.some((one) => isSameVersion(one, { name: old.package, version: old.version })),
      ),
      ...tried.map(({ name, version, isInstalledByHand }) => {
        const record = { node, vmid, kind, package: name, version };
        return failure === undefined ? record : { ...record, failure, isInstalledByHand, suspects };
      }),
    ],
  }));
}

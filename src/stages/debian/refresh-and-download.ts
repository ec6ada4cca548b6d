/** Refreshes the package lists and downloads packages. Both are safe to repeat, and install nothing. */
import { distUpgradeArgv, downgradeArgv, aptUpdateArgv } from '../../clients/apt/apt-get.ts';
import { downloadUnitName, packageListRefreshUnitName } from '../../clients/linux/systemd/unit-names.ts';
import { PauseError, type PauseCode } from '../../model/run/pause.ts';
import type { DownloadPackagesStep, Step } from '../../model/plan/step.ts';
import { getHostShell, type RunContext } from '../../engine/context/run-context.ts';
import type { StepHandler, StepProbeResult } from '../../engine/context/step-handler.ts';
import { removeSystemdJob, pollSystemdJob, buildPackageLockRetryResult, startSystemdJob, type SystemdJobState } from './systemd-job.ts';
import { withAptPins } from '../../clients/apt/pins.ts';
import { isRepositoryOutage } from '../../clients/apt/outages.ts';
import { OutageError } from '../../engine/steps/outage-retry.ts';
import { cmd, rich, type RichText } from '../../model/text/rich-text.ts';
import { readDownloadedChangelogs } from '../../engine/cves/downloaded-changelogs.ts';
import { adviseOnEndedRelease } from '../../engine/inventory/ended-release.ts';

/** A handler calls this when its job has succeeded, just before the result is journaled. */
type JobSuccessCallback<S> = (step: S, context: RunContext) => unknown;

type FailedJob = Extract<SystemdJobState, { kind: 'failed' }>;

/** @param tolerate - Returns the step's result if the machine can be patched in spite of the failure. */
export const createAptRefreshHandler = <S extends Pick<Step, 'machine'>>(
  onEnd?: JobSuccessCallback<S>,
  tolerate?: (step: S, job: FailedJob, context: RunContext) => Promise<StepProbeResult | undefined>,
): StepHandler<S> => ({
  run: ({ machine }, _remembered, context) =>
    startSystemdJob(getHostShell(context, machine), packageListRefreshUnitName(context.state().run), aptUpdateArgv()),
  probe: (step, _remembered, context) =>
    checkRepeatableJob(
      step.machine,
      packageListRefreshUnitName(context.state().run),
      context,
      'refresh.failed',
      `apt-get update failed on ${step.machine}`,
      () => onEnd?.(step, context),
      (job) => tolerate?.(step, job, context),
    ),
  onTimeout: ({ machine }, evidence, advice = rich`on ${machine}: ${cmd`apt-get update`}, then`) => ({
    code: 'refresh.failed',
    reason: {
      headline: `the package lists of ${machine} could not be refreshed`,
      evidence,
      advice: (retry) => rich`${advice}: ${retry}`,
    },
  }),
});

export const createPackageDownloadHandler = (onEnd: JobSuccessCallback<DownloadPackagesStep>): StepHandler<DownloadPackagesStep> => ({
  run: ({ machine: node, chosen, pins, isDowngrade }, _remembered, context) =>
    startSystemdJob(
      getHostShell(context, node),
      downloadUnitName(context.state().run),
      isDowngrade === true ? downgradeArgv('download-only', chosen ?? []) : withAptPins(distUpgradeArgv('download-only', chosen), pins),
    ),
  probe: (step, _remembered, context) =>
    checkRepeatableJob(
      step.machine,
      downloadUnitName(context.state().run),
      context,
      'fetch.failed',
      `the packages for ${step.machine} could not be downloaded`,
      () => readDownloadedChangelogs(step.machine, context).then(() => onEnd(step, context)),
    ),
  onTimeout: ({ machine: node }, evidence, advice = `check the connection from ${node} to its repositories, then`) => ({
    code: 'fetch.failed',
    reason: {
      headline: `timed out while downloading the packages for ${node}`,
      evidence,
      advice: (retry) => rich`${advice}: ${retry}`,
    },
  }),
});

/** Polls a refresh or download job. The job is retried if another process held apt's lock. Any other apt error pauses the run. */
async function checkRepeatableJob(
  node: string,
  unit: string,
  context: RunContext,
  code: PauseCode,
  headline: string,
  onEnd: () => unknown,
  tolerate?: (job: FailedJob) => Promise<StepProbeResult | undefined> | undefined,
): Promise<StepProbeResult> {
  const shell = getHostShell(context, node);
  const state = await pollSystemdJob(shell, unit, context);
  switch (state.kind) {
    case 'absent':
      return { yes: false, evidence: `${unit} is not running on ${node}`, again: true };
    case 'working':
      return { yes: false, evidence: `${unit} is still running on ${node}` };
    case 'succeeded':
      await onEnd();
      await removeSystemdJob(shell, unit, 'succeeded');
      return { yes: true };
    case 'failed': {
      await removeSystemdJob(shell, unit, 'failed');
      const { failure } = state;
      if (failure.kind === 'locked') return buildPackageLockRetryResult('apt', node, failure.by);
      const tolerated = await tolerate?.(state);
      if (tolerated !== undefined) return tolerated;
      const isOutage = failure.kind === 'other' && isRepositoryOutage(state.log);
      const fallback = isOutage
        ? `check the internet connection, DNS and proxy of ${node}`
        : rich`on ${node}: ${cmd`journalctl -u ${unit}`}, and fix what it reports`;
      const next =
        failure.kind === 'unauthorised'
          ? `${failure.repository} requires a subscription that ${node} does not have: add a subscription key, or disable that repository on ${node} and use one that needs none`
          : failure.kind === 'no-space'
            ? rich`free space on ${node} (${cmd`apt-get clean`})`
            : failure.kind === 'interrupted'
              ? rich`on ${node}: ${cmd`dpkg --configure -a`}`
              : failure.kind === 'renamed'
                ? rich`if you still trust ${failure.repository}, accept its new ${failure.field} on ${node}: ${cmd`apt-get update --allow-releaseinfo-change`}`
                : fallback;
      const upgrade =
        code === 'refresh.failed' ? await adviseOnEndedRelease(getHostShell(context, node), state.log, context.runtime.ports) : undefined;
      const reason = { headline, evidence: state.cause, advice: (retry: RichText) => rich`${upgrade ?? next}; then: ${retry}` };
      throw isOutage ? new OutageError(code, reason) : new PauseError(code, reason);
    }
    default:
      return state satisfies never;
  }
}

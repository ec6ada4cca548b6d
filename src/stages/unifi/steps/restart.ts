/**
 * Restarts a device or installs its firmware. The controller accepts a command even if the device ignores it, so only a new boot time
 * proves the restart.
 */
import { getDeviceSshHost, readDeviceBoot, formatDevicePowerCycleHint, restartDeviceOverSsh, type DeviceBoot } from '../device-ssh.ts';
import { requestFirmwareUpgrade, requestDeviceRestart } from '../clients/site-api.ts';
import { WebServiceError } from '../../../clients/core/web-service.ts';
import { listDownstreamDevices, isSameFirmwareVersion, type NetworkDevice } from '../../../model/network/network-device.ts';
import { formatScheduleOption } from '../../../model/schedules/run-schedule.ts';
import { PauseError } from '../../../model/run/pause.ts';
import { unknownValue } from '../../../model/query-result.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import type { Host } from '../../../ports/shell.ts';
import { ProcessStoppedError, throwIfPauseOrCancelRequested } from '../../../engine/requests/control-requests.ts';
import { getStepElapsedMs, type RunContext } from '../../../engine/context/run-context.ts';
import { createPauseOnTimeoutHandler, type MachineStepHandler } from '../../../engine/context/step-handler.ts';
import { isTransientError, UnreadableStateError } from '../../../engine/errors/transient-errors.ts';
import { getStepTimeoutAndRetryLimits } from '../../../engine/waiting/step-timeouts-and-attempts.ts';
import { assertDeviceRestartSafe, readDeviceRestartImpact } from './before-restart.ts';
import { fetchUnifiDeviceSnapshot, retryLaterOnControllerError, pauseRunOnUnifiControllerError } from './device-access.ts';
import { waitForDuration, waitUntil, type PollResult } from '../../../engine/waiting/wait.ts';
import { confirmStepAllowed } from '../../../engine/disruptions/step-permission.ts';
import { assertWindowOpen } from '../../../engine/time-budget/time-left.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';

/**
 * How many seconds a device gets to act on a restart or firmware command, measured by the controller's clock. If the device still reports
 * its old boot time after that, it has ignored the command.
 */
const ignoredAfterS = { restart: 180, firmware: 900 } as const;
/** Some devices report only an uptime, so their computed boot time varies by a few seconds. */
const bootTimeToleranceS = 30;
const pollMs = 10_000;

interface StateBeforeRestart {
  readonly startedAtS: number;
  /** The MAC addresses of the devices that are connected through this device and were online before its restart. */
  readonly below: readonly string[];
}

interface SentCommands {
  /**
   * The IDs of the steps that the current proxroll process began. For any other step, an earlier process may have sent the restart command
   * before it was interrupted.
   */
  readonly begun: Set<string>;
  /**
   * Maps the ID of each step whose command the controller accepted to the time, in seconds, when the device last checked in before that
   * command.
   */
  readonly accepted: Map<string, number>;
  /** The IDs of the steps whose device has already been restarted over SSH. A device must not be restarted that way twice. */
  readonly overSsh: Set<string>;
}

declare module '../../../engine/context/per-run-state.ts' {
  interface PerRunState {
    sentUnifiCommands?: SentCommands;
  }
}

function getSentCommands({ perRun }: RunContext): SentCommands {
  return (perRun.sentUnifiCommands ??= { begun: new Set(), accepted: new Map(), overSsh: new Set() });
}

export const restartUnifiDeviceHandler: MachineStepHandler = {
  traits: {
    deadlineKeys: ['reboot'],
    attempts: 'other',
    silent: true,
    awaited: 'the device to report its restart',
    usuallyS: 150,
    work: 'reboots',
  },
  pollMs,
  remember: async (step, context) => {
    const { device, devices } = await pauseRunOnUnifiControllerError(step, fetchUnifiDeviceSnapshot(step, context));
    const reportedAtS = device.condition.is === 'up' ? device.startedAtS : undefined;
    const startedAtS = step.device?.isAway === true ? (await connectOverSsh(step, device, context)).startedAtS : reportedAtS;
    if (startedAtS === undefined) throw new UnreadableStateError('the device does not report its uptime');
    const up = new Set(devices.filter(({ condition }) => condition.is === 'up').map(({ mac }) => mac));
    getSentCommands(context).begun.add(step.id);
    return { startedAtS, below: listDownstreamDevices(device.mac, devices).filter((mac) => up.has(mac)) };
  },
  dependencies: async (step, _memo, context) => {
    // In a resumed run, the device may already be restarting, so the safety check is skipped here. `waitForCommandOutcome` runs the check
    // before the command is sent again.
    const mayBeRestarting = step.device?.isAway !== true && !getSentCommands(context).begun.has(step.id);
    return mayBeRestarting ? [] : [(await readDeviceRestartImpact(step, context)).dependency];
  },
  run: async (step, memo, context) => {
    const before = memo as unknown as StateBeforeRestart;
    const { begun, accepted } = getSentCommands(context);
    // SSH is the fallback if the controller cannot reach the device, or if the device ignored the controller's command.
    if (step.device?.isAway === true || accepted.has(step.id)) return restartOverSsh(step, context);
    if (!begun.has(step.id)) {
      // This run was resumed, and proxroll may have sent the command just before it was interrupted.
      const { device } = await pauseRunOnUnifiControllerError(step, fetchUnifiDeviceSnapshot(step, context));
      if (await waitForCommandOutcome(step, before, device.seenAtS ?? 0, context)) return;
      begun.add(step.id);
      await confirmStepAllowed(step, context);
    }
    const { controller, device, id } = await pauseRunOnUnifiControllerError(step, fetchUnifiDeviceSnapshot(step, context));
    if (hasRestarted(device, before)) return;
    if (id.version !== undefined && !isSameFirmwareVersion(device.newer ?? '', id.version))
      throw new PauseError('plan.moved', {
        headline: `the firmware available for ${step.machine} has changed since the plan was made`,
        evidence: `${device.newer ?? 'none'} instead of ${id.version}`,
        advice: rich`start ${cmd`proxroll run${formatScheduleOption(context.state().schedule?.name)}`} again to make a new plan`,
      });
    // Pending notifications are sent first, because the internet connection is about to go down.
    if (id.isWayOut === true) await context.runtime.flushNotifications?.();
    await throwIfPauseOrCancelRequested(`${step.machine} was about to be restarted`, context);
    assertWindowOpen(`${step.machine} was not restarted`, context);
    const { seenAtS = 0 } = device;
    try {
      await pauseRunOnUnifiControllerError(
        step,
        id.version === undefined ? requestDeviceRestart(controller, device) : requestFirmwareUpgrade(controller, device),
      );
    } catch (error) {
      if (!(error instanceof WebServiceError) || error.kind !== 'lost') throw error;
      if (await waitForCommandOutcome(step, before, seenAtS, context)) return;
      throw new UnreadableStateError(`the command did not reach the device (${error.message})`);
    }
    accepted.set(step.id, seenAtS);
  },
  probe: async (step, memo, context) => {
    const before = memo as unknown as StateBeforeRestart;
    const first = await retryLaterOnControllerError(fetchUnifiDeviceSnapshot(step, context));
    const { device, id } = first;
    if (!hasRestarted(device, before)) {
      const { accepted, overSsh: tried } = getSentCommands(context);
      const sentAtS = accepted.get(step.id);
      if (sentAtS !== undefined && hasIgnoredCommand(device, sentAtS, id.version)) {
        const hasSshLogin = getDeviceSshHost(id.controller, device, context.runtime) !== undefined;
        // A firmware update never falls back to SSH, because a device must not be interrupted while it writes its firmware.
        if (hasSshLogin && id.version === undefined && !tried.has(step.id))
          return {
            yes: false,
            evidence: `${id.controller} accepted the restart command, but the device ignored it; trying SSH`,
            again: true,
          };
        throw new PauseError('reboot.refused', {
          headline: `${step.machine} ignored the command to ${id.version === undefined ? 'restart' : `install ${id.version}`}`,
          evidence: `${id.controller} accepted the command, but the device has not restarted`,
          advice: hasSshLogin || id.version !== undefined ? 'power-cycle the device' : formatDevicePowerCycleHint(id.controller),
        });
      }
      return { yes: false, evidence: device.condition.is === 'up' ? 'the device has not restarted yet' : device.condition.what };
    }
    const problem = findRecoveryProblem(first, before);
    if (problem !== undefined) return { yes: false, evidence: problem };
    // The device must check in with the controller a second time before it counts as recovered, because it may have reconnected only
    // briefly.
    await waitForDuration(device.everyS * 1000, context);
    const again = await retryLaterOnControllerError(fetchUnifiDeviceSnapshot(step, context));
    const laterProblem = findRecoveryProblem(again, before);
    if (laterProblem !== undefined || (again.device.seenAtS ?? 0) <= (device.seenAtS ?? 0))
      return {
        yes: false,
        evidence:
          laterProblem ?? 'waiting for the device to check in with the controller a second time, to confirm that it stays connected',
      };
    if (id.version !== undefined && !isSameFirmwareVersion(again.device.version ?? '', id.version))
      throw new PauseError('upgrade.incomplete', {
        headline: `${step.machine} restarted without installing the new firmware`,
        evidence: `it runs ${again.device.version ?? 'an unknown version'} instead of ${id.version}`,
        advice: `check the device's status in ${id.controller}`,
      });
    return { yes: true, ...(id.version === undefined ? {} : { detail: `with ${id.version}` }) };
  },
  onTimeout: createPauseOnTimeoutHandler(
    'reboot.deadline',
    (node) => `${node} has not come back from its restart`,
    'check the status lights and cabling of the device',
  ),
};

/** Restarts the device over SSH, unless its boot time shows that it has restarted in the meantime. */
async function restartOverSsh(step: MachineStep, context: RunContext): Promise<void> {
  const { begun, accepted, overSsh: tried } = getSentCommands(context);
  const { device, id } = await pauseRunOnUnifiControllerError(step, fetchUnifiDeviceSnapshot(step, context));
  const login = await connectOverSsh(step, device, context).catch((error: unknown) => {
    // The error is ignored if an earlier process began this step. That process may have sent the reboot, which would explain why the
    // device is unreachable.
    if (!(error instanceof PauseError) || begun.has(step.id)) throw error;
    tried.add(step.id);
    return undefined;
  });
  if (login === undefined || tried.has(step.id) || login.uptimeS * 1000 <= getStepElapsedMs(step, context)) return;
  if (id.isWayOut === true) await context.runtime.flushNotifications?.();
  assertWindowOpen(`${step.machine} was not restarted`, context);
  tried.add(step.id);
  accepted.set(step.id, device.seenAtS ?? 0);
  await restartDeviceOverSsh({ shell: context.runtime.ports.shell, host: login.host });
}

/** @throws PauseError if the SSH login fails. */
async function connectOverSsh(
  step: MachineStep,
  device: NetworkDevice,
  { runtime }: RunContext,
): Promise<DeviceBoot & { readonly host: Host }> {
  const host = getDeviceSshHost(step.device?.controller ?? '', device, runtime);
  const started = host === undefined ? unknownValue('the SSH credentials cannot be read') : await readDeviceBoot(host, runtime);
  if (host !== undefined && started.known) return { host, ...started.value };
  const evidence = `the device does not respond to ${step.device?.controller ?? 'its controller'}, and the SSH login failed: ${started.known ? '' : started.why}`;
  throw new PauseError('reboot.refused', { headline: `${step.machine} was not restarted`, evidence, advice: 'power-cycle the device' });
}

function hasRestarted({ startedAtS }: NetworkDevice, before: StateBeforeRestart): boolean {
  return startedAtS !== undefined && startedAtS > before.startedAtS + bootTimeToleranceS;
}

function hasIgnoredCommand({ condition, seenAtS = 0 }: NetworkDevice, sentAtS: number, version: string | undefined): boolean {
  return condition.is === 'up' && seenAtS >= sentAtS + (version === undefined ? ignoredAfterS.restart : ignoredAfterS.firmware);
}

/**
 * Returns why the device has not recovered from its restart yet, if it has not. The devices connected through it must be back online too.
 */
function findRecoveryProblem(
  { device, devices }: Pick<Awaited<ReturnType<typeof fetchUnifiDeviceSnapshot>>, 'device' | 'devices'>,
  before: StateBeforeRestart,
): string | undefined {
  if (device.condition.is !== 'up') return device.condition.what;
  if ((device.seenAtS ?? 0) < (device.startedAtS ?? 0)) return 'the device has not checked in with the controller since its restart';
  const lost = devices.find(({ mac, condition }) => before.below.includes(mac) && condition.is !== 'up');
  return lost === undefined || lost.condition.is === 'up'
    ? undefined
    : `downstream device ${lost.name} is not back: ${lost.condition.what}`;
}

/**
 * Waits until it is clear whether the device acted on a command that it may or may not have received.
 *
 * @returns `false` if the command has to be sent again.
 * @throws PauseError if another command would do harm.
 * @throws ProcessStoppedError
 */
function waitForCommandOutcome(step: MachineStep, before: StateBeforeRestart, sentAtS: number, context: RunContext): Promise<boolean> {
  const poll = async (): Promise<PollResult<boolean>> => {
    try {
      const { device, id } = await retryLaterOnControllerError(fetchUnifiDeviceSnapshot(step, context));
      if (hasRestarted(device, before) || device.condition.is !== 'up') return { value: true };
      if (hasIgnoredCommand(device, sentAtS, id.version)) {
        // The safety check is repeated before the command is sent again, because the network may have changed during the wait.
        await assertDeviceRestartSafe(step, context);
        return { value: false };
      }
    } catch (error) {
      // Transient errors are ignored, because the controller itself may be restarting.
      if (!isTransientError(error)) throw error;
    }
    return { waitingFor: `${step.machine} to restart`, onTimeout: () => true };
  };
  const { deadlineMs: timeoutMs } = getStepTimeoutAndRetryLimits(restartUnifiDeviceHandler.traits, context.runtime.config);
  return waitUntil({ purpose: 'completion', timeoutMs, pollMs, createStopError: () => new ProcessStoppedError(step), poll }, context);
}

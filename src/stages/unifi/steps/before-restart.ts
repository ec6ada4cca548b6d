/** Before a device restarts, these steps back up the controller's settings and wait for the network to be idle. */
import { assessMachineDowntime, type MachineDependency } from '../../../gates/disruption/disruption.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import { knownValue, type QueryResult } from '../../../model/query-result.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import type { PerRunState } from '../../../engine/context/per-run-state.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import { createPauseOnTimeoutHandler, type MachineStepHandler } from '../../../engine/context/step-handler.ts';
import { createUnsafeRebootPause } from '../../../engine/disruptions/disruption-gate.ts';
import { UnreadableStateError } from '../../../engine/errors/transient-errors.ts';
import { refreshClusterState } from '../../pve/discovery/refresh.ts';
import { assessDeviceOutage } from '../outage-impact.ts';
import { readNetworkTopology, type NetworkTopology } from '../topology.ts';
import { getUnifiControllerForStep, pauseRunOnUnifiControllerError } from './device-access.ts';
import { fetchLastControllerBackupTimeMs, createControllerBackup } from '../clients/site-api.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';

/** The clocks of two devices may differ by this much. */
const clockSkewS = 30;

/** Waits until no device is being provisioned or updated, and checks that nothing important depends on the device. */
export const waitForIdleNetworkHandler: MachineStepHandler = {
  traits: {
    deadlineKeys: ['rejoin'],
    attempts: 'other',
    awaited: 'the network to be idle',
    onlyWaits: true,
    usuallyS: 5,
    work: 'settings of the cluster',
  },
  pollMs: 10_000,
  run: () => Promise.resolve(),
  probe: async (step, _memo, context) => {
    const { id } = getUnifiControllerForStep(step, context);
    const { devices } = await assertDeviceRestartSafe(step, context);
    const device = devices.find(({ mac }) => mac === id.mac);
    if (device === undefined) return { yes: false, evidence: 'the controller does not list the device' };
    for (const { name, condition } of [device, ...devices])
      if (condition.is === 'busy') return { yes: false, evidence: `${name}: ${condition.what}` };
    if (id.isAway === true) return { yes: true };
    if (device.condition.is !== 'up') return { yes: false, evidence: device.condition.what };
    const newestS = Math.max(...devices.map(({ seenAtS = 0 }) => seenAtS));
    const isFresh = newestS - (device.seenAtS ?? 0) <= 2 * device.everyS + clockSkewS;
    return isFresh ? { yes: true } : { yes: false, evidence: 'the device has not reported to its controller recently' };
  },
  onTimeout: createPauseOnTimeoutHandler(
    'reboot.unsafe',
    (node) => `${node} was not restarted`,
    rich`check the status of the device in the UniFi controller, then: ${cmd`proxroll run --stage unifi`}`,
  ),
};

/**
 * Reads the current network topology and determines what would be disconnected while the device restarts.
 *
 * @throws PauseError, UnreadableStateError, WebServiceError
 */
export async function readDeviceRestartImpact(
  step: MachineStep,
  context: RunContext,
): Promise<{ network: NetworkTopology; dependency: QueryResult<MachineDependency> }> {
  const { controller, id } = getUnifiControllerForStep(step, context);
  const { cluster } = await refreshClusterState(context);
  const network = await pauseRunOnUnifiControllerError(step, readNetworkTopology(controller, cluster, context.runtime));
  const { blocker: against, isTransient: mayPass } = assessDeviceOutage(id.mac, network, cluster);
  const outage = against && { why: against.why, fix: against.remedy ?? 'restart it by hand', transient: mayPass === true };
  return { network, dependency: knownValue({ kind: 'network', ...omitUndefined({ outage }) }) };
}

/**
 * Checks that restarting the device now would not break quorum or storage access. The engine makes the same check before each step, so this
 * function is only needed when a restart is requested later within a step.
 *
 * @throws PauseError if something important depends on the device.
 * @throws UnreadableStateError, WebServiceError
 */
export async function assertDeviceRestartSafe(step: MachineStep, context: RunContext): Promise<NetworkTopology> {
  const { network, dependency } = await readDeviceRestartImpact(step, context);
  const verdict = assessMachineDowntime([dependency]);
  if (verdict.kind === 'proceed') return network;
  throw verdict.kind === 'wait' ? new UnreadableStateError(verdict.why) : createUnsafeRebootPause(step, verdict);
}

const maxBackupAgeMs = 24 * 3_600_000;

declare module '../../../engine/context/per-run-state.ts' {
  interface PerRunState {
    /**
     * The IDs of the steps for which this proxroll process has created a controller backup. After a restart of proxroll the backup is simply
     * made again.
     */
    stepsWithUnifiBackup?: Set<string>;
  }
}

function getStepsWithBackup({ perRun }: RunContext): NonNullable<PerRunState['stepsWithUnifiBackup']> {
  return (perRun.stepsWithUnifiBackup ??= new Set());
}

async function hasRecentBackup(step: MachineStep, context: RunContext): Promise<boolean> {
  const lastMs = await pauseRunOnUnifiControllerError(
    step,
    fetchLastControllerBackupTimeMs(getUnifiControllerForStep(step, context).controller),
  );
  return lastMs !== undefined && context.runtime.ports.clock.now() - lastMs <= maxBackupAgeMs;
}

/**
 * Backs up the controller's settings before a firmware update or a restart of the console, unless a backup from the last 24 hours exists.
 */
export const backUpUnifiControllerHandler: MachineStepHandler = {
  traits: {
    deadlineKeys: ['maintenance'],
    attempts: 'other',
    awaited: "a backup of the controller's settings",
    usuallyS: 10,
    work: 'settings of the cluster',
  },
  pollMs: 5000,
  run: async (step, _memo, context) => {
    if (await hasRecentBackup(step, context)) return;
    await pauseRunOnUnifiControllerError(step, createControllerBackup(getUnifiControllerForStep(step, context).controller));
    getStepsWithBackup(context).add(step.id);
  },
  probe: async (step, _memo, context) =>
    getStepsWithBackup(context).has(step.id) || (await hasRecentBackup(step, context))
      ? { yes: true }
      : { yes: false, evidence: 'the controller has no backup from the last 24 hours', again: true },
  onTimeout: ({ machine, device }, evidence) => ({
    code: 'reboot.refused',
    reason: {
      headline: `${machine} was not restarted`,
      evidence: `${device?.controller ?? 'its controller'}: ${evidence}`,
      advice: 'create a settings backup in the controller',
    },
  }),
};

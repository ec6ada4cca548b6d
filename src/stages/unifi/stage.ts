/**
 * This stage updates UniFi devices one at a time. It starts with the devices that no other device depends on and ends with the controller.
 */
import { WebServiceError, webServiceErrorToSkipReason } from '../../clients/core/web-service.ts';
import { assertUnifiSiteWritable } from './clients/site-api.ts';
import { listUnifiControllers, type UnifiControllerConfig } from '../../config/machine-settings.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { MachinePatchStatus } from '../../model/metrics.ts';
import { sortDevicesDownstreamFirst, type NetworkDevice } from '../../model/network/network-device.ts';
import { noUpdatesSkipReason, type SkippedMachine, type MachinePlan, type SkipReason } from '../../model/plan/plan.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { NetworkDeviceRef, MachineStep } from '../../model/plan/step.ts';
import type { RunContext } from '../../engine/context/run-context.ts';
import { createMachineStep, type MachineStepHandler, type MachineStepHandlers } from '../../engine/context/step-handler.ts';
import { runOrReturnSkipReason } from '../../engine/errors/failures.ts';
import type { Runtime, PlannedMachine, MachinePatchStage, StagePlan } from '../../engine/context/runtime.ts';
import { assessDeviceOutage } from './outage-impact.ts';
import { readNetworkTopology, getUnifiControllerSession, type NetworkTopology } from './topology.ts';
import { backUpUnifiControllerHandler, waitForIdleNetworkHandler } from './steps/before-restart.ts';
import { fetchUnifiDeviceSnapshot, retryLaterOnControllerError } from './steps/device-access.ts';
import { restartUnifiDeviceHandler } from './steps/restart.ts';
import { getDeviceSshHost, readDeviceBoot, formatDevicePowerCycleHint } from './device-ssh.ts';
import { selectTargets } from '../os-patching/run-scope/select-targets.ts';
import type { Cause } from '../../model/run/cause.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';

const name = 'unifi';
const steps = {
  backup: backUpUnifiControllerHandler,
  calm: waitForIdleNetworkHandler,
  restart: restartUnifiDeviceHandler,
} satisfies MachineStepHandlers;

/**
 * Reads the network topology from a UniFi controller. If the controller cannot be queried, the reason for skipping it is returned instead.
 */
export async function discoverUnifiNetwork(
  controller: string,
  cluster: ClusterState,
  runtime: Runtime,
): Promise<NetworkTopology | SkipReason> {
  const session = getUnifiControllerSession(controller, runtime);
  if (session === undefined)
    return { blocker: 'login', why: 'the credentials for the controller cannot be read', remedy: cmd`proxroll config check` };
  try {
    await assertUnifiSiteWritable(session);
    return await readNetworkTopology(session, cluster, runtime);
  } catch (error) {
    if (error instanceof WebServiceError) return webServiceErrorToSkipReason(error);
    throw error;
  }
}

async function planController(
  controller: string,
  settings: UnifiControllerConfig,
  network: NetworkTopology,
  cluster: ClusterState,
  runtime: Runtime,
): Promise<StagePlan> {
  const skipped: SkippedMachine[] = [];
  const wanted: NetworkDevice[] = [];
  for (const [mac, title] of Object.entries(settings.devices)) {
    const device = network.devices.find((candidate) => candidate.mac === mac);
    const reason = await runOrReturnSkipReason(title, runtime, () =>
      getDeviceSkipReason(controller, title, device, settings, network, cluster, runtime),
    );
    if (reason !== undefined) skipped.push({ subject: title, ...reason });
    else if (device !== undefined) wanted.push({ ...device, name: title });
  }
  const machines: PlannedMachine[] = [];
  for (const device of sortDevicesDownstreamFirst(wanted, network.devices)) {
    const planned = await runOrReturnSkipReason(device.name, runtime, () => planDevice(controller, settings, device, network, cluster));
    if ('why' in planned) skipped.push({ subject: device.name, ...planned });
    else machines.push(planned);
  }
  return { machines, skippedMachines: skipped };
}

async function getDeviceSkipReason(
  controller: string,
  title: string,
  device: NetworkDevice | undefined,
  settings: UnifiControllerConfig,
  network: NetworkTopology,
  cluster: ClusterState,
  runtime: Runtime,
): Promise<SkipReason | undefined> {
  if (cluster.nodes.some((node) => node.name === title))
    return {
      blocker: 'settings',
      why: 'a node of the cluster has the same name',
      remedy: 'give the device a different name in the configuration',
    };
  if (device === undefined)
    return {
      blocker: 'settings',
      why: 'the controller has no device with this MAC address',
      remedy: rich`list the available devices: ${cmd`proxroll devices`}`,
    };
  if (device.kind === 'power outlet')
    return {
      blocker: 'dependency',
      why: 'the device has power outlets, so a restart could cut power to other devices',
      remedy: 'restart the device by hand, or remove it from the configuration',
    };
  if (device.condition.is === 'away') {
    const blocker = await findSshRestartBlocker(controller, device, device.condition.what, runtime);
    if (blocker !== undefined) return blocker;
  } else if (device.condition.is === 'out')
    return { blocker: 'state', why: device.condition.what, remedy: 'check the device, or remove it from the configuration' };
  else if (getFirmwareToInstall(device, settings) === undefined && settings.action === 'upgrade')
    return device.kind === 'console' && device.newer !== undefined
      ? {
          why: `firmware ${device.newer} is available, but proxroll does not update the firmware of UniFi consoles`,
          remedy: "install it in the console's settings",
          isExpected: true,
        }
      : noUpdatesSkipReason;
  const { blocker: against } = assessDeviceOutage(device.mac, network, cluster);
  return against;
}

/**
 * Checks whether a device that has lost contact with its controller can be restarted over SSH. Only access points qualify, because the
 * controller cannot tell what is plugged into a switch that it has lost contact with.
 */
async function findSshRestartBlocker(
  controller: string,
  device: NetworkDevice,
  why: string,
  runtime: Runtime,
): Promise<SkipReason | undefined> {
  const host = getDeviceSshHost(controller, device, runtime);
  if (device.kind !== 'access point')
    return { blocker: 'state', why, remedy: 'check the device; restarting it by hand disconnects everything that is plugged into it' };
  if (host === undefined) return { blocker: 'state', why, remedy: formatDevicePowerCycleHint(controller) };
  const started = await readDeviceBoot(host, runtime);
  return started.known
    ? undefined
    : {
        blocker: 'login',
        why: `${why}, and the SSH login failed: ${started.why}`,
        remedy: 'power-cycle the device, or remove it from the configuration',
      };
}

/** proxroll never installs a console's firmware, because that also updates every application running on it. */
function getFirmwareToInstall({ kind, newer, condition }: NetworkDevice, { action }: UnifiControllerConfig): string | undefined {
  return action === 'restart' || kind === 'console' || condition.is === 'away' ? undefined : newer;
}

function planDevice(
  controller: string,
  settings: UnifiControllerConfig,
  device: NetworkDevice,
  network: NetworkTopology,
  cluster: ClusterState,
): PlannedMachine {
  const { mac, model, kind, condition, version: currentVersion = 'an unknown version' } = device;
  const version = getFirmwareToInstall(device, settings);
  const id: NetworkDeviceRef = {
    controller,
    mac,
    model,
    ...omitUndefined({ version, installedVersion: device.version }),
    ...(kind === 'console' || kind === 'gateway' ? { isWayOut: true } : {}),
    ...(condition.is === 'away' ? { isAway: true } : {}),
  };
  const step = (stepWord: keyof typeof steps, handler: MachineStepHandler, why: string): MachineStep => {
    return { ...createMachineStep(name, device.name, stepWord, handler, why), device: id };
  };
  const isAway = condition.is === 'away';
  const plannedWork = isAway
    ? 'restart over SSH'
    : version === undefined
      ? 'restart'
      : `firmware update from ${currentVersion} to ${version}, with a restart`;
  const why =
    condition.is === 'away' ? condition.what : version === undefined ? 'the configuration requests a restart in every run' : plannedWork;
  const { nodes } = assessDeviceOutage(mac, network, cluster);
  const disconnected = nodes.map((node) => (node === cluster.ownNode ? `${node} (which runs proxroll)` : node));
  return {
    stage: name,
    machine: device.name,
    steps: [
      ...(version === undefined && kind !== 'console'
        ? []
        : [step('backup', backUpUnifiControllerHandler, "backing up the controller's settings")]),
      step('calm', waitForIdleNetworkHandler, 'waiting for the network to be idle'),
      step('restart', restartUnifiDeviceHandler, why),
    ],
    plannedWork: [plannedWork],
    ...(disconnected.length === 0 ? {} : { note: `disconnected during the restart: ${disconnected.join(', ')}` }),
  };
}

/** Describes a UniFi device's patch status in the format used for all machines. A pending firmware update counts as one pending package. */
function toMachineCondition(machine: string, { newer, version, startedAtS }: NetworkDevice): MachinePatchStatus {
  return {
    machine,
    stage: name,
    packages: newer === undefined ? 0 : 1,
    security: 0,
    restartDue: false,
    ...omitUndefined({ version }),
    ...(startedAtS === undefined ? {} : { startedAtMs: startedAtS * 1000 }),
  };
}

export const unifiStage: MachinePatchStage = {
  name,
  steps,
  plan: async (runtime, cluster) => {
    const controllers = listUnifiControllers(runtime.config).map(([title, settings]) => ({ title, settings }));
    const selected = selectTargets({ machines: controllers, skippedMachines: [] }, name, runtime.config.spec?.scope.targets);
    const plans = await Promise.all(
      selected.machines.map(async ({ title: controller, settings }): Promise<StagePlan> => {
        const plan = await runOrReturnSkipReason(controller, runtime, async () => {
          const network = await discoverUnifiNetwork(controller, cluster, runtime);
          return 'why' in network ? network : planController(controller, settings, network, cluster, runtime);
        });
        return 'why' in plan ? { machines: [], skippedMachines: [{ subject: controller, ...plan }] } : plan;
      }),
    );
    return {
      machines: plans.flatMap(({ machines }) => machines),
      skippedMachines: [selected, ...plans].flatMap(({ skippedMachines }) => skippedMachines),
    };
  },
  configHintCommand: cmd`proxroll devices`,
  affectsNodes: true,
  listConfiguredMachines: (config) => listUnifiControllers(config).flatMap(([, { devices }]) => Object.values(devices)),
  readPatchStatus: async (runtime, cluster) => {
    const statuses = listUnifiControllers(runtime.config).map(async ([controller, settings]): Promise<readonly MachinePatchStatus[]> => {
      const network = await runOrReturnSkipReason(controller, runtime, () => discoverUnifiNetwork(controller, cluster, runtime));
      if ('why' in network) return [];
      return network.devices.flatMap((device) => {
        const machine = settings.devices[device.mac];
        return machine === undefined ? [] : [toMachineCondition(machine, device)];
      });
    });
    return (await Promise.all(statuses)).flat();
  },
  getMaxConcurrency: () => 1,
  findSkipReason: findFailedSameModel,
  recoveryTarget: ({ machine, steps: [step] }, context) =>
    step && {
      subject: machine,
      expected: ['the device'],
      probe: async () => {
        const { condition } = (await retryLaterOnControllerError(fetchUnifiDeviceSnapshot(step, context))).device;
        return [{ name: 'the device', ...(condition.is === 'away' ? { failure: condition.what } : {}) }];
      },
    },
};

/** Returns a reason to skip the device if another device of the same model has failed earlier in this run. */
function findFailedSameModel({ machine: title, steps: [first] }: MachinePlan, context: RunContext): Cause | undefined {
  const { nodesDone, plan } = context.state();
  const getModel = (machine: string): string | undefined =>
    plan?.machines?.find((planned) => planned.machine === machine)?.steps[0]?.device?.model;
  const failed = nodesDone.find(
    (done) => done.machine !== title && done.failed === true && getModel(done.machine) === first?.device?.model,
  );
  return failed === undefined
    ? undefined
    : {
        code: 'turn.skipped',
        headline: `${failed.machine}, a device of the same model, failed earlier in this run`,
        advice: rich`check that device, then: ${cmd`proxroll run --stage ${name}`}`,
      };
}

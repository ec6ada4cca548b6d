/** Copies the UniFi devices in a real cluster's plan, with the firmware that each would get. */
import { listUnifiControllers } from '../../../src/config/machine-settings.ts';
import type { Config } from '../../../src/config/schema.ts';
import { isSkippedAsUpToDate, type MachinePlan, type Plan } from '../../../src/model/plan/plan.ts';
import { getStepKindWithoutStage } from '../../../src/model/plan/step.ts';
import type { UnifiControllerSpec, UnifiDeviceSpec, WorldSpec } from '../../world/spec.ts';

export function addUnifiNetworksToWorld(world: WorldSpec, { machines = [] }: Plan, config: Pick<Config, 'machines'>): WorldSpec {
  const controllers = listUnifiControllers(config).map(([, { host, site, devices }]): readonly [string, UnifiControllerSpec] => {
    const specs = Object.entries(devices).map(([mac, name]) => [
      mac,
      buildDeviceSpec(
        name,
        machines.find(({ node }) => node === name),
      ),
    ]);
    return [host, { site, devices: Object.fromEntries(specs) as UnifiControllerSpec['devices'] }];
  });
  return controllers.length === 0 ? world : { ...world, controllers: Object.fromEntries(controllers) };
}

/**
 * Builds the spec of one device.
 *
 * @param machinePlan The device's plan, or `undefined` if it is up to date.
 */
function buildDeviceSpec(name: string, machinePlan: MachinePlan | undefined): UnifiDeviceSpec {
  const { version, isWayOut, model } = machinePlan?.steps[0]?.device ?? {};
  const isConsole = version === undefined && machinePlan?.steps.some(({ kind }) => getStepKindWithoutStage(kind) === 'backup') === true;
  return {
    name,
    type: isConsole ? 'udm' : isWayOut === true ? 'ugw' : 'uap',
    version: '0.1',
    ...(model === undefined ? {} : { model }),
    ...(version === undefined ? {} : { newer: version }),
  };
}

/** Removes skipped devices from the configuration, because the copy cannot reproduce why they were skipped. */
export function omitSkippedDevices(config: Config, { machines = [], skippedMachines }: Plan): Config {
  const stays = (name: string): boolean =>
    machines.some(({ node }) => node === name) ||
    skippedMachines.some((skipped) => skipped.subject === name && isSkippedAsUpToDate(skipped));
  const kept = Object.entries(config.machines).flatMap(([name, machine]): readonly (readonly [string, Config['machines'][string]])[] => {
    if (machine.kind !== 'unifi') return [[name, machine]];
    const devices = Object.fromEntries(Object.entries(machine.devices).filter(([, called]) => stays(called)));
    return Object.keys(devices).length === 0 ? [] : [[name, { ...machine, devices }]];
  });
  return { ...config, machines: Object.fromEntries(kept) };
}

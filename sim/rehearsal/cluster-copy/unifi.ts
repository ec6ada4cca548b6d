/** Copies the UniFi devices in a real cluster's plan, with the firmware that each would get. */
import { listUnifiControllers } from '../../../src/config/machine-settings.ts';
import type { Config } from '../../../src/config/schema.ts';
import type { MachinePlan, Plan } from '../../../src/model/plan/plan.ts';
import { getStepKindWithoutStage } from '../../../src/model/plan/step.ts';
import type { UnifiControllerSpec, UnifiDeviceSpec, WorldSpec } from '../../world/spec.ts';

export function addUnifiNetworksToWorld(world: WorldSpec, { machines = [] }: Plan, config: Pick<Config, 'machines'>): WorldSpec {
  const controllers = listUnifiControllers(config).map(([, { host, site, devices }]): readonly [string, UnifiControllerSpec] => {
    const specs = Object.entries(devices).map(([mac, name]) => [
      mac,
      buildDeviceSpec(
        name,
        machines.find(({ machine }) => machine === name),
      ),
    ]);
    return [host, { site, devices: Object.fromEntries(specs) as UnifiControllerSpec['devices'] }];
  });
  return controllers.length === 0 ? world : { ...world, controllers: Object.fromEntries(controllers) };
}

/**
 * Builds the spec of one device.
 *
 * @param machinePlan The device's plan, or `undefined` if it has no turn.
 */
function buildDeviceSpec(name: string, machinePlan: MachinePlan | undefined): UnifiDeviceSpec {
  const { version, installedVersion = '0.1', isWayOut, isAway, model } = machinePlan?.steps[0]?.device ?? {};
  const isConsole = version === undefined && machinePlan?.steps.some(({ kind }) => getStepKindWithoutStage(kind) === 'backup') === true;
  return {
    name,
    type: isConsole ? 'udm' : isWayOut === true ? 'ugw' : 'uap',
    version: installedVersion,
    ...(isAway === true ? { isDeaf: true } : {}),
    ...(model === undefined ? {} : { model }),
    ...(version === undefined ? {} : { newer: version }),
  };
}

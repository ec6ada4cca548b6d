/**
 * Copies the operating systems of guests and other machines from a real cluster's plan: their pending updates and whether they
 * need a restart.
 */
import {
  isGuestConfiguredForPatching,
  findMachineConfigByVmid,
  listConfiguredMachines,
  type MachineConfig,
} from '../../../src/config/machine-settings.ts';
import type { Config } from '../../../src/config/schema.ts';
import { isSkippedAsUpToDate, type MachinePlan, type Plan, type RestartCause } from '../../../src/model/plan/plan.ts';
import { stripArchitecture } from '../../../src/model/packages/package-set.ts';
import { getStepKindWithoutStage } from '../../../src/model/plan/step.ts';
import { specToSelectableGuest } from '../selectable-guest.ts';
import type { GuestSpec, OsSpec, MachineSpec, WorldSpec } from '../../world/spec.ts';
import { placeholderCveIds } from '../../packages/apt-state.ts';

/** Machines that the plan skips get no operating system, so they are unreachable in the copy too. */
export function addOperatingSystemsToWorld(
  world: WorldSpec,
  { machines = [], skippedMachines }: Plan,
  config: Pick<Config, 'guests' | 'machines'>,
): WorldSpec {
  const needsNoUpdate = (title: string): boolean =>
    skippedMachines.some((skipped) => isSkippedAsUpToDate(skipped) && skipped.subject === title);
  const guests = Object.entries(world.guests ?? {}).map(([id, spec]): readonly [string, GuestSpec] => {
    const [vmid, name] = [Number(id), spec.name ?? ''];
    if (!isGuestConfiguredForPatching(config, specToSelectableGuest(vmid, spec))) return [id, spec];
    const machinePlan = machines.find(({ steps }) => steps.some(({ guest }) => guest?.vmid === vmid));
    if (machinePlan === undefined && !needsNoUpdate(`${spec.kind === 'lxc' ? 'ct' : 'vm'} ${vmid} (${name})`)) return [id, spec];
    const inside = buildOsSpec(machinePlan, findMachineConfigByVmid(config, vmid)?.[1].kind);
    return [id, { ...spec, inside, config: { ...spec.config, ...(spec.kind === 'lxc' ? {} : { agent: '1' }) } }];
  });
  const others = listConfiguredMachines(config).flatMap(([name, { host, kind }]): readonly (readonly [string, MachineSpec])[] => {
    const machinePlan = machines.find(({ node }) => node === name);
    return host === undefined || (machinePlan === undefined && !needsNoUpdate(name))
      ? []
      : [[host, { name, ...buildOsSpec(machinePlan, kind) }]];
  });
  return { ...world, guests: Object.fromEntries(guests), ...(others.length === 0 ? {} : { machines: Object.fromEntries(others) }) };
}

/**
 * Builds the operating system of one machine.
 *
 * @param machinePlan The machine's plan, or `undefined` if it is up to date.
 */
function buildOsSpec(machinePlan: MachinePlan | undefined, kind: MachineConfig['kind'] = 'linux'): OsSpec {
  const stepKinds = machinePlan?.steps.map((step) => getStepKindWithoutStage(step.kind)) ?? [];
  const isApt = stepKinds.every((word) => !/^(dnf|apk)-/.test(word));
  const servesFiles = kind !== 'pbs' && stepKinds.includes('close');
  const hasRestartCause = (wanted: RestartCause['kind'], name: string): boolean =>
    machinePlan?.restartCauses?.some((cause) => cause.kind === wanted && cause.packages.includes(stripArchitecture(name))) === true;
  return {
    ...(kind === 'linux' ? {} : { product: kind }),
    ...(kind === 'pbs' ? { stores: { store: '' }, services: ['proxmox-backup.service', 'proxmox-backup-proxy.service'] } : {}),
    ...(servesFiles ? { services: ['smbd.service'] } : {}),
    pending: (machinePlan?.set?.changes ?? []).map(({ name, from, to, origin, namesCves }) => ({
      name,
      ...(from === undefined ? {} : { from }),
      to,
      origin,
      ...(namesCves === true ? { changelog: placeholderCveIds } : {}),
      ...(hasRestartCause('unread-changelog', name) ? { changelog: 'unreachable' as const } : {}),
      ...(hasRestartCause('reboot-request', name) ? { requestsReboot: true } : {}),
    })),
    ...(isApt && stepKinds.includes('restart') ? { rebootRequired: ['base-files'] } : {}),
  };
}

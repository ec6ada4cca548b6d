/** Things that may happen between the approval of a plan and its run. */
import { parse, stringify } from 'yaml';
import type { RandomStream } from '../../../sim/runtime/random.ts';
import type { SimulatedProgram } from '../../cli/simulated-program.ts';
import { buildKernelPackageSpec } from '../../../sim/packages/apt-state.ts';
import { publishPackages } from '../../../sim/packages/apt.ts';

type Settings = Readonly<Record<string, unknown>>;

export interface ChangeAfterApproval {
  readonly description: string;
  /** Returns the configuration under which the plan is approved. The run then gets the cluster's own. */
  readonly getEarlierConfig?: (config: Settings, stream: RandomStream) => Settings;
  readonly apply?: (program: SimulatedProgram) => Promise<unknown>;
}

export const changesAfterApproval: readonly ChangeAfterApproval[] = [
  { description: 'the inventory is refreshed', apply: (program) => program.calls(['updates', '--refresh']) },
  { description: 'reboot: never is removed from guests and machines', getEarlierConfig: forbidSomeRestarts },
  { description: 'the pending updates appear in the security archive', apply: publishAsSecurityUpdates },
  {
    description: 'a setting is changed',
    getEarlierConfig: (config, stream) => {
      const guests = config['guests'] as Settings | undefined;
      const earlier = [
        { reboot: 'never' },
        { drain: 'when-rebooting' },
        { return_guests: false },
        { guests: { ...guests, canaries: [] } },
        { upgrade: 'security' },
      ];
      return { ...config, ...stream.pick(earlier) };
    },
  },
];

/** In half of the clusters with backups, the plan is approved before the setting `backup` was added. */
export function removeBackupSettings(config: Settings, stream: RandomStream): Settings {
  const text = JSON.stringify(config, (key, value: unknown) => (key === 'backup' && typeof value === 'string' ? undefined : value));
  return stream.chance(0.5) ? (JSON.parse(text) as Settings) : config;
}

export function editConfig(text: string, edit: (config: Settings) => Settings): string {
  return stringify(edit((parse(text) ?? {}) as Settings), { aliasDuplicateObjects: false });
}

function forbidSomeRestarts(config: Settings, stream: RandomStream): Settings {
  const forbid = (entry: unknown): unknown => {
    if (entry === 'never' || entry === false || (entry as Settings)['kind'] === 'unifi' || !stream.chance(0.6)) return entry;
    if (typeof entry === 'string') return { name: entry, reboot: 'never' };
    return { ...(typeof entry === 'object' ? entry : {}), reboot: 'never' };
  };
  const forbidAll = (entries: unknown = {}) =>
    Object.fromEntries(Object.entries(entries as Settings).map(([key, entry]) => [key, forbid(entry)]));
  const guests = config['guests'] as Settings | undefined;
  return { ...config, guests: { ...guests, patch: forbidAll(guests?.['patch']) }, machines: forbidAll(config['machines']) };
}

function publishAsSecurityUpdates({ world }: SimulatedProgram): Promise<void> {
  for (const { apt } of [...world.guests.all.flatMap(({ inside }) => inside ?? []), ...world.machines.all])
    apt.pending = apt.pending.map((update) => ({ ...update, origin: 'Debian-Security:13/stable-security' }));
  return Promise.resolve();
}

/** Neither voids an approval in most clusters, and the newer updates would need restarts. */
export function publishUpdatesAndCreateVm({ world }: SimulatedProgram): void {
  const libc = { name: 'libc6', to: '2.99-1', origin: 'Debian-Security:13/stable-security' };
  for (const node of world.nodes) publishPackages(node, [libc, buildKernelPackageSpec(node.runningKernel.replace(/-\d+-/, '-99-'))]);
  for (const machine of world.allMachines) if (machine.system === 'debian') publishPackages(machine, [libc]);
  world.addGuest(890, { kind: 'qemu', name: 'scratch', on: world.nodes.at(-1)?.name ?? '', memoryBytes: 2 ** 29 });
}

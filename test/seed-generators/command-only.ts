/** Leaves some of a seed's guests and machines to their `update` command, mostly on systems that proxroll cannot patch otherwise. */
import type { RandomStream } from '../../sim/runtime/random.ts';
import type { OsName, OsSpec, UpdateCommandSpec } from '../../sim/world/spec.ts';
import type { SeedWorld } from './world.ts';

interface Entry {
  readonly kind?: string;
  readonly vmid?: number;
  readonly host?: string;
}
type Entries = Readonly<Record<string, Entry | string>>;

const behaviours: readonly UpdateCommandSpec[] = [{}, {}, {}, { breaks: ['nginx.service'] }, { exitCode: 1 }, { exitCode: 75 }];

export function leaveToUpdateCommands(drawn: SeedWorld, stream: RandomStream): SeedWorld {
  const guests = { ...drawn.world.guests };
  const machines = { ...drawn.world.machines };
  const convertSystem = <Os extends OsSpec>(os: Os, systems: readonly OsName[]): Os => {
    const behaviour = hasWebServer(os) ? stream.pick(behaviours) : {};
    const updateCommand = { ...os.updateCommand, ...behaviour, requestsReboot: stream.chance(0.5) };
    return { ...os, system: stream.pick(systems), updateCommand };
  };
  const convert = (entry: Entry | string, vmid: number | undefined): Entry | string => {
    if (typeof entry !== 'object' || (entry.kind ?? 'linux') !== 'linux' || !stream.chance(0.6)) return entry;
    const [guest, host] = [guests[vmid ?? 0], machines[entry.host ?? '']];
    const os = guest?.inside ?? host;
    if (os === undefined) return entry;
    // Rejections bind only the package managers that proxroll knows.
    const systems: readonly OsName[] = os.updateCommand?.upgrades === undefined ? ['debian', 'arch', 'suse'] : ['debian'];
    const own: readonly OsName[] = systems.length === 1 ? [] : guest?.kind === 'lxc' ? ['alpine'] : ['haos'];
    if (guest !== undefined) guests[vmid ?? 0] = { ...guest, inside: convertSystem(os, [...systems, ...own]) };
    else if (host !== undefined) machines[entry.host ?? ''] = convertSystem(host, [...systems, ...own]);
    const checks = hasWebServer(os) && stream.chance(0.5) ? { checks: ['tcp://:80'] } : {};
    const settings = { upgrade: 'command', update: 'update', ...checks };
    return { ...entry, ...settings };
  };
  const convertAll = (entries: Entries, findVmid: (key: string, entry: Entry | string) => number | undefined): Entries =>
    Object.fromEntries(Object.entries(entries).map(([key, entry]) => [key, convert(entry, findVmid(key, entry))]));
  const { guests: section, machines: listed } = drawn.config as {
    readonly guests: { readonly patch?: Entries };
    readonly machines?: Entries;
  };
  const config = {
    ...drawn.config,
    ...(section.patch === undefined ? {} : { guests: { ...section, patch: convertAll(section.patch, (key) => Number(key)) } }),
    ...(listed === undefined ? {} : { machines: convertAll(listed, (_, entry) => (typeof entry === 'string' ? undefined : entry.vmid)) }),
  };
  return { ...drawn, config, world: { ...drawn.world, guests, ...(drawn.world.machines === undefined ? {} : { machines }) } };
}

function hasWebServer({ services = [] }: OsSpec): boolean {
  return services.includes('nginx.service');
}

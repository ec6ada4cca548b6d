/** Gives a seed's machines updates whose need for a restart only shows after the upgrade. */
import type { RandomStream } from '../../sim/runtime/random.ts';
import type { OsSpec, PackageSpec } from '../../sim/world/spec.ts';
import type { SeedWorld } from './world.ts';

const pointRelease = 'Debian:13.2/stable';
const updates: readonly PackageSpec[] = [
  { name: 'libssl3t64', source: 'openssl', from: '3.5.1-1', to: '3.5.1-1+deb13u1', origin: 'Debian-Security:13/stable-security' },
  { name: 'libexpat1', source: 'expat', from: '2.7.1-2', to: '2.7.1-2+deb13u1', origin: pointRelease, changelog: ['CVE-2026-1111'] },
  { name: 'libxml2', from: '2.12.7-1', to: '2.12.7-2', origin: pointRelease, changelog: 'unreachable' },
  { name: 'apparmor', from: '4.1.0-1', to: '4.1.0-2', origin: pointRelease, requestsReboot: true },
  // This library fixes no CVE, so it must cause no restart.
  { name: 'libzstd1', source: 'libzstd', from: '1.5.7-1', to: '1.5.7-2', origin: pointRelease },
];

export function addUpdatesThatMayNeedRestart(drawn: SeedWorld, stream: RandomStream): SeedWorld {
  const extend = <Os extends OsSpec>(os: Os): Os => {
    if (os.pending === undefined) return os;
    // A kernel or dbus would make the restart certain.
    const others = stream.chance(0.6) ? os.pending.filter(isRestartUncertain) : os.pending;
    return { ...os, pending: [...others, ...updates.filter(() => stream.chance(0.3))] };
  };
  return mapSystems(drawn, extend);
}

/** Sets `restart_for_fixes`. Some nodes get nothing but library updates, so that the setting decides about their reboot. */
export function chooseFixRestarts(drawn: SeedWorld, stream: RandomStream): SeedWorld {
  const libraries = updates.filter(({ requestsReboot }) => requestsReboot !== true && stream.chance(0.6));
  const nodes = Object.entries(drawn.world.nodes).map(([name, node]) => {
    const others = stream.chance(0.5) ? (node.pending ?? []) : [];
    return [name, { ...node, pending: [...others, ...libraries] }] as const;
  });
  const config = { ...drawn.config, restart_for_fixes: stream.pick(['none', 'all', 'all']) };
  return { ...drawn, world: { ...drawn.world, nodes: Object.fromEntries(nodes) }, config };
}

type Entries = Readonly<Record<string, Readonly<Record<string, unknown>>>>;

/** Gives most guests and machines `reboot: always`, and removes the updates that would restart them anyway. */
export function restartAfterEveryUpgrade(drawn: SeedWorld, stream: RandomStream): SeedWorld {
  const { guests, machines } = drawn.config as { readonly guests: { readonly patch?: Entries }; readonly machines?: Entries };
  const addSetting = (entries: Entries): Entries =>
    mapValues(entries, (entry) =>
      typeof entry === 'object' && entry['kind'] !== 'unifi' && stream.chance(0.7) ? { reboot: 'always', ...entry } : entry,
    );
  const config = {
    ...drawn.config,
    ...(guests.patch && { guests: { ...guests, patch: addSetting(guests.patch) } }),
    ...(machines && { machines: addSetting(machines) }),
  };
  const withoutRestarts = <Os extends OsSpec>(os: Os): Os =>
    os.pending === undefined ? os : { ...os, pending: os.pending.filter(isRestartUncertain) };
  return { ...mapSystems(drawn, withoutRestarts), config };
}

function isRestartUncertain({ name }: PackageSpec): boolean {
  return !/^(dbus$|linux-image-)/.test(name);
}

function mapSystems(drawn: SeedWorld, change: <Os extends OsSpec>(os: Os) => Os): SeedWorld {
  const { guests, machines } = drawn.world;
  const world = {
    ...drawn.world,
    ...(guests && {
      guests: mapValues(guests, (guest) => (guest.inside === undefined ? guest : { ...guest, inside: change(guest.inside) })),
    }),
    ...(machines && { machines: mapValues(machines, change) }),
  };
  return { ...drawn, world };
}

function mapValues<Value>(all: Readonly<Record<string, Value>>, change: (value: Value) => Value): Readonly<Record<string, Value>> {
  return Object.fromEntries(Object.entries(all).map(([key, value]) => [key, change(value)]));
}

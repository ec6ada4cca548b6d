/** Gives a seed's machines updates whose need for a restart only shows after the upgrade. */
import type { RandomStream } from '../sim/runtime/random.ts';
import type { OsSpec, PackageSpec } from '../sim/world/spec.ts';
import type { SeedWorld } from './seed-world.ts';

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
  const { guests, machines } = drawn.world;
  const extend = <Os extends OsSpec>(os: Os): Os => {
    if (os.pending === undefined) return os;
    // A kernel or dbus would make the restart certain.
    const others = stream.chance(0.6) ? os.pending.filter(({ name }) => !/^(dbus$|linux-image-)/.test(name)) : os.pending;
    return { ...os, pending: [...others, ...updates.filter(() => stream.chance(0.3))] };
  };
  const mapValues = <Value>(all: Readonly<Record<string, Value>>, change: (value: Value) => Value) =>
    Object.fromEntries(Object.entries(all).map(([key, value]) => [key, change(value)]));
  const world = {
    ...drawn.world,
    ...(guests && {
      guests: mapValues(guests, (guest) => (guest.inside === undefined ? guest : { ...guest, inside: extend(guest.inside) })),
    }),
    ...(machines && { machines: mapValues(machines, extend) }),
  };
  return { ...drawn, world };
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

/** Gives some random worlds the policy `migrate-or-shutdown`, and more guests that cannot move. */
import { SeededRandom, type RandomStream } from '../../sim/runtime/random.ts';
import type { GuestSpec } from '../../sim/world/spec.ts';
import type { SeedWorld } from './world.ts';

type Policies = Readonly<Record<string, string>>;

interface WrittenPolicies {
  readonly policy?: Policies;
}

const fallback = 'migrate-or-shutdown';

/** In a quarter of the worlds, the policy replaces `migrate` everywhere, and `shutdown` for each guest with a local disk. */
export function drawShutdownFallback(seed: number, drawn: SeedWorld): SeedWorld {
  const stream = new SeededRandom(seed).stream('mixed guests');
  if (!stream.chance(0.25)) return drawn;
  const { world, config } = drawn;
  const specs = Object.entries(world.guests ?? {});
  const localKeys = specs.flatMap(([vmid, { name = vmid, storage }]) => (storage === 'local' ? [vmid, name] : []));
  const replace = (policy: string, key = ''): string =>
    policy === 'migrate' || (policy === 'shutdown' && localKeys.includes(key)) ? fallback : policy;
  const replaceAll = (policies: Policies = {}): Policies =>
    Object.fromEntries(Object.entries(policies).map(([key, policy]) => [key, replace(policy, key)]));
  const written = (config['guests'] ?? {}) as WrittenPolicies;
  const policies = { policy: replaceAll(written.policy) };
  // Under these policies, a guest that cannot move would only block the run.
  const mayTie = !/"(restart|migrate-with-disks)"/.test(JSON.stringify(policies));
  const guests = Object.fromEntries(specs.map(([vmid, guest]) => [vmid, mayTie ? tieSometimes(guest, stream) : guest]));
  return { ...drawn, world: { ...world, guests }, config: { ...config, guests: { ...written, ...policies } } };
}

function tieSometimes(guest: GuestSpec, stream: RandomStream): GuestSpec {
  if (!stream.chance(0.2)) return guest;
  if (guest.kind === 'lxc') return { storage: 'local', ...guest };
  return { ...guest, config: { ...guest.config, ...stream.pick([{ hostpci0: '0000:01:00.0' }, { usb0: 'host=1-2' }]) } };
}

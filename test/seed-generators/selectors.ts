/** Rewrites the guest settings of a random world with selectors, and adds entries that overlap. */
import type { RandomStream } from '../../sim/runtime/random.ts';
import type { GuestSpec } from '../../sim/world/spec.ts';
import type { SeedWorld } from './world.ts';

type Entries<Value = unknown> = Readonly<Record<string, Value>>;
type Guests = Entries<GuestSpec>;

interface WrittenGuests {
  readonly policy?: Entries<string>;
  readonly patch?: Entries<string | boolean | Entries>;
}

export function useSelectors(drawn: SeedWorld, stream: RandomStream): SeedWorld {
  const guests = Object.fromEntries(Object.entries(drawn.world.guests ?? {}).map(([vmid, guest]) => [vmid, addGroups(guest, stream)]));
  const written = (drawn.config['guests'] ?? {}) as WrittenGuests;
  const kept = Object.entries(written).filter(([key]) => key === 'canaries' || key === 'clean_up');
  const section = {
    ...Object.fromEntries(kept),
    policy: drawPolicies(written, guests, stream),
    patch: drawPatchEntries(written, guests, stream),
  };
  return {
    ...drawn,
    world: { ...drawn.world, guests },
    config: { ...drawn.config, guests: section },
  };
}

/** The groups exist only in worlds with selectors. Elsewhere they match no guest. */
export function drawHookSelectors(stream: RandomStream): object {
  const only = stream.pick([['pool:lab'], ['type:ct', 'tag:red'], ['tag:blue', 'pool:prod'], ['type:vm'], ['all']]);
  return stream.chance(0.4) ? { only } : {};
}

/** Few guests get both tags, because entries that disagree keep the run from starting. */
function addGroups(guest: GuestSpec, stream: RandomStream): GuestSpec {
  const tags = stream.chance(0.02) ? ['red', 'blue'] : stream.pick([[], [], ['red'], ['blue']]);
  return { ...guest, tags: [...(guest.tags ?? []), ...tags], ...stream.pick([{}, { pool: 'prod' }, { pool: 'lab' }]) };
}

function drawOwnKey(vmid: string, guests: Guests, stream: RandomStream): string {
  const name = guests[vmid]?.name;
  return name !== undefined && stream.chance(0.5) ? name : vmid;
}

/** Every guest can be shut down, so the added entries rarely block a run. */
function drawPolicies(written: WrittenGuests, guests: Guests, stream: RandomStream): Entries<string> {
  const { all: usual = 'migrate', ...others } = written.policy ?? {};
  return {
    ...stream.pick([{ all: usual }, { all: 'block', 'type:vm': usual, 'type:ct': usual }, { all: usual, 'type:ct': 'shutdown' }]),
    ...(stream.chance(0.5) ? { 'pool:lab': 'shutdown', 'tag:red': usual } : {}),
    ...(stream.chance(0.3) ? { 'tag:blue': 'shutdown' } : {}),
    ...Object.fromEntries(Object.entries(others).map(([key, policy]) => [drawOwnKey(key, guests, stream), policy])),
  };
}

function drawPatchEntries(written: WrittenGuests, guests: Guests, stream: RandomStream): Entries {
  const own = Object.entries(written.patch ?? {}).map(([vmid, entry]): readonly [string, unknown] => {
    if (typeof entry !== 'object' || 'ssh' in entry) return [vmid, entry];
    const { name, snapshot, ...others } = entry;
    const settings = snapshot === undefined || stream.chance(0.6) ? others : { snapshot, ...others };
    const key = drawOwnKey(vmid, guests, stream);
    return key === vmid ? [vmid, { name, ...settings }] : [key, settings];
  });
  if (own.length === 0) return {};
  const groups = ['type:ct', 'type:vm', 'pool:prod', 'pool:lab', 'tag:red', 'tag:blue'].filter(() => stream.chance(0.5));
  const values = [true, false, 'never', { snapshot: true }, { snapshot: true }, { snapshot: false }, { snapshot: 'keep' }];
  return { ...Object.fromEntries(groups.map((key) => [key, stream.pick(values)])), ...Object.fromEntries(own) };
}

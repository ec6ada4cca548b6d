/** Gives one node of a seed its own settings. */
import type { RandomStream } from '../../sim/runtime/random.ts';
import type { SeedWorld } from './world.ts';

type Mapping = Readonly<Record<string, unknown>>;

export function addNodeSettings(drawn: SeedWorld, stream: RandomStream): SeedWorld {
  const { config, world } = drawn;
  const names = Object.keys(world.nodes);
  const node = stream.pick(names);
  const nodes = (config['nodes'] ?? {}) as Readonly<Record<string, Mapping>>;
  const isUnset = (key: string): boolean => Object.values(nodes).every((entry) => !(key in entry));
  const own: Record<string, unknown> = {};
  const draw = (key: string, chance: number, suits: boolean, values: readonly unknown[]): void => {
    if (stream.chance(chance) && suits) own[key] = stream.pick(values);
  };
  draw('reboot', 0.8, true, ['never', 'never', 'never', 'always', 'when-needed']);
  draw('upgrade', 0.3, config['upgrade'] !== 'none', [config['upgrade'] === 'security' ? 'full' : 'security']);
  draw('reboot_by', 0.3, 'reboot_by' in config && isUnset('reboot_by'), ['normal', 'auto', 'soft', 'quick']);
  draw('patch', 0.1, names.length > 2 && isUnset('patch'), [false]);
  draw('receive_guests', 0.2, names.length > 3 && isUnset('receive_guests'), [false]);
  const withNode = { ...drawn, config: { ...config, nodes: { ...nodes, [node]: { ...nodes[node], ...own } } } };
  return own['reboot'] === 'never' && stream.chance(0.7) ? pinGuest(withNode, node, stream) : withNode;
}

/** Gives the policy `block` to a guest of the node that has no policy of its own. */
function pinGuest(drawn: SeedWorld, node: string, stream: RandomStream): SeedWorld {
  const guests = (drawn.config['guests'] ?? {}) as { readonly policy?: Mapping };
  const hasPolicy = (vmid: string) => guests.policy?.[vmid] !== undefined;
  const candidates = Object.entries(drawn.world.guests ?? {}).filter(([vmid, { on }]) => on === node && !hasPolicy(vmid));
  if (candidates.length === 0) return drawn;
  const [vmid] = stream.pick(candidates);
  return { ...drawn, config: { ...drawn.config, guests: { ...guests, policy: { ...guests.policy, [vmid]: 'block' } } } };
}

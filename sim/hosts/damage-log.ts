/** Records which parts of each node were broken, and when. Faults change a node's fields directly, so they are sampled. */
import type { SimCeph } from '../cluster/ceph.ts';
import type { SimStorages } from '../cluster/storages.ts';
import type { SimHosts } from '../world/environment.ts';
import type { SimNode } from './node.ts';

export interface BrokenPart {
  readonly kind: 'storage' | 'unit' | 'pool' | 'interface' | 'corosync-link' | 'osd';
  readonly name: string;
}

/** The part was broken in every sample from `fromMs` to `untilMs`. */
export interface NodeDamage extends BrokenPart {
  readonly node: string;
  readonly fromMs: number;
  untilMs: number;
}

interface SampledWorld extends SimHosts {
  readonly storages: SimStorages;
  readonly ceph: SimCeph;
  readonly controllers: readonly { joins(node: SimNode, other: SimNode, link: number): boolean }[];
}

export class SimDamageLog {
  readonly entries: NodeDamage[] = [];
  readonly #world: SampledWorld;
  #open: readonly NodeDamage[] = [];

  constructor(world: SampledWorld) {
    this.#world = world;
    world.log.listen(() => this.sample());
  }

  sample(): void {
    const nowMs = this.#world.timers.now();
    // A node that begins to go down was broken until now, however long ago the last sample was.
    for (const damage of this.#open)
      if (this.#world.nodes.some(({ name, power }) => name === damage.node && power !== 'up')) damage.untilMs = nowMs;
    this.#open = this.#world.nodes.flatMap((node) =>
      (node.power === 'up' ? listBrokenParts(node, this.#world) : []).map((part) => {
        const known = this.#open.find((other) => other.node === node.name && other.kind === part.kind && other.name === part.name);
        const damage = known ?? { ...part, node: node.name, fromMs: nowMs, untilMs: nowMs };
        if (known === undefined) this.entries.push(damage);
        damage.untilMs = nowMs;
        return damage;
      }),
    );
  }
}

function listBrokenParts(node: SimNode, { storages, ceph, nodes, controllers }: SampledWorld): readonly BrokenPart[] {
  const name = (kind: BrokenPart['kind'], names: readonly (string | number)[]) => names.map((one) => ({ kind, name: String(one) }));
  const lostStorages = [...node.missingStorages].filter((id) => storages.allowedOn(node).some((storage) => storage.id === id));
  const failedUnits = [...node.sickUnits].flatMap(([unit, state]) => (state === 'failed' ? [unit] : []));
  const downLinks = node.links.filter((link) => node.downLinks.has(link));
  // A link that is cabled to no other node cannot get worse.
  const isCabled = (link: number): boolean =>
    nodes.some((other) => other !== node && controllers.every((controller) => controller.joins(node, other, link)));
  const deadLinks = [...node.deadCorosyncLinks].filter((link) => link < node.corosyncLinks && isCabled(link));
  const osds = ceph.daemons.on(node.name).filter(({ type, state }) => type === 'osd' && (node.osdsDown || state === 'failed'));
  return [
    ...name('storage', lostStorages),
    ...name('unit', failedUnits),
    ...name('pool', node.zfs === 'degraded' ? ['rpool'] : []),
    ...name('interface', downLinks),
    ...name('corosync-link', deadLinks),
    ...osds.map(({ id }): BrokenPart => ({ kind: 'osd', name: `osd.${id}` })),
  ];
}

/** Varies a reference site for one test. */
import assert from 'node:assert/strict';
import type { GuestSpec, NodeSpec, OsSpec, StorageSpec } from '../../sim/world/spec.ts';
import type { Site } from './sites.ts';

export interface SiteChanges {
  /** The nodes that keep their pending updates. By default, all do. */
  readonly due?: readonly string[];
  /** These three replace only the listed fields of a node, a guest, or the operating system of a guest. */
  readonly nodes?: Readonly<Record<string, NodeSpec>>;
  readonly guests?: Readonly<Record<number, Partial<GuestSpec>>>;
  readonly systems?: Readonly<Record<number, OsSpec>>;
  /** Further storages, or replacements. */
  readonly storages?: Readonly<Record<string, StorageSpec>>;
  /** Starts with an empty configuration instead of the owner's. */
  readonly isUnconfigured?: true;
  /** Lines to append to the configuration. */
  readonly config?: string;
}

export function changeSite(site: Site, changes: SiteChanges): Site {
  const { due, nodes = {}, guests = {}, systems = {}, storages, isUnconfigured, config } = changes;
  const known = new Set(Object.keys({ ...site.world.nodes, ...site.world.guests }));
  for (const name of [...(due ?? []), ...Object.keys({ ...nodes, ...guests, ...systems })])
    assert.ok(known.has(name), `${site.name} has no node or guest ${name}`);
  const changedNodes = Object.entries(site.world.nodes).map(([name, node]): [string, NodeSpec] => {
    const { pending: _pending, newKernel: _newKernel, ...upToDate } = node;
    return [name, { ...(due?.includes(name) === false ? upToDate : node), ...nodes[name] }];
  });
  const changedGuests = Object.entries(site.world.guests ?? {}).map(([vmid, guest]): [string, GuestSpec] => {
    const system = systems[Number(vmid)];
    return [vmid, { ...guest, ...guests[Number(vmid)], ...(system === undefined ? {} : { inside: { ...guest.inside, ...system } }) }];
  });
  const ownConfig = isUnconfigured ? '' : site.config;
  return {
    ...site,
    world: {
      ...site.world,
      nodes: Object.fromEntries(changedNodes),
      guests: Object.fromEntries(changedGuests),
      ...(storages && { storages: { ...site.world.storages, ...storages } }),
    },
    config: config === undefined ? ownConfig : `${ownConfig}${config}\n`,
  };
}

/** Nodes, guests, machines and tags that the configuration refers to: which of them it means, and which do not exist. */
import { parseHostAndPort } from '../model/network/address.ts';
import type { MachineReference } from './sections/certificates.ts';
import { findClosestMatch } from './parsing/did-you-mean.ts';
import { findGuestConfigByVmid, listConfiguredMachines } from './machine-settings.ts';
import type { Config } from './schema.ts';

/** @returns the same with each machine by its name under `machines`, and nodes by their short names */
export function resolveMachineReferences(config: Config): Config {
  const meant = (place: MachineReference): MachineReference => resolveMachineReference(place, config);
  const certificates = Object.entries(config.certificates).map(([name, { ca, files, ...one }]) => {
    const signedBy = ca.on === undefined ? ca : { ...ca, on: meant(ca.on) };
    return [name, { ...one, ca: signedBy, ...(files === undefined ? {} : { files: { ...files, on: meant(files.on) } }) }] as const;
  });
  const exporters = Object.entries(config.exporters).map(([kind, one]): [string, Config['exporters'][string]] => {
    return [kind, { ...one, on: [...new Set(one.on.map(meant))] }];
  });
  return { ...config, certificates: Object.fromEntries(certificates), exporters: Object.fromEntries(exporters) };
}

function resolveMachineReference(place: MachineReference, config: Pick<Config, 'guests' | 'machines'>): MachineReference {
  const names = Object.keys(config.machines);
  if (typeof place === 'number' || names.includes(place)) return place;
  const [alike, ...others] = names.filter((name) => normalizeName(name) === normalizeName(place));
  if (alike !== undefined && others.length === 0) return alike;
  const address = (parseHostAndPort(place.replace(/^.*@/, ''))?.host ?? place).toLowerCase();
  const reached = listConfiguredMachines(config).find(([, { host, name }]) => host?.toLowerCase() === address || name === place)?.[0];
  if (reached !== undefined) return reached;
  const [guest, ...more] = Object.keys(config.guests.patch).filter((vmid) => findGuestConfigByVmid(config, Number(vmid))?.name === place);
  if (guest !== undefined && more.length === 0) return Number(guest);
  return fqdnPattern.test(place) ? place.replace(/\..*/, '') : place;
}

/** Names of nodes have no dots. The last part of a host name is never a number. */
const fqdnPattern = /^[a-z0-9-]+(\.[a-z0-9-]+)*\.[a-z][a-z0-9-]*$/i;

function normalizeName(name: string): string {
  return name
    .normalize('NFC')
    .toLowerCase()
    .replaceAll(/[\s_-]+/g, '');
}

/** @returns what to write in place of a text that can be the name of neither a machine nor a node */
export function explainInvalidMachineName(place: string): string | undefined {
  if (/^(all|any|every(where|thing|one|body)?|\*)$/i.test(place)) return 'must name each machine: [pve1, nas, 110]';
  if (/^[a-z0-9][a-z0-9_-]*$/i.test(place)) return undefined;
  const host = parseHostAndPort(place.replace(/^.*@/, ''))?.host ?? 'ADDRESS';
  return `is not the name of a machine: add it to machines, \`NAME: { kind: linux, host: ${host} }\`, and write NAME here`;
}

export interface ConfigReference {
  readonly path: readonly string[];
  /** A guest by its vmid, any other by its name. */
  readonly to: number | string;
  /** The name that the guest with this vmid should have. */
  readonly name?: string | undefined;
}

/** @returns references that only the cluster can answer: nodes and guests */
export function listNodeAndGuestReferences(config: Config): readonly ConfigReference[] {
  const { excluded_nodes, reboot_by_node, guests, certificates, exporters } = config;
  const machines = listConfiguredMachines(config);
  const guest = (path: readonly string[], to: number | undefined, name?: string): readonly ConfigReference[] =>
    to === undefined ? [] : [{ path, to, name }];
  const any = (path: readonly string[], to: number | string | undefined): readonly ConfigReference[] =>
    to === undefined || machines.some(([name]) => name === to) ? [] : [{ path, to }];
  return [
    ...excluded_nodes.map((to, at) => ({ path: ['excluded_nodes', `${at}`], to })),
    ...Object.keys(reboot_by_node).map((to) => ({ path: ['reboot_by_node', to], to })),
    ...Object.keys(guests.by_vmid).flatMap((vmid) => guest(['guests', 'by_vmid', vmid], Number(vmid))),
    ...Object.keys(guests.patch).flatMap((vmid) =>
      guest(['guests', 'patch', vmid], Number(vmid), findGuestConfigByVmid(config, Number(vmid))?.name),
    ),
    ...machines.flatMap(([key, { vmid, name }]) => guest(['machines', key, 'vmid'], vmid, name)),
    ...Object.entries(certificates).flatMap(([name, { ca, npm, files }]) => [
      ...any(['certificates', name, 'ca'], ca.on),
      ...guest(['certificates', name, 'npm', 'vmid'], npm?.vmid),
      ...any(['certificates', name, 'files', 'on'], files?.on),
    ]),
    ...Object.entries(exporters).flatMap(([kind, { on }]) => on.flatMap((to) => any(['exporters', kind, 'on'], to))),
  ];
}

export interface KnownNodesAndGuests {
  readonly nodes: readonly string[];
  /** By vmid. */
  readonly guests: ReadonlyMap<number, { readonly name?: string | undefined; readonly tags: readonly string[] }>;
}

interface ReferenceProblem {
  readonly path: readonly string[];
  readonly what: string;
}

/** @returns references to nodes and guests that do not exist, or that are called something else */
export function findBrokenConfigReferences(config: Config, { nodes, guests }: KnownNodesAndGuests): readonly ReferenceProblem[] {
  const machines = listConfiguredMachines(config).map(([name]) => name);
  return listNodeAndGuestReferences(config).flatMap(({ path, to, name }) => {
    if (typeof to === 'number') {
      const found = guests.get(to);
      const [vmid] = [...guests].find(([, guest]) => name !== undefined && guest.name === name) ?? [];
      const other = vmid === undefined ? '' : `; ${name} is ${vmid}`;
      if (found === undefined) return [{ path, what: `no guest has the vmid ${to}${other}` }];
      if (name === undefined || found.name === undefined || found.name === name) return [];
      return [{ path, what: `guest ${to} is called ${found.name}, not ${name}${other}` }];
    }
    if (nodes.includes(to)) return [];
    const isNode = path[0] === 'excluded_nodes' || path[0] === 'reboot_by_node';
    const meant = findClosestMatch(to, isNode ? nodes : [...machines, ...nodes]);
    const what = isNode ? `no node is called ${to}` : `no node, and nothing under machines, is called ${to}`;
    return [{ path, what: `${what}: ${meant === undefined ? `the nodes are ${nodes.join(', ')}` : `did you mean ${meant}?`}` }];
  });
}

/** @returns tags that no guest has. That may be right: a guest can get one later. */
export function findUnusedConfigTags({ guests: said }: Config, { guests }: KnownNodesAndGuests): readonly ReferenceProblem[] {
  const tags = [...new Set([...guests.values()].flatMap((guest) => guest.tags))];
  const named = [
    ...Object.keys(said.by_tag).map((tag) => ({ path: ['guests', 'by_tag', tag], tag })),
    ...(['patch_tags', 'never_patch_tags'] as const).flatMap((key) =>
      said[key].map((tag, at) => ({ path: ['guests', key, `${at}`], tag })),
    ),
  ];
  return named.flatMap(({ path, tag }) => {
    const meant = findClosestMatch(tag, tags);
    return tags.includes(tag)
      ? []
      : [{ path, what: `no guest has the tag ${tag}${meant === undefined ? '' : `: did you mean ${meant}?`}` }];
  });
}

/** A cluster that an administrator is changing. It is plain data, so several pieces of advice can be tried from the same state. */
import type { GuestSpec, NodeSpec, WorldSpec } from '../../../sim/world/spec.ts';
import type { SimulatedProgram } from '../../cli/simulated-program.ts';
import { openCluster, type TestCluster } from '../clusters.ts';

export interface TypedCommand {
  readonly host: string;
  readonly line: string;
  /** The time that the administrator lets pass afterwards. */
  readonly waitsMs?: number;
}

export interface ChangedSite extends TestCluster {
  /** The commands that the administrator has run so far. Each new simulation runs them again. */
  readonly commands: readonly TypedCommand[];
  /** The guests that the administrator has stopped on advice, and so does not expect to be patched. */
  readonly stopped: readonly number[];
}

export class TypedCommandError extends Error {}

/** @throws TypedCommandError if one of the site's commands fails. */
export async function openSite(site: ChangedSite): Promise<SimulatedProgram> {
  // A guest that does not shut down pauses a run. That is a fault which no advice can foresee, and pauses have their own property.
  const slow = listGuests(site).flatMap(([vmid, { shutdownMs }]) => (shutdownMs === undefined ? [] : [vmid]));
  const program = await openCluster(editGuests(site, slow, () => ({ shutdownMs: 10_000 })));
  const { world, clock } = program;
  for (const { host, line, waitsMs } of site.commands) {
    const [name = '', ...args] = line.split(' ');
    const { exitCode, stderr } =
      name === 'proxroll'
        ? await program
            .calls(args, { prompt: () => Promise.resolve('y') })
            .then(({ exit, out, err }) => ({ exitCode: exit, stderr: `${err}${out}` }))
        : await clock.drive(world.execute(world.node(host), [name, ...args]), 86_400_000);
    if (exitCode !== 0) throw new TypedCommandError(`\`${line}\` fails on ${host}: ${stderr.trim()}`);
    // A run continues in the service, also across the reboot of its own node.
    const serviceExit = name === 'proxroll' && args[0] === 'run' ? await program.ends() : undefined;
    if (serviceExit !== undefined && serviceExit !== 0)
      throw new TypedCommandError(`\`${line}\` ends with exit code ${serviceExit}: ${program.log.slice(-500)}`);
    if (waitsMs !== undefined) await clock.drive(clock.sleep(waitsMs), waitsMs + 60_000);
  }
  // The nodes broadcast a change of state only every few seconds.
  if (site.commands.length > 0) await clock.drive(clock.sleep(30_000), 60_000);
  return program;
}

export function editWorld(site: ChangedSite, changes: Partial<WorldSpec>): ChangedSite {
  return { ...site, world: { ...site.world, ...changes } };
}

export function editNodes(site: ChangedSite, names: readonly string[], edit: (node: NodeSpec) => Partial<NodeSpec>): ChangedSite {
  const nodes = Object.entries(site.world.nodes).map(([name, node]) => [name, names.includes(name) ? { ...node, ...edit(node) } : node]);
  return editWorld(site, { nodes: Object.fromEntries(nodes) as WorldSpec['nodes'] });
}

export function editGuests(site: ChangedSite, vmids: readonly number[], edit: (guest: GuestSpec, vmid: number) => Partial<GuestSpec>) {
  const guests = listGuests(site).map(([vmid, guest]) => [vmid, vmids.includes(vmid) ? { ...guest, ...edit(guest, vmid) } : guest]);
  return editWorld(site, { guests: Object.fromEntries(guests) as Readonly<Record<number, GuestSpec>> });
}

/** Edits each line of the guests' configuration files. A line for which `edit` returns `undefined` is removed. */
export function editGuestLines(
  site: ChangedSite,
  vmids: readonly number[],
  edit: (key: string, value: string) => string | undefined,
): ChangedSite {
  return editGuests(site, vmids, ({ config = {} }) => ({
    config: Object.fromEntries(
      Object.entries(config).flatMap(([key, value]) => {
        const edited = edit(key, value);
        return edited === undefined ? [] : [[key, edited]];
      }),
    ),
  }));
}

export function addFile(site: ChangedSite, nodes: readonly string[], path: string, text = ''): ChangedSite {
  return editNodes(site, nodes, ({ files }) => ({ files: { ...files, [path]: text } }));
}

/** Proxmox VE also adds the bridge to the network changes that wait for the next boot. */
export function addBridge(site: ChangedSite, nodes: readonly string[], bridge: string): ChangedSite {
  const stagedPath = '/etc/network/interfaces.new';
  return editNodes(site, nodes, ({ links = ['eno1', 'vmbr0'], files }) => {
    if (links.includes(bridge)) return {};
    const staged = files?.[stagedPath];
    const stanza = `auto ${bridge}\niface ${bridge} inet manual\n\tbridge-ports none`;
    return { links: [...links, bridge], ...(staged === undefined ? {} : { files: { ...files, [stagedPath]: `${staged}\n\n${stanza}` } }) };
  });
}

export function appendConfig(site: ChangedSite, lines: readonly string[]): ChangedSite {
  return { ...site, config: [site.config.replace(/^\{\}$/m, '').trimEnd(), ...lines, ''].join('\n') };
}

export function listGuests({ world }: TestCluster): readonly (readonly [vmid: number, guest: GuestSpec])[] {
  return Object.entries(world.guests ?? {}).map(([vmid, guest]) => [Number(vmid), guest]);
}

export function listNodeNames({ world }: TestCluster): readonly string[] {
  return Object.keys(world.nodes);
}

/** Resolves the machines that the configuration names for an exporter. Nothing here does I/O. */
import { buildNodeConnectionTarget } from '../../clients/core/command.ts';
import { listUnifiControllers, listConfiguredMachines } from '../../config/machine-settings.ts';
import { findClosestMatch } from '../../config/parsing/did-you-mean.ts';
import type { Config } from '../../config/schema.ts';
import type { SkipReason } from '../../model/plan/plan.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { MachineStep } from '../../model/plan/step.ts';
import type { Host } from '../../ports/shell.ts';
import { selectGuestsToPatch } from '../guests/selection/select-guests.ts';
import {
  getEffectiveMachineConfig,
  getMachineConnectionTarget,
  getMachineId,
  type MachinePatchSelection,
} from '../os-patching/machine/machine.ts';
import { selectMachinesToPatch } from '../machines/select-machines.ts';
import { isNodeExcluded, locateNodeSetting } from '../../config/node-settings.ts';

export interface ExporterHost {
  /** The name under which reports show the machine. */
  readonly title: string;
  /** The hostname by which other machines may refer to this machine. */
  readonly name: string;
  readonly host: Host;
  readonly guest?: NonNullable<MachineStep['guest']>;
  readonly holdPaths: readonly string[];
}

export type ExporterHostOrSkipReason = ExporterHost | (SkipReason & { readonly title: string });

type ClusterInventory = Pick<ClusterState, 'nodes' | 'guests' | 'ownNode'>;

/** Returns each machine once, even if the configuration names it in several ways. */
export function resolveExporterHosts(
  on: readonly (string | number)[],
  config: Config,
  cluster: ClusterInventory,
): readonly ExporterHostOrSkipReason[] {
  // Selecting the guests is slow, and most exporters are not configured.
  if (on.length === 0) return [];
  const machines = selectMachinesToPatch(config, cluster);
  const guests = selectGuestsToPatch(config, cluster);
  const selection: MachinePatchSelection = {
    machines: [...machines.machines, ...guests.machines],
    skippedMachines: [...machines.skippedMachines, ...guests.skippedMachines],
  };
  const resolved = on.map((reference) => resolveExporterHost(`${reference}`, config, cluster, selection));
  return resolved.filter(({ title }, index) => resolved.findIndex((other) => other.title === title) === index);
}

function resolveExporterHost(
  reference: string,
  config: Config,
  cluster: ClusterInventory,
  { machines, skippedMachines }: MachinePatchSelection,
): ExporterHostOrSkipReason {
  const node = cluster.nodes.find(({ name }) => name === reference);
  if (node !== undefined) return resolveNode(node, config, cluster);
  const settings = listConfiguredMachines(config).find(([name]) => name === reference)?.[1];
  const vmid = settings?.vmid ?? (/^\d+$/.test(reference) ? Number(reference) : undefined);
  const machine = machines.find(({ title, guest }) => (vmid === undefined ? title === reference : guest?.vmid === vmid));
  if (machine !== undefined) {
    const { guest } = getMachineId(machine);
    return {
      title: machine.title,
      name: machine.name,
      host: getMachineConnectionTarget(machine, cluster, config),
      holdPaths: getEffectiveMachineConfig(machine, config).hold_paths,
      ...(guest === undefined ? {} : { guest }),
    };
  }
  const reason = skippedMachines.find(
    ({ subject }) => subject === reference || (vmid !== undefined && new RegExp(`^(vm|ct|guest) ${vmid}\\b`).test(subject)),
  );
  if (reason !== undefined) return { ...reason, title: reason.subject };
  return { title: reference, ...explainUnknownHost(reference, config, cluster) };
}

/** Resolves a cluster node as the host of an exporter. A node with `patch: false` is skipped, just as it is for patching. */
function resolveNode(
  { name, address, host }: ClusterInventory['nodes'][number],
  config: Config,
  { ownNode }: ClusterInventory,
): ExporterHostOrSkipReason {
  if (isNodeExcluded(config, name))
    return {
      title: name,
      why: 'the node has patch: false',
      remedy: `remove it from exporters, or remove ${locateNodeSetting(config, name, 'patch')}`,
      isExpected: true,
    };
  if (!host.answered) return { title: name, blocker: 'unreadable', why: `cannot connect: ${host.why}` };
  return { title: name, name, host: buildNodeConnectionTarget({ name, address }, ownNode), holdPaths: config.hold_paths };
}

function explainUnknownHost(reference: string, config: Config, { nodes }: ClusterInventory): SkipReason {
  if (listUnifiControllers(config).some(([name]) => name === reference))
    return {
      blocker: 'settings',
      why: 'this is a network controller, which cannot run an exporter',
      remedy: 'remove it from the exporters section of the configuration',
    };
  if (/^\d+$/.test(reference))
    return {
      blocker: 'settings',
      why: 'no guest with this VMID is configured for patching',
      remedy: `add it to the configuration first: guests.patch: { ${reference}: NAME }`,
    };
  const names = [...nodes.map(({ name }) => name), ...listConfiguredMachines(config).map(([name]) => name)];
  const suggestion = findClosestMatch(reference, names);
  return {
    blocker: 'settings',
    why: 'there is no node or machine with this name',
    remedy: suggestion === undefined ? `use one of these names: ${names.join(', ')}` : `did you mean ${suggestion}?`,
  };
}

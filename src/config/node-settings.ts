/** Looks up the settings that can differ from node to node. */
import { omitUndefined } from '../model/omit-undefined.ts';
import type { SuggestedFix } from '../model/run/finding.ts';
import { formatList } from '../model/text/format.ts';
import type { NodeEntry } from './sections/nodes.ts';
import { formatConfigKeyWithLocation } from './source.ts';
import { getSharedSettingKey } from './schedules.ts';
import type { NodeLimit } from '../model/run/node-limit.ts';
import type { RunConfig } from './run-config.ts';
import type { WithRunSpec } from '../model/run/run-spec.ts';

export interface NodeSettings extends Pick<RunConfig, 'reboot' | 'upgrade' | 'reboot_by' | 'ssh_port'> {
  readonly patch: boolean;
  readonly receive_guests: boolean;
}

/** The part of the configuration that decides about single nodes. */
export type NodesConfig = Partial<Pick<RunConfig, 'nodes'>>;

function getNodeEntry({ nodes = {} }: NodesConfig, node: string): NodeEntry {
  return (Object.hasOwn(nodes, node) ? nodes[node] : undefined) ?? {};
}

/** Returns the settings that apply to a node. Code that acts on a node reads these instead of the top-level keys. */
export function getNodeSettings(config: RunConfig, node: string): NodeSettings {
  const own = getNodeEntry(config, node);
  return {
    reboot: own.reboot ?? config.reboot,
    // `none` marks a run that only reboots, drains or rolls back, and such a run upgrades no node.
    upgrade: config.upgrade === 'none' ? 'none' : (own.upgrade ?? config.upgrade),
    reboot_by: own.reboot_by ?? config.reboot_by,
    ssh_port: own.ssh_port ?? config.ssh_port,
    patch: own.patch ?? true,
    receive_guests: own.receive_guests ?? true,
  };
}

export function isNodeExcluded(config: RunConfig, node: string): boolean {
  return !getNodeSettings(config, node).patch;
}

export function isNodeNeverRebooted(config: RunConfig, node: string): boolean {
  return getNodeSettings(config, node).reboot === 'never';
}

/** Returns true if the node has its own `reboot: never`. Unlike the top-level key, that also lets its guests stay in place. */
export function isRebootHeldBack(config: NodesConfig, node: string): boolean {
  return getNodeEntry(config, node).reboot === 'never';
}

export function listNodesWithout(setting: 'patch' | 'receive_guests', { nodes = {} }: NodesConfig): readonly string[] {
  return Object.keys(nodes).filter((node) => nodes[node]?.[setting] === false);
}

/** Returns a copy in which these nodes have other settings. A setting that is given as `undefined` falls back to its default. */
export function withNodeSettings(config: RunConfig, nodes: readonly string[], changes: NodeEntry): RunConfig {
  const entries = nodes.map((node): [string, NodeEntry] => [node, omitUndefined({ ...getNodeEntry(config, node), ...changes })]);
  const all = Object.entries({ ...config.nodes, ...Object.fromEntries(entries) });
  return { ...config, nodes: Object.fromEntries(all.filter(([, entry]) => Object.keys(entry).length > 0)) };
}

/** Adds limits to those that apply already. A single skipped node is not excluded, because the run must still stop if that node fails. */
export function withNodeLimits(config: RunConfig, limits: readonly NodeLimit[]): RunConfig {
  const asSettings = limits.filter(({ skips }) => skips !== 'node');
  return { ...withLimitsAsSettings(config, asSettings), nodeLimits: [...(config.nodeLimits ?? []), ...limits] };
}

/** Returns the configuration with which an administrator would leave out the same work. */
export function withLimitsAsSettings(config: RunConfig, limits: readonly NodeLimit[]): RunConfig {
  return limits.reduce(
    (limited, { nodes, skips }) => withNodeSettings(limited, nodes, skips === 'reboot' ? { reboot: 'never' } : { patch: false }),
    config,
  );
}

/** Returns a copy in which nothing is installed, and every node reboots once unless it has its own `reboot: never`. */
export function toRebootOnlyConfig(config: RunConfig): RunConfig {
  const others = Object.keys(config.nodes).filter((node) => !isRebootHeldBack(config, node));
  return { ...withNodeSettings(config, others, { reboot: undefined }), upgrade: 'none', reboot: 'always' };
}

export function isRebootOnlyConfig({ upgrade, reboot }: RunConfig): boolean {
  return upgrade === 'none' && reboot === 'always';
}

/** Returns the key that decides a setting of this node: its own if it has one, and otherwise that of the schedule or the top level. */
export function getNodeSettingKey(config: NodesConfig & WithRunSpec, node: string, setting: keyof NodeEntry): string {
  return getNodeEntry(config, node)[setting] === undefined ? getSharedSettingKey(config, setting) : `nodes.${node}.${setting}`;
}

/** Names a node's own setting with its line, which also leads to the setting if the file has it in an old spelling. */
export function locateNodeSetting(config: RunConfig, node: string, setting: keyof NodeEntry): string {
  return formatConfigKeyWithLocation(config, ['nodes', node, setting]);
}

/** Suggests a setting for these nodes as lines to paste. An existing value has to be edited, because a second one would be rejected. */
export function suggestNodeSetting<Setting extends keyof NodeEntry>(
  how: string,
  config: RunConfig,
  nodes: readonly string[],
  setting: Setting,
  value: NonNullable<NodeEntry[Setting]>,
): SuggestedFix {
  const getValue = (node: string) => getNodeEntry(config, node)[setting];
  const lines = nodes.filter((node) => getValue(node) === undefined).map((node) => `nodes.${node}.${setting}: ${value}`);
  const edits = nodes.filter((node) => (getValue(node) ?? value) !== value).map((node) => locateNodeSetting(config, node, setting));
  return { how: edits.length === 0 ? how : `${how}: change ${formatList(edits)} to ${value}`, ...(lines.length === 0 ? {} : { lines }) };
}

export function getLeadNode({ lead_node: node }: Pick<RunConfig, 'lead_node'>): string | undefined {
  return node === 'none' ? undefined : node;
}

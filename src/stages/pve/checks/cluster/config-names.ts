/** Names in the config that mean nothing here: most likely a typing error, and then a machine would be touched that was to be left alone. */
import { formatList, formatBytes } from '../../../../model/text/format.ts';
import { formatConfigKeyWithLocation } from '../../../../config/source.ts';
import type { Config } from '../../../../config/schema.ts';
import { needsEvacuation } from '../../../../model/guests/guest.ts';
import { needsTargetNode, chooseEvacuationMethod } from '../../../../model/guests/evacuation-method.ts';
import type { ClusterState } from '../../../../model/cluster/cluster-state.ts';
import type { PreflightCheck, CheckScope, FindingDraft, CheckResult } from '../check-context.ts';

export const checkConfigNames: PreflightCheck = ({ snapshot, config, scope }) => {
  const nodes = snapshot.nodes.map((node) => node.name);
  const excluded = config.excluded_nodes
    .map((name, at) => ({ name, path: ['excluded_nodes', String(at)] }))
    .filter(({ name }) => !nodes.includes(name))
    .map(({ name, path }) =>
      describeUnknownName(
        'excluded_nodes',
        formatConfigKeyWithLocation(config, path).replace(/^excluded_nodes\.\d+/, 'excluded_nodes'),
        `node ${name}`,
        `the nodes are ${formatList(nodes)}`,
      ),
    );
  const single = Object.keys(config.reboot_by_node)
    .filter((name) => !nodes.includes(name))
    .map((name) => {
      const path = ['reboot_by_node', name];
      return describeUnknownName(
        path.join('.'),
        formatConfigKeyWithLocation(config, path),
        `node ${name}`,
        `the nodes are ${formatList(nodes)}`,
      );
    });
  const only = scope.when === 'start' ? (scope.only ?? []) : [];
  const asked = only
    .filter((name) => !nodes.includes(name))
    .map((name) => describeUnknownName('--node', '--node', `node ${name}`, `the nodes are ${formatList(nodes)}`));
  return [excluded, single, asked, checkConfiguredVmids(snapshot.guests, config, scope), checkMemoryReserve(snapshot, config)].flat();
};

/** A policy for a guest that does not exist may be a mistyped vmid. */
function checkConfiguredVmids(guests: ClusterState['guests'], config: Config, scope: CheckScope): readonly FindingDraft[] {
  if (!guests.known) return [];
  const known = new Set(guests.value.map((guest) => String(guest.vmid)));
  return Object.keys(config.guests.by_vmid)
    .filter((vmid) => !known.has(vmid))
    .map((vmid) => ({
      ...describeUnknownName(
        `guests.by_vmid.${vmid}`,
        formatConfigKeyWithLocation(config, ['guests', 'by_vmid', vmid]),
        `guest ${vmid}`,
        'no VM and no container has this vmid',
      ),
      // It was deleted during the run.
      ...(scope.when === 'before-node' ? { severity: 'warning' as const } : {}),
    }));
}

/** The default of `limits.memory_reserve_percent`, in percent. */
const defaultReservePercent = 10;

/** A reserve beyond what every node has left over for even the smallest guest: then no node could ever be emptied. */
function checkMemoryReserve(snapshot: ClusterState, config: Config): CheckResult {
  const { nodes, guests } = snapshot;
  if (!guests.known || nodes.length < 2) return [];
  const sizes = guests.value.flatMap((guest) =>
    needsEvacuation(guest) && guest.memoryBytes.known && needsTargetNode(chooseEvacuationMethod(guest, snapshot, config))
      ? [guest.memoryBytes.value]
      : [],
  );
  const totals = nodes.flatMap(({ host }) => (host.answered && host.facts.memory.known ? [host.facts.memory.value.totalBytes] : []));
  const reserve = config.limits.memory_reserve_percent;
  if (sizes.length === 0 || totals.length < nodes.length) return [];
  const [smallest, most] = [Math.min(...sizes), Math.max(...totals) * (1 - reserve / 100)];
  // Where the usual reserve would not help either, the guests are too large, and the check of memory says so.
  if (smallest <= most || smallest > Math.max(...totals) * (1 - defaultReservePercent / 100)) return [];
  return {
    severity: 'blocker',
    subject: 'cluster',
    what: `${formatConfigKeyWithLocation(config, ['limits', 'memory_reserve_percent'])} is impossible: with it no node could take a single guest`,
    seen: `${reserve} % of the largest node leave ${formatBytes(most)}, and the smallest guest takes ${formatBytes(smallest)}`,
    next: 'lower limits.memory_reserve_percent in the config',
  };
}

function describeUnknownName(key: string, named: string, missing: string, seen: string): FindingDraft {
  return {
    severity: 'blocker',
    subject: 'cluster',
    what: `${named} names ${missing}, which does not exist`,
    seen,
    next: `correct or remove ${key}${key.startsWith('--') ? '' : ' in the config'}`,
  };
}

/**
 * The files under `/etc/pve` that determine where guests may run: HA rules and groups, resource mappings, replication jobs, SDN
 * and datacenter.cfg.
 */
import type { SimGuests } from '../guests/lifecycle.ts';
import { formatLrmStatusFile, formatHaManagerStatusFile, type HaStatusWorld } from './ha/status.ts';
import { listFavouredNodes } from './ha/placement.ts';
import { cacheLastFormat } from '../runtime/cached-format.ts';
import type { HaRuleSpec } from '../world/spec.ts';

export interface ConfigFileWorld extends HaStatusWorld {
  readonly guests: SimGuests;
  readonly backupJobs: { formatConfig(): string; formatCrontab(): string };
  readonly crs: string | undefined;
}

/**
 * Returns the content of a file, or `undefined` if this cluster does not have it.
 *
 * @param path The path relative to `/etc/pve`.
 */
export function renderClusterFile(world: ConfigFileWorld, path: string): string | undefined {
  const lrm = /^nodes\/([^/]+)\/lrm_status$/.exec(path)?.[1];
  if (lrm !== undefined) return formatLrmStatusFile(world, lrm);
  const text = fileRenderers[path]?.(world);
  return text === undefined || text === '' ? undefined : text;
}

export const listClusterFiles = (world: ConfigFileWorld): readonly string[] => [
  ...['datacenter.cfg', 'replication.cfg', 'ha/rules.cfg', 'ha/groups.cfg', 'ha/resources.cfg', 'ha/manager_status'],
  ...[
    'mapping/pci.cfg',
    'mapping/usb.cfg',
    'mapping/directory.cfg',
    'sdn/zones.cfg',
    'sdn/vnets.cfg',
    'user.cfg',
    'jobs.cfg',
    'vzdump.cron',
  ],
  ...world.nodes.map(({ name }) => `nodes/${name}/lrm_status`),
];

const fileRenderers: Readonly<Record<string, ((world: ConfigFileWorld) => string) | undefined>> = {
  'datacenter.cfg': (world) =>
    [
      'keyboard: en-us',
      ...(world.crs === undefined ? [] : [`crs: ${world.crs}`]),
      ...(world.spec.migrationNetwork === undefined ? [] : [`migration: type=secure,network=${world.spec.migrationNetwork}`]),
      ...(world.spec.maxWorkers === undefined ? [] : [`max_workers: ${world.spec.maxWorkers}`]),
      '',
    ].join('\n'),
  'user.cfg': ({ guests: { all } }) => {
    const listMembers = (name: string) => all.filter(({ pool }) => pool === name).map(({ vmid }) => vmid);
    const pools = [...new Set(all.map(({ pool }) => pool).filter((pool) => pool !== undefined))].sort();
    return pools.map((name) => `pool:${name}::${listMembers(name).join(',')}::\n`).join('');
  },
  'jobs.cfg': ({ backupJobs }) => backupJobs.formatConfig(),
  'vzdump.cron': ({ backupJobs }) => backupJobs.formatCrontab(),
  'replication.cfg': (world) =>
    world.guests.all
      .filter(({ replicas }) => replicas.size > 0)
      .flatMap((guest) =>
        [...guest.replicas].map(
          ([target, { disabled }], index) =>
            `local: ${guest.vmid}-${index}\n\tschedule */15\n\tsource ${guest.node}\n\ttarget ${target}\n${disabled === true ? '\tdisable 1\n' : ''}\n`,
        ),
      )
      .join(''),
  // HA rules were introduced in Proxmox VE 9. Groups are converted to rules once all nodes run that version.
  'ha/rules.cfg': (world) => (isPve8(world) ? '' : formatHaRules(world)),
  'ha/groups.cfg': (world) => (isPve8(world) ? formatHaGroups(world) : ''),
  'ha/resources.cfg': formatHaResources,
  'ha/manager_status': (world) => formatHaManagerStatusFile(world) ?? '',
  'mapping/pci.cfg': (world) => formatResourceMapping(world, 'pci'),
  'mapping/usb.cfg': (world) => formatResourceMapping(world, 'usb'),
  'mapping/directory.cfg': (world) => formatResourceMapping(world, 'dir'),
  'sdn/zones.cfg': (world) =>
    Object.entries(world.spec.networks ?? {})
      .map(([name, nodes]) => `vlan: z${name}\n\tbridge vmbr0\n\tnodes ${nodes.join(',')}\n\n`)
      .join(''),
  'sdn/vnets.cfg': (world) =>
    Object.keys(world.spec.networks ?? {})
      .map((name) => `vnet: ${name}\n\tzone z${name}\n\ttag 100\n\n`)
      .join(''),
};

function isPve8(world: ConfigFileWorld): boolean {
  return world.nodes.some(({ pve }) => pve === 8);
}

function formatHaResources(world: ConfigFileWorld): string {
  const hasGroups = isPve8(world);
  const groups = hasGroups ? (world.spec.ha?.rules ?? []) : [];
  return formatHaResourceRows(
    world.ha.services.all.map(({ sid, guest, requested, failback }) => {
      const index = groups.findIndex(({ services, nodes }) => nodes !== undefined && services.includes(sid));
      const group = index >= 0 ? `group-${index + 1}` : hasGroups && !failback ? noFailbackGroup : undefined;
      return [guest.kind, guest.vmid, requested, group, failback || hasGroups];
    }),
  );
}

type HaResourceRow = readonly [kind: string, vmid: number, requested: string, group: string | undefined, omitsFailback: boolean];

const formatHaResourceRows = cacheLastFormat((rows: readonly HaResourceRow[]) =>
  rows
    .map(([kind, vmid, requested, group, omitsFailback]) => {
      const options = `${group === undefined ? '' : `\tgroup ${group}\n`}${omitsFailback ? '' : '\tfailback 0\n'}`;
      return `${kind === 'qemu' ? 'vm' : 'ct'}: ${vmid}\n\tstate ${requested}\n${options}\n`;
    })
    .join(''),
);

function formatHaRules(world: ConfigFileWorld): string {
  return (world.spec.ha?.rules ?? [])
    .map((rule, index) => {
      const { services, nodes, strict, affinity, options = {} } = rule;
      const lines = [
        ...(affinity === undefined ? [] : [`affinity ${affinity}`]),
        ...(nodes === undefined ? [] : [`nodes ${formatRuleNodes(rule)}`]),
        `resources ${services.join(',')}`,
        ...(strict === true ? ['strict 1'] : []),
        ...Object.entries(options).map((option) => option.join(' ')),
      ];
      return `${nodes === undefined ? 'resource' : 'node'}-affinity: rule-${index + 1}\n${lines.map((line) => `\t${line}\n`).join('')}\n`;
    })
    .join('');
}

/** Formats a node list such as `pve1:2,pve2`, where the number is the priority. */
function formatRuleNodes({ nodes = [], priorities = {} }: Pick<HaRuleSpec, 'nodes' | 'priorities'>): string {
  return nodes.map((name) => (priorities[name] === undefined ? name : `${name}:${priorities[name]}`)).join(',');
}

/** On Proxmox VE 8, failback can only be disabled for a group. This group contains every node and exists only for that purpose. */
const noFailbackGroup = 'group-staying';

function formatHaGroups(world: ConfigFileWorld): string {
  const services = world.ha.services.all;
  const text = (name: string, nodes: string, stays: boolean, strict: boolean) =>
    `group: ${name}\n\tnodes ${nodes}\n\tnofailback ${stays ? 1 : 0}\n\trestricted ${strict ? 1 : 0}\n\n`;
  const ruled = new Set((world.spec.ha?.rules ?? []).flatMap((rule) => (rule.nodes === undefined ? [] : rule.services)));
  const named = (world.spec.ha?.rules ?? []).map((rule, index) => {
    const stays = services.some(({ sid, failback }) => !failback && rule.services.includes(sid));
    const nodes = formatRuleNodes({ ...rule, nodes: listFavouredNodes(rule, world) });
    return rule.nodes === undefined ? '' : text(`group-${index + 1}`, nodes, stays, rule.strict === true);
  });
  const alone = services.some(({ sid, failback }) => !failback && !ruled.has(sid));
  const all = world.nodes.map(({ name }) => name).join(',');
  return [...named, ...(alone ? [text(noFailbackGroup, all, true, false)] : [])].join('');
}

function formatResourceMapping(world: ConfigFileWorld, kind: 'pci' | 'usb' | 'dir'): string {
  return Object.entries(world.spec.mappings ?? {})
    .filter(([, item]) => item.kind === kind)
    .map(([id, { nodes, live, path = '/srv/share' }]) => {
      const maps = nodes.map(
        (node) => `\tmap ${kind === 'dir' ? '' : 'id=10de:1eb8,'}node=${node},path=${kind === 'dir' ? path : '0000:01:00.0'}\n`,
      );
      return `${id}\n${maps.join('')}${live === true ? '\tlive-migration-capable 1\n' : ''}\n`;
    })
    .join('');
}

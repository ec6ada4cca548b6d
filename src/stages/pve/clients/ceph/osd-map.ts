/** Reads Ceph's OSD map and CRUSH tree, and changes the `noout` flag. */
import { z } from 'zod';
import { assertNotCliOption, runCommandOrThrow, type HostShell } from '../../../../clients/core/command.ts';
import {
  lenientBooleanSchema,
  lenientNumberSchema,
  lenientStringSchema,
  jsonQuery,
  splitAndSortList,
  optionalJsonField,
} from '../../../../clients/core/lenient-json.ts';
import type { Query } from '../../../../clients/core/query.ts';
import type { PresentCephFacts } from '../../../../model/cluster/ceph.ts';
import { omitUndefined } from '../../../../model/omit-undefined.ts';
import { cephChangeCommand, cephJsonCommand } from './command.ts';

export type CephOsdMap = Required<Pick<PresentCephFacts, 'nooutHosts' | 'flags' | 'groupFlags' | 'osdStates' | 'pools'>> &
  Pick<PresentCephFacts, 'release'>;

const flagsByNameSchema = optionalJsonField(z.record(z.string(), z.array(z.string())));
const dumpSchema = z.object({
  flags: z.string(),
  require_osd_release: optionalJsonField(z.string()),
  crush_node_flags: flagsByNameSchema,
  device_class_flags: flagsByNameSchema,
  osds: z.array(z.object({ osd: lenientNumberSchema, up: lenientBooleanSchema, in: lenientBooleanSchema, state: z.array(z.string()) })),
  pools: z.array(
    z.object({ pool_name: lenientStringSchema, type: lenientNumberSchema, size: lenientNumberSchema, min_size: lenientNumberSchema }),
  ),
});

/** Ceph sets these flags by itself and never removes them. */
const formatFlags = ['sortbitwise', 'recovery_deletes', 'purged_snapdirs', 'pglog_hardlimit'];
/** An administrator can set these flags on a single OSD. Ceph lists them among the OSD's other states. */
const perOsdFlags = ['noup', 'nodown', 'noin', 'noout'];
const erasureCodedPoolType = 3;

export const osdMapQuery: Query<CephOsdMap> = jsonQuery(cephJsonCommand('osd', 'dump'), dumpSchema, (dump) => {
  const buckets = Object.entries(dump.crush_node_flags ?? {});
  const osds = dump.osds.map(({ osd, state }): [string, string[]] => [`osd.${osd}`, state.filter((flag) => perOsdFlags.includes(flag))]);
  const groups = [...buckets, ...Object.entries(dump.device_class_flags ?? {}), ...osds];
  return {
    flags: splitAndSortList(dump.flags).filter((flag) => !formatFlags.includes(flag)),
    nooutHosts: buckets.flatMap(([host, flags]) => (flags.includes('noout') ? [host] : [])).sort(),
    groupFlags: Object.fromEntries(groups.filter(([, flags]) => flags.length > 0)),
    osdStates: dump.osds.map(({ osd, up, in: isIn }) => ({ id: osd, isUp: up, isIn })),
    pools: dump.pools.map(({ pool_name: name, type, size, min_size: minSize }) => {
      return { name, size, minSize, isErasureCoded: type === erasureCodedPoolType };
    }),
    ...omitUndefined({ release: dump.require_osd_release }),
  };
});

const treeSchema = z.object({
  nodes: z.array(
    z.object({
      id: lenientNumberSchema,
      name: lenientStringSchema,
      type: z.string(),
      children: optionalJsonField(z.array(lenientNumberSchema)),
    }),
  ),
});

/** Maps each host bucket of the CRUSH tree to its sorted OSD ids. A bucket need not have the name of its machine. */
export const osdTreeQuery: Query<Readonly<Record<string, readonly number[]>>> = jsonQuery(
  cephJsonCommand('osd', 'tree'),
  treeSchema,
  ({ nodes }) => {
    const osds = new Set(nodes.filter((node) => node.type === 'osd').map((node) => node.id));
    const hosts = nodes
      .filter((node) => node.type === 'host')
      .map((host): [string, number[]] => {
        return [host.name, (host.children ?? []).filter((id) => osds.has(id)).sort((a, b) => a - b)];
      });
    return Object.fromEntries(hosts);
  },
);

/**
 * Sets or clears the `noout` flag for a part of the cluster. It is safe to repeat.
 *
 * @param targets CRUSH buckets, or OSDs as `osd.3`.
 */
export async function setCephNoout(hostShell: HostShell, targets: readonly string[], wanted: 'set' | 'unset'): Promise<void> {
  await runCommandOrThrow(hostShell, cephChangeCommand('osd', `${wanted}-group`, 'noout', ...targets.map(assertNotCliOption)));
}

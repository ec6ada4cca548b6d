/** Queries a Ceph cluster that Proxmox VE manages. Every `ceph` command needs a monitor quorum and may hang. */
import { z } from 'zod';
import { combineQueryResults, knownValue, mapQueryResult, type QueryResult } from '../../model/query-result.ts';
import type { CephFacts } from '../../model/cluster/cluster-state.ts';
import type { ShellCommand } from '../../ports/shell.ts';
import {
  mutatingCommand,
  runCommandOrThrow,
  assertNotCliOption,
  readOnlyCommand,
  commandTimeoutsMs,
  type HostShell,
} from '../core/command.ts';
import {
  lenientBoolean,
  lenientNumber,
  lenientString,
  jsonQuery,
  splitAndSortList,
  optionalJsonField,
  parseJsonOutput,
} from '../core/lenient-json.ts';
import {
  rawQuery,
  runQuery,
  runQueries,
  errorToUnknownValue,
  optionalFileQuery,
  createUnparsableOutputError,
  type Query,
} from '../core/query.ts';

/**
 * Checks whether the cluster runs its own Ceph. Run no other Ceph query if it does not. A ceph.conf without a monitor is left over from an
 * unfinished setup, because `pveceph` writes `mon_host` when it creates the first monitor.
 */
export const cephConfiguredQuery: Query<boolean> = configQuery(false, (text) =>
  /^[ \t]*(mon[ _-]host[ \t]*=[ \t]*[^\s#;]|\[mon\.)/m.test(text),
);

/** Lists Ceph's public and cluster networks in CIDR notation, such as `10.0.0.0/24`. */
export const cephNetworksQuery: Query<readonly string[]> = configQuery([], (text) => {
  const lines = text.matchAll(/^[ \t]*(?:public|cluster)[ _-]network[ \t]*=[ \t]*([^#;\n]*)/gm);
  return [...new Set([...lines].flatMap(([, networks]) => splitAndSortList(networks)))];
});

function configQuery<T>(missing: T, parse: (text: string) => T): Query<T> {
  return optionalFileQuery(readOnlyCommand(commandTimeoutsMs.file, 'cat', '/etc/pve/ceph.conf'), missing, (text, source) => {
    if (!/^[ \t]*\[\w[^\]\n]*\]/m.test(text)) throw createUnparsableOutputError(source, 'a section', undefined);
    return parse(text);
  });
}

/**
 * The path of ceph.conf is given explicitly, because the default link in `/etc/ceph` exists only on nodes with a Ceph daemon
 * (setup_pve_symlinks in PVE::Ceph::Tools). The keyring is available on all nodes.
 */
export const cephBaseArgv = ['ceph', '-c', '/etc/pve/ceph.conf'] as const;

/** This is the part of the Ceph facts that `ceph status` reports. */
export type CephStatus = Omit<Extract<CephFacts, { kind: 'present' }>, 'kind' | 'osdsByHost' | 'nooutHosts' | 'flags' | 'managers'>;

const osdCounts = { num_osds: lenientNumber, num_up_osds: lenientNumber };
const statusSchema = z.object({
  health: z.object({
    status: z.string(),
    checks: optionalJsonField(
      z.record(z.string(), z.object({ severity: optionalJsonField(z.string()), muted: optionalJsonField(lenientBoolean) })),
    ),
    mutes: optionalJsonField(z.array(z.object({ code: z.string() }))),
  }),
  quorum_names: optionalJsonField(z.array(z.string())),
  monmap: optionalJsonField(z.object({ num_mons: optionalJsonField(lenientNumber), mons: optionalJsonField(z.array(z.unknown())) })),
  // Ceph Octopus and older releases nest the counts one level deeper.
  osdmap: z.union([z.object(osdCounts), z.object({ osdmap: z.object(osdCounts) }).transform((outer) => outer.osdmap)]),
  pgmap: z.object({
    num_pgs: optionalJsonField(lenientNumber),
    pgs_by_state: optionalJsonField(z.array(z.object({ state_name: z.string(), count: lenientNumber }))),
  }),
});

/** Ceph may omit keys whose value is zero. */
export const cephStatusQuery: Query<CephStatus> = jsonQuery(
  cephJsonCommand('-s'),
  statusSchema,
  ({ health, osdmap, pgmap, quorum_names: inQuorum, monmap }) => {
    const muted = new Set((health.mutes ?? []).map((mute) => mute.code));
    const raised = Object.entries(health.checks ?? {}).filter(([code, check]) => check.muted !== true && !muted.has(code));
    const errors = raised.flatMap(([code, { severity }]) => (severity === 'HEALTH_ERR' ? [code] : [])).sort();
    const states = pgmap.pgs_by_state ?? [];
    const settled = states.filter((state) => isCleanPgState(state.state_name)).reduce((sum, state) => sum + state.count, 0);
    const listed = states.reduce((sum, state) => sum + state.count, 0);
    const unsettled = Math.max(pgmap.num_pgs ?? 0, listed) - settled;
    const healing = states.filter((state) => isRecoveringPgState(state.state_name)).reduce((sum, state) => sum + state.count, 0);
    const configured = monmap?.num_mons ?? monmap?.mons?.length;
    return {
      ...(inQuorum === undefined || configured === undefined ? {} : { monitors: { inQuorum: [...inQuorum].sort(), configured } }),
      health: health.status,
      checks: raised.map(([code]) => code).sort(),
      ...(errors.length === 0 ? {} : { errors }),
      osds: osdmap.num_osds,
      osdsUp: osdmap.num_up_osds,
      unsettledPgs: unsettled,
      ...(unsettled > 0 && healing === unsettled ? { heals: true as const } : {}),
    };
  },
);

const treeSchema = z.object({
  nodes: z.array(
    z.object({ id: lenientNumber, name: lenientString, type: z.string(), children: optionalJsonField(z.array(lenientNumber)) }),
  ),
});

/** Maps each host to its sorted OSD ids. Hosts without OSDs are included. */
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

const dumpSchema = z.object({
  flags: optionalJsonField(z.string()),
  crush_node_flags: optionalJsonField(z.record(z.string(), z.array(z.string()))),
});

/** Ceph sets these flags by itself and never removes them. */
const formatFlags = ['sortbitwise', 'recovery_deletes', 'purged_snapdirs', 'pglog_hardlimit'];

/** Returns the hosts that have their own `noout` flag, and the cluster-wide flags that an administrator has set. */
export const osdFlagsQuery: Query<{ readonly nooutHosts: readonly string[]; readonly flags?: readonly string[] }> = jsonQuery(
  cephJsonCommand('osd', 'dump'),
  dumpSchema,
  ({ flags, crush_node_flags: flagsByHost }) => ({
    nooutHosts: Object.entries(flagsByHost ?? {})
      .filter(([, set]) => set.includes('noout'))
      .map(([host]) => host)
      .sort(),
    ...(flags === undefined ? {} : { flags: splitAndSortList(flags).filter((flag) => !formatFlags.includes(flag)) }),
  }),
);

const mgrSchema = z.object({
  active_name: optionalJsonField(lenientString),
  standbys: optionalJsonField(z.array(z.object({ name: lenientString }))),
});

/** `active` is an empty string if no manager is active. */
export const cephManagersQuery: Query<{ readonly active: string; readonly standbys: readonly string[] }> = jsonQuery(
  cephJsonCommand('mgr', 'dump'),
  mgrSchema,
  ({ active_name: active, standbys }) => ({ active: active ?? '', standbys: (standbys ?? []).map(({ name }) => name).sort() }),
);

/** Run this on the local node. The result is unknown if any of its queries fails. */
export async function readCephFacts(hostShell: HostShell): Promise<QueryResult<CephFacts>> {
  try {
    if (!(await runQuery(hostShell, cephConfiguredQuery))) return knownValue({ kind: 'absent' });
    const queries = { status: cephStatusQuery, osdsByHost: osdTreeQuery, flags: osdFlagsQuery, managers: cephManagersQuery };
    return mapQueryResult(combineQueryResults(await runQueries(hostShell, queries)), ({ status, osdsByHost, flags, managers }) => {
      return { kind: 'present', ...status, osdsByHost, ...flags, managers };
    });
  } catch (error) {
    return errorToUnknownValue(error);
  }
}

export type OsdStopSafety = { readonly safe: true } | { readonly safe: false; readonly why: string };

const safetySchema = z.object({ ok_to_stop: lenientBoolean, num_not_ok_pgs: optionalJsonField(lenientNumber) });

/** Checks whether all these OSDs can stop at the same time without making data unavailable. */
export function osdOkToStopQuery(osds: readonly number[]): Query<OsdStopSafety> {
  const command = readOnlyCommand(commandTimeoutsMs.ceph, ...cephBaseArgv, 'osd', 'ok-to-stop', ...osds.map(String), '-f', 'json');
  return rawQuery(command, (result, source, fail) => {
    // Exit code 16 (EBUSY) means that stopping is not safe now. Older versions give the reason only on stderr.
    if (result.exitCode !== 0 && result.exitCode !== 16) throw fail();
    const why = result.stderr.trim().split('\n')[0] ?? '';
    if (result.stdout.trim() === '') return result.exitCode === 0 ? { safe: true } : { safe: false, why };
    const { ok_to_stop: safe, num_not_ok_pgs: unavailablePgs } = parseJsonOutput(safetySchema, result.stdout, source);
    if (safe && result.exitCode === 0) return { safe: true };
    return { safe: false, why: unavailablePgs === undefined ? why : `${unavailablePgs} placement groups would become unreachable` };
  });
}

/** Sets or clears the `noout` flag for one host, not for the whole cluster. It is safe to repeat. */
export async function setCephNoout(hostShell: HostShell, host: string, wanted: 'set' | 'unset'): Promise<void> {
  await runCommandOrThrow(
    hostShell,
    mutatingCommand(commandTimeoutsMs.ceph, ...cephBaseArgv, 'osd', `${wanted}-group`, 'noout', assertNotCliOption(host)),
  );
}

function cephJsonCommand(...parts: readonly [string, ...string[]]): ShellCommand {
  return readOnlyCommand(commandTimeoutsMs.ceph, ...cephBaseArgv, '--connect-timeout', '10', ...parts, '-f', 'json');
}

/** A placement group counts as clean if it is active+clean, even while it is scrubbing or trimming snapshots. */
function isCleanPgState(state: string): boolean {
  const parts = state.split('+');
  const harmless = /^(active|clean|scrubbing|deep|snaptrim|snaptrim_wait)$/;
  return parts.includes('active') && parts.includes('clean') && parts.every((part) => harmless.test(part));
}

/**
 * A placement group counts as recovering if its objects are being copied or are queued for it. Waiting for space (`backfill_toofull`) or
 * for lost objects (`recovery_unfound`) does not count, because those states need an administrator. Source: Ceph's documentation,
 * "Placement Group States".
 */
function isRecoveringPgState(state: string): boolean {
  const parts = state.split('+');
  const harmless = /^(active|undersized|degraded|remapped|forced_recovery|forced_backfill|scrubbing|deep|snaptrim|snaptrim_wait)$/;
  const recoveryStates = /^(recovering|recovery_wait|backfilling|backfill_wait)$/;
  return parts.some((part) => recoveryStates.test(part)) && parts.every((part) => recoveryStates.test(part) || harmless.test(part));
}

/** Reads the state of the HA manager and sends requests to it. */
import { z } from 'zod';
import type { Writable } from '../../model/writable.ts';
import type { HaFacts, HaNodeFacts, HaServiceFacts } from '../../model/cluster/cluster-state.ts';
import {
  mutatingCommand,
  runCommandOrThrow,
  assertNotCliOption,
  commandTimeoutsMs,
  readOnlyCommand,
  UnparsableOutputError,
  type HostShell,
} from '../core/command.ts';
import { lenientBooleanSchema, lenientNumberSchema, jsonQuery, optionalJsonField, parseJsonOutput } from '../core/lenient-json.ts';
import { pveshGetCommand } from './pvesh.ts';
import { rawQuery, runQuery, createUnparsableOutputError, type Query, type CommandOutputOrigin } from '../core/query.ts';
import { groupGrepLinesByFile } from './cluster/pmxcfs.ts';

/**
 * This is the HA status as the API returns it. It combines the status file of the manager with that of each node's local resource manager
 * (LRM).
 */
export const haManagerStatusSchema = z.object({
  manager_status: optionalJsonField(
    z.object({
      master_node: optionalJsonField(z.string()),
      timestamp: optionalJsonField(lenientNumberSchema),
      node_status: optionalJsonField(z.record(z.string(), z.string())),
      node_request: optionalJsonField(
        z.record(z.string(), optionalJsonField(z.object({ maintenance: optionalJsonField(lenientBooleanSchema) }))),
      ),
      service_status: optionalJsonField(
        z.record(
          z.string(),
          z.object({
            // `optionalJsonField` is too slow for fields that every service has at every poll.
            node: z.string().nullish(),
            state: z.string(),
            target: z.string().nullish(),
            maintenance_node: z.string().nullish(),
          }),
        ),
      ),
    }),
  ),
  lrm_status: optionalJsonField(
    z.record(
      z.string(),
      optionalJsonField(
        z.object({
          mode: optionalJsonField(z.string()),
          state: optionalJsonField(z.string()),
          timestamp: optionalJsonField(lenientNumberSchema),
        }),
      ),
    ),
  ),
  quorum: optionalJsonField(z.object({ node: optionalJsonField(z.string()), quorate: optionalJsonField(lenientBooleanSchema) })),
});

/** The HA manager's status as the API returns it. All timestamps are in seconds since the epoch. */
export type HaManagerStatus = z.infer<typeof haManagerStatusSchema>;

/** Reads the HA manager's status through the API. Most fields are missing if HA has never been used. */
export const haManagerStatusQuery: Query<HaManagerStatus> = jsonQuery(
  pveshGetCommand('/cluster/ha/status/manager_status'),
  haManagerStatusSchema,
  (status) => status,
);

export interface HaResource {
  /** The service id looks like `vm:101` or `ct:200`. */
  readonly sid: string;
  /** The requested state is `started`, `stopped`, `disabled` or `ignored`. */
  readonly requested: string;
}

const resourcesSchema = z.array(z.object({ sid: z.string().min(1), state: optionalJsonField(z.string()) }));

export const haResourcesQuery: Query<readonly HaResource[]> = jsonQuery(pveshGetCommand('/cluster/ha/resources'), resourcesSchema, (rows) =>
  rows.map(({ sid, state }): HaResource => ({ sid, requested: normalizeHaRequestedState(state) })).sort((a, b) => (a.sid < b.sid ? -1 : 1)),
);

/**
 * Returns `started` if no HA state is configured, which is the documented default, or if the state is `enabled`, which is the older name
 * for `started`.
 */
export function normalizeHaRequestedState(state: string | undefined): string {
  return state === undefined || state === 'enabled' ? 'started' : state;
}

/**
 * Summarizes the HA state. HA counts as `unused` if it manages no resource and no node is in maintenance mode or about to enter it.
 * Maintenance mode persists after the last resource is removed.
 *
 * @param nowS The local node's time, in seconds since the epoch.
 */
export function buildHaFacts(status: HaManagerStatus, resources: readonly HaResource[], nowS: number): HaFacts {
  const manager = status.manager_status;
  const nodes = buildHaNodes(status, nowS);
  const hasManagedResource = resources.some((resource) => resource.requested !== 'ignored');
  if (!hasManagedResource && !Object.values(nodes).some((node) => node.maintenanceRequested || node.state === 'maintenance'))
    return { kind: 'unused' };
  return {
    kind: 'used',
    ...(manager?.master_node === undefined ? {} : { master: manager.master_node }),
    ...(manager?.timestamp === undefined ? {} : { masterAgeS: nowS - manager.timestamp }),
    nodes,
    services: buildHaServices(status, resources),
  };
}

function buildHaNodes(status: HaManagerStatus, nowS: number): Readonly<Record<string, HaNodeFacts>> {
  const states = status.manager_status?.node_status ?? {};
  const requests = status.manager_status?.node_request ?? {};
  const lrms = status.lrm_status ?? {};
  const names = [...new Set([...Object.keys(states), ...Object.keys(requests), ...Object.keys(lrms)])].sort();
  const facts = names.map((name): readonly [string, HaNodeFacts] => {
    const lrm = lrms[name];
    return [
      name,
      {
        state: states[name] ?? 'unknown',
        maintenanceRequested: requests[name]?.maintenance === true,
        lrmMode: lrm?.mode ?? 'unknown',
        lrmState: lrm?.state ?? 'unknown',
        lrmAgeS: nowS - (lrm?.timestamp ?? 0),
      },
    ];
  });
  return Object.fromEntries(facts);
}

/** Lists the HA services with their states. A resource that the HA manager has not processed yet gets the state `queued` and no node. */
function buildHaServices(status: HaManagerStatus, resources: readonly HaResource[]): readonly HaServiceFacts[] {
  const serviceStatus = status.manager_status?.service_status ?? {};
  const requested = new Map(resources.map((resource) => [resource.sid, resource.requested]));
  const waiting = resources.filter((resource) => resource.requested !== 'ignored' && serviceStatus[resource.sid] === undefined);
  const services = Object.entries(serviceStatus).map(([sid, service]): HaServiceFacts => {
    const facts: Writable<HaServiceFacts> = {
      sid,
      node: service.node ?? '',
      state: service.state,
      requested: requested.get(sid) ?? 'removed',
    };
    if (typeof service.target === 'string') facts.target = service.target;
    if (typeof service.maintenance_node === 'string') facts.maintenanceNode = service.maintenance_node;
    return facts;
  });
  const queued = waiting.map(({ sid, requested: action }): HaServiceFacts => ({ sid, node: '', state: 'queued', requested: action }));
  return [...services, ...queued].sort((a, b) => (a.sid < b.sid ? -1 : 1));
}

/**
 * Asks HA to migrate a service: a VM moves live, and a container is restarted. This only queues the request, and the manager silently
 * ignores a target that is offline or forbidden by HA rules. It is safe to repeat.
 */
export async function requestHaServiceMigration(hostShell: HostShell, sid: string, node: string): Promise<void> {
  await runCommandOrThrow(
    hostShell,
    mutatingCommand(commandTimeoutsMs.haManager, 'ha-manager', 'crm-command', 'migrate', assertNotCliOption(sid), assertNotCliOption(node)),
  );
}

/** Asks HA to change the state of a service. This only queues the request, which the HA manager applies later. */
export async function requestHaServiceStateChange(hostShell: HostShell, sid: string, state: string): Promise<void> {
  await runCommandOrThrow(
    hostShell,
    mutatingCommand(commandTimeoutsMs.haManager, 'ha-manager', 'set', assertNotCliOption(sid), '--state', state),
  );
}

/**
 * Asks HA to switch a node's maintenance mode on or off. This only queues the request, and the manager may silently refuse it. It is safe
 * to repeat. Run it on the local node.
 *
 * @throws CommandFailedError after 11 s if the cluster has no quorum.
 * @throws ShellError if the command could not be run.
 */
export async function requestHaMaintenance(hostShell: HostShell, node: string, action: 'enable' | 'disable'): Promise<void> {
  await runCommandOrThrow(
    hostShell,
    mutatingCommand(commandTimeoutsMs.haManager, 'ha-manager', 'crm-command', 'node-maintenance', action, assertNotCliOption(node)),
  );
}

/**
 * Holds the HA manager's status and the configured HA resources. Both are normally read from `/etc/pve`, because each equivalent `pvesh`
 * call (PVE::API2::HA::Status and ::Resources) costs a second of CPU time and 137 MB of memory.
 */
export interface HaStatusAndResources {
  readonly status: HaManagerStatus;
  readonly resources: readonly HaResource[];
}

// `.members` always exists, and is read together with the optional HA files. If it is missing from the output too, then `/etc/pve` itself
// cannot be read.
const sentinelFile = '.members';
const haFileNames = [sentinelFile, 'manager_status', 'resources.cfg', 'lrm_status'];

/**
 * Reads the HA files of all nodes with one command. Files are missing if HA was never used or a node has not written its state yet.
 *
 * @returns `undefined` if a file has an unknown format, in which case the caller has to use `pvesh`.
 */
export const haFilesQuery: Query<HaStatusAndResources | undefined> = rawQuery(
  readOnlyCommand(
    commandTimeoutsMs.file,
    ...([
      'grep',
      '-rsH',
      '',
      `/etc/pve/${sentinelFile}`,
      '/etc/pve/ha',
      '/etc/pve/nodes',
      ...haFileNames.map((name) => `--include=${name}`),
    ] as const),
  ),
  (result, source, fail) => {
    const hasSentinel = result.stdout.includes(`/etc/pve/${sentinelFile}:`);
    // Exit code 2 means that a file is missing or disappeared while grep ran.
    if (result.exitCode > 2 || (result.exitCode !== 0 && !hasSentinel)) throw fail();
    if (!hasSentinel) throw createUnparsableOutputError(source, `/etc/pve/${sentinelFile}`, result.stdout);
    try {
      return parseHaFiles(result.stdout, source);
    } catch (error) {
      if (error instanceof UnparsableOutputError) return undefined;
      throw error;
    }
  },
);

function parseHaFiles(stdout: string, source: CommandOutputOrigin): HaStatusAndResources {
  const files = groupGrepLinesByFile(stdout, source);
  const json = (path: string) => files.get(path)?.join('\n') ?? '{}';
  const lrms = [...files.keys()].flatMap((path) => /^nodes\/([^/]+)\/lrm_status$/.exec(path)?.[1] ?? []);
  const lrmEntries = lrms.map((node) => `${JSON.stringify(node)}:${json(`nodes/${node}/lrm_status`)}`);
  const combinedJson = `{"manager_status":${json('ha/manager_status')},"lrm_status":{${lrmEntries.join()}}}`;
  const { manager_status, lrm_status } = parseJsonOutput(haManagerStatusSchema, combinedJson, source);
  // A node that left the cluster keeps its folder, so only nodes that the manager still lists are used.
  const present = Object.entries(lrm_status ?? {}).filter(([node]) => manager_status?.node_status?.[node] !== undefined);
  return {
    status: { manager_status, lrm_status: Object.fromEntries(present) },
    resources: parseHaResources(files.get('ha/resources.cfg') ?? [], source),
  };
}

/**
 * Parses HA's resources.cfg, which has sections such as `vm: 101` with indented keys. As in PVE::SectionConfig, only an empty line ends a
 * section.
 *
 * @throws UnparsableOutputError for a line that Proxmox VE would ignore, or if a section sets its state twice. The caller then reads the
 * resources through `pvesh` instead.
 */
function parseHaResources(lines: readonly string[], source: CommandOutputOrigin): readonly HaResource[] {
  const resources = new Map<string, HaResource>();
  let currentSid: string | undefined;
  let hasState = false;
  for (const line of lines) {
    if (/^\s*#/.test(line)) continue;
    const [, type, name] = /^(vm|ct):\s*([1-9]\d+)\s*$/i.exec(line) ?? [];
    const [, key, rest = ''] = /^\s+(\S+)(.*)$/s.exec(line) ?? [];
    if (line === '') currentSid = undefined;
    else if (type !== undefined && name !== undefined && currentSid === undefined) {
      currentSid = `${type.toLowerCase()}:${name}`;
      hasState = false;
      resources.set(currentSid, { sid: currentSid, requested: normalizeHaRequestedState(undefined) });
    } else if (key === undefined || currentSid === undefined) throw createUnparsableOutputError(source, 'a line of ha/resources.cfg', line);
    else if (key === 'state') {
      const value = rest.trim();
      if (hasState || !/^(started|stopped|enabled|disabled|ignored)$/.test(value))
        throw createUnparsableOutputError(source, `the state of ${currentSid}`, line);
      hasState = true;
      resources.set(currentSid, { sid: currentSid, requested: normalizeHaRequestedState(value) });
    }
  }
  return [...resources.values()].sort((a, b) => (a.sid < b.sid ? -1 : 1));
}

export async function readHaState(hostShell: HostShell): Promise<HaStatusAndResources> {
  return (await runQuery(hostShell, haFilesQuery)) ?? readHaStateFromApi(hostShell);
}

/** Reads the HA state through the API. This is slow because it starts two pvesh processes, so it is only a fallback. */
export async function readHaStateFromApi(hostShell: HostShell): Promise<HaStatusAndResources> {
  const [status, resources] = await Promise.all([runQuery(hostShell, haManagerStatusQuery), runQuery(hostShell, haResourcesQuery)]);
  return { status, resources };
}

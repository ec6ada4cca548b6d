/** The HA manager: its state, and orders to it. */
import { z } from 'zod';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { HaFacts, HaNodeFacts, HaServiceFacts } from '../../model/cluster/cluster-state.ts';
import {
  mutatingCommand,
  runOrThrow,
  assertNotOption,
  commandTimeoutsMs,
  readOnlyCommand,
  UnparsableOutputError,
  type HostShell,
} from '../core/command.ts';
import { lenientBoolean, lenientNumber, jsonQuery, optionalField, parseJsonOutput } from '../core/lenient-json.ts';
import { pveshGetCommand } from './pvesh.ts';
import { rawQuery, runQuery, unparsableOutput, type Query, type OutputOrigin } from '../core/query.ts';
import { groupGrepLinesByFile } from './cluster/pmxcfs.ts';

/** The API's form; its parts are the files of the manager and of each LRM. */
export const haManagerStatusSchema = z.object({
  manager_status: optionalField(
    z.object({
      master_node: optionalField(z.string()),
      timestamp: optionalField(lenientNumber),
      node_status: optionalField(z.record(z.string(), z.string())),
      node_request: optionalField(z.record(z.string(), optionalField(z.object({ maintenance: optionalField(lenientBoolean) })))),
      service_status: optionalField(
        z.record(
          z.string(),
          z.object({
            node: optionalField(z.string()),
            state: z.string(),
            target: optionalField(z.string()),
            maintenance_node: optionalField(z.string()),
          }),
        ),
      ),
    }),
  ),
  lrm_status: optionalField(
    z.record(
      z.string(),
      optionalField(
        z.object({ mode: optionalField(z.string()), state: optionalField(z.string()), timestamp: optionalField(lenientNumber) }),
      ),
    ),
  ),
  quorum: optionalField(z.object({ node: optionalField(z.string()), quorate: optionalField(lenientBoolean) })),
});

/** Timestamps are seconds since the epoch. */
export type HaManagerStatus = z.infer<typeof haManagerStatusSchema>;

/** Fields are missing if HA was never used. */
export const haManagerStatusQuery: Query<HaManagerStatus> = jsonQuery(
  pveshGetCommand('/cluster/ha/status/manager_status'),
  haManagerStatusSchema,
  (status) => status,
);

export interface HaResource {
  /** `vm:101`, `ct:200`. */
  readonly sid: string;
  /** `started`, `stopped`, `disabled`, `ignored`. */
  readonly requested: string;
}

const resourcesSchema = z.array(z.object({ sid: z.string().min(1), state: optionalField(z.string()) }));

export const haResourcesQuery: Query<readonly HaResource[]> = jsonQuery(pveshGetCommand('/cluster/ha/resources'), resourcesSchema, (rows) =>
  rows.map(({ sid, state }): HaResource => ({ sid, requested: normalizeHaRequestedState(state) })).sort((a, b) => (a.sid < b.sid ? -1 : 1)),
);

/** `started` is the documented default, and `enabled` its older spelling. */
export function normalizeHaRequestedState(state: string | undefined): string {
  return state === undefined || state === 'enabled' ? 'started' : state;
}

/**
 * `unused` if HA manages no resource and no node is in maintenance or about to be: both outlive the last resource. @param nowS by the own node's
 * clock, in seconds since the epoch
 */
export function buildHaFacts(status: HaManagerStatus, resources: readonly HaResource[], nowS: number): HaFacts {
  const manager = status.manager_status;
  const nodes = buildHaNodes(status, nowS);
  const inCare = resources.some((resource) => resource.requested !== 'ignored');
  if (!inCare && !Object.values(nodes).some((node) => node.maintenanceRequested || node.state === 'maintenance')) return { kind: 'unused' };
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

/** Also those that the manager has not taken up yet (`queued`, without a node). */
function buildHaServices(status: HaManagerStatus, resources: readonly HaResource[]): readonly HaServiceFacts[] {
  const seen = status.manager_status?.service_status ?? {};
  const requested = new Map(resources.map((resource) => [resource.sid, resource.requested]));
  const waiting = resources.filter((resource) => resource.requested !== 'ignored' && seen[resource.sid] === undefined);
  const services = Object.entries(seen).map(([sid, service]): HaServiceFacts => {
    return {
      sid,
      node: service.node ?? '',
      state: service.state,
      requested: requested.get(sid) ?? 'removed',
      ...omitUndefined({ target: service.target, maintenanceNode: service.maintenance_node }),
    };
  });
  const queued = waiting.map(({ sid, requested: wanted }): HaServiceFacts => ({ sid, node: '', state: 'queued', requested: wanted }));
  return [...services, ...queued].sort((a, b) => (a.sid < b.sid ? -1 : 1));
}

/**
 * Moves a service: a VM live, a container with a restart. This only queues the order, and the manager silently ignores a node that is offline or
 * that the rules forbid. Safe to repeat.
 */
export async function requestHaMove(at: HostShell, sid: string, node: string): Promise<void> {
  await runOrThrow(
    at,
    mutatingCommand(commandTimeoutsMs.haManager, 'ha-manager', 'crm-command', 'migrate', assertNotOption(sid), assertNotOption(node)),
  );
}

/** This only queues the order. */
export async function requestHaState(at: HostShell, sid: string, state: string): Promise<void> {
  await runOrThrow(at, mutatingCommand(commandTimeoutsMs.haManager, 'ha-manager', 'set', assertNotOption(sid), '--state', state));
}

/**
 * This only queues the order, and the manager may refuse it silently. Safe to repeat. Run on the own node. @throws CommandFailedError (without quorum,
 * after 11 s), ShellFailure
 */
export async function requestHaMaintenance(at: HostShell, node: string, wanted: 'enable' | 'disable'): Promise<void> {
  await runOrThrow(
    at,
    mutatingCommand(commandTimeoutsMs.haManager, 'ha-manager', 'crm-command', 'node-maintenance', wanted, assertNotOption(node)),
  );
}

/**
 * HA's state and configuration, read from the cluster's files. `pvesh` tells the same (PVE::API2::HA::Status and ::Resources), and takes a second of
 * CPU and 137 MB for each.
 */
export interface HaStatusAndResources {
  readonly status: HaManagerStatus;
  readonly resources: readonly HaResource[];
}

// `.members` is there whenever `/etc/pve` can be read.
const sentinelFile = '.members';
const haFileNames = [sentinelFile, 'manager_status', 'resources.cfg', 'lrm_status'];

/**
 * One read for any number of nodes. Files may be missing: HA was never used, or a node has not written its state yet. @returns nothing if a file has
 * an unknown form: then `pvesh` has to be asked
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
  (answer, source, fail) => {
    const hasProof = answer.stdout.includes(`/etc/pve/${sentinelFile}:`);
    // 2: a file is missing, or disappeared while grep ran.
    if (answer.exitCode > 2 || (answer.exitCode !== 0 && !hasProof)) throw fail();
    if (!hasProof) throw unparsableOutput(source, `/etc/pve/${sentinelFile}`, answer.stdout);
    try {
      return parseHaFiles(answer.stdout, source);
    } catch (error) {
      if (error instanceof UnparsableOutputError) return undefined;
      throw error;
    }
  },
);

function parseHaFiles(stdout: string, source: OutputOrigin): HaStatusAndResources {
  const files = groupGrepLinesByFile(stdout, source);
  const json = (path: string) => files.get(path)?.join('\n') ?? '{}';
  const lrms = [...files.keys()].flatMap((path) => /^nodes\/([^/]+)\/lrm_status$/.exec(path)?.[1] ?? []);
  const ofLrms = lrms.map((node) => `${JSON.stringify(node)}:${json(`nodes/${node}/lrm_status`)}`);
  const together = `{"manager_status":${json('ha/manager_status')},"lrm_status":{${ofLrms.join()}}}`;
  const { manager_status, lrm_status } = parseJsonOutput(haManagerStatusSchema, together, source);
  // The folder of a node that left the cluster stays; only the manager no longer lists the node.
  const present = Object.entries(lrm_status ?? {}).filter(([node]) => manager_status?.node_status?.[node] !== undefined);
  return {
    status: { manager_status, lrm_status: Object.fromEntries(present) },
    resources: parseHaResources(files.get('ha/resources.cfg') ?? [], source),
  };
}

/**
 * `vm: 101` and indented keys, as PVE::SectionConfig reads it: only an empty line ends a section. What it would ignore, or finds twice, is left to
 * it. @throws UnparsableOutputError
 */
function parseHaResources(lines: readonly string[], source: OutputOrigin): readonly HaResource[] {
  const resources = new Map<string, HaResource>();
  let open: string | undefined;
  let said = false;
  for (const line of lines) {
    if (/^\s*#/.test(line)) continue;
    const [, type, name] = /^(vm|ct):\s*([1-9]\d+)\s*$/i.exec(line) ?? [];
    const [, key, rest = ''] = /^\s+(\S+)(.*)$/s.exec(line) ?? [];
    if (line === '') open = undefined;
    else if (type !== undefined && name !== undefined && open === undefined) {
      open = `${type.toLowerCase()}:${name}`;
      said = false;
      resources.set(open, { sid: open, requested: normalizeHaRequestedState(undefined) });
    } else if (key === undefined || open === undefined) throw unparsableOutput(source, 'a line of ha/resources.cfg', line);
    else if (key === 'state') {
      const value = rest.trim();
      if (said || !/^(started|stopped|enabled|disabled|ignored)$/.test(value)) throw unparsableOutput(source, `the state of ${open}`, line);
      said = true;
      resources.set(open, { sid: open, requested: normalizeHaRequestedState(value) });
    }
  }
  return [...resources.values()].sort((a, b) => (a.sid < b.sid ? -1 : 1));
}

export async function readHaState(own: HostShell): Promise<HaStatusAndResources> {
  return (await runQuery(own, haFilesQuery)) ?? readHaStateFromApi(own);
}

/** Starts two pvesh processes. */
export async function readHaStateFromApi(own: HostShell): Promise<HaStatusAndResources> {
  const [status, resources] = await Promise.all([runQuery(own, haManagerStatusQuery), runQuery(own, haResourcesQuery)]);
  return { status, resources };
}

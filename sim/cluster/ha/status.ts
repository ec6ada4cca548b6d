/** The HA manager's status in the formats of its commands and files (recordings `ha-` and `fence-`). */
import type { SimHaNode, SimHaService } from './state.ts';
import type { SimNode } from '../../hosts/node.ts';
import type { SimCorosync } from '../corosync.ts';
import type { SimHaManager } from './manager.ts';
import { cacheLastFormat } from '../../runtime/cached-format.ts';
import type { SimHosts } from '../../world/environment.ts';

export interface HaStatusWorld extends SimHosts {
  readonly corosync: SimCorosync;
  readonly ha: SimHaManager;
  /** Formats a time as status commands do. */
  longTime(ms: number): string;
}

/** A node whose status is older than this is shown as dead. */
const staleAfterS = 30;

/** Returns `GET /cluster/ha/status/manager_status`, with the keys sorted as Proxmox VE sorts them. */
export function buildHaManagerStatus(world: HaStatusWorld, from: SimNode): Record<string, unknown> {
  const quorum = { node: from.name, quorate: world.corosync.quorate(from) ? '1' : '' };
  if (!world.ha.used) return { manager_status: { node_status: {} }, quorum };
  return {
    lrm_status: Object.fromEntries(
      listKnownNodes(world).map((node) => [node.name, JSON.parse(formatLrmStatusJson(world, node)) as unknown]),
    ),
    manager_status: JSON.parse(formatHaManagerStatusFile(world) ?? '{}') as unknown,
    quorum,
  };
}

/** Returns the fields of the manager's status as JSON, apart from the timestamp. It is read every second, so no objects are built. */
export function formatHaManagerState(world: HaStatusWorld): string {
  const nodes = listKnownNodes(world);
  const master = world.ha.master === undefined ? '' : `"master_node":"${world.ha.master}",`;
  const requests = nodes
    .filter(({ requestedAtMs }) => requestedAtMs > 0)
    .map(({ name, requested }) => `"${name}":{${requested ? '"maintenance":1' : ''}}`);
  const states = nodes.map(({ name, status }) => `"${name}":"${status}"`);
  const services = formatServiceStatuses(listManagedServices(world).map((service) => buildServiceRow(world, service)));
  return `${master}"node_request":{${requests.join()}},"node_status":{${states.join()}},"service_status":{${services}}`;
}

function listKnownNodes(world: HaStatusWorld): readonly SimHaNode[] {
  return [...world.ha.nodes.values()].filter(({ known }) => known);
}

/**
 * Returns `/etc/pve/ha/manager_status`, a single line without a newline. The file does not exist until HA is used (recording
 * `pmxcfs-ha-manager-status`).
 */
export function formatHaManagerStatusFile(world: HaStatusWorld): string | undefined {
  return world.ha.used ? `{${formatHaManagerState(world)},"timestamp":${getLastStatusTimeS(world, world.ha.master ?? '')}}` : undefined;
}

/** Returns `/etc/pve/nodes/NODE/lrm_status`, which every LRM writes even if HA is unused. */
export function formatLrmStatusFile(world: HaStatusWorld, name: string): string | undefined {
  const node = world.ha.nodes.get(name);
  return node?.known === true ? formatLrmStatusJson(world, node) : undefined;
}

/** Returns `GET /cluster/ha/resources`. */
export function listHaResourceRows(world: HaStatusWorld): Record<string, unknown>[] {
  return world.ha.services.all.map(({ sid, guest, comment, failback, requested }) => ({
    ...(comment === undefined ? {} : { comment }),
    digest: '5d3e28e0cd73cf08bb219641421052fe8c5189ff',
    ...(failback ? {} : { failback: 0 }),
    max_relocate: 1,
    max_restart: 1,
    sid,
    state: requested,
    type: guest.kind === 'qemu' ? 'vm' : 'ct',
  }));
}

/** Returns `GET /cluster/ha/status/current`. */
export function listHaStatusRows(world: HaStatusWorld, from: SimNode): Record<string, unknown>[] {
  const quorate = world.corosync.quorate(from);
  const rows: Record<string, unknown>[] = [
    {
      id: 'quorum',
      node: from.name,
      quorate: quorate ? 1 : 0,
      status: quorate ? 'OK' : `No quorum on node '${from.name}'!`,
      type: 'quorum',
    },
  ];
  const { master } = world.ha;
  const used = world.ha.used && master !== undefined;
  if (used)
    rows.push({
      id: 'master',
      node: master,
      status: formatMasterStatus(world, master),
      timestamp: getLastStatusTimeS(world, master),
      type: 'master',
    });
  if (from.pve === 9) {
    const state = used ? 'armed' : 'standby';
    rows.push({ 'armed-state': state, id: 'fencing', node: used ? master : from.name, status: formatFencingStatus(used), type: 'fencing' });
  }
  if (!used) return rows;
  for (const node of [...world.ha.nodes.values()].filter(({ known }) => known))
    rows.push({
      id: `lrm:${node.name}`,
      node: node.name,
      status: formatLrmStatus(world, node),
      timestamp: getLrmStatusTimeS(world, node),
      type: 'lrm',
    });
  for (const service of listManagedServices(world)) {
    const { sid, state, node, comment, failback, requested } = service;
    rows.push({
      ...(comment === undefined ? {} : { comment }),
      crm_state: state,
      ...(from.pve === 9 ? { failback: failback ? 1 : 0 } : {}),
      id: `service:${sid}`,
      max_relocate: 1,
      max_restart: 1,
      node,
      request_state: requested,
      sid,
      state: getDisplayedState(service),
      status: `${sid} (${node}, ${getDisplayedState(service)})`,
      type: 'service',
    });
  }
  return rows;
}

/** Returns the lines of `ha-manager status`. */
export function formatHaStatusLines(world: HaStatusWorld, from: SimNode): string[] {
  return listHaStatusRows(world, from).map((row) => `${String(row['type'])} ${String(row['status'])}`);
}

/** Returns a guest's `hastate` in `/cluster/resources`, or `undefined` if it is not an HA resource. */
export function getGuestHaState(world: HaStatusWorld, sid: string): string | undefined {
  const service = world.ha.services.find(sid);
  if (service === undefined) return undefined;
  return service.requested === 'ignored' ? 'ignored' : service.state;
}

/** Returns when the node last wrote its status, in seconds. A running, quorate node does so every few seconds. */
function getLastStatusTimeS(world: HaStatusWorld, name: string): number {
  const node = world.findNode(name);
  const lastReportMs = Math.min(
    world.timers.now(),
    node?.lostAtMs ?? Number.POSITIVE_INFINITY,
    node?.lrmSilentAtMs ?? Number.POSITIVE_INFINITY,
  );
  const everyMs = world.latencies.haTickMs;
  return Math.floor((Math.floor(lastReportMs / everyMs) * everyMs) / 1000);
}

function getLrmStatusTimeS(world: HaStatusWorld, { name, lrmStoppedAtMs = Number.POSITIVE_INFINITY }: SimHaNode): number {
  return Math.min(getLastStatusTimeS(world, name), Math.floor(lrmStoppedAtMs / 1000));
}

function listManagedServices(world: HaStatusWorld): SimHaService[] {
  return world.ha.services.all.filter(({ requested }) => requested !== 'ignored');
}

function formatLrmStatusJson(world: HaStatusWorld, node: SimHaNode): string {
  const services = world.ha.services.all.filter((service) => service.node === node.name && service.requested !== 'ignored');
  const reported = services.length === 0 && node.lastResult !== undefined ? [node.lastResult] : services;
  const results = reported.map(({ uid, sid, state }) => `"${uid}":{"exit_code":0,"sid":"${sid}","state":"${state}"}`);
  const state = getLrmState(world, node);
  return `{"mode":"${node.lrmMode}","results":{${results.join()}},"state":"${state}","timestamp":${getLrmStatusTimeS(world, node)}}`;
}

function getLrmState(world: HaStatusWorld, node: SimHaNode): string {
  if (['active', 'restart'].includes(node.lrmMode) && world.ha.armed(node.name)) return 'active';
  const busy = listManagedServices(world).some(
    (service) => (service.node === node.name || service.maintenanceNode === node.name) && service.state !== 'stopped',
  );
  if (node.lrmMode === 'maintenance') return busy ? 'maintenance' : 'wait_for_agent_lock';
  return busy ? 'active' : 'wait_for_agent_lock';
}

type ServiceRow = readonly [
  sid: string,
  node: string,
  state: string,
  uid: string,
  isRunning: boolean,
  maintenanceNode: string | undefined,
  target: string | undefined,
];

function buildServiceRow(world: HaStatusWorld, { guest, maintenanceNode, node, sid, state, target, uid }: SimHaService): ServiceRow {
  // A node that went down never reported that its guests stopped, so they still appear to be running.
  const isRunning = state === 'started' && (guest.up || world.findNode(node)?.lostAtMs !== undefined);
  return [sid, node, state, uid, isRunning, maintenanceNode, target];
}

const formatServiceStatuses = cacheLastFormat((rows: readonly ServiceRow[]) => rows.map(formatServiceStatus).join());

function formatServiceStatus([sid, node, state, uid, isRunning, maintenanceNode, target]: ServiceRow): string {
  const running = isRunning ? '"running":1,' : '';
  const from = maintenanceNode === undefined ? '' : `"maintenance_node":"${maintenanceNode}",`;
  const to = target === undefined ? '' : `"target":"${target}",`;
  return `"${sid}":{${from}"node":"${node}",${running}"state":"${state}",${to}"uid":"${uid}"}`;
}

function getDisplayedState({ state, guest }: SimHaService): string {
  return state === 'started' && !guest.up ? 'starting' : state;
}

function formatMasterStatus(world: HaStatusWorld, master: string): string {
  return `${master} (${isStatusStale(world, getLastStatusTimeS(world, master)) ? 'old timestamp - dead?' : 'active'}, ${world.longTime(getLastStatusTimeS(world, master) * 1000)})`;
}

function formatFencingStatus(armed: boolean): string {
  return armed ? 'armed (CRM watchdog active)' : 'standby (CRM watchdog standby)';
}

function formatLrmStatus(world: HaStatusWorld, node: SimHaNode): string {
  const active = getLrmState(world, node) !== 'wait_for_agent_lock' && !isStatusStale(world, getLrmStatusTimeS(world, node));
  const mode = isStatusStale(world, getLrmStatusTimeS(world, node))
    ? 'old timestamp - dead?'
    : node.lrmMode === 'maintenance'
      ? 'maintenance mode'
      : active
        ? 'active'
        : 'idle';
  const watchdog = world.findNode(node.name)?.pve === 9 ? `, watchdog ${active ? 'active' : 'standby'}` : '';
  return `${node.name} (${mode}${watchdog}, ${world.longTime(getLrmStatusTimeS(world, node) * 1000)})`;
}

function isStatusStale(world: HaStatusWorld, timeS: number): boolean {
  return world.timers.now() / 1000 - timeS > staleAfterS;
}

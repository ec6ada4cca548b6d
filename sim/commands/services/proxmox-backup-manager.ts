/**
 * Simulates `proxmox-backup-manager` and `proxmox-backup-debug api get` for tasks, datastores and the certificate, following
 * the API types of 2026.
 */
import type { SimBackupTask, SimNode } from '../../hosts/node.ts';
import type { SimProcess } from '../../hosts/process.ts';

/** Most real datastores have these additional fields. */
const defaultDatastoreFields = {
  comment: 'second',
  'gc-schedule': 'daily',
  'verify-new': true,
  'notification-mode': 'notification-system',
};

/** While the proxy is down, commands that need the API fail with this error. Commands that only read files still work. */
const proxyDownMessage = 'Error: error trying to connect: tcp connect error: Connection refused (os error 111)';

export function simulateProxmoxBackupManager(process: SimProcess): number {
  const { node, argv } = process;
  switch (`${argv[1] ?? ''} ${argv[2] ?? ''}`) {
    case 'task list':
      if (node.sickUnits.get('proxmox-backup-proxy') !== undefined) return process.fail(255, proxyDownMessage);
      process.write(JSON.stringify(node.backupTasks.map((task) => buildTaskRow(node.name, task))));
      return 0;
    case 'datastore list':
      process.write(
        JSON.stringify(
          [...node.serving.stores].map(([name, mode]) => ({
            name,
            path: `/mnt/datastore/${name}`,
            ...(mode === '' ? {} : { ...defaultDatastoreFields, 'maintenance-mode': mode }),
          })),
        ),
      );
      return 0;
    case 'datastore update':
      return updateDatastore(process);
    case 'cert info':
      process.out(
        'Subject: O=Proxmox Backup Server, CN=pbs',
        'Issuer: O=Proxmox Backup Server, CN=pbs',
        `Fingerprint (sha256): ${'ab:'.repeat(31)}cd`,
      );
      return 0;
    default:
      return process.fail(255, `no such command '${argv.slice(1).join(' ')}'`);
  }
}

function updateDatastore(process: SimProcess): number {
  const { argv, node, world } = process;
  const name = argv[3] ?? '';
  if (!node.serving.stores.has(name)) return process.fail(255, `Error: datastore '${name}' does not exist.`);
  const mode = argv.includes('--delete') ? '' : (argv[argv.indexOf('--maintenance-mode') + 1] ?? '');
  node.serving.stores.set(name, mode);
  world.log.record({ type: 'door', machine: node.name, door: `datastore ${name}`, open: mode === '' });
  return 0;
}

export function simulateProxmoxBackupDebug(process: SimProcess): number {
  const { node, argv } = process;
  const [, api, verb, path = ''] = argv;
  if (api !== 'api' || verb !== 'get') return process.fail(255, `no such command '${argv.slice(1).join(' ')}'`);
  if (!node.services.includes('proxmox-backup-proxy.service')) return process.fail(255, proxyDownMessage);
  const store = /^\/admin\/datastore\/([^/]+)\/active-operations$/.exec(path)?.[1];
  const data = store === undefined ? apiHandlers[path]?.(node) : countActiveOperations(node, store);
  if (data === undefined) return process.fail(255, `Error: no such resource '${path}'`);
  process.out(JSON.stringify(data));
  return 0;
}

const apiHandlers: Readonly<Record<string, ((node: SimNode) => unknown) | undefined>> = {
  '/status/datastore-usage': ({ serving }) =>
    [...serving.stores].map(([store, mode]) => ({
      store,
      ...(mode === '' ? { total: 1e12, used: 4e11 } : { error: `maintenance mode: ${mode}` }),
    })),
  '/nodes/localhost/apt/versions': ({ apt, serving }) => {
    const version = apt.installed.get('proxmox-backup-server') ?? '4.1.0-1';
    const running = serving.daemon ?? version.replace(/-[^-]*$/, '');
    return [{ Package: 'proxmox-backup-server', Version: version, OldVersion: version, ExtraInfo: `running version: ${running}` }];
  },
  '/admin/gc': ({ serving }) => [...serving.stores.keys()].map((store) => ({ store, upid: null })),
  '/admin/verify': () => [],
  '/admin/prune': () => [],
  '/admin/sync': () => [],
};

function countActiveOperations({ backupTasks }: SimNode, store: string): object {
  return { read: 0, write: backupTasks.filter(({ id }) => id.startsWith(store)).length };
}

/** The API always calls the node `localhost`, whatever its host name is. */
function buildTaskRow(node: string, { pid, startedAtS, type, id }: SimBackupTask): object {
  const hex = (value: number): string => value.toString(16).toUpperCase().padStart(8, '0');
  const escaped = id.replaceAll(':', '\\x3a').replaceAll('-', '\\x2d').replaceAll('/', '-');
  return {
    upid: `UPID:${node}:${hex(pid)}:${hex(pid)}:0000001A:${hex(startedAtS)}:${type}:${escaped}:root@pam:`,
    node: 'localhost',
    pid,
    pstart: pid,
    starttime: startedAtS,
    worker_type: type,
    worker_id: id === '' ? null : id,
    user: 'root@pam',
  };
}

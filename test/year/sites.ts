/** The sites of the year: reference sites with the configurations that the manual recommends, with the suggested one, or with none. */
import { withApplications } from './recipes.ts';
import assert from 'node:assert/strict';
import { GiB, type GuestSpec, type WorldSpec } from '../../sim/world/spec.ts';
import { readRepositoryFile } from '../../docgen/existing-files.ts';
import { readSite, type SiteName } from '../sites/sites.ts';
import { keptBackups, type BackupJob } from './backup-job.ts';
import { isSunday, timeZone } from './local-time.ts';

export const yearSiteNames = ['single-node', 'home-cluster', 'office', 'unconfigured', 'stock-zfs'] as const;
export type YearSiteName = (typeof yearSiteNames)[number];

export const receiverOrigin = 'https://ntfy.example.org';

export const ownerSettings = `time_zone: ${timeZone}
receivers:
  phone: { kind: ntfy, topic: simulated-topic-0123456789, server: '${receiverOrigin}' }
`;

export interface YearSite {
  readonly name: YearSiteName;
  readonly kind: 'home' | 'firm' | 'unconfigured';
  readonly world: WorldSpec;
  readonly config: string;
  readonly backupJob: BackupJob;
}

/** `stock-zfs` has only the owner's own settings here. `openYearSite` adds the suggestion. */
export function readYearSite(name: YearSiteName): YearSite {
  if (name === 'stock-zfs') {
    const backupJob = { storage: 'local', times: ['03:01', '02:58', '03:02'], isDueOn: (day: number) => isSunday(day + 4) };
    const world = buildStockZfsWorld();
    const scripted = [111, 113, 121, 122, 123].map((vmid) => world.guests?.[vmid]?.name ?? '');
    return { name, kind: 'home', world: withApplications(world, scripted), config: ownerSettings, backupJob };
  }
  if (name === 'single-node' || name === 'home-cluster') {
    const storage = name === 'single-node' ? 'usb-backup' : 'nas-backup';
    const config = readSiteConfig('home').replaceAll('usb-backup', storage);
    const isDueOn = (day: number): boolean => isSunday(day + 4) || (name === 'home-cluster' && day >= 180);
    const backupJob = { storage, times: ['03:01', '02:58', '03:02'], isDueOn, excludedVmids: [101] };
    return { name, kind: 'home', world: withApplications(buildWorld(name, storage), ['proxy', 'downloads']), config, backupJob };
  }
  const world = buildWorld('office', 'backup', { 113: { pool: 'databases' }, 121: { pool: 'linux' } });
  const backupJob = { storage: 'backup', times: ['03:01', '02:59', '03:02'], isDueOn: () => true };
  return name === 'office'
    ? { name, kind: 'firm', world, config: readSiteConfig('firm'), backupJob }
    : { name, kind: 'unconfigured', world, config: '', backupJob };
}

export function isGuestPatched({ kind }: YearSite, { inside, tags = [], status }: GuestSpec): boolean {
  return kind !== 'unconfigured' && inside !== undefined && !tags.includes('frozen') && status !== 'stopped';
}

function readSiteConfig(name: 'home' | 'firm'): string {
  return `${readRepositoryFile(`test/year/configs/${name}.yaml`)}${ownerSettings}`;
}

/** The site's pending kernel is of another series, for which the timer waits. The kernels of the year take its place. */
function buildWorld(site: SiteName, backupStorage: string, changes: Readonly<Record<string, Partial<GuestSpec>>> = {}): WorldSpec {
  const { world } = readSite(site);
  const nodes = Object.entries(world.nodes).map(([name, { newKernel: _newKernel, ...node }]) => [name, node] as const);
  const guests = Object.entries(world.guests ?? {}).map(([vmid, guest]) => [vmid, { ...guest, ...changes[vmid] }] as const);
  const storages = Object.entries(world.storages ?? {}).map(
    ([id, spec]) => [id, id === backupStorage ? { ...spec, pruneBackups: `keep-last=${keptBackups}` } : spec] as const,
  );
  return { ...world, nodes: Object.fromEntries(nodes), guests: Object.fromEntries(guests), storages: Object.fromEntries(storages) };
}

/** One server as the installer leaves it, so only `local` accepts backups. Half of its containers have a folder of the node. */
function buildStockZfsWorld(): WorldSpec {
  const { nodes, guests = {}, ...world } = buildWorld('single-node', 'local');
  const withFolder = (vmid: number, folder: string): GuestSpec => {
    const guest = guests[vmid] ?? assert.fail(`the site has no guest ${vmid}`);
    return { ...guest, config: { mp0: `/rpool/${folder},mp=/${folder}` } };
  };
  const ordinary = Object.entries(guests).filter(([vmid]) => ['105', '110', '111', '112', '113', '114', '117'].includes(vmid));
  return {
    ...world,
    nodes: Object.fromEntries(
      Object.entries(nodes).map(([name, node]) => [name, { ...node, files: { '/etc/resolv.conf': 'nameserver 10.98.0.110\n' } }]),
    ),
    storages: {
      local: {
        type: 'dir',
        content: 'iso,vztmpl,backup',
        totalBytes: 330 * GiB,
        usedBytes: 30 * GiB,
        pruneBackups: `keep-last=${keptBackups}`,
      },
      'local-zfs': { type: 'zfspool', content: 'images,rootdir' },
      // The simulator adds this storage to every world.
      shared: { type: 'nfs', content: 'iso' },
    },
    guests: {
      ...Object.fromEntries(ordinary),
      121: withFolder(121, 'films'),
      122: withFolder(122, 'incoming'),
      123: withFolder(123, 'books'),
      125: withFolder(125, 'recordings'),
      130: withFolder(130, 'recipes'),
      131: withFolder(131, 'feeds'),
    },
  };
}

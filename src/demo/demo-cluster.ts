/** Describes the cluster of the web demo. It has a machine in nearly every state that the dashboard can show. */
import { shopSystem } from '../../sim/rehearsal/bad-release.ts';
import { GiB, type GuestSpec, type NodeSpec, type OsSpec, type PackageSpec, type WorldSpec } from '../../sim/world/spec.ts';
import { packageSets } from '../../sim/world/presets.ts';
import type { DailySecurityCount, Inventory } from '../model/inventory/inventory.ts';
import { findNextStartMs } from '../model/schedules/schedule-times.ts';

const dayMs = 24 * 3_600_000;

/** The CVE ids have a year in the future, so that nobody takes them for real ones. */
function security(name: string, from: string, ...cveNumbers: readonly number[]): PackageSpec {
  const changelog = cveNumbers.map((number) => `CVE-2099-${number}`);
  return { name, from, to: `${from}+deb13u1`, origin: 'Debian-Security:13/stable-security', changelog };
}

const regular = (name: string, from: string, to: string): PackageSpec => ({ name, from, to, origin: 'Debian:13/stable' });

const openssl = [security('openssl', '3.5.1-1', 1001, 1002), security('libssl3t64', '3.5.1-1', 1001, 1002)];
const tzdata = regular('tzdata', '2025b-4', '2025c-1');

const outdatedNode: NodeSpec = {
  memoryBytes: 128 * GiB,
  pending: (packageSets['month-9'] ?? []).map((update) => (update.name === 'libc6' ? { ...update, changelog: ['CVE-2099-4001'] } : update)),
  newKernel: '6.17.4-2-pve',
};

function vm(name: string, on: string, gib: number, more: Partial<GuestSpec> = {}): GuestSpec {
  return { kind: 'qemu', name, on, memoryBytes: gib * GiB, ...(more.inside === undefined ? {} : { config: { agent: '1' } }), ...more };
}

/** The containers of pve1 never migrate, and its ZFS pool keeps their snapshots, so that the visitor can roll one back. */
function container(name: string, on: string, inside: OsSpec): GuestSpec {
  return { kind: 'lxc', name, on, memoryBytes: GiB, inside, ...(on === 'pve1' ? { storage: 'local-zfs' } : {}) };
}

const debian10 = 'PRETTY_NAME="Debian GNU/Linux 10 (buster)"\nID=debian\nVERSION_ID="10"\nVERSION_CODENAME=buster\n';

/** The application is made up, like the shop's. */
function gallery(installed: string, released: string): GuestSpec {
  const inside = { services: ['gallery.service'], applications: { gallery: { installed, released } } };
  return { ...container('gallery', 'pve1', inside), tags: ['community-script'] };
}

const world: WorldSpec = {
  name: 'prod',
  nodes: {
    pve1: { memoryBytes: 128 * GiB },
    pve2: outdatedNode,
    pve3: { ...outdatedNode, held: ['zfsutils-linux'] },
    pve4: outdatedNode,
    pve5: { memoryBytes: 128 * GiB, kernels: ['6.17.4-2-pve'], hold: 'reason: waiting for a new disk\n' },
  },
  storages: { 'local-zfs': { type: 'zfspool', content: 'images,rootdir' } },
  guests: {
    101: vm('web-a', 'pve1', 8, { ha: { state: 'started' }, inside: { pending: [security('nginx', '1.26.3-3', 2001), ...openssl] } }),
    102: vm('web-b', 'pve2', 8, { ha: { state: 'started' }, inside: { pending: [security('nginx', '1.26.3-3', 2001), ...openssl] } }),
    103: vm('db', 'pve3', 32, { inside: { pending: [regular('postgresql-17', '17.5-1', '17.6-1'), tzdata] } }),
    110: vm('mail', 'pve2', 16, { inside: {} }),
    111: vm('files', 'pve3', 8, { storage: 'local-zfs', diskBytes: 20 * GiB }),
    112: vm('build', 'pve4', 24),
    113: vm('monitor', 'pve5', 8, { inside: {} }),
    114: vm('desktop', 'pve4', 8, { status: 'stopped', onBoot: false }),
    120: container('dns', 'pve1', { pending: [security('unbound', '1.22.0-2', 3001), tzdata] }),
    121: container('proxy', 'pve2', {}),
    122: container('wiki', 'pve1', { files: { '/etc/os-release': debian10 } }),
    123: container('git', 'pve4', {}),
    124: container('shop', 'pve1', shopSystem),
    125: gallery('1.8.2', '1.9.0'),
  },
  machines: {
    '192.0.2.5': { name: 'nas', pending: [tzdata] },
    '192.0.2.6': { name: 'offsite', off: true },
  },
};

export const lastWeeksWorld: WorldSpec = { ...world, guests: { ...world.guests, 125: gallery('1.8.1', '1.8.2') } };

export const demoCluster = {
  world,
  node: 'pve1',
  config: {
    guests: {
      policy: { 111: 'shutdown' },
      patch: {
        101: 'web-a',
        102: 'web-b',
        103: 'db',
        110: 'mail',
        113: 'monitor',
        120: 'dns',
        121: 'proxy',
        122: 'wiki',
        123: 'git',
        shop: { snapshot: true },
        gallery: { snapshot: true, applications: 'update' },
      },
    },
    machines: { nas: { kind: 'linux', host: '192.0.2.5' }, offsite: { kind: 'linux', host: '192.0.2.6' } },
  },
};

/** Returns the next Sunday at 04:00 local time. */
export function getNextSundayRunMs(nowMs: number): number {
  return findNextStartMs(['sun 04:00'], 'local', nowMs) ?? nowMs;
}

/** The number of pending security updates just before each of the last weekly runs, as a multiple of today's number. */
const weeklyPeaks = [1, 0.6, 1.4, 0.8, 0.5];

/** Adds a fictitious history to a new inventory, in which security updates pile up during each week and are installed each Sunday. */
export function backdateInventory(inventory: Inventory, lastRunMs: number): Inventory {
  const { refreshedAtMs, rows, history } = inventory;
  const openToday = history.at(-1)?.securityUpdates ?? 0;
  const daysSinceRun = Math.floor((refreshedAtMs - lastRunMs) / dayMs);
  const earlierDays = Array.from({ length: 29 }, (_, index): DailySecurityCount => {
    const daysAgo = 29 - index;
    const weeksAgo = Math.ceil(Math.max(0, daysAgo - daysSinceRun) / 7);
    const dayOfWeek = daysSinceRun - daysAgo + 7 * weeksAgo;
    const share = ((weeklyPeaks[weeksAgo] ?? 1) * dayOfWeek) / (weeksAgo === 0 ? Math.max(1, daysSinceRun) : 6);
    const day = new Date(refreshedAtMs - daysAgo * dayMs).toISOString().slice(0, 10);
    return { day, securityUpdates: Math.round(share * openToday), unknownMachines: 0 };
  });
  const backdate = <T extends { readonly name: string }>(update: T) => ({
    ...update,
    firstSeenAtMs: refreshedAtMs - ((refreshedAtMs - lastRunMs) * (1 + (update.name.length % 3))) / 4,
  });
  return {
    ...inventory,
    history: [...earlierDays, ...history],
    rows: rows.map(({ reading, fixHistory, ...row }) =>
      reading === undefined
        ? row
        : {
            ...row,
            ...(fixHistory && { fixHistory: { ...fixHistory, open: fixHistory.open.map(backdate) } }),
            reading: {
              ...reading,
              updates: reading.updates.map(backdate),
            },
          },
    ),
  };
}

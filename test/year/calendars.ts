/**
 * The configuration of each site, and what happens to the site in a year. The first weeks are
 * dense, so that they make a test by themselves. Later, the same kinds of problem last for weeks or months.
 */
import type { BackupJob } from './backup-job.ts';
import type { EndEvent, Life } from './life.ts';
import { isSunday } from './local-time.ts';
import type { Owner } from './owner.ts';

export const yearSiteNames = ['single-node', 'home-cluster', 'office'] as const;
export type YearSiteName = (typeof yearSiteNames)[number];

/** Events happen in the evening of their day, and the lasting ones end in the evening of the day `until`. */
export type CalendarEvent =
  | { readonly day: number; readonly happen: (life: Life, owner: Owner) => void }
  | { readonly day: number; readonly until: number; readonly begin: (life: Life, owner: Owner) => EndEvent };

export interface Calendar {
  readonly config: string;
  readonly backupJob: BackupJob;
  readonly events: readonly CalendarEvent[];
}

const holidays: readonly CalendarEvent[] = [
  { day: 1, until: 8, begin: (_life, owner) => owner.goAway() },
  { day: 99, until: 121, begin: (_life, owner) => owner.goAway() },
  { day: 270, until: 278, begin: (_life, owner) => owner.goAway() },
];

function listApplicationReleases(vmid: number, everyDays: number): readonly CalendarEvent[] {
  return Array.from({ length: 365 / everyDays }, (_, index) => ({
    day: (index + 1) * everyDays,
    happen: (life: Life) => life.releaseApplication(vmid),
  }));
}

const singleNode: Calendar = {
  config: `guests:
  policy: { all: migrate-or-shutdown }
  patch:
    # Change usb-backup to your backup storage.
    type:ct: { snapshot: if-possible, backup: usb-backup }
    tag:frozen: never
    # Change these four to your own guests and applications, or delete them.
    pihole: { update: 'recipe:pihole', checks: ['dns:///example.org'] }
    apps: { update: 'recipe:docker-compose /opt/immich /opt/paperless' }
    proxy: { update: 'recipe:community-scripts' }
    downloads: { update: 'recipe:community-scripts' }
schedules:
  nightly: { schedule: [daily 03:00], targets: [type:ct] }
  monthly: { schedule: [first sunday 04:00], windows: [sun 04:00-08:00] }
`,
  backupJob: { storage: 'usb-backup', times: ['03:01', '01:50', '03:02'], isDueOn: (day) => isSunday(day + 4) },
  events: [
    ...holidays,
    ...listApplicationReleases(110, 45),
    ...listApplicationReleases(120, 15),
    ...listApplicationReleases(122, 31),
    { day: 0, until: 14, begin: (life) => life.expireVendorKey(118) },
    { day: 1, until: 14, begin: (life) => life.declineRecipe(122) },
    { day: 1, until: 12, begin: (life) => life.releaseBadPackage(112, 'vaultwarden') },
    { day: 2, until: 12, begin: (life) => life.releaseBadPackage(121, 'jellyfin') },
    { day: 4, until: 9, begin: (life) => life.failRecipe(110) },
    { day: 4, until: 9, begin: (life) => life.failRecipe(111) },
    { day: 7, until: 60, begin: (life) => life.createContainer(135, { name: 'photos', on: 'pve1', storage: 'local-zfs' }) },
    { day: 9, until: 10, begin: (life) => life.ignoreShutdown(140) },
    { day: 19, happen: (life) => life.slowDownService(127, 'unifi') },
    { day: 24, until: 35, begin: (life) => life.stopGuest(131) },
    { day: 41, until: 52, begin: (life) => life.fillDisk(119) },
    { day: 47, happen: (life) => life.upgradeNodeByHand('pve1') },
    { day: 57, until: 60, begin: (life) => life.releaseBadPackage(135, 'nginx') },
    { day: 61, until: 300, begin: (life) => life.createContainer(135, { name: 'bookmarks', on: 'pve1', storage: 'local-zfs' }) },
    { day: 75, happen: (life) => life.logOutOfMemory('pve1') },
    { day: 80, until: 227, begin: (life) => life.expireVendorKey(118) },
    { day: 88, happen: (life) => life.cutPower() },
    { day: 100, until: 160, begin: (life) => life.failRecipe(122) },
    { day: 103, until: 140, begin: (life) => life.releaseBadPackage(123, 'audiobookshelf') },
    { day: 122, happen: (life) => life.repairService(123, 'audiobookshelf') },
    { day: 170, until: 200, begin: (life) => life.failRecipe(110) },
    { day: 175, until: 210, begin: (life) => life.failRecipe(111) },
    { day: 235, until: 285, begin: (life) => life.releaseBadPackage(114, 'gitea') },
    { day: 260, until: 330, begin: (life) => life.declineRecipe(122) },
    { day: 290, until: 305, begin: (life) => life.breakByRecipe(111, 'nginx') },
    { day: 335, happen: (life) => life.destroyGuest(130) },
  ],
};

/** This owner has adapted the configuration for a home to another storage and other guests. */
const homeCluster: Calendar = {
  config: `
guests:
  policy: { all: migrate-or-shutdown }
  patch:
    type:ct: { snapshot: true, backup: nas-backup }
    tag:frozen: false
    pihole: { checks: ['dns:///example.org'] }
    gitea: { update: 'recipe:community-scripts' }
schedules:
  nightly: { schedule: [daily 03:00], targets: [type:ct], announce_runs: false }
  monthly: { schedule: [first sunday 04:00], windows: [sun 04:00-08:00] }
`,
  backupJob: {
    storage: 'nas-backup',
    times: ['03:01', '02:58', '03:02'],
    isDueOn: (day) => day >= 180 || isSunday(day + 4),
    excludedVmids: [101],
  },
  events: [
    ...holidays,
    ...listApplicationReleases(114, 26),
    { day: 1, until: 20, begin: (life) => life.releaseBadPackage(121, 'jellyfin') },
    { day: 3, until: 9, begin: (life) => life.breakByRecipe(114, 'gitea') },
    { day: 5, until: 15, begin: (life) => life.releaseBadPackage(113, 'vaultwarden') },
    { day: 8, happen: (life) => life.repairService(121, 'jellyfin') },
    { day: 11, happen: (life) => life.logOutOfMemory('pve3') },
    { day: 12, until: 16, begin: (life) => life.switchOffNode('pve2') },
    { day: 22, until: 50, begin: (life) => life.createContainer(136, { name: 'staging', on: 'pve3', storage: 'local-zfs' }) },
    { day: 27, happen: (life) => life.cutPower() },
    { day: 44, happen: (life) => life.upgradeNodeByHand('pve2') },
    { day: 51, until: 340, begin: (life) => life.createContainer(136, { name: 'bookmarks', on: 'pve1', storage: 'local-zfs' }) },
    { day: 60, until: 201, begin: (life) => life.releaseBadPackage(113, 'vaultwarden') },
    { day: 103, until: 121, begin: (life) => life.switchOffNode('pve2') },
    { day: 140, until: 260, begin: (life) => life.expireVendorKey(118) },
    { day: 163, until: 164, begin: (life) => life.ignoreShutdown(101) },
    { day: 205, until: 250, begin: (life) => life.failRecipe(114) },
    { day: 269, until: 281, begin: (life) => life.releaseBadPackage(124, 'syncthing') },
    { day: 295, until: 304, begin: (life) => life.fillDisk(127) },
    { day: 320, happen: (life) => life.destroyGuest(122) },
  ],
};

const office: Calendar = {
  config: `backups: { newest: 2d }
guests:
  # Name the guests that cannot migrate, or delete this line.
  policy: { licences: shutdown }
  patch:
    pool:linux: true
    # Change the last word to your backup storage.
    type:ct: { snapshot: if-possible, backup: backup }
    tag:db: { upgrade: security, reboot: never }
    # Name the VMs that may be rolled back automatically, or delete these two.
    git: { snapshot: true }
    web1: { snapshot: true }
schedules:
  nightly: { schedule: [daily 03:00], targets: [pool:linux, type:ct], upgrade: security, announce_runs: false }
  monthly: { schedule: [first sunday 04:00], windows: [sun 04:00-08:00], timer: approved-plans }
`,
  backupJob: { storage: 'backup', times: ['03:01', '02:59', '03:02'], isDueOn: () => true },
  events: [
    ...holidays.slice(1),
    { day: 0, until: 147, begin: (life) => life.expireVendorKey(115) },
    { day: 1, until: 4, begin: (life) => life.releaseBadPackage(112, 'nginx', 'security') },
    { day: 2, until: 12, begin: (life) => life.releaseBadPackage(121, 'postfix', 'security') },
    { day: 9, until: 10, begin: (life) => life.refuseMigration(106) },
    { day: 19, happen: (life) => life.slowDownService(114, 'gitea') },
    { day: 20, until: 230, begin: (life) => life.createContainer(123, { name: 'tickets', on: 'pve2', storage: 'filer', pool: 'linux' }) },
    { day: 47, happen: (life) => life.upgradeNodeByHand('pve3') },
    { day: 55, happen: (life) => life.cutPower() },
    { day: 76, happen: (life) => life.destroyGuest(107) },
    { day: 90, happen: (_life, owner) => owner.removeSetting('  policy: { licences: shutdown }\n') },
    { day: 104, until: 135, begin: (life) => life.releaseBadPackage(114, 'gitea', 'security') },
    { day: 166, happen: (life) => life.logOutOfMemory('pve2') },
    { day: 170, until: 184, begin: (life) => life.stopGuest(123) },
    { day: 200, until: 208, begin: (life) => life.fillDisk(122) },
    { day: 240, until: 262, begin: (life) => life.releaseBadPackage(111, 'nginx', 'security') },
    { day: 290, until: 299, begin: (life) => life.releaseBadPackage(113, 'postgresql', 'security') },
    { day: 291, happen: (life) => life.repairService(113, 'postgresql') },
  ],
};

export const calendars: Readonly<Record<YearSiteName, Calendar>> = { 'single-node': singleNode, 'home-cluster': homeCluster, office };

/** Events of the whole site, its owner and its configuration. */
import type { EndEvent, Life } from '../life.ts';
import { getDayNumber, isSunday, minuteMs, toInstantMs } from '../local-time.ts';
import { allMachines } from '../observations.ts';
import { renamedSuffix } from '../schedules.ts';
import type { YearSite } from '../sites.ts';
import { wholeSite, type EventKind } from './event-kind.ts';

const ifConfigured = ({ kind }: YearSite): readonly string[] => (kind === 'unconfigured' ? [] : wholeSite());
const ifFirm = ({ kind }: YearSite): readonly string[] => (kind === 'firm' ? wholeSite() : []);
const ifBackupsAreExternal = ({ backupJob }: YearSite): readonly string[] => (backupJob.storage === 'local' ? [] : wholeSite());

export const siteEvents = {
  'internet-down': { listSubjects: wholeSite, days: [1, 8], resource: 'repositories', begin: disconnect },
  'internet-down-briefly': {
    listSubjects: wholeSite,
    days: [1, 1],
    resource: 'repositories',
    begin: (life) => {
      const { timers } = life.world;
      const day = getDayNumber(timers.now()) + 1;
      const startMs = toInstantMs(day, isSunday(day) ? '03:55' : '02:55');
      timers.after(startMs - timers.now(), () => timers.after(20 * minuteMs, disconnect(life)));
    },
  },
  'backup-storage-down': { listSubjects: ifBackupsAreExternal, days: [2, 21], begin: unplugBackupStorage },
  'mail-down': {
    listSubjects: wholeSite,
    days: [2, 10],
    begin: (life) => life.beginCondition('circumstance', allMachines, 'cannot send messages', { preventsMessages: true }),
  },
  'urgent-node-fix': {
    listSubjects: wholeSite,
    begin: ({ repositories, world }) => repositories.publishSecurityFix('libssh2-1t64', world.nodes),
  },
  'config-typo': {
    listSubjects: ifConfigured,
    days: [1, 7],
    begin: (life) => {
      life.editConfig('  policy:', '  polcy:');
      // The units' script mails root about an invalid file, and is not simulated.
      const effects = { preventsUpdate: [allMachines], preventsMessages: true };
      return life.beginCondition('obstacle', allMachines, 'has a typo in the file', effects, () =>
        life.editConfig('  polcy:', '  policy:'),
      );
    },
  },
  'config-edited': {
    listSubjects: ifConfigured,
    isOnce: true,
    begin: (life) => life.editConfig(/$/, 'web_address: https://pve1.example.org:8008\n'),
  },
  'schedule-renamed': {
    listSubjects: ifConfigured,
    isOnce: true,
    begin: (life) => life.editConfig(' nightly:', ` nightly${renamedSuffix}:`),
  },
  'owner-away': { listSubjects: wholeSite, days: [4, 24], begin: ({ owner }) => owner.goAway() },
  'approval-late': { listSubjects: ifFirm, days: [5, 5], leadDays: 5, begin: ({ owner }) => owner.stopApproving() },
  'nobody-approves': { listSubjects: ifFirm, days: [42, 60], leadDays: 5, isOnce: true, begin: ({ owner }) => owner.stopApproving() },
} satisfies Record<string, EventKind>;

/** Mail to root needs no internet, but the phone does. */
function disconnect(life: Life): EndEvent {
  const symptom = 'Temporary failure resolving';
  const sources = life.repositories
    .listSystems()
    .flatMap(({ apt, repositories }) =>
      repositories.filter(({ uri }) => !apt.brokenRepositories.has(uri)).map(({ uri }) => ({ apt, uri })),
    );
  for (const { apt, uri } of sources) apt.brokenRepositories.set(uri, `${symptom} '${new URL(uri).hostname}'`);
  const effects = { preventsUpdate: [allMachines], preventsMessages: life.site.kind !== 'unconfigured', symptom };
  return life.beginCondition('obstacle', allMachines, 'has no internet', effects, () => {
    for (const { apt, uri } of sources)
      if (apt.brokenRepositories.get(uri)?.startsWith(symptom) === true) apt.brokenRepositories.delete(uri);
  });
}

/** A guest that cannot have a snapshot needs this storage for its backup. */
function unplugBackupStorage(life: Life): EndEvent {
  const { world, site } = life;
  const { storage } = site.backupJob;
  const nodes = Object.keys(site.world.nodes).map((name) => world.node(name));
  const unplug = (): void => {
    for (const node of nodes) {
      node.missingStorages.add(storage);
      node.nextBoot = { ...node.nextBoot, withoutStorages: [storage] };
    }
  };
  unplug();
  world.onNodeUp.add(unplug);
  const preventsUpdate = world.guests.all.flatMap(({ title, supportsSnapshots }) => (supportsSnapshots ? [] : [title]));
  return life.beginCondition('obstacle', allMachines, 'has no backup storage', { preventsUpdate, preventsBackup: [allMachines] }, () => {
    world.onNodeUp.delete(unplug);
    for (const node of nodes) {
      node.missingStorages.delete(storage);
      node.nextBoot = { ...node.nextBoot, withoutStorages: [] };
    }
  });
}

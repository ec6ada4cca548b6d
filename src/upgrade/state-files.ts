/**
 * Converts the live files of the state folder. Each conversion recognises an old file by its content, so it may be repeated. Readers apply
 * it too, because the files are replaced only under the run's lock, which an earlier release holds while it upgrades itself.
 */
import { z } from 'zod';
import { changelogCacheFolder } from '../engine/cves/changelog-cache.ts';
import { exposurePath } from '../engine/inventory/exposure-file.ts';
import { inventoryPath } from '../engine/inventory/inventory-file.ts';
import { machineRecordsPath } from '../engine/records/record-store.ts';
import { parseJsonText } from '../engine/state-files/json-file.ts';
import { updateTrialsPath } from '../model/kernels/update-trials.ts';
import type { Plan } from '../model/plan/plan.ts';
import { getScheduleFilePath, listStoredScheduleNames } from '../model/schedules/run-schedule.ts';
import { addCommandRanges } from '../model/text/command-ranges.ts';
import type { StateStore } from '../ports/store.ts';
import { fromStored, lastStartLayout, savedPlanLayout } from './field-names.ts';
import { convertChangelogCache, convertExposureAlerts, convertInventory } from './inventory.ts';
import { markRestartedGuests } from './journals/guest-restarts.ts';
import { maskOldDocument } from './journals/old-documents.ts';
import { restoreSkipCauses } from './journals/turn-notes.ts';
import { markUpToDateSkips } from './journals/up-to-date.ts';
import { convertRecords } from './records/record-file.ts';
import { convertUpdateTrials } from './update-trials.ts';
import { identifyMachines, addGuestNames } from './machine-identities.ts';
import { dismissalsPath } from '../engine/inventory/dismissal-file.ts';
import { convertDismissals } from './skip-blockers.ts';

const exposureAlertsPath = 'exposure-alerts.json';
const alertsPath = 'alerts.json';

/** Lists the files that may need a conversion, each with the lock that its writers take. */
export async function listStateFiles(store: StateStore): Promise<readonly { readonly path: string; readonly lock?: string }[]> {
  return [
    { path: machineRecordsPath, lock: 'machines' },
    { path: inventoryPath, lock: 'inventory' },
    { path: updateTrialsPath, lock: 'update-trials' },
    { path: exposureAlertsPath, lock: 'alerts' },
    { path: alertsPath, lock: 'alerts' },
    { path: dismissalsPath, lock: 'dismissals' },
    ...(await listStoredScheduleNames(store)).map((schedule) => ({ path: getScheduleFilePath(schedule, 'last-start.json') })),
    ...(await store.list('plans')).map((name) => ({ path: `plans/${name}` })),
  ];
}

/** Returns the file in today's format. A current or damaged file is returned unchanged. */
export async function convertStateFile(path: string, text: string | undefined, store: StateStore): Promise<string | undefined> {
  if (path === inventoryPath) return text && (convertInventory(text) ?? text);
  if (path.startsWith(`${changelogCacheFolder}/`)) return text && (convertChangelogCache(text) ?? text);
  const document = await convertDocument(path, text, store);
  return document === undefined ? text : `${JSON.stringify(addCommandRanges(document))}\n`;
}

async function convertDocument(path: string, text: string | undefined, store: StateStore): Promise<object | undefined> {
  if (path === machineRecordsPath) return convertRecords(text, store);
  if (text === undefined) return undefined;
  if (path === updateTrialsPath) return convertUpdateTrials(text);
  if (path === dismissalsPath) return convertDismissals(text);
  if (path === alertsPath || path === exposurePath) return addGuestNames(text);
  if (path === exposureAlertsPath) {
    const converted = await convertExposureAlerts(text, withUpgradedState(store));
    return addGuestNames(converted === undefined ? text : JSON.stringify(converted)) ?? converted;
  }
  if (path.startsWith('plans/')) return convertSavedPlan(text);
  return path.endsWith('last-start.json') ? convertLastStart(text) : undefined;
}

const planSchema = z.looseObject({
  tracks: z.array(z.looseObject({ guests: z.array(z.looseObject({ way: z.string() })) })),
  left: z.array(z.looseObject({ why: z.string() })),
});

function convertSavedPlan(text: string): object | undefined {
  const stored = text.includes('"tracks":') ? parseJsonText(text, planSchema) : undefined;
  const plan = stored && maskOldDocument(identifyMachines(fromStored(stored, savedPlanLayout) as Plan), text);
  return plan && restoreSkipCauses(markUpToDateSkips(markRestartedGuests(plan)));
}

function convertLastStart(text: string): object | undefined {
  const stored = text.includes('"what":') ? parseJsonText(text, z.looseObject({})) : undefined;
  return stored && maskOldDocument(fromStored(stored, lastStartLayout) as object, text);
}

/** Returns a store whose files are read in today's format. */
export function withUpgradedState(store: StateStore): StateStore {
  return {
    append: (path, text) => store.append(path, text),
    write: (path, text, passing) => store.write(path, text, passing),
    list: (path) => store.list(path),
    remove: (path) => store.remove(path),
    lock: (name) => store.lock(name),
    read: async (path) => convertStateFile(path, await store.read(path), store),
    async readPart(path, part, bytes) {
      const text = await store.readPart(path, part, bytes);
      // A part of a file is not valid JSON, and so stays as it is.
      return path === inventoryPath ? convertStateFile(path, text, store) : text;
    },
  };
}

/** Lists the actions that can take seconds, so that no command has to report their progress itself. */
import type { CliActions } from '../interfaces.ts';
import { formatMachineCount } from './machine-count.ts';
import type { ProgressReporter } from './progress.ts';

const inspecting = 'Inspecting Proxmox VE';
const readingRuns = 'Reading the stored runs';

const activityByAction = {
  check: inspecting,
  checkRelease: inspecting,
  checkGuestRelease: 'Inspecting the guest and trying the new repositories',
  recordCheck: inspecting,
  observe: inspecting,
  planRollback: 'Planning the rollback',
  plan: 'Inspecting the machines and planning',
  fetchChangelogs: 'Reading the changelogs',
  refreshInventory: 'Inspecting the machines',
  surveyVersions: 'Looking for that package on the machines',
  reject: 'Inspecting the affected machines',
  liftRejections: 'Inspecting the affected machines',
  explainPatching: 'Inspecting the machine',
  guests: 'Inspecting the guests',
  surveySite: 'Inspecting Proxmox VE and its guests',
  suggestConfig: inspecting,
  suggestAgainstObstacles: inspecting,
  predictWaysBack: 'Planning the snapshots and backups',
  devices: 'Reading the UniFi devices',
  listSaves: 'Looking for the saves',
  deleteSaves: 'Deleting the saves',
  metrics: inspecting,
  writeMetrics: inspecting,
  holds: 'Asking the nodes for their holds',
  hold: 'Writing the hold',
  unhold: 'Removing the hold',
  readHoldFiles: 'Reading the holds',
  releaseOrphanedDrain: inspecting,
  mapRuns: readingRuns,
  readRuns: readingRuns,
  startService: 'Starting proxroll.service',
  turnPageOn: 'Starting the web UI',
  turnPageOff: 'Stopping the web UI',
  flushListeners: 'Sending notifications',
} as const satisfies Partial<Record<keyof CliActions, string>>;

export function withProgress(actions: CliActions, progress: ProgressReporter): CliActions {
  actions.watchMachineCount?.((count) => progress.setDetail(formatMachineCount(count)));
  const reporting = Object.entries(activityByAction).map(([name, activity]) => {
    const action = actions[name as keyof typeof activityByAction] as (...args: readonly unknown[]) => Promise<unknown>;
    return [name, (...args: readonly unknown[]) => progress.during(activity, () => action(...args))] as const;
  });
  return { ...actions, ...Object.fromEntries(reporting) };
}

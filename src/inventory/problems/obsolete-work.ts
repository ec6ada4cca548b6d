/** Decides from a fresh inventory which unfinished work no run has to do any more. */
import { findSchedule } from '../../config/schedules.ts';
import type { Runtime } from '../../engine/context/runtime.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { Inventory, InventoryRow, PendingUpdate } from '../../model/inventory/inventory.ts';
import { hasSupportEnded } from '../../model/inventory/status.ts';
import type { MachineRecord } from '../../model/records/machine-record.ts';
import type { UnfinishedWork } from '../../model/records/turn-facts.ts';
import { formatScheduleOption } from '../../model/schedules/run-schedule.ts';
import { formatHookRecordTitle } from '../../model/hooks/hook.ts';

/** Excluding a machine ends a skip, but a failure is only no longer watched. */
export function endObsoleteWork(
  record: MachineRecord,
  { rows }: Inventory,
  cluster: ClusterState,
  { config, stages }: Runtime,
): MachineRecord {
  const { title, guest, unconfirmedSchedule, unfinished = [], repositoryFault, outage } = record;
  if (unfinished.length === 0 && (repositoryFault ?? outage) === undefined) return record;
  if (Object.entries(config.hooks).some(([hook, { after }]) => after !== undefined && formatHookRecordTitle(hook) === title)) return record;
  const row = rows.find((other) => (guest === undefined ? other.title === title : other.vmid === guest.vmid));
  const isUnwatched = row?.enrolled === false;
  const isRemoved = row === undefined && !stages.later.some((stage) => stage.listConfiguredMachines?.(config, cluster)?.includes(title));
  const hasEnded = hasSupportEnded(row?.release?.supportEndsOn, cluster.takenAtMs);
  const isObsolete = ({ work, result, schedule: name, isRefreshFailure }: UnfinishedWork): boolean => {
    if (isUnwatched) return result === 'skipped';
    if (row !== undefined && work === 'command')
      return (
        row.readError === undefined && row.hasUpdateCommand !== true && !row.applications?.some(({ blocker }) => blocker?.kind === 'failed')
      );
    const schedule = name === undefined ? undefined : findSchedule(config, name);
    // A skip may also name a whole stage. The next run of its schedule decides about that.
    if (result === 'skipped' && schedule !== undefined && (row === undefined || name === unconfirmedSchedule)) return false;
    if (row === undefined) return isRemoved;
    // A refresh applies the top-level `upgrade`, and the problem's schedule may install more.
    const installsMore = schedule?.config.upgrade === 'full' && config.upgrade !== 'full';
    // An outage has not kept a rejected version out. After a failure, that version is the work that remains.
    const wasCutOff = result === 'skipped' && isRefreshFailure === true;
    return needsNothing(
      row,
      ({ skippedByConfig, withheld }) => (skippedByConfig === true && !installsMore) || (wasCutOff && withheld?.cause === 'rejected'),
    );
  };
  return {
    ...record,
    unfinished: unfinished.flatMap((work) => (isObsolete(work) ? [] : { ...updateCause(work, row, record), isUnwatched })),
    unconfirmedSchedule: unfinished.filter(isObsolete).find(({ result }) => result === 'skipped')?.schedule ?? unconfirmedSchedule,
    // The end of a release absorbs the errors of its repositories. The other machines' package lists are no longer refreshed.
    ...(hasEnded || isUnwatched || isRemoved || row?.reading?.isCommandOnly === true
      ? { repositoryFault: undefined, outage: undefined }
      : {}),
  };
}

/** The work stays open after an outage of the repositories, but the error of that time must not be quoted once it has ended. */
function updateCause(work: UnfinishedWork, row: InventoryRow | undefined, { repositoryFault, outage }: MachineRecord): UnfinishedWork {
  const refresh = row?.lastListRefresh;
  if (work.isRefreshFailure !== true || refresh === undefined || refresh.atMs <= work.sinceMs) return work;
  if (outage !== undefined || (refresh.error !== undefined && refresh.error === work.refreshError)) return work;
  if ((refresh.error ?? repositoryFault) !== undefined)
    return {
      ...work,
      refreshError: undefined,
      brief: undefined,
      cause: 'its package lists could not be refreshed then, and not every repository works yet',
      advice: repositoryFault?.advice ?? [{ text: 'to see the present error', command: 'proxroll updates --refresh' }],
    };
  return {
    ...work,
    refreshError: undefined,
    brief: undefined,
    cause: 'its package lists could not be refreshed then; that has worked since, and its updates wait for the next run',
    advice: [{ text: 'to catch up now', command: `proxroll run${formatScheduleOption(work.schedule)} --now` }],
  };
}

function needsNothing(
  { reading, readError, skipReason, lastListRefresh, hasUpdateCommand }: InventoryRow,
  isLeftOut: (update: PendingUpdate) => boolean,
): boolean {
  if (reading === undefined || (readError ?? skipReason ?? lastListRefresh?.error ?? hasUpdateCommand) !== undefined) return false;
  const { updates, unnamedUpdates = 0, restartReasons, rejectedVersions = [] } = reading;
  return updates.every(isLeftOut) && restartReasons.known && unnamedUpdates + restartReasons.value.length + rejectedVersions.length === 0;
}

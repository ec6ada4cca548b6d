/** Implements the CLI actions that list, add and lift rejections. */
import { addRejections, liftRejections, readRejections, RejectionListError } from '../../clients/proxmox/cluster/rejections.ts';
import type { Runtime } from '../../engine/context/runtime.ts';
import { readInventory } from '../../engine/inventory/inventory-file.ts';
import { findRemainingWait } from '../../gates/failure-limits/remaining-wait.ts';
import { findRejection, listRejectionsFor } from '../../model/rejected-versions/rejection.ts';
import { readPatchHistory } from '../../stages/os-patching/inspection/withhold-updates.ts';
import { surveyPackageVersions } from '../../inventory/package-versions.ts';
import { listInventoryTargets } from '../../inventory/targets.ts';
import { inspectAndSaveInventory } from '../../inventory/run-listener.ts';
import { tryRead } from '../../stages/pve/discovery/try-read.ts';
import { updateStoredInventory } from '../../inventory/save.ts';
import type { InventoryRow } from '../../model/inventory/inventory.ts';
import { ignoreDiskFullError } from '../../ports/store.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { assessRejection } from '../../model/rejected-versions/rejection-request.ts';
import { damagedRejectionsAdvice } from '../../model/rejected-versions/rejection-text.ts';
import { formatShortList } from '../../model/text/format.ts';
import { discoverCluster } from '../../stages/pve/discovery/discover.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import { Exit } from '../errors/exit-codes.ts';
import type { CliActions } from '../interfaces.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';
import { listDiscoveredMachines } from '../../engine/targets/machine-names.ts';
import { parseVmidReference } from '../../model/guest-selectors/selector.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import { requireMachine } from '../options/machine-argument.ts';

export function createRejectionActions(
  runtime: Runtime,
  caller: string | undefined,
  isServiceActive: () => Promise<boolean>,
): Pick<CliActions, 'listRejections' | 'resolveRejectedMachine' | 'surveyVersions' | 'reject' | 'liftRejections' | 'findRemainingWait'> {
  const { shell, clock, store } = runtime.ports;
  /** The machines on which the latest survey has found its version installed or offered. */
  let foundOn: readonly string[] = [];
  /**
   * The views take rejections from the inventory, and must not repeat a verdict that has just become wrong. The machines have no current
   * data until they have been inspected, which a run in progress does when it ends.
   */
  const inspectAgain = async (isAffected: (row: InventoryRow) => boolean, readError: string): Promise<void> => {
    const titles = valueOrDefault(await readInventory(store), undefined)?.rows.flatMap((row) => (isAffected(row) ? row.title : [])) ?? [];
    if (titles.length === 0) return;
    const outdate = (row: InventoryRow): InventoryRow => (isAffected(row) ? outdateRow(row, readError) : row);
    await ignoreDiskFullError(updateStoredInventory(runtime.ports, (stored) => ({ ...stored, rows: stored.rows.map(outdate) })));
    if (!(await isServiceActive())) await tryRead(() => ignoreDiskFullError(inspectAndSaveInventory(runtime, titles)));
  };
  return {
    listRejections: async () => {
      const list = await readRejections(shell);
      if (list.known) return list.value;
      const advice =
        list.isDamaged === true ? damagedRejectionsAdvice : rich`check the cluster file system: ${cmd`systemctl status pve-cluster`}`;
      throw new CommandRefusedError('it is unknown which versions are rejected, so no run can start', list.why, advice, Exit.blocked);
    },
    resolveRejectedMachine: async (name) => {
      // The rejections of a machine that is gone can still be listed and lifted.
      const vmid = parseVmidReference(name);
      if (vmid !== undefined) return `${vmid}`;
      if (valueOrDefault(await readRejections(shell), []).some(({ machine }) => machine === name)) return name;
      const machine = requireMachine(name, listDiscoveredMachines(runtime.config, await discoverCluster(runtime)));
      return `${machine.vmid ?? machine.name}`;
    },
    findRemainingWait: async (machine, lifted) => {
      const rows = valueOrDefault(await readInventory(store), undefined)?.rows;
      const row = rows?.find(({ vmid, name }) => String(vmid ?? name) === machine);
      if (row?.reading === undefined) return undefined;
      const updates = row.reading.updates.filter(({ name, to }) => findRejection(lifted, machine, name, to) !== undefined);
      const history = await readPatchHistory(runtime.ports, await discoverCluster(runtime));
      return findRemainingWait(row.title, { ...row.reading, updates }, history, clock.now());
    },
    surveyVersions: async ({ package: name, version, machine }) => {
      const all = listInventoryTargets(await discoverCluster(runtime), runtime.config).filter(({ row }) => row.enrolled);
      const targets = all.filter(({ row }) => machine === undefined || String(row.vmid ?? row.name) === machine);
      if (targets.length === 0)
        throw new CommandRefusedError(
          `nothing was rejected: proxroll does not patch a machine ${machine ?? ''}`,
          `it patches ${formatShortList(all.map(({ row }) => row.title))}`,
          'give --machine the name of one of those',
        );
      const survey = await surveyPackageVersions(runtime, targets, name);
      foundOn = survey.machines.flatMap((one) => (assessRejection(version, [], [one]).kind === 'matched' ? one.machine : []));
      return survey;
    },
    reject: async (request) => {
      const rejection = { ...request, ...omitUndefined({ by: caller }), atMs: clock.now() };
      const [added] = await refuseOnListError(addRejections(shell, [rejection]));
      if (added !== undefined)
        await inspectAgain(({ title }) => foundOn.includes(title), 'it has not been inspected since one of its versions was rejected');
      return added;
    },
    liftRejections: async (isLifted) => {
      const lifted = await refuseOnListError(liftRejections(shell, isLifted));
      const isAffected = ({ vmid, name, reading }: InventoryRow) =>
        (reading?.rejectedVersions !== undefined || reading?.updates.some(({ withheld }) => withheld !== undefined) === true) &&
        listRejectionsFor(String(vmid ?? name), lifted).length > 0;
      await inspectAgain(isAffected, 'it has not been inspected since a rejection was lifted');
      return lifted;
    },
  };
}

function outdateRow(row: InventoryRow, readError: string): InventoryRow {
  if (row.reading === undefined) return row;
  const { rejectedVersions: _outdated, ...reading } = row.reading;
  return { ...row, reading, readError };
}

async function refuseOnListError<T>(change: Promise<T>): Promise<T> {
  try {
    return await change;
  } catch (error) {
    if (!(error instanceof RejectionListError)) throw error;
    throw new CommandRefusedError(
      'the rejections were not changed',
      error.message,
      rich`see them with: ${cmd`proxroll reject`}`,
      Exit.blocked,
    );
  }
}

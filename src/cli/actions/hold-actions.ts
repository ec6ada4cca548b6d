/** Implements the CLI actions that set, read and remove holds. */
import type { HostShell } from '../../clients/core/command.ts';
import { holdFilesQuery, removeHoldFile, writeHoldFile } from '../../clients/linux/host.ts';
import { runQuery } from '../../clients/core/query.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import {
  clusterHoldPath,
  divideHoldPeriods,
  formatHoldFile,
  formatHoldPeriods,
  maxHoldFileBytes,
  nodeHoldPath,
  parseHoldPeriods,
  summarizeActiveHold,
  summarizePlannedHold,
  type HoldPath,
  type HoldRequest,
} from '../../model/holds-and-freezes/holds-and-freezes.ts';
import { readClusterHold } from '../../engine/turn-permission/cluster-hold.ts';
import { readLatestAndUnfinishedRuns } from '../../engine/stored-runs/stored-runs.ts';
import type { Runtime } from '../../engine/context/runtime.ts';
import { readCurrentHolds } from '../../stages/pve/discovery/nodes/holds.ts';
import { updateStoredInventory } from '../../inventory/save.ts';
import type { InventoryRow } from '../../model/inventory/inventory.ts';
import { ignoreDiskFullError } from '../../ports/store.ts';
import type { CliActions } from '../interfaces.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import { findHoldMachine, type HoldMachine } from './hold-target.ts';
import { listUpgradingSchedules } from '../../engine/schedules/schedule-scope.ts';
import { addSchedules } from '../../inventory/refresh.ts';
import { listInventoryTargets } from '../../inventory/targets.ts';
import { discoverCluster } from '../../stages/pve/discovery/discover.ts';
import { tryRead } from '../../stages/pve/discovery/try-read.ts';
import { changeScheduleHolds } from '../../model/holds-and-freezes/schedule-hold.ts';
import { readScheduleHolds, saveScheduleHolds } from '../../engine/schedules/schedule-holds.ts';
import { applyHoldReadings, type HoldReading } from '../../model/inventory/machine-holds.ts';
import { readInventory } from '../../engine/inventory/inventory-file.ts';

export function createHoldActions(
  runtime: Runtime,
  localShell: HostShell,
  caller: string | undefined,
): Pick<CliActions, 'hold' | 'readHoldFiles' | 'unhold' | 'readClusterHold' | 'holds' | 'changeScheduleHold' | 'listScheduledMachines'> {
  const { clock, store } = runtime.ports;
  const machines = new Map<string, HoldMachine>();
  return {
    hold: (node, request) => changeHold(node, { ...request, ...omitUndefined({ by: caller }) }),
    readHoldFiles: async (node) => {
      const machine = await findMachine(node);
      return runQuery(machine, holdFilesQuery(machine.paths));
    },
    unhold: (node) => changeHold(node, 'release'),
    changeScheduleHold: async (name, change) => {
      const signed = change === 'release' ? change : { ...change, ...omitUndefined({ by: caller }) };
      const result = changeScheduleHolds(await readScheduleHolds(store, name), signed, clock.now());
      await saveScheduleHolds(store, name, result.holds);
      return result;
    },
    listScheduledMachines: () =>
      tryRead(async () => {
        const cluster = await discoverCluster(runtime);
        const schedules = listUpgradingSchedules(runtime.config, cluster);
        return listInventoryTargets(cluster, runtime.config)
          .map(({ row }) => addSchedules(row, schedules, runtime))
          .flatMap(({ title, schedules: names = [], skipReason }) => (skipReason === undefined ? { title, schedules: names } : []));
      }),
    readClusterHold: (atMs = clock.now()) => readClusterHold(localShell, { now: () => atMs }),
    holds: async (scope = 'all-nodes') => {
      const { holds, askedNodes } = await readCurrentHolds(localShell, runtime, scope);
      await recordHolds(
        askedNodes.flatMap((node) => {
          const file = holds.find((hold) => hold.node === node);
          return file?.known === false ? [] : { node, hold: file && summarizeActiveHold([file], clock.now()) };
        }),
      );
      const rebooting = holds.every(({ known }) => known) ? [] : await listRebootingNodes();
      return holds.filter(({ known, node }) => known || !rebooting.some((name) => name === node));
    },
  };

  async function changeHold(node: string | undefined, change: HoldRequest | 'release'): Promise<void> {
    const hostShell = await findMachine(node);
    await writeHold(hostShell, node === undefined ? clusterHoldPath : nodeHoldPath, change);
    if (node !== undefined) await recordHolds([await readHold(hostShell)]);
  }

  async function readHold(machine: HoldMachine): Promise<HoldReading> {
    const files = await runQuery(machine, holdFilesQuery(machine.paths));
    const hold = summarizeActiveHold(files, clock.now());
    if (machine.vmid === undefined) return { node: machine.host.name, hold };
    return { vmid: machine.vmid, hold, plannedHold: summarizePlannedHold(files, clock.now()) };
  }

  async function recordHolds(readings: readonly HoldReading[]): Promise<void> {
    const update = (row: InventoryRow): InventoryRow => applyHoldReadings(row, readings);
    const inventory = await readInventory(store);
    if (!inventory.known || inventory.value.rows.every((row) => update(row) === row)) return;
    await ignoreDiskFullError(updateStoredInventory(runtime.ports, (stored) => ({ ...stored, rows: stored.rows.map(update) })));
  }

  async function writeHold(hostShell: HoldMachine, path: HoldPath, change: HoldRequest | 'release'): Promise<void> {
    if (change !== 'release' && !hostShell.paths.includes(path))
      throw new CommandRefusedError(
        `${hostShell.host.name} was not put on hold: runs would ignore the hold file`,
        `its own hold_paths do not include ${path}`,
        `add ${path} to them`,
      );
    const [file] = await runQuery(hostShell, holdFilesQuery([path]));
    const { kept } = divideHoldPeriods(file?.text, change, clock.now());
    if (kept.length === 0)
      return change === 'release' ? removeHoldFile(hostShell, path) : writeHoldFile(hostShell, path, formatHoldFile(change));
    const text = formatHoldPeriods([...kept, ...(change === 'release' ? [] : parseHoldPeriods(formatHoldFile(change)))]);
    if (Buffer.byteLength(text) > maxHoldFileBytes)
      throw new CommandRefusedError(
        'nothing was changed: the holds do not fit into one file',
        '',
        'give a shorter reason, or release the other holds',
      );
    await writeHoldFile(hostShell, path, text);
  }

  /** A node that the run is rebooting cannot answer, and the run's status already says so. */
  async function listRebootingNodes(): Promise<readonly string[]> {
    return (await readLatestAndUnfinishedRuns(store))
      .flatMap((run) => (run.readable && run.state.phase === 'running' ? [...run.state.steps.values()] : []))
      .flatMap(({ step, status }) => (status === 'in-flight' && step.kind === 'reboot' ? [step.machine] : []));
  }

  /** A command reads the hold before it changes it, and finding a guest means reading the whole cluster. */
  async function findMachine(name: string | undefined): Promise<HoldMachine> {
    if (name === undefined) return { ...localShell, paths: [clusterHoldPath] };
    const machine = machines.get(name) ?? (await findHoldMachine(name, localShell, runtime));
    machines.set(name, machine);
    return machine;
  }
}

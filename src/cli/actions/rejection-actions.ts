/** Implements the CLI actions that list, add and lift rejections. */
import { addRejections, liftRejections, readRejections, RejectionListError } from '../../clients/proxmox/cluster/rejections.ts';
import type { Runtime } from '../../engine/context/runtime.ts';
import { readInventory } from '../../engine/inventory/inventory-file.ts';
import { findRemainingWait } from '../../gates/failure-limits/remaining-wait.ts';
import { findRejection } from '../../model/rejected-versions/rejection.ts';
import { readPatchHistory } from '../../stages/os-patching/inspection/withhold-updates.ts';
import { surveyPackageVersions } from '../../inventory/package-versions.ts';
import { listInventoryTargets } from '../../inventory/targets.ts';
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
): Pick<CliActions, 'listRejections' | 'resolveRejectedMachine' | 'surveyVersions' | 'reject' | 'liftRejections' | 'findRemainingWait'> {
  const { shell, clock, store } = runtime.ports;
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
      return surveyPackageVersions(shell, targets, name, (machines) => assessRejection(version, [], machines).kind === 'matched');
    },
    reject: async (request) => {
      const rejection = { ...request, ...omitUndefined({ by: caller }), atMs: clock.now() };
      return (await refuseOnListError(addRejections(shell, [rejection])))[0];
    },
    liftRejections: (isLifted) => refuseOnListError(liftRejections(shell, isLifted)),
  };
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

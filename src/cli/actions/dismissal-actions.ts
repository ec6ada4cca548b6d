/** Implements `dismiss`. It works from the stored files, and contacts no machine. */
import type { Runtime } from '../../engine/context/runtime.ts';
import { readDismissalRecords, readDismissals } from '../../engine/inventory/dismissal-file.ts';
import { readFormerMachines } from '../../engine/inventory/former-machines.ts';
import { readInventory } from '../../engine/inventory/inventory-file.ts';
import { readMachineRecords, readSiteProblems, updateMachineRecords } from '../../engine/records/record-store.ts';
import { listDiscoveredMachines, listMeanings, nameStoredMachine } from '../../engine/targets/machine-names.ts';
import { updateDismissals } from '../../inventory/update-dismissals.ts';
import { parseVmidReference } from '../../model/guest-selectors/selector.ts';
import { dismissMachine, listShownProblems } from '../../model/inventory/dismissals.ts';
import { isSameMachine } from '../../model/inventory/exposure-verdict.ts';
import type { InventoryRow } from '../../model/inventory/inventory.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import { settleDoubts, type Dismissal } from '../../model/records/dismissal.ts';
import type { MachineRecord } from '../../model/records/machine-record.ts';
import { discoverCluster } from '../../stages/pve/discovery/discover.ts';
import { CommandRefusedError } from '../errors/errors.ts';
import type { DismissalResult } from '../../report/status/dismissal-text.ts';
import type { CliActions } from '../interfaces.ts';
import { requireMachine } from '../options/machine-argument.ts';

type Target = Pick<Dismissal, 'machine' | 'vmid' | 'fingerprint'> & { readonly isNode?: boolean };

export function createDismissalActions(
  runtime: Runtime,
  caller: string | undefined,
  isServiceActive: () => Promise<boolean>,
): Pick<CliActions, 'dismiss' | 'undoDismissal' | 'readDismissalRecords'> {
  const { ports } = runtime;
  const { store, clock } = ports;
  const update = async (change: (stored: readonly Dismissal[]) => readonly Dismissal[]): Promise<void> => {
    if (!(await updateDismissals(ports, change)))
      throw new CommandRefusedError('nothing was changed', 'another proxroll process keeps the dismissals locked', 'try again in a minute');
  };
  /** A node's doubt holds other nodes back, and a run in progress works with the records that it has read. */
  const settle = async (target: Target, dismissals: readonly Dismissal[], verdict: 'passed' | 'doubtful'): Promise<void> => {
    const causeIds = dismissals.flatMap(({ causeId }) => (causeId.startsWith('doubt/') ? causeId : []));
    if (causeIds.length === 0 || target.isNode === true || (verdict === 'passed' && (await isServiceActive()))) return;
    const change = (record: MachineRecord): MachineRecord =>
      isSameMachine(toTarget(record), target) ? settleDoubts(record, causeIds, verdict) : record;
    await updateMachineRecords(ports, (records) => records.map(change));
  };
  const readProblems = async (target: Target) =>
    listShownProblems(await readSiteProblems(store)).filter((problem) => isSameMachine(problem, target));
  return {
    readDismissalRecords: () => readDismissalRecords(store),
    dismiss: async (names, request) => {
      const note = { ...request, ...omitUndefined({ by: caller }), atMs: clock.now() };
      const results: DismissalResult[] = [];
      for (const target of await findTargets(names, runtime)) {
        const { isNode: _isNode, ...machine } = target;
        const site = await readSiteProblems(store);
        let added: readonly Dismissal[] = [];
        await update((stored) => {
          added = dismissMachine(machine, note, site, stored);
          const isReplaced = (old: Dismissal): boolean =>
            isSameMachine(old, machine) && added.some(({ causeId }) => causeId === old.causeId);
          return [...stored.filter((old) => !isReplaced(old)), ...added];
        });
        const hadDoubt = site.problems.some((problem) => isSameMachine(problem, target) && problem.kind === 'doubt');
        if (note.untilMs === undefined) await settle(target, added, 'passed');
        const problems = await readProblems(target);
        const isAccepted = (hadDoubt && problems.every(({ kind }) => kind !== 'doubt')) || undefined;
        results.push({
          machine: machine.machine,
          isChanged: added.length > 0,
          problems,
          ...omitUndefined({ vmid: machine.vmid, isAccepted }),
        });
      }
      return results;
    },
    undoDismissal: async (names) => {
      const results: DismissalResult[] = [];
      for (const target of await findTargets(names, runtime)) {
        const removed = (await readDismissals(store)).filter((one) => isSameMachine(one, target));
        await update((stored) => stored.filter((one) => !isSameMachine(one, target)));
        await settle(target, removed, 'doubtful');
        results.push({ machine: target.machine, isChanged: removed.length > 0, problems: await readProblems(target) });
      }
      return results;
    },
  };
}

function toTarget({ title, guest }: MachineRecord): Target {
  return { machine: title, vmid: guest?.vmid, fingerprint: guest };
}

function toRowTarget({ kind, title, vmid, fingerprint }: InventoryRow): Target {
  return { machine: title, vmid, fingerprint, isNode: kind === 'node' };
}

/** A reminder gives a VMID or a title, which needs no cluster, and may name a machine that has since been deleted. */
async function findTargets(names: readonly string[], runtime: Runtime): Promise<readonly Target[]> {
  const { store } = runtime.ports;
  const rows = valueOrDefault(await readInventory(store), undefined)?.rows ?? [];
  const { problems, verdicts } = await readSiteProblems(store);
  const known: readonly Target[] = [
    ...rows.map(toRowTarget),
    // Without its row, a node cannot be told from another machine.
    ...(await readMachineRecords(store)).map((record) => ({ ...toTarget(record), isNode: record.guest === undefined })),
    ...[...problems, ...verdicts].map(({ machine, vmid }) => ({ machine, vmid })),
  ];
  const targets: Target[] = [];
  for (const name of names) {
    let target = findStoredTarget(name, known, runtime.config);
    if (target === undefined) {
      const found = await findInCluster(name, runtime);
      target = known.find((one) => isSameMachine(one, found)) ?? found;
    }
    if (!targets.includes(target)) targets.push(target);
  }
  return targets;
}

/** A guest's name alone is left to the cluster, because another guest may have it by now. */
function findStoredTarget(name: string, targets: readonly Target[], config: Runtime['config']): Target | undefined {
  const named = targets.map((target) => ({
    ...nameStoredMachine(target, config),
    target,
  }));
  const isCertain = parseVmidReference(name) !== undefined;
  return listMeanings(name, named).find(({ kind, title }) => isCertain || kind !== 'guest' || title === name)?.target;
}

/** The machine that last had this name counts unless another one has it now. */
async function findInCluster(name: string, runtime: Runtime): Promise<Target> {
  const { config, ports } = runtime;
  const list = listDiscoveredMachines(config, await discoverCluster(runtime));
  const former = findStoredTarget(name, [...(await readFormerMachines(ports.store))].reverse(), config);
  if (former !== undefined && listMeanings(name, list.machines).length === 0) return former;
  const { title, vmid } = requireMachine(name, list, 'unknown-node');
  return { machine: title, ...omitUndefined({ vmid }) };
}

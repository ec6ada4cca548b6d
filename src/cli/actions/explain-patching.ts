/** Finds out for `proxroll updates NAME` whether a run would patch a machine now, and why. Nothing is changed or stored. */
import { findSelectingEntry } from '../../config/guest-selection-text.ts';
import type { Runtime } from '../../engine/context/runtime.ts';
import { listDiscoveredMachines, listMeanings, type MachineList } from '../../engine/targets/machine-names.ts';
import { collectInventory } from '../../inventory/refresh.ts';
import { addSkipReason } from '../../inventory/targets.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { InventoryRow } from '../../model/inventory/inventory.ts';
import type { PatchOutlook, RefusedStart } from '../../model/inventory/patch-outlook.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import { listGuestUpdateStatuses } from '../../stages/guests/list-guests.ts';
import { discoverCluster } from '../../stages/pve/discovery/discover.ts';
import { wouldAddGuest } from '../config-suggest/guest-groups.ts';
import { suggestGuestLines } from '../config-suggest/suggest-config.ts';
import { isBlockingFinding, type Finding } from '../../model/run/finding.ts';
import { readScheduleStatuses } from '../../engine/schedules/schedule-statuses.ts';
import { applyTargets } from '../../engine/targets/limit-runtime.ts';

export interface PatchingExplanation {
  readonly list: MachineList;
  /** There may be several, because the names of guests need not be unique. */
  readonly outlooks: readonly PatchOutlook[];
}

type CheckNodes = (runtime: Runtime) => Promise<{ readonly findings: readonly Finding[] }>;

/** @param checkNodes - Runs the checks of `proxroll check`. */
export async function explainPatching(word: string, runtime: Runtime, checkNodes: CheckNodes): Promise<PatchingExplanation> {
  const cluster = await discoverCluster(runtime);
  const list = listDiscoveredMachines(runtime.config, cluster);
  const meanings = listMeanings(word, list.machines);
  if (meanings.length === 0) return { list, outlooks: [] };
  const only = meanings.map(({ title }) => title);
  const { inventory } = await collectInventory(runtime, cluster, { fetchLists: false, only, skipsOthers: true });
  const rows = inventory.rows.filter(({ title }) => only.includes(title));
  const refusals = await listRefusedStarts(runtime);
  const explain = async (row: InventoryRow): Promise<PatchOutlook> => ({
    ...(row.kind === 'node'
      ? await explainNode(row, cluster, (await checkNodes(runtime)).findings)
      : await explainMachine(row, cluster, runtime)),
    ...omitUndefined({
      blocker: findConfigBlocker(row, cluster, runtime),
      refusedStart: refusals.find(({ schedule }) => row.enrolled && (row.schedules?.includes(schedule) ?? true)),
    }),
  });
  return { list, outlooks: await Promise.all(rows.map(explain)) };
}

/** The newest comes first. The state of the service does not matter, because a refusal is final. */
async function listRefusedStarts(runtime: Runtime): Promise<readonly RefusedStart[]> {
  return (await readScheduleStatuses(runtime, { isTimerOn: false, isServiceActive: true }))
    .flatMap(({ name: schedule, notStarted }) => {
      const finding = notStarted?.findings[0];
      return notStarted?.state === 'refused' && finding !== undefined ? { schedule, atMs: notStarted.atMs, finding } : [];
    })
    .sort((a, b) => b.atMs - a.atMs);
}

/** What blocks a run of this guest alone also blocks every run that includes it. A node's blockers are already its reason to be skipped. */
function findConfigBlocker({ vmid, enrolled }: InventoryRow, cluster: ClusterState, runtime: Runtime): Finding | undefined {
  if (vmid === undefined || !enrolled) return undefined;
  const limited = applyTargets(runtime, [`${vmid}`], [], cluster);
  if ('headline' in limited) return undefined;
  return limited.stages.nodes
    .check(cluster, limited.config, { only: [] })
    .find((finding) => finding.check === 'config-names' && isBlockingFinding(finding));
}

async function explainNode(row: InventoryRow, cluster: ClusterState, findings: readonly Finding[]): Promise<PatchOutlook> {
  const { listNodeBlockers } = await import('../../stages/pve/plan/why-not.ts');
  const [blocker] = listNodeBlockers(row.name, cluster, findings);
  return { row: addSkipReason(row, blocker && { why: blocker.headline, remedy: blocker.advice }) };
}

async function explainMachine(row: InventoryRow, cluster: ClusterState, runtime: Runtime): Promise<PatchOutlook> {
  const { config } = runtime;
  const guest = valueOrDefault(cluster.guests, []).find(({ vmid }) => vmid === row.vmid);
  if (guest === undefined) return { row };
  if (!wouldAddGuest(`${guest.vmid}`, guest, config)) return { row, ...omitUndefined({ selectedBy: findSelectingEntry(config, guest) }) };
  const listed = await listGuestUpdateStatuses(runtime, cluster, [guest.vmid]);
  const { why, remedy } = listed[0] ?? {};
  // A system that needs a recipe has an obstacle, which its line removes.
  const lines = await suggestGuestLines(listed, cluster, runtime);
  if (why !== undefined && lines.length === 0) return { row, enrolment: { kind: 'impossible', why, ...omitUndefined({ remedy }) } };
  return { row, enrolment: { kind: 'possible', lines } };
}

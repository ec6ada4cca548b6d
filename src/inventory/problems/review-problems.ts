/**
 * Ends the problems that were solved between runs: by a repair, by patching by hand, or by a change of the configuration. It also opens
 * those of nodes that got worse, which no journal shows.
 *
 * To see a repair, a refresh repeats the checks of the run that caused the damage. That run's journal is kept until then.
 */
import { findSchedule } from '../../config/schedules.ts';
import { readRun } from '../../engine/journal/stored-runs.ts';
import { listTurnSteps } from '../../engine/machines/turn-progress.ts';
import { readMachineRecords, updateMachineRecords } from '../../engine/records/record-store.ts';
import type { Runtime } from '../../engine/runtime.ts';
import { runOrReturnSkipReason } from '../../engine/steps/failures.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { Inventory, InventoryRow } from '../../model/inventory/inventory.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import { isWorsening, type MachineRecord, type OpenProblem, type RepairState } from '../../model/records/machine-record.ts';
import { maxReasonLength, toSingleLine } from '../../model/text/untrusted-text.ts';
import { listInventoryTargets } from '../targets.ts';
import { createEndedRunContext } from './ended-run-context.ts';
import { inspectPatchedMachine, listNodeRegressions, listProbeRegressions, type DamageInspection } from './inspect-damage.ts';
import { updateWorseningProblems } from './worsening-problems.ts';
import { judgeTurn } from '../../engine/records/turn-result.ts';
import { findDoubt } from '../../engine/machines/remaining-work.ts';

/** What is gone at a first inspection this soon after a run was removed by that run, and not by the administrator. */
const afterRunMs = 15 * 60_000;

/** @param inventory - Is given if the package lists are fresh, so that it shows which machines need nothing any more. */
export async function reviewOpenProblems(runtime: Runtime, cluster: ClusterState, inventory?: Inventory): Promise<void> {
  await updateMachineRecords(runtime.ports, (records) => updateWorseningProblems(records, cluster, runtime.config), cluster);
  if (!cluster.guests.known) return;
  const reviews = new Map<string, RepairState | undefined>();
  // A review does not apply if another run has damaged the machine meanwhile.
  const getKey = ({ kind, repair }: OpenProblem): string => `${kind} ${repair?.runs.map(({ run, title }) => `${run}/${title}`).join()}`;
  for (const record of await readMachineRecords(runtime.ports.store, cluster))
    for (const problem of record.problems)
      if (problem.repair !== undefined) reviews.set(getKey(problem), await reviewDamage(record, problem.repair, cluster, runtime));
  const applyReview = (problem: OpenProblem): readonly OpenProblem[] => {
    if (!reviews.has(getKey(problem))) return [problem];
    const repair = reviews.get(getKey(problem));
    return repair === undefined ? [] : [{ ...problem, repair }];
  };
  const update = (record: MachineRecord): MachineRecord => {
    const ended = record.problems.filter((problem) => inventory !== undefined && isObsolete(problem, record, inventory, cluster, runtime));
    return {
      ...record,
      ...omitUndefined({ unconfirmedSchedule: ended.find(({ kind }) => kind === 'unpatched')?.schedule }),
      problems: record.problems.filter((problem) => !ended.includes(problem)).flatMap(applyReview),
    };
  };
  await updateMachineRecords(runtime.ports, (records) => records.map(update), cluster);
}

/** Returns `undefined` if the machine is repaired. A machine that cannot be inspected counts as still damaged. */
async function reviewDamage(
  record: MachineRecord,
  repair: RepairState,
  cluster: ClusterState,
  runtime: Runtime,
): Promise<RepairState | undefined> {
  const found = new Set<string>();
  const runs: RepairState['runs'][number][] = [];
  for (const entry of repair.runs) {
    const result = await runOrReturnSkipReason(record.title, runtime, () => inspectDamage(record, entry, cluster, runtime));
    const { regressions, removedByRun }: DamageInspection = 'why' in result ? { regressions: [result.why] } : result;
    for (const text of regressions) found.add(text);
    runs.push({ ...entry, ...omitUndefined({ removedByRun }) });
  }
  if (found.size === 0) return undefined;
  const evidence = [...found].join('; ');
  return { runs, isConfirmed: true, evidence: toSingleLine(runtime.redact?.(evidence) ?? evidence, maxReasonLength) };
}

async function inspectDamage(
  record: MachineRecord,
  { run, title, removedByRun }: RepairState['runs'][number],
  cluster: ClusterState,
  runtime: Runtime,
): Promise<DamageInspection> {
  const target = listInventoryTargets(cluster, runtime.config).find(({ row }) => row.title === record.title);
  const guest = valueOrDefault(cluster.guests, []).find(({ vmid }) => vmid === record.guest?.vmid);
  if (target === undefined) return { regressions: guest === undefined || guest.template ? [] : ['its state is unknown'] };
  const { result, atMs = 0 } = record.lastTurn ?? {};
  const wasVerifiedSince = (result === 'verified' || result === 'work-left') && atMs > (record.gapAtMs ?? 0);
  const stored = await readRun(runtime.ports.store, run);
  // The readable part of a damaged journal is enough if it reaches the machine's first change, and so has its baseline.
  const state = stored.readable ? stored.state : stored.before && judgeTurn(title, stored.before) && stored.before;
  if (state === undefined)
    return {
      regressions:
        wasVerifiedSince || !target.row.enrolled ? [] : [`the journal of run ${run} is lost, so only its next update can verify it`],
    };
  const context = createEndedRunContext(runtime, cluster, state);
  if (target.kind === 'node')
    return {
      regressions: [
        ...(await listNodeRegressions(target.node, wasVerifiedSince, context)),
        ...(await listProbeRegressions(title, context)),
      ],
    };
  const [step] = listTurnSteps(title, state);
  // A guest that was withdrawn from patching may no longer be entered.
  if (step !== undefined && !target.row.enrolled) return { regressions: [] };
  if (guest !== undefined && valueOrDefault(guest.status, undefined)?.kind !== 'running') return { regressions: ['it is not running'] };
  const probed = await listProbeRegressions(title, context);
  if (step === undefined) return { regressions: probed };
  if (target.kind !== 'machine') return { regressions: [target.row.readError ?? 'its state is unknown'] };
  context.hosts.registerMachine(title, target.host);
  const hasJustEnded = Math.abs(runtime.ports.clock.now() - state.lastAtMs) < afterRunMs;
  // What has vanished in a doubtful turn must not pass for the administrator's removal, however late the first inspection is.
  const own = await inspectPatchedMachine(
    step,
    removedByRun ?? (hasJustEnded || findDoubt(title, state) !== undefined ? 'now' : []),
    context,
  );
  return { ...own, regressions: [...own.regressions, ...probed] };
}

/** Returns true if no run has to do the work any more that the problem is about. */
function isObsolete(
  problem: OpenProblem,
  { title, guest, unconfirmedSchedule }: MachineRecord,
  { rows }: Inventory,
  cluster: ClusterState,
  { config, stages }: Runtime,
): boolean {
  if (problem.kind === 'copy' || isWorsening(problem.kind) || problem.repair !== undefined) return false;
  const row = rows.find((other) => (guest === undefined ? other.title === title : other.vmid === guest.vmid));
  if (row?.enrolled === false) return true;
  // No refresh would end the problem of a machine with `upgrade: command`.
  if (row !== undefined && problem.kind === 'repository') return row.reading?.isCommandOnly === true;
  if (row !== undefined && problem.isOfCommand === true) return row.readError === undefined && row.hasUpdateCommand !== true;
  const schedule = problem.schedule === undefined ? undefined : findSchedule(config, problem.schedule);
  if (problem.kind === 'unpatched' && schedule !== undefined && schedule.name === unconfirmedSchedule) return false;
  if (row !== undefined) return needsNothing(row, schedule?.config.upgrade === 'full' && config.upgrade !== 'full');
  if (stages.later.some((stage) => stage.listConfiguredMachines?.(config, cluster)?.includes(title))) return false;
  // A skip may also name a whole stage. The next run of its schedule decides about that.
  return problem.kind !== 'unpatched' || schedule === undefined;
}

/** @param countsSkippedUpdates - True if the problem's schedule installs more than the top-level `upgrade`, which a refresh applies. */
function needsNothing(
  { reading, readError, skipReason, lastListRefresh, hasUpdateCommand }: InventoryRow,
  countsSkippedUpdates: boolean,
): boolean {
  if (reading === undefined || (readError ?? skipReason ?? lastListRefresh?.error ?? hasUpdateCommand) !== undefined) return false;
  const { updates, unnamedUpdates = 0, restartReasons, rejectedVersions = [] } = reading;
  return (
    updates.every(({ skippedByConfig }) => skippedByConfig === true && !countsSkippedUpdates) &&
    restartReasons.known &&
    unnamedUpdates + restartReasons.value.length + rejectedVersions.length === 0
  );
}

/**
 * Adds the latest observation to the machine records. That ends the problems that were solved between runs, by a repair or by patching by
 * hand, and opens those of nodes that got worse, which no journal shows.
 *
 * To see a repair, a refresh repeats the checks of the run that caused the damage. That run's journal is kept until then.
 */
import { listUnfinishedRuns, readRun } from '../../engine/stored-runs/stored-runs.ts';
import { listTurnSteps } from '../../engine/turns/turn-progress.ts';
import { updateMachineRecords } from '../../engine/records/record-store.ts';
import type { Runtime } from '../../engine/context/runtime.ts';
import { runOrReturnSkipReason } from '../../engine/errors/failures.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { Inventory } from '../../model/inventory/inventory.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import { listUnpassedTurns, type MachineRecord } from '../../model/records/machine-record.ts';
import { maxReasonLength, toSingleLine } from '../../model/text/untrusted-text.ts';
import { readGuestPoolFault } from '../../stages/os-patching/storage/host-fault.ts';
import { listInventoryTargets } from '../targets.ts';
import { createEndedRunContext } from './ended-run-context.ts';
import {
  halfInstalled,
  inspectPatchedMachine,
  listNodeRegressions,
  listProbeRegressions,
  type DamageInspection,
} from './inspect-damage.ts';
import { clearFailuresOfRepairedGuests } from './repaired-guests.ts';
import { recheckNodeObstacle } from './node-obstacles.ts';
import { updateWorseningProblems } from './worsening-problems.ts';
import { judgeTurn } from '../../engine/outcome/turn-result.ts';
import { findDoubt } from '../../engine/turns/remaining-work.ts';
import type { UnverifiedTurn } from '../../model/records/turn-facts.ts';
import { endObsoleteWork } from './obsolete-work.ts';
import { minRecheckAgeMs } from './late-failures.ts';
import { forgetDeletedSnapshots } from '../../engine/records/match-cluster.ts';
import { reviewIgnoredShutdown } from '../../model/records/ignored-shutdown.ts';
import { findNodeInMaintenance } from '../drained-node.ts';
import { markUncheckedRepositories } from './unchecked-repositories.ts';
import { findMissingBackups, markMissingBackups } from './missing-backups.ts';
import { reviewUnfinishedRollbacks } from './unfinished-rollbacks.ts';
import { getGuestSettings } from '../../config/machine-settings.ts';

/** What is gone at a first inspection this soon after a run was removed by that run, and not by the administrator. */
const afterRunMs = 15 * 60_000;

/** @param inventory - Is given if the package lists are fresh, so that it shows which machines need nothing any more. */
export async function reviewOpenProblems(runtime: Runtime, cluster: ClusterState, inventory?: Inventory): Promise<void> {
  await updateMachineRecords(runtime.ports, (records) => updateWorseningProblems(records, cluster, runtime.config), cluster);
  if (!cluster.guests.known) return;
  const reviews = new Map<string, UnverifiedTurn>();
  const getKey = ({ run, title, verdict }: UnverifiedTurn): string => `${run}/${title}/${verdict}`;
  const stored = await reviewUnfinishedRollbacks(cluster, runtime);
  // A listing may spin up a disk, so only a full refresh makes one.
  const missing = await findMissingBackups(inventory === undefined ? [] : stored, cluster, runtime);
  for (const record of stored)
    for (const turn of listUnpassedTurns(record)) reviews.set(getKey(turn), await reviewTurn(record, turn, cluster, runtime));
  const hasUnfinishedRun = inventory !== undefined && (await listUnfinishedRuns(runtime.ports.store)).length > 0;
  const update = (record: MachineRecord): MachineRecord => {
    // A service that was merely restarted passes too, so the next refresh must confirm a repair.
    const repaired = record.unverified?.find((turn) => turn.verdict === 'broken' && reviews.get(getKey(turn))?.verdict === 'passed');
    const marked = inventory === undefined ? record : markUncheckedRepositories(record, inventory, cluster.takenAtMs);
    const reviewed =
      inventory && recheckNodeObstacle(endObsoleteWork(marked, inventory, cluster, runtime), inventory, cluster, runtime, hasUnfinishedRun);
    return {
      ...markMissingBackups(forgetDeletedSnapshots(reviewed ?? record, cluster), missing),
      unverified: record.unverified?.map((turn) => reviews.get(getKey(turn)) ?? turn),
      ...(repaired && {
        recheck: { run: repaired.run, title: repaired.title, copies: repaired.copies, atMs: cluster.takenAtMs, holdsCopy: true },
      }),
    };
  };
  await updateMachineRecords(
    runtime.ports,
    (records) =>
      records.map((record) => noteKeepSetting(reviewAutostart(reviewShutdown(update(record), cluster), cluster), cluster, runtime)),
    cluster,
  );
  await clearFailuresOfRepairedGuests(runtime, cluster);
}

/** The setting can depend on a guest's tags and pool, which `status` and the messages do not read. */
function noteKeepSetting(record: MachineRecord, cluster: ClusterState, { config }: Runtime): MachineRecord {
  const guest = valueOrDefault(cluster.guests, []).find(({ vmid }) => vmid === record.guest?.vmid);
  if (record.copies === undefined || guest === undefined || guest.name === '') return record;
  const isKept = getGuestSettings(config, guest).snapshot === 'keep';
  const copies = record.copies.map(({ hasKeepSetting: _setting, ...copy }) =>
    isKept && copy.backup === undefined ? ({ ...copy, hasKeepSetting: true } as const) : copy,
  );
  return { ...record, copies };
}

function reviewAutostart(record: MachineRecord, cluster: ClusterState): MachineRecord {
  if (record.autostartOff === undefined) return record;
  const config = valueOrDefault(cluster.guests, []).find(({ vmid }) => vmid === record.guest?.vmid)?.config;
  return config?.known === true && config.value.onBoot ? { ...record, autostartOff: undefined } : record;
}

function reviewShutdown(record: MachineRecord, cluster: ClusterState): MachineRecord {
  if (record.ignoredShutdown === undefined) return record;
  const guest = valueOrDefault(cluster.guests, []).find(({ vmid }) => vmid === record.guest?.vmid);
  if (guest === undefined || guest.node === findNodeInMaintenance(cluster, undefined)) return record;
  return { ...record, ignoredShutdown: reviewIgnoredShutdown(record.ignoredShutdown, guest, cluster.takenAtMs) };
}

/** The records keep this many symptoms of a turn. */
const maxSymptoms = 10;

/** A machine that cannot be inspected has not passed. */
async function reviewTurn(record: MachineRecord, turn: UnverifiedTurn, cluster: ClusterState, runtime: Runtime): Promise<UnverifiedTurn> {
  const result = await runOrReturnSkipReason(record.title, runtime, () => inspectDamage(record, turn, cluster, runtime));
  if (result === undefined) return { ...turn, isUnwatched: true, evidence: undefined, symptoms: undefined };
  const { regressions, removedByRun = turn.removedByRun }: DamageInspection = 'why' in result ? { regressions: [result.why] } : result;
  const awaitsRollback = turn.isRollbackWanted === true && (record.copies ?? []).some(({ name = '' }) => turn.copies.includes(name));
  if (awaitsRollback) return { ...turn, isUnwatched: false };
  // Damage that is slow to show is hidden for a while by any turn that restarts its service.
  const isTooEarly = turn.isLate === true && Math.abs(cluster.takenAtMs - (record.lastTurn?.atMs ?? 0)) < minRecheckAgeMs;
  if (regressions.length === 0) return isTooEarly && record.lastTurn?.run !== turn.run ? turn : { ...turn, verdict: 'passed' };
  const symptoms = [...new Set(regressions)]
    .slice(0, maxSymptoms)
    .map((text) => toSingleLine(runtime.redact?.(text) ?? text, maxReasonLength));
  const isOnlyHalfInstalled = regressions.every((regression) => regression === halfInstalled) || undefined;
  return {
    ...turn,
    verdict: turn.verdict === 'unknown' ? 'broken' : turn.verdict,
    isUnwatched: false,
    removedByRun,
    evidence: toSingleLine(symptoms.join('; '), maxReasonLength),
    symptoms,
    isOnlyHalfInstalled,
  };
}

/** Returns `undefined` for a guest that was withdrawn from patching, which may no longer be entered. */
async function inspectDamage(
  record: MachineRecord,
  { run, title, removedByRun, isLost, faultyPool }: UnverifiedTurn,
  cluster: ClusterState,
  runtime: Runtime,
): Promise<DamageInspection | undefined> {
  const target = listInventoryTargets(cluster, runtime.config).find(({ row }) => row.title === record.title);
  const guest = valueOrDefault(cluster.guests, []).find(({ vmid }) => vmid === record.guest?.vmid);
  if (target === undefined) return { regressions: guest === undefined || guest.template ? [] : ['its state is unknown'] };
  const { result, atMs = 0 } = record.lastTurn ?? {};
  const wasVerifiedSince = (result === 'verified' || result === 'work-left') && atMs > (record.gapAtMs ?? 0);
  const stored = await readRun(runtime.ports.store, run);
  // The readable part of a damaged journal is enough if it reaches the machine's first change, and so has its baseline.
  const state = stored.readable ? stored.state : stored.before && judgeTurn(title, stored.before) && stored.before;
  if (state === undefined) {
    if (!target.row.enrolled) return undefined;
    // A later baseline lacks what is broken, so it cannot clear a guest that was seen to fail.
    const needsPerson = guest !== undefined && isLost !== true;
    const ending = needsPerson ? `proxroll updates ${guest.vmid} --accept can end this` : 'its next update can verify it';
    return { regressions: wasVerifiedSince && !needsPerson ? [] : [`the journal of run ${run} is lost, so only ${ending}`] };
  }
  const context = createEndedRunContext(runtime, cluster, state);
  if (target.kind === 'node')
    return {
      regressions: [
        ...(await listNodeRegressions(target.node, wasVerifiedSince, context)),
        ...(await listProbeRegressions(title, context)),
      ],
    };
  const [step] = listTurnSteps(title, state);
  if (step !== undefined && !target.row.enrolled) return undefined;
  if (guest !== undefined && valueOrDefault(guest.status, undefined)?.kind !== 'running') return { regressions: ['it is not running'] };
  const probed = await listProbeRegressions(title, context);
  if (step === undefined) return { regressions: probed };
  if (target.kind !== 'machine') return { regressions: [target.row.readError ?? 'its state is unknown'] };
  // Services keep running on a disk that refuses writes.
  const poolFault = faultyPool === undefined ? undefined : await readGuestPoolFault(step, context);
  if (poolFault !== undefined) return { regressions: [poolFault.why] };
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

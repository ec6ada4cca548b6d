/** Checks each machine once more at the first refresh after its update. What has failed since opens a problem, and nothing is rolled back. */
import { readRun } from '../../engine/journal/stored-runs.ts';
import { listTurnSteps } from '../../engine/machines/turn-progress.ts';
import { readMachineRecords, updateMachineRecords } from '../../engine/records/record-store.ts';
import { holdCopyOfRun } from '../../engine/records/run-copies.ts';
import type { Runtime } from '../../engine/runtime.ts';
import { runOrReturnSkipReason } from '../../engine/steps/failures.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { findProblem, setProblem, type MachineRecord } from '../../model/records/machine-record.ts';
import { maxReasonLength, toSingleLine } from '../../model/text/untrusted-text.ts';
import { createSemaphore } from '../../ports/semaphore.ts';
import { listInventoryTargets } from '../targets.ts';
import { createEndedRunContext } from './ended-run-context.ts';
import { listLateFailures } from './inspect-damage.ts';

type Recheck = NonNullable<MachineRecord['recheck']>;

/** A refresh that comes sooner after the update does not use the check up. */
const minAgeMs = 60 * 60_000;
/** After this long, a failure says nothing about the update any more. */
const maxAgeMs = 7 * 24 * 60 * 60_000;
const maxConcurrentChecks = 4;

export async function recheckUpdatedMachines(runtime: Runtime, cluster: ClusterState): Promise<void> {
  const nowMs = runtime.ports.clock.now();
  const getKey = ({ run, title }: Recheck): string => `${run}/${title}`;
  const found = new Map<string, readonly string[] | undefined>();
  const limit = createSemaphore(maxConcurrentChecks);
  const check = async ({ title, recheck }: MachineRecord): Promise<void> => {
    if (recheck === undefined) return;
    const release = await limit.acquire();
    const result = await runOrReturnSkipReason(title, runtime, () =>
      nowMs - recheck.atMs > maxAgeMs ? [] : inspect(title, recheck, cluster, runtime),
    ).finally(release);
    // The inventory shows a machine that does not answer, and the next refresh tries again.
    if (result !== undefined && !('why' in result)) found.set(getKey(recheck), result);
  };
  await Promise.all((await readMachineRecords(runtime.ports.store, cluster)).map(check));
  const update = (record: MachineRecord): MachineRecord => {
    const { recheck, ...checked } = record;
    const failures = recheck && found.get(getKey(recheck));
    if (recheck === undefined || failures === undefined) return record;
    if (failures.length > 0) return addLateDamage(checked, recheck, failures, nowMs);
    return nowMs - (record.lastTurn?.atMs ?? 0) < minAgeMs ? record : checked;
  };
  if (found.size > 0) await updateMachineRecords(runtime.ports, (records) => records.map(update), cluster);
}

/** Returns `undefined` if the machine cannot be checked now. */
async function inspect(
  machine: string,
  { run, title }: Recheck,
  cluster: ClusterState,
  runtime: Runtime,
): Promise<readonly string[] | undefined> {
  const target = listInventoryTargets(cluster, runtime.config).find(({ row }) => row.title === machine);
  if (target?.kind !== 'machine' || !target.row.enrolled) return undefined;
  const stored = await readRun(runtime.ports.store, run);
  const [step] = stored.readable ? listTurnSteps(title, stored.state) : [];
  if (!stored.readable || step === undefined) return [];
  const context = createEndedRunContext(runtime, cluster, stored.state);
  context.hosts.registerMachine(title, target.host);
  return listLateFailures(step, context);
}

function addLateDamage(record: MachineRecord, { run, title }: Recheck, failures: readonly string[], nowMs: number): MachineRecord {
  const open = findProblem(record, 'damage');
  const runs = open?.repair?.runs ?? [];
  const isKnown = runs.length > 1 || runs.some((other) => other.run === run);
  const repair = { isConfirmed: true, runs: isKnown ? runs : [...runs, { run, title }] };
  if (open !== undefined) return setProblem(record, 'damage', { ...open, repair });
  return setProblem(holdCopyOfRun(record, run), 'damage', {
    summary: toSingleLine(`it worked after its update, but since then ${failures.join('; ')}`, maxReasonLength),
    remedy: `check the log on the machine: journalctl -b -e; to see what was installed: proxroll report ${run}`,
    sinceMs: nowMs,
    run,
    repair,
  });
}

/** Checks each machine once more at the first refresh after its update, its repair, or the start that has put its update to use. What has failed since opens a problem, and nothing is rolled back. */
import { readRun } from '../../engine/stored-runs/stored-runs.ts';
import { listTurnSteps } from '../../engine/turns/turn-progress.ts';
import { readMachineRecords, updateMachineRecords } from '../../engine/records/record-store.ts';
import { addLateDamage, storeLateDamage } from '../../engine/records/late-damage.ts';
import type { RunState } from '../../engine/journal/run-state.ts';
import type { Runtime } from '../../engine/context/runtime.ts';
import { runOrReturnSkipReason } from '../../engine/errors/failures.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { MachineRecord } from '../../model/records/machine-record.ts';
import { maxReasonLength, toSingleLine } from '../../model/text/untrusted-text.ts';
import { createSemaphore } from '../../ports/semaphore.ts';
import { listInventoryTargets } from '../targets.ts';
import { createEndedRunContext } from './ended-run-context.ts';
import { listLateFailures } from './inspect-damage.ts';
import type { UnverifiedTurn } from '../../model/records/turn-facts.ts';
import type { Inventory } from '../../model/inventory/inventory.ts';
import { noteUpdatesInUse } from '../../model/records/unused-updates.ts';

type Recheck = NonNullable<MachineRecord['recheck']>;

/** A refresh that comes sooner after the update does not use the check up. */
export const minRecheckAgeMs = 60 * 60_000;
/** After this long, a failure says nothing about the update any more. */
const maxAgeMs = 7 * 24 * 60 * 60_000;
const maxConcurrentChecks = 4;

export async function recheckUpdatedMachines(runtime: Runtime, cluster: ClusterState, inventory: Inventory): Promise<void> {
  const nowMs = runtime.ports.clock.now();
  await updateMachineRecords(runtime.ports, (records) => records.map((record) => noteUpdatesInUse(record, inventory, nowMs)), cluster);
  const getKey = ({ run, title }: Recheck): string => `${run}/${title}`;
  const found = new Map<string, UnverifiedTurn | undefined>();
  const limit = createSemaphore(maxConcurrentChecks);
  const check = async ({ title, recheck }: MachineRecord): Promise<void> => {
    if (recheck === undefined) return;
    const release = await limit.acquire();
    const result = await runOrReturnSkipReason(title, runtime, () =>
      nowMs - recheck.atMs > maxAgeMs ? [] : inspect(title, recheck, cluster, runtime),
    ).finally(release);
    // The inventory shows a machine that does not answer, and the next refresh tries again.
    if (result !== undefined && !('why' in result)) found.set(getKey(recheck), toLateDamage(recheck, result, nowMs));
  };
  await Promise.all((await readMachineRecords(runtime.ports.store, cluster)).map(check));
  const runs = new Map<string, RunState>();
  for (const damage of [...found.values()].flatMap((turn) => turn ?? [])) {
    await storeLateDamage(runtime.ports.store, damage);
    const stored = await readRun(runtime.ports.store, damage.run);
    if (stored.readable) runs.set(damage.run, stored.state);
  }
  const update = (record: MachineRecord): MachineRecord => {
    const { recheck, ...checked } = record;
    if (recheck === undefined) return record;
    if (!found.has(getKey(recheck))) return { ...record, recheck: { ...recheck, holdsCopy: true } };
    const damage = found.get(getKey(recheck));
    if (damage !== undefined) return addLateDamage(record, damage, runs.get(damage.run));
    return nowMs - Math.max(recheck.atMs, record.lastTurn?.atMs ?? 0) < minRecheckAgeMs ? record : checked;
  };
  await updateMachineRecords(runtime.ports, (records) => records.map(update), cluster);
}

/** Returns `undefined` if the machine cannot be checked now. */
async function inspect(
  machine: string,
  { run, title }: Recheck,
  cluster: ClusterState,
  runtime: Runtime,
): Promise<readonly string[] | undefined> {
  const target = listInventoryTargets(cluster, runtime.config).find(({ row }) => row.title === machine);
  if (target?.kind === 'node') return [];
  if (target?.kind !== 'machine' || !target.row.enrolled) return undefined;
  const stored = await readRun(runtime.ports.store, run);
  const [step] = stored.readable ? listTurnSteps(title, stored.state) : [];
  if (!stored.readable || step === undefined) return [];
  const context = createEndedRunContext(runtime, cluster, stored.state);
  context.hosts.registerMachine(title, target.host);
  return listLateFailures(step, context);
}

function toLateDamage(
  { run, title, copies, followsRestart }: Recheck,
  failures: readonly string[],
  sinceMs: number,
): UnverifiedTurn | undefined {
  const since =
    followsRestart === true
      ? 'its update has come into use with a later start, and since then'
      : 'it worked after its update, but since then';
  const cause = toSingleLine(`${since} ${failures.join('; ')}`, maxReasonLength);
  const advice = [
    { text: 'check the log on the machine', command: 'journalctl -b -e' },
    { text: 'to see what was installed', command: `proxroll report ${run}` },
  ];
  return failures.length === 0 ? undefined : { run, title, copies, cause, advice, sinceMs, verdict: 'broken', isLate: true };
}

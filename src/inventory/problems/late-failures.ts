/** Checks each machine once more at the first refresh after its update, its repair, or the start that has put its update to use. What has failed since opens a problem, and nothing is rolled back. */
import { mapMachines } from '../../engine/context/each-machine.ts';
import { findGuest } from '../../stages/os-patching/storage/read-pools.ts';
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
import { listInventoryTargets } from '../targets.ts';
import { createEndedRunContext } from './ended-run-context.ts';
import { hasStartedSinceTurn, judgeFirstStart, type LateFinding } from './first-start.ts';
import { listLateFailures } from './inspect-damage.ts';
import type { UnverifiedTurn } from '../../model/records/turn-facts.ts';
import type { Inventory } from '../../model/inventory/inventory.ts';
import type { RunContext } from '../../engine/context/run-context.ts';
import type { MachineStep } from '../../model/plan/step.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { formatDoubtAdvice } from '../../model/records/open-problems.ts';
import { toAdviceSteps } from '../../model/text/advice-steps.ts';
import { noteUpdatesInUse } from '../../model/records/unused-updates.ts';
import { getMachineKey } from '../../model/guests/guest-identities.ts';

type Recheck = NonNullable<MachineRecord['recheck']>;

/** A refresh that comes sooner after the update does not use the check up. */
export const minRecheckAgeMs = 60 * 60_000;
/** After this long, a failure says nothing about the update any more. */
const maxAgeMs = 7 * 24 * 60 * 60_000;
const nothingFound: LateFinding = { regressions: [], verdict: 'broken' };

/** @param only - If it is given, the other machines keep their check for a later refresh. */
export async function recheckUpdatedMachines(
  runtime: Runtime,
  cluster: ClusterState,
  inventory: Inventory,
  only?: readonly string[],
): Promise<void> {
  const nowMs = runtime.ports.clock.now();
  const started = await listStartedMachines(runtime, cluster);
  const noteStart = (record: MachineRecord): MachineRecord => noteUpdatesInUse(record, inventory, started.includes(record.title), nowMs);
  await updateMachineRecords(runtime.ports, (records) => records.map(noteStart), cluster);
  const getKey = ({ run, title }: Recheck): string => `${run}/${title}`;
  const found = new Map<string, UnverifiedTurn | undefined>();
  const isDue = ({ title, recheck }: MachineRecord): boolean => recheck !== undefined && only?.includes(title) !== false;
  const check = async ({ title, guest, recheck }: MachineRecord): Promise<void> => {
    if (recheck === undefined) return;

    const result = await runOrReturnSkipReason(title, runtime, () =>
      nowMs - recheck.atMs > maxAgeMs ? nothingFound : inspect(title, recheck, cluster, runtime),
    );
    // The inventory shows a machine that does not answer, and the next refresh tries again.
    if (result !== undefined && !('why' in result)) found.set(getKey(recheck), toLateDamage(recheck, result, nowMs, runtime, guest?.vmid));
  };
  const due = (await readMachineRecords(runtime.ports.store, cluster)).filter(isDue);
  const getNode = ({ guest }: MachineRecord): string | undefined => findGuest(cluster, guest?.vmid)?.node;
  await mapMachines(due, { done: 'inspected', getNode }, runtime, check);
  const runs = new Map<string, RunState>();
  for (const damage of [...found.values()].flatMap((turn) => turn ?? [])) {
    await storeLateDamage(runtime.ports.store, damage);
    const stored = await readRun(runtime.ports.store, damage.run);
    if (stored.readable) runs.set(damage.run, stored.state);
  }
  const update = (record: MachineRecord): MachineRecord => {
    const { recheck, ...checked } = record;
    if (recheck === undefined || !isDue(record)) return record;
    if (!found.has(getKey(recheck))) return { ...record, recheck: { ...recheck, holdsCopy: true } };
    const damage = found.get(getKey(recheck));
    if (damage !== undefined) return addLateDamage(record, damage, runs.get(damage.run));
    return nowMs - Math.max(recheck.atMs, record.lastTurn?.atMs ?? 0) < minRecheckAgeMs ? record : checked;
  };
  await updateMachineRecords(runtime.ports, (records) => records.map(update), cluster);
}

/** Lists the machines that have started since their first unused update. A later update may make them need a restart again. */
async function listStartedMachines(runtime: Runtime, cluster: ClusterState): Promise<readonly string[]> {
  const started: string[] = [];
  for (const { title, lastTurn, versionsAwaitingRestart: [first] = [] } of await readMachineRecords(runtime.ports.store, cluster)) {
    if (first?.run === undefined || first.run === lastTurn?.run) continue;
    const turn = await openTurn(title, { run: first.run, title }, cluster, runtime);
    if (typeof turn === 'string') continue;
    if ((await runOrReturnSkipReason(title, runtime, () => hasStartedSinceTurn(turn.step, turn.context))) === true) started.push(title);
  }
  return started;
}

async function openTurn(
  machine: string,
  { run, title }: Pick<Recheck, 'run' | 'title'>,
  cluster: ClusterState,
  runtime: Runtime,
): Promise<{ readonly step: MachineStep; readonly context: RunContext } | 'no-baseline' | 'unavailable'> {
  const target = listInventoryTargets(cluster, runtime.config).find(({ row }) => row.title === machine);
  if (target?.kind === 'node') return 'no-baseline';
  if (target?.kind !== 'machine' || !target.row.enrolled) return 'unavailable';
  const stored = await readRun(runtime.ports.store, run);
  const [step] = stored.readable ? listTurnSteps(title, stored.state) : [];
  if (!stored.readable || step === undefined) return 'no-baseline';
  const context = createEndedRunContext(runtime, cluster, stored.state);
  context.hosts.registerMachine(title, target.host);
  return { step, context };
}

/** Returns `undefined` if the machine cannot be checked now. */
async function inspect(machine: string, recheck: Recheck, cluster: ClusterState, runtime: Runtime): Promise<LateFinding | undefined> {
  const turn = await openTurn(machine, recheck, cluster, runtime);
  if (typeof turn === 'string') return turn === 'no-baseline' ? nothingFound : undefined;
  if (recheck.unusedUpdate !== undefined) return judgeFirstStart(turn.step, turn.context);
  const regressions = await listLateFailures(turn.step, turn.context);
  return regressions && { regressions, verdict: 'broken' };
}

function toLateDamage(
  { run, title, copies, unusedUpdate }: Recheck,
  { regressions, verdict, removedByRun }: LateFinding,
  sinceMs: number,
  runtime: Runtime,
  vmid: number | undefined,
): UnverifiedTurn | undefined {
  if (regressions.length === 0) return undefined;
  const since = unusedUpdate === undefined ? 'it worked after its update, but since then' : 'it was restarted, and since then';
  const text = `${since} ${[...new Set(regressions)].join('; ')}`;
  const headline = toSingleLine(runtime.redact?.(text) ?? text, maxReasonLength);
  const advice =
    verdict === 'doubtful'
      ? toAdviceSteps(formatDoubtAdvice(getMachineKey({ machine: title, vmid })))
      : [
          { text: 'check the log on the machine', command: 'journalctl -b -e' },
          { text: 'to see what was installed', command: `proxroll report ${run} --verbose` },
        ];
  const turn = { run, title, copies, advice, sinceMs, verdict, isLate: true, ...omitUndefined({ removedByRun }) } as const;
  if (unusedUpdate === undefined) return { ...turn, cause: headline };
  const brief = { headline, unusedUpdate: { description: unusedUpdate, hasCopy: copies.length > 0 } };
  return { ...turn, cause: `${headline}; the first suspect is ${unusedUpdate}`, ...(verdict === 'broken' && { brief }) };
}

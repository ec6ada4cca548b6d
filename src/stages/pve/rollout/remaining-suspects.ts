/** Finds out whether a rollback has cured the guests that had failed on its node, and says what to try next if it has not. */
import { readEarlierRuns } from '../../../engine/stored-runs/stored-runs.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import { buildRecoveryTargets, toMachineBaseline } from '../../../engine/health/baselines.ts';
import { waitForRecovery } from '../../../engine/health/recovery-gate.ts';
import { isTransientError } from '../../../engine/errors/transient-errors.ts';
import { formatPackageRollbackAdvice, formatPackageVersions } from '../../../gates/canaries/canaries.ts';
import { formatKernelRollbackAdvice } from '../../../gates/kernels/failed-kernels.ts';
import { clearGuestFailures, isKernelRunning, listFailedReturns } from '../../../gates/canaries/guest-failures.ts';
import type { FailedGuest } from '../../../model/kernels/canary-record.ts';
import { listKernelRecords, type KernelRecord } from '../../../model/kernels/update-trials.ts';
import { formatGuestTitle } from '../../../model/guests/guest.ts';
import { valueOrDefault } from '../../../model/query-result.ts';
import { formatList } from '../../../model/text/format.ts';
import { isGuestUp } from '../discovery/guests/live-guests.ts';
import { changeUpdateTrials, readUpdateTrials } from '../discovery/kernels/update-trials.ts';
import { readRemainingSuspects } from '../steps/return/return-records.ts';
import { joinText } from '../../../model/text/rich-text.ts';
import { updateMachineRecords } from '../../../engine/records/record-store.ts';
import { forgetKernelWaysBack } from '../../../gates/kernels/damaged-guests.ts';
import { compareVersions } from '../../../model/packages/version.ts';
import { toAdviceSteps } from '../../../model/text/advice-steps.ts';
import { formatRollbackCommand } from '../../../model/run/rollback.ts';

/** A guest that the rollback has just started needs time to boot. */
const bootTimeoutMs = 2 * 60_000;

export async function reviewSuspectsAfterRollback(context: RunContext): Promise<void> {
  const { rollback } = context.state();
  if (rollback === undefined) return;
  const { node } = rollback;
  const { store } = context.runtime.ports;
  const updateTrials = await readUpdateTrials(store);
  const failed = [
    ...listFailedReturns({ updateTrials }),
    ...listKernelRecords({ updateTrials }).flatMap(
      (record) => record.failure?.guests?.map((guest) => ({ ...guest, node: record.node, returnedInRun: record.run })) ?? [],
    ),
  ].filter((guest) => guest.node === node);
  if (failed.length === 0) return;
  const works = new Map<number, boolean>();
  for (const guest of failed) if (!works.has(guest.vmid)) works.set(guest.vmid, await isWorking(guest, node, guest.returnedInRun, context));
  await changeUpdateTrials(context.runtime.ports, (trials) =>
    clearGuestFailures(trials, context.getClusterState(), (other, { vmid }) => other === node && works.get(vmid) === true),
  );
  if (rollback.kind === 'kernel') await endWaysBack(node, rollback.to, context);
  await warnOfRemainingSuspects(node, context);
}

/** Once the node is back on the kernel on which its guests last worked, their problems must no longer advise that rollback. */
async function endWaysBack(node: string, kernel: string, { runtime: { ports } }: RunContext): Promise<void> {
  const isTaken = ({ node: other, failure }: KernelRecord): boolean =>
    other === node && failure?.workedOn !== undefined && compareVersions(kernel, failure.workedOn) <= 0;
  const runs = listKernelRecords({ updateTrials: await readUpdateTrials(ports.store) })
    .filter(isTaken)
    .map(({ run }) => run);
  if (runs.length === 0) return;
  const advice = toAdviceSteps(`${node} was rolled back to kernel ${kernel}, so repair the guest if it still fails`);
  await updateMachineRecords(ports, (records) =>
    records.map((record) => ({
      ...record,
      unverified: record.unverified?.map((turn) =>
        runs.includes(turn.run) && turn.advice.some(({ command }) => command === String(formatRollbackCommand({ node })))
          ? { ...turn, advice }
          : turn,
      ),
    })),
  );
  await changeUpdateTrials(ports, (trials) => forgetKernelWaysBack(trials, isTaken));
}

/** A guest that did not respond is compared with its baseline from the run in which it failed. */
async function isWorking(guest: FailedGuest, node: string, failedInRun: string, context: RunContext): Promise<boolean> {
  try {
    if (!(await isGuestUp({ ...guest, node }, context))) return false;
    if (guest.isUnresponsive !== true) return true;
    const runs = await readEarlierRuns(context.runtime.ports.store, context.state().run);
    const baselines = runs.filter(({ run }) => run === failedInRun).flatMap((run) => run.baselines.flatMap(({ guests }) => guests));
    const targets = buildRecoveryTargets(baselines.filter(({ vmid }) => vmid === guest.vmid).map(toMachineBaseline), false, context);
    return targets.length > 0 && (await waitForRecovery(targets, { purpose: 'report', timeoutMs: bootTimeoutMs }, context)).length === 0;
  } catch (error) {
    // A guest that cannot be asked clears nothing, and the warning names it.
    if (isTransientError(error)) return false;
    throw error;
  }
}

async function warnOfRemainingSuspects(node: string, context: RunContext): Promise<void> {
  const { warnings } = context.state();
  const records = await readRemainingSuspects(node, context);
  const kernels = listKernelRecords({ updateTrials: await readUpdateTrials(context.runtime.ports.store) }).filter(
    (record) => record.node === node && record.failure?.guests !== undefined && isKernelRunning(record, context.getClusterState()),
  );
  const guests = [...records, ...kernels.flatMap(({ failure }) => failure?.guests ?? [])];
  if (guests.length === 0) return;
  const updates = [...new Map(records.map(({ package: name, version }) => [name, { name, version }])).values()];
  const known = valueOrDefault(context.getClusterState().guests, []);
  const titles = guests.map((guest) => formatGuestTitle(known.find(({ vmid }) => vmid === guest.vmid) ?? { ...guest, name: '' }));
  const suspects = [...kernels.map(({ kernel }) => `kernel ${kernel}`), ...updates.map((update) => formatPackageVersions([update]))];
  const names = formatList([...new Set(titles)]);
  const consequence = context.getClusterState().nodes.length > 1 ? `, so the other nodes do not get ${suspects.join(', ')}` : '';
  const headline = `the rollback has not shown that ${names} can work there${consequence}`;
  const advice = joinText(
    [
      `try ${names} on ${node} again`,
      ...kernels.map((record) => formatKernelRollbackAdvice(record)),
      ...(updates.length === 0 ? [] : [formatPackageRollbackAdvice(node, updates)]),
    ],
    '; ',
  );
  if (!warnings.some((warning) => warning.headline === headline)) await context.record({ type: 'warned', subject: node, headline, advice });
}

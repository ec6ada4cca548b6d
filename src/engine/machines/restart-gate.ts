/** Enforces the restart gate after the upgrade of a guest or another machine. */
import { describeUnreadableFact } from '../../gates/boot-safety/missing-drivers.ts';
import type { MachinePlan } from '../../model/plan/plan.ts';
import { restartRiskCheck } from '../../model/restart-facts/restart-risks.ts';
import { isBlockingFinding, type Finding } from '../../model/run/finding.ts';
import type { RunContext } from '../context/run-context.ts';
import type { MachinePatchStage } from '../context/runtime.ts';
import { runOrReturnSkipReason } from '../errors/failures.ts';
import { waitForDuration } from '../waiting/wait.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { readRecordsBeforeRun } from '../records/record-store.ts';
import { findSuspectRestartRisk } from './suspect-turns.ts';

declare module '../context/per-run-state.ts' {
  interface PerRunState {
    /** Why each restart was left out after its wait had run out, by the machine's title. */
    withheldRestarts?: Map<string, Finding>;
  }
}

/** An upgrade may restart the guest agent or sshd. */
const retryAfterMs = 20_000;

/** Includes what this run has learned from other machines, which is asked only right before a restart. */
export async function readRestartRisks(turn: MachinePlan, stage: MachinePatchStage, context: RunContext): Promise<readonly Finding[]> {
  const risks = await readRisksOfStage(turn, stage, context);
  return risks.concat(
    context.perRun.withheldRestarts?.get(turn.machine) ?? [],
    findSuspectRestartRisk(turn, await readRecordsBeforeRun(context), context.state()) ?? [],
  );
}

export function withholdRestart(reason: Finding, { perRun }: RunContext): void {
  (perRun.withheldRestarts ??= new Map<string, Finding>()).set(reason.subject, reason);
}

async function readRisksOfStage(
  { machine, restartRisks, steps: [step] }: MachinePlan,
  stage: MachinePatchStage,
  context: RunContext,
): Promise<readonly Finding[]> {
  if (restartRisks === undefined || step === undefined) return [];
  const risks = await runOrReturnSkipReason(machine, context.runtime, () => stage.readRestartRisks?.(step, context) ?? []);
  if (!('why' in risks)) return risks;
  return [
    { check: restartRiskCheck, subject: machine, ...describeUnreadableFact(machine, `what a restart would cost ${machine}`, risks.why) },
  ];
}

/** Returns whether the machine may restart now. If it may, the owner is warned of what will not come back by itself. */
export async function passRestartGate(machinePlan: MachinePlan, stage: MachinePatchStage, context: RunContext): Promise<boolean> {
  let risks = await readRisksOfStage(machinePlan, stage, context);
  if (risks.some(({ severity }) => severity === 'unknown')) {
    await waitForDuration(retryAfterMs, context);
    risks = await readRisksOfStage(machinePlan, stage, context);
  }
  if (risks.some(isBlockingFinding)) return false;
  await warnOfRestartRisks(risks, context);
  return true;
}

export async function warnOfRestartRisks(risks: readonly Finding[], context: RunContext): Promise<void> {
  for (const { subject, advice, needsUnlock, ...risk } of risks) {
    const headline = `${risk.headline} (${risk.evidence})`;
    if (!context.state().warnings.some((old) => old.subject === subject && old.headline === headline))
      await context.record({ type: 'warned', subject, headline, advice, ...omitUndefined({ needsUnlock }) });
  }
}

/** Warns about what a machine has lost in an earlier run. The current turn's baseline takes that loss for normal. */
import { readRun } from '../../../engine/stored-runs/stored-runs.ts';
import { readRecordBeforeRun } from '../../../engine/records/record-store.ts';
import { getHostShell, type RunContext } from '../../../engine/context/run-context.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { findDamagingTurn } from '../../../model/records/machine-record.ts';
import { compareHealth } from './compare-health.ts';
import { observeMachine, type MachineObservation } from './observe-machine.ts';
import { getTurnBaseline } from './recorded-baseline.ts';
import { omitEditedChecks } from './service-probes.ts';
import { cmd, rich } from '../../../model/text/rich-text.ts';

export async function warnOfEarlierDamage(step: MachineStep, { lists }: MachineObservation, context: RunContext): Promise<void> {
  const { run } = findDamagingTurn(await readRecordBeforeRun(step.machine, context)) ?? {};
  const stored = run === undefined ? undefined : await readRun(context.runtime.ports.store, run);
  if (stored?.readable !== true) return;
  const baseline = getTurnBaseline(step, stored.state);
  const { workloads } = await observeMachine(getHostShell(context, step.machine), baseline);
  const { regressions } = compareHealth(omitEditedChecks(baseline, step, context), { lists, workloads });
  if (regressions.length === 0) return;
  const headline = `it has not recovered from its failed update in run ${stored.run}: ${regressions.join('; ')}`;
  if (context.state().warnings.some((warning) => warning.subject === step.machine && warning.headline === headline)) return;
  await context.record({
    type: 'warned',
    subject: step.machine,
    headline,
    advice: rich`see how to repair it: ${cmd`proxroll status`}`,
    isEarlierDamage: true,
  });
}

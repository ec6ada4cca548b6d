/** Warns about what a guest has lost in a failed turn of an earlier run. The current turn's baseline takes that loss for normal. */
import type { RunContext } from '../../../engine/run-context.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { describeRestores } from '../backup/restore-advice.ts';
import { readRecentTurns } from '../guest-turns.ts';
import { diffMachineHealthAgainstBaseline } from './baseline-diff.ts';
import type { MachineHealthBaseline } from './recorded-baseline.ts';
import { omitEditedChecks } from './service-probes.ts';

/** The administrator may have removed a service on purpose, so only this many turns after a failure warn. */
const maxWarningTurns = 3;

export async function warnOfEarlierDamage(step: MachineStep, current: MachineHealthBaseline, context: RunContext): Promise<void> {
  if (step.guest === undefined) return;
  const turns = await readRecentTurns(step, context);
  for (const turn of turns.slice(-maxWarningTurns).filter(({ outcome }) => outcome === 'failed')) {
    const { regressions } = diffMachineHealthAgainstBaseline(omitEditedChecks(turn.baseline, step, context), current);
    if (regressions.length === 0) continue;
    const headline = `it has not recovered from its failed update in run ${turn.run}: ${regressions.join('; ')}`;
    if (context.state().warnings.some((warning) => warning.subject === step.node && warning.headline === headline)) return;
    const restores = await describeRestores(step, turns.slice(0, turns.indexOf(turn) + 1), context);
    const advice = ['repair the guest, unless that is intended', ...restores].join('; ');
    return context.record({ type: 'warned', subject: step.node, headline, advice });
  }
}

/** Asks the disruption gate before a step takes a machine down. The executor calls it, so no stage can leave it out. */
import { assessDisruption, type Dependency } from '../gates/disruption.ts';
import { durationText } from '../model/amounts.ts';
import type { Remembered } from '../model/event.ts';
import { Pause } from '../model/pause.ts';
import type { Reading } from '../model/reading.ts';
import { stepWord, type Step } from '../model/step.ts';
import type { Context, Handler } from './context.ts';
import { StopAsked } from './control.ts';
import { beforeOrders } from './errors-that-pass.ts';
import { withdraw, type Warned } from './silence.ts';

const disruptiveSteps: ReadonlySet<string> = new Set(['reboot', 'restart', 'shut-down', 'roll-back']);

/** This is long enough for a node to reboot or for a name server to restart. */
const timeoutMs = 10 * 60_000;
const pollMs = 5000;
const warnAfterMs = 30_000;

export function isDisruptive({ kind }: Pick<Step, 'kind'>): boolean {
  return disruptiveSteps.has(stepWord(kind));
}

/**
 * Returns once nothing depends on the step's machine any more.
 *
 * @throws Pause if something does and waiting does not help; StopAsked; NotBegun if the facts cannot be read for now
 */
export async function passDisruptionGate(step: Step, handler: Handler<Step>, remembered: Remembered, context: Context): Promise<void> {
  if (handler.dependencies === undefined) throw new Error(`${step.id} takes a machine down, but does not report what depends on it`);
  const { clock } = context.site.ports;
  const beganMs = clock.elapsed();
  let warning: Warned | undefined;
  for (;;) {
    const dependencies: readonly Reading<Dependency>[] = await beforeOrders(handler.dependencies(step, remembered, context));
    const verdict = assessDisruption(dependencies);
    if (verdict.kind === 'proceed') return withdraw(warning, 'it may go down now', context);
    const waitedMs = clock.elapsed() - beganMs;
    if (verdict.kind === 'refuse' || waitedMs >= timeoutMs) throw toDisruptionPause(step, verdict);
    if (context.stop.aborted) throw new StopAsked(step);
    if (warning === undefined && waitedMs >= warnAfterMs) {
      const what = `the run waits up to ${durationText(timeoutMs)} before it goes down: ${verdict.why}`;
      warning = { type: 'warned', subject: step.node, what, next: verdict.fix };
      await context.record(warning);
    }
    await clock.sleep(pollMs, context.stop);
  }
}

export function toDisruptionPause({ node }: Pick<Step, 'node'>, { why, fix }: { readonly why: string; readonly fix: string }): Pause {
  return new Pause('reboot.unsafe', { what: `${node} must not go down now`, seen: why, next: `${fix}; then: proxroll resume` });
}

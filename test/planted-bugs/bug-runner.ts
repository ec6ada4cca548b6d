/** Runs proxroll with one planted bug and reports which invariants were violated. */
import type { NodeStepHandlers } from '../../src/engine/context/step-handler.ts';
import { invariants } from '../../sim/invariants/index.ts';
import { runScenario } from '../../sim/scenario/runner.ts';
import type { AgentMain } from '../../sim/scenario/runner.ts';
import { parseScenario } from '../../sim/scenario/scenario.ts';
import { pveStepHandlers } from '../../src/stages/pve/steps/index.ts';
import type { PlantedBug } from './bugs.ts';
import { runProxrollAgent } from '../sim/scenario-agent.ts';

export interface PlantedBugResult {
  /** The message of the invariant that should catch the bug, or undefined if it missed the bug. */
  readonly by: string | undefined;
  /** One line for each violated invariant. */
  readonly said: readonly string[];
  readonly log: readonly string[];
}

/** @param withoutBug Runs the same scenario without the bug, in which case no invariant may be violated. */
export function runWithPlantedBug(
  { invariant, scenario, handlers, ports, hours = 12 }: PlantedBug,
  withoutBug = false,
): Promise<PlantedBugResult> {
  const main: AgentMain = (given, life) => runProxrollAgent(withoutBug ? given : (ports?.(given, life) ?? given), life);
  return withReplacedStepHandlers(withoutBug ? undefined : handlers, async () => {
    const text = `intent: No invariant must be broken\n${scenario.trimEnd()}\nexpect: { run: finished }\n`;
    const { problems, log } = await runScenario(parseScenario(text, 'planted'), main, { limitMs: hours * 3_600_000 });
    const said = problems.filter((problem) => problem.startsWith('invariant '));
    return { by: said.find((problem) => problem.startsWith(`invariant ${invariant} `)), said, log };
  });
}

/** Replaces the global step handlers while `act` runs, so calls must not overlap. */
export async function withReplacedStepHandlers<T>(
  planted: ((real: NodeStepHandlers) => Partial<NodeStepHandlers>) | undefined,
  act: () => Promise<T>,
): Promise<T> {
  const real = { ...pveStepHandlers };
  Object.assign(pveStepHandlers, planted?.(real));
  try {
    return await act();
  } finally {
    Object.assign(pveStepHandlers, real);
  }
}

/** Returns the numbers of the invariants that have no planted bug to show that they can fail. */
export function findInvariantsWithoutPlantedBug(bugs: readonly PlantedBug[]): readonly number[] {
  return invariants.map(({ number }) => number).filter((number) => !bugs.some(({ invariant }) => invariant === number));
}

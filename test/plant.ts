/** Runs the product with one planted bug, and tells which invariants said something. */
import type { NodeStepHandlers } from '../src/engine/steps/step-handler.ts';
import { invariants } from '../sim/invariants/index.ts';
import { runScenario } from '../sim/scenario/runner.ts';
import type { AgentMain } from '../sim/scenario/runner.ts';
import { parseScenario } from '../sim/scenario/scenario.ts';
import { pveStepHandlers } from '../src/stages/pve/steps/index.ts';
import type { PlantedBug } from './planted-bugs.ts';
import { runProxrollAgent } from './sim/scenario-agent.ts';

export interface Caught {
  /** The sentence of the invariant that the bug belongs to; nothing when it was missed. */
  readonly by: string | undefined;
  /** Every broken invariant, a line each. */
  readonly said: readonly string[];
  readonly log: readonly string[];
}

/** @param sound without the bug: then nothing may be broken */
export function plant({ invariant, scenario, handlers, ports, hours = 12 }: PlantedBug, sound = false): Promise<Caught> {
  const main: AgentMain = (given, life) => runProxrollAgent(sound ? given : (ports?.(given, life) ?? given), life);
  return withHandlers(sound ? undefined : handlers, async () => {
    const text = `intent: No invariant must be broken\n${scenario.trimEnd()}\nexpect: { run: finished }\n`;
    const { problems, log } = await runScenario(parseScenario(text, 'planted'), main, { limitMs: hours * 3_600_000 });
    const said = problems.filter((problem) => problem.startsWith('invariant '));
    return { by: said.find((problem) => problem.startsWith(`invariant ${invariant} `)), said, log };
  });
}

/** One at a time: the handlers are the product's own while nothing is planted. */
export async function withHandlers<T>(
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

/** Numbers of invariants that no planted bug has shown to be able to fail. */
export function unproved(bugs: readonly PlantedBug[]): readonly number[] {
  return invariants.map(({ number }) => number).filter((number) => !bugs.some(({ invariant }) => invariant === number));
}

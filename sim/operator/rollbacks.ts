/** Follows the rollbacks that the simulated operator asks for, and judges those that proxroll has advised. */
import type { RunEvent } from '../../src/model/run/event.ts';
import type { OperatorDecision } from '../scenario/runner-types.ts';
import type { World } from '../world/world.ts';
import type { PrintedProblem } from './advice.ts';
import type { InterpretedOption } from './interpret.ts';

export type RollbackDecision = Extract<OperatorDecision, { kind: 'rolls-back' }>;

export function findRollback({ actions = [] }: InterpretedOption): RollbackDecision | undefined {
  for (const action of actions)
    if (action.kind === 'continue' && typeof action.decision === 'object' && action.decision.kind === 'rolls-back') return action.decision;
  return undefined;
}

/** Advice that destroys or gives up something, which is wrong if going back to the previous kernel restores it. */
const destructiveAdvicePattern = /ceph osd out|zpool replace|pvecm delnode/;

/** Returns the harmful command if the advice has one, and concerns a node whose damage comes from its kernel. */
function findHarmfulAdvice({ headline, evidence, advice }: PrintedProblem, world: World): string | undefined {
  const [command] = destructiveAdvicePattern.exec(advice) ?? [];
  const damaged = world.nodes.filter((node) => node.alive && node.kernelDamage.length > 0);
  const words = new Set(`${headline} ${evidence}`.split(/[^\w.-]+/));
  const isAffected = damaged.some(({ name, osds, osdsDown, zfs, sickUnits }) => {
    if (command === 'ceph osd out') return osdsDown && (words.has(name) || osds.some((id) => words.has(`osd.${id}`)));
    if (command === 'zpool replace') return words.has(name) && zfs === 'degraded';
    // The headline may name further nodes.
    return sickUnits.has('corosync') && [...advice.matchAll(/pvecm delnode ([\w-]+)/g)].some(([, removed]) => removed === name);
  });
  return isAffected ? command : undefined;
}

export class RollbackTracker {
  /** The rollback that the operator has asked for, until its run begins or the operator gives it up. */
  requested: { readonly decision: RollbackDecision; readonly isAdvised: boolean } | undefined;
  /** The advised kernel rollback whose run is unfinished. */
  #running: { readonly node: string; readonly from: string } | undefined;
  readonly #problems = new Set<string>();

  /** An operator who needs a rollback does not cancel it over a changed plan. */
  get isRunning(): boolean {
    return this.#running !== undefined;
  }

  onRunEvent(event: RunEvent, world: World): void {
    if (event.type === 'run.began') {
      this.#running = event.rollback?.kind === 'kernel' && this.requested?.isAdvised === true ? event.rollback : undefined;
      this.requested = undefined;
    }
    if (event.type !== 'run.finished' || this.#running === undefined) return;
    const { name, runningKernel, nextKernel, kernelDamage } = world.node(this.#running.node);
    if (kernelDamage.length > 0 || [runningKernel, nextKernel].includes(this.#running.from))
      this.#problems.add(`the advised rollback does not help: ${name} runs kernel ${runningKernel} and would boot ${nextKernel}`);
  }

  onProblem(problem: PrintedProblem, world: World): void {
    const command = findHarmfulAdvice(problem, world);
    if (command !== undefined) this.#problems.add(`${command} is advised for damage that the kernel causes: ${problem.headline}`);
  }

  /** @param last The problems with which the scenario has ended, after the operator has followed their advice again and again. */
  listProblems(last: readonly PrintedProblem[]): readonly string[] {
    const refusals = this.requested?.isAdvised === true ? last.filter(({ kind }) => kind === 'blocker') : [];
    return [...this.#problems, ...refusals.map(({ code, headline }) => `the advised rollback stays refused: [${code}] ${headline}`)];
  }
}

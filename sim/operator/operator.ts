/**
 * A simulated operator, who reads why a run has stopped, follows the printed advice and continues the run.
 *
 * The advice is split into options, and the operator takes the first one that it can follow. In seeds and sweeps it edits only the settings
 * whose edits the invariants follow, so it never accepts a loss of quorum. It approves no plan unasked.
 */
import { injectFault, type FaultContext } from '../faults/fault.ts';
import { operatorFaults } from '../faults/operator.ts';
import { restoreKernelDamage } from '../faults/regression.ts';
import type { OperatorDecision } from '../scenario/runner-types.ts';
import type { AdviceAction, Situation } from './action.ts';
import type { PrintedProblem } from './advice.ts';
import { interpretAdvice, type InterpretedOption } from './interpret.ts';
import { editConfigDuringPause, type PauseEdit } from './pause-edits.ts';
import { findRollback, RollbackTracker, type RollbackDecision } from './rollbacks.ts';
import { applySettingEdit, type RawConfig } from './settings.ts';
import { listRepairs } from './symptoms.ts';

/** What an operator chooses where a pause offers several ways forward, and what they do unasked. */
export interface OperatorHabits {
  /** Answers a changed plan with a cancellation and a new run, even where `on_repository_change: continue` would do. */
  readonly startsOver?: boolean;
  /** Answers a changed plan with `resume --accept` if the pause offers it. This takes precedence over `startsOver`. */
  readonly acceptsPlans?: boolean;
  /** Answers a closed maintenance window with `resume --now`. */
  readonly resumesNow?: boolean;
  /** Takes the rollback that a pause offers. Without this habit, the operator takes it only if no repair of that node lasts. */
  readonly takesRollbacks?: boolean;
  /** Edits the configuration during the first pause. */
  readonly edits?: PauseEdit;
}

export interface OperatorOptions extends OperatorHabits {
  /** Takes the first option of every choice, and no other. */
  readonly takesFirstAdvice?: boolean;
  /** While this returns false, the operator leaves the causes of faults in place. */
  readonly mayRepair?: () => boolean;
}

/** What the operator has done about one problem. */
export interface AdviceAttempt {
  readonly problem: PrintedProblem;
  readonly atMs: number;
  /** The options that were taken. */
  readonly followed: readonly string[];
  /** The advice that could not be followed, and the errors of commands. */
  readonly failures: readonly string[];
}

export class SimOperator {
  readonly attempts: AdviceAttempt[] = [];
  readonly rollbacks = new RollbackTracker();
  readonly #options: OperatorOptions;
  /** The configuration with all edits so far. */
  #config: RawConfig;
  #pendingEdit: PauseEdit | undefined;
  #lastAcceptedIds: readonly string[] = [];

  constructor(config: RawConfig, options: OperatorOptions = {}) {
    this.#config = config;
    this.#options = options;
    this.#pendingEdit = options.edits;
  }

  /** Follows the advice for each problem, and returns how to continue the run. */
  async respond(context: FaultContext, problems: readonly PrintedProblem[]): Promise<OperatorDecision> {
    if (this.#pendingEdit !== undefined && problems.some(({ kind }) => kind === 'pause')) {
      this.#config = editConfigDuringPause(this.#pendingEdit, this.#config, context);
      this.#pendingEdit = undefined;
      injectFault(context, operatorFaults.acts({ kind: 'edits-config', config: this.#config }));
    }
    for (const problem of problems) this.rollbacks.onProblem(problem, context.world);
    const refused = problems.every(({ kind }) => kind === 'blocker') ? this.rollbacks.requested : undefined;
    const offered = refused === undefined ? this.#takeOfferedRollback(context, problems) : undefined;
    const decision = offered ?? (await this.#followAll(context, problems));
    // The operator repeats a refused rollback, unless proxroll has found nothing to go back to and offers no way to change that.
    const isRepeated = refused !== undefined && !isRollback(decision) && problems.every(({ code }) => code !== 'rollback');
    this.rollbacks.requested = isRepeated
      ? refused
      : isRollback(decision)
        ? { decision, isAdvised: refused?.isAdvised ?? true }
        : undefined;
    return isRepeated && decision === 'resume' ? refused.decision : decision;
  }

  /** An operator who rolls back does nothing else that the problem advises, and suspects the kernel before any package. */
  #takeOfferedRollback(context: FaultContext, problems: readonly PrintedProblem[]): RollbackDecision | undefined {
    const offers = problems
      .filter(({ code }) => code !== 'rollback')
      .flatMap((problem) =>
        interpretAdvice({ context, problem, config: this.#config })
          .flat()
          .flatMap((option) => [findRollback(option) ?? []].flat().map((rollback) => ({ problem, option, rollback }))),
      )
      .filter(
        ({ problem, rollback }) =>
          this.#options.takesRollbacks === true ||
          // Every operator repeats a rollback that has not reached its kernel.
          problem.code === 'rollback.failed' ||
          context.world.node(rollback.node).kernelDamage.length > 0,
      );
    const offer = offers.find(({ rollback }) => rollback.package === undefined) ?? offers[0];
    if (offer !== undefined)
      this.attempts.push({ problem: offer.problem, atMs: context.world.timers.now(), followed: [offer.option.text], failures: [] });
    return offer?.rollback;
  }

  async #followAll(context: FaultContext, problems: readonly PrintedProblem[]): Promise<OperatorDecision> {
    const decisions: OperatorDecision[] = [];
    const { takesFirstAdvice = false } = this.#options;
    // A fault may start the service meanwhile. The operator then only completes what they have begun.
    for (const problem of problems)
      if (!context.agent.alive) decisions.push(...(await this.#follow({ context, problem, config: this.#config, takesFirstAdvice })));
    const ids = decisions.flatMap((decision) => (typeof decision === 'object' && decision.kind === 'accepts' ? decision.ids : []));
    this.#lastAcceptedIds = ids;
    if (decisions.includes('start-over')) return 'start-over';
    return ids.length > 0 ? { kind: 'accepts', ids } : (decisions[0] ?? 'resume');
  }

  async #follow(situation: Situation): Promise<readonly OperatorDecision[]> {
    const { context, problem } = situation;
    const [followed, failures, decisions] = [[] as string[], [] as string[], [] as OperatorDecision[]];
    this.attempts.push({ problem, atMs: context.world.timers.now(), followed, failures });
    // An error comes without advice. Its message says what to repair.
    if (problem.kind === 'error') for (const action of listRepairs(situation) ?? []) if (action.kind === 'repair') action.run();
    for (const choice of interpretAdvice(situation)) {
      const option = this.#choose(choice, problem);
      if (option?.actions === undefined) {
        if (choice.some((other) => this.#rank(other, problem) !== 'declined')) failures.push(`cannot follow "${choice[0]?.text ?? ''}"`);
        continue;
      }
      followed.push(option.text);
      for (const action of option.actions) {
        if (action.kind === 'continue') decisions.push(action.decision);
        else failures.push(...(await this.#perform(action, context)));
      }
    }
    restoreKernelDamage(context.world);
    return failures.length > 0 && problem.code === 'rollback' ? decisions.filter((decision) => !isRollback(decision)) : decisions;
  }

  async #perform(action: Exclude<AdviceAction, { kind: 'continue' }>, context: FaultContext): Promise<readonly string[]> {
    if (action.kind === 'set') {
      this.#config = applySettingEdit(this.#config, action.path, action.value);
      context.person({ kind: 'edits-config', config: this.#config });
    } else if (action.kind === 'act') {
      const error = await action.run();
      if (error !== undefined) return [error];
    } else if (this.#options.mayRepair?.() !== false) action.run();
    return [];
  }

  #choose(choice: readonly InterpretedOption[], problem: PrintedProblem): InterpretedOption | undefined {
    const ranked = (rank: Rank) => choice.filter((option) => this.#rank(option, problem) === rank);
    const candidates = [...ranked('preferred'), ...ranked('ordinary'), ...ranked('last-resort')];
    return this.#options.takesFirstAdvice === true ? candidates[0] : candidates.find(({ actions }) => actions !== undefined);
  }

  #rank({ actions = [] }: InterpretedOption, problem: PrintedProblem): Rank {
    const { startsOver = false, acceptsPlans = false, resumesNow = false, takesFirstAdvice = false } = this.#options;
    const decision = actions.flatMap((action) => (action.kind === 'continue' ? [action.decision] : []))[0];
    // A rollback does not finish the run. An operator who has asked for one unadvised does not insist if there is nothing to go back to.
    if (isRollback(decision))
      return problem.kind === 'pause' || (problem.code === 'rollback' && this.rollbacks.requested?.isAdvised !== true)
        ? 'declined'
        : 'last-resort';
    // A trial boot that cannot be set up leaves no way forward but `new_kernel: boot`.
    if (!takesFirstAdvice && problem.code !== 'trial.failed' && actions.some(relaxesSafety)) return 'declined';
    if (takesFirstAdvice || decision === undefined || decision === 'resume') return 'ordinary';
    if (decision === 'start-over')
      return startsOver && !this.rollbacks.isRunning && problem.code === 'plan.moved' ? 'preferred' : 'last-resort';
    if (decision.kind !== 'accepts') return resumesNow && problem.kind === 'pause' ? 'preferred' : 'declined';
    if (problem.code === 'plan.moved') return acceptsPlans || this.rollbacks.isRunning ? 'preferred' : 'declined';
    // The start after the last acceptance was the timer's, which accepts nothing.
    return problem.kind === 'blocker' && decision.ids.every((id) => this.#lastAcceptedIds.includes(id)) ? 'declined' : 'ordinary';
  }
}

/** The invariants judge a run by its first configuration. They follow later edits of these settings, or do not read them. */
const editableSettingPattern =
  /^(?:guests\.(?:policy|patch)\.|nodes\.[^.]+\.receive_guests|storage_servers\.|on_repository_change|deadlines\.run|deactivate_)/;

function relaxesSafety(action: AdviceAction): boolean {
  return action.kind === 'set' && !editableSettingPattern.test(action.path.join('.'));
}

function isRollback(decision: OperatorDecision | undefined): decision is RollbackDecision {
  return typeof decision === 'object' && decision.kind === 'rolls-back';
}

type Rank = 'preferred' | 'ordinary' | 'last-resort' | 'declined';

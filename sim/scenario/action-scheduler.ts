/** Decides which actions of a scenario are due after each event. */
import type { RunEvent } from '../../src/model/run/event.ts';
import type { ScenarioAction } from './scenario.ts';

/** Tracks a scenario's actions. Each becomes due once, at the nth occurrence of its trigger. */
export class ActionScheduler {
  readonly #actions: { readonly action: ScenarioAction; seen: number; fired: boolean }[];

  constructor(actions: readonly ScenarioAction[]) {
    this.#actions = actions.map((action) => ({ action, seen: 0, fired: false }));
  }

  /** True if an action has not been triggered yet, or may still be waiting for its delay. */
  get waiting(): boolean {
    return this.#actions.some(({ fired, action }) => !fired || action.when.afterMs > 0);
  }

  /** The trigger phrases of the actions that never became due. */
  get unfired(): string[] {
    return this.#actions.filter(({ fired }) => !fired).map(({ action }) => action.when.text);
  }

  atStart(): ScenarioAction[] {
    return this.#due(({ of }) => of.kind === 'start');
  }

  onApproval(): ScenarioAction[] {
    return this.#due(({ of }) => of.kind === 'approval');
  }

  onWorldEvent(event: Parameters<Extract<ScenarioAction['when']['of'], { kind: 'fact' }>['matches']>[0]): ScenarioAction[] {
    return this.#due(({ of }) => of.kind === 'fact' && of.matches(event));
  }

  onRunEvent(event: RunEvent): ScenarioAction[] {
    const phrases = [toTriggerPhrase(event), ...(event.type === 'run.paused' && event.code === 'node.drained' ? ['run drained'] : [])];
    return this.#due(({ of }) => of.kind === 'run' && phrases.includes(of.says));
  }

  #due(matches: (when: ScenarioAction['when']) => boolean): ScenarioAction[] {
    return this.#actions.flatMap((entry) => {
      if (entry.fired || !matches(entry.action.when) || ++entry.seen < entry.action.nth) return [];
      entry.fired = true;
      return [entry.action];
    });
  }
}

function toTriggerPhrase(event: RunEvent): string | undefined {
  const [subject, verb] = event.type.split('.');
  if (subject === 'step' && 'step' in event) return `${event.step ?? ''} ${verb ?? ''}`;
  return subject === 'run' ? `run ${verb ?? ''}` : undefined;
}

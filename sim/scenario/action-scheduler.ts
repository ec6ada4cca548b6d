/** Which deeds of a scenario are due at what has just happened. */
import type { RunEvent } from '../../src/model/run/event.ts';
import type { ScenarioAction } from './scenario.ts';

/** Follows what a scenario is to do, and when: each deed falls due once, at the nth time that what it waits for happens. */
export class ActionScheduler {
  readonly #deeds: { readonly deed: ScenarioAction; seen: number; fired: boolean }[];

  constructor(deeds: readonly ScenarioAction[]) {
    this.#deeds = deeds.map((deed) => ({ deed, seen: 0, fired: false }));
  }

  /** Whether something may still fall due, or was only just set off with a delay. */
  get waiting(): boolean {
    return this.#deeds.some(({ fired, deed }) => !fired || deed.when.afterMs > 0);
  }

  /** The words of those that never fell due. */
  get unfired(): string[] {
    return this.#deeds.filter(({ fired }) => !fired).map(({ deed }) => deed.when.text);
  }

  atStart(): ScenarioAction[] {
    return this.#due(({ of }) => of.kind === 'start');
  }

  ofFact(event: Parameters<Extract<ScenarioAction['when']['of'], { kind: 'fact' }>['matches']>[0]): ScenarioAction[] {
    return this.#due(({ of }) => of.kind === 'fact' && of.matches(event));
  }

  ofRun(event: RunEvent): ScenarioAction[] {
    const words = toTriggerPhrase(event);
    return words === undefined ? [] : this.#due(({ of }) => of.kind === 'run' && of.says === words);
  }

  #due(matches: (when: ScenarioAction['when']) => boolean): ScenarioAction[] {
    return this.#deeds.flatMap((one) => {
      if (one.fired || !matches(one.deed.when) || ++one.seen < one.deed.nth) return [];
      one.fired = true;
      return [one.deed];
    });
  }
}

function toTriggerPhrase(event: RunEvent): string | undefined {
  const [subject, verb] = event.type.split('.');
  if (subject === 'step' && 'step' in event) return `${event.step ?? ''} ${verb ?? ''}`;
  return subject === 'run' ? `run ${verb ?? ''}` : undefined;
}

/** What the events of a year act on, and where they state their consequences for the judge. */
import type { SimGuest } from '../../sim/guests/guest.ts';
import type { World } from '../../sim/world/world.ts';
import type { SimulatedProgram } from '../cli/simulated-program.ts';
import type { Condition, ConditionEffects, ConditionKind, Observations } from './observations.ts';
import type { Owner } from './owner.ts';
import { Recipes } from './recipes.ts';
import { Repositories } from './repositories.ts';
import type { YearSite } from './sites.ts';

export type EndEvent = () => void;

export class Life {
  readonly world: World;
  readonly repositories: Repositories;
  readonly recipes: Recipes;

  constructor(
    readonly site: YearSite,
    private readonly program: SimulatedProgram,
    readonly owner: Owner,
    private readonly seen: Observations,
    private readonly note: (text: string) => void,
  ) {
    this.world = program.world;
    this.repositories = new Repositories(this.world);
    this.recipes = new Recipes(this.world);
  }

  beginCondition(
    kind: ConditionKind,
    machine: string,
    text: string,
    effects: ConditionEffects & { readonly fromMs?: number } = {},
    repair?: () => unknown,
  ): EndEvent {
    const condition: Condition = { kind, machine, text, fromMs: this.world.timers.now(), untilMs: Infinity, ...effects };
    this.seen.conditions.push(condition);
    this.note(`${machine} ${text}`);
    return () => {
      if (condition.untilMs !== Infinity) return;
      condition.untilMs = this.world.timers.now();
      this.note(`no longer true: ${machine} ${text}`);
      repair?.();
    };
  }

  /** Records a change after which a plan may need a new approval. */
  recordPlanChange(machine: string, text: string): void {
    this.beginCondition('circumstance', machine, text, { changesPlan: true })();
  }

  editConfig(from: string | RegExp, to: string): void {
    const edited = this.program.config.replace(from, to);
    if (edited === this.program.config) throw new Error(`the configuration has no ${String(from)}`);
    this.program.config = edited;
  }

  startGuest(guest: SimGuest): void {
    if (guest.exists && !guest.up) void this.world.guests.start(guest, this.world.node(guest.node));
  }
}

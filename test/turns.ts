/**
 * The places of a run at which a fault can find something else than at the place before it. Most calls only look, and what one finds the next
 * one finds too; and scenarios that begin alike go the same way until the first thing happens that sets them apart.
 */
import { createHash } from 'node:crypto';
import type { FaultContext } from '../sim/faults/fault.ts';
import type { Scenario } from '../sim/scenario/scenario.ts';
import type { ShellHooks } from '../sim/runtime/shell.ts';

/**
 * What makes a place differ. `states`: the first call after something has happened in the world or in the journal; packages that change one
 * after the other happen once. `deeds`: a call that changes something itself, in words that were not used before; only there is an effect without an answer, and
 * only there does a kill after it find more than one before it. `writes`: one to the state folder.
 */
export type Turn = 'states' | 'deeds' | 'writes';

export type Turns = Readonly<Record<Turn, Set<number>>>;

/** Counts calls and writes over all lives, from 1. */
export class TurnWatch {
  readonly turns: Turns = { states: new Set(), deeds: new Set(), writes: new Set() };
  readonly #known: Set<string>;
  #way: string;

  /** @param known the ways that other scenarios went before this one, which adds its own */
  constructor({ intent: _intent, file: _file, do: _deeds, expect: _expect, ...beginning }: Scenario, known: Set<string>) {
    this.#known = known;
    this.#way = hashOf(JSON.stringify(beginning));
  }

  readonly hook = ({ world, agent }: FaultContext): ShellHooks => {
    const said = new Set<string>();
    let count = 0;
    let happened = 0;
    let last = '';
    let state = '';
    let writes = 0;
    world.log.listen(({ event: { type } }) => {
      if (type !== 'package.changed' || type !== last) happened++;
      last = type;
    });
    return {
      before: ({ host, commands }) => {
        count++;
        const words = commands.map(({ argv }) => argv.join(' ')).join('\n');
        this.#way = hashOf(`${this.#way} ${world.timers.now()} ${world.log.entries.length} ${agent.disk.writes} ${host} ${words}`);
        const isNew = !this.#known.has(this.#way);
        this.#known.add(this.#way);
        const now = `${happened}/${agent.disk.writes}`;
        if (isNew && now !== state) this.turns.states.add(count);
        state = now;
        const changes = commands.some(({ effect }) => effect === 'changes');
        if (isNew && changes && !said.has(`${host} ${words}`)) this.turns.deeds.add(count);
        said.add(`${host} ${words}`);
        for (; writes < agent.disk.writes; writes++) if (isNew) this.turns.writes.add(writes + 1);
        return undefined;
      },
    };
  };
}

function hashOf(text: string): string {
  return createHash('md5').update(text).digest('base64');
}

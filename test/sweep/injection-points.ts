/**
 * Finds the points of a run at which a fault can reveal something new. Most calls only read, so consecutive ones are equivalent. Scenarios
 * that start alike also behave identically until their first difference.
 */
import { createHash } from 'node:crypto';
import type { FaultContext } from '../../sim/faults/fault.ts';
import type { Scenario } from '../../sim/scenario/scenario.ts';
import type { ShellHooks } from '../../sim/runtime/shell.ts';

/**
 * The reason why an injection point is distinct:
 * - `states`: the first call after an event in the world or the journal. Consecutive package changes count as one event.
 * - `changes`: a modifying call with a new command line. Only here can an effect lose its response, or a kill after the call differ from a
 * kill before it.
 * - `waits`: the first call that repeats an earlier one since the last event, which means that the run is polling inside a wait.
 * - `upgrades`: a call while apt upgrades a machine, if anything has happened since the previous one.
 * - `writes`: a write to the state folder.
 */
export type InjectionPointKind = 'states' | 'changes' | 'waits' | 'upgrades' | 'writes';

export type InjectionPointsByKind = Readonly<Record<InjectionPointKind, Set<number>>>;

/** Collects the distinct calls and writes of a run, numbered from 1 across all restarts of proxroll. */
export class InjectionPointCollector {
  readonly turns: InjectionPointsByKind = {
    states: new Set(),
    changes: new Set(),
    waits: new Set(),
    upgrades: new Set(),
    writes: new Set(),
  };
  readonly #known: Set<string>;
  #pathHash: string;

  /** @param known Hashes of the execution paths of earlier scenarios. This scenario's are added. */
  constructor({ intent: _intent, file: _file, do: _actions, expect: _expect, ...beginning }: Scenario, known: Set<string>) {
    this.#known = known;
    this.#pathHash = hashText(JSON.stringify(beginning));
  }

  readonly hook = ({ world, agent }: FaultContext): ShellHooks => {
    const seenCommands = new Set<string>();
    let count = 0;
    let eventCount = 0;
    let last = '';
    let state = '';
    let writes = 0;
    const commandsInState = new Set<string>();
    let isPolling = false;
    let logLength = 0;
    const upgrading = watchUpgrades(world);
    world.log.listen(({ event: { type } }) => {
      if (type !== 'package.changed' || type !== last) eventCount++;
      last = type;
    });
    return {
      before: ({ host, commands }) => {
        count++;
        const commandLines = commands.map(({ argv }) => argv.join(' ')).join('\n');
        this.#pathHash = hashText(
          `${this.#pathHash} ${world.timers.now()} ${world.log.entries.length} ${agent.disk.writes} ${host} ${commandLines}`,
        );
        const isNew = !this.#known.has(this.#pathHash);
        this.#known.add(this.#pathHash);
        const now = `${eventCount}/${agent.disk.writes}`;
        if (isNew && now !== state) this.turns.states.add(count);
        if (now !== state) {
          commandsInState.clear();
          isPolling = false;
        }
        state = now;
        if (isNew && upgrading.size > 0 && world.log.entries.length > logLength) this.turns.upgrades.add(count);
        logLength = world.log.entries.length;
        if (!isPolling && commandsInState.has(`${host} ${commandLines}`)) {
          isPolling = true;
          if (isNew) this.turns.waits.add(count);
        }
        commandsInState.add(`${host} ${commandLines}`);
        const changes = commands.some(({ effect }) => effect === 'changes');
        if (isNew && changes && !seenCommands.has(`${host} ${commandLines}`)) this.turns.changes.add(count);
        seenCommands.add(`${host} ${commandLines}`);
        for (; writes < agent.disk.writes; writes++) if (isNew) this.turns.writes.add(writes + 1);
        return undefined;
      },
    };
  };
}

/** Returns a set that always has the machines which apt is upgrading. */
export function watchUpgrades(world: FaultContext['world']): ReadonlySet<string> {
  const machines = new Set<string>();
  world.log.listen(({ event }) => {
    if (event.type === 'apt.started' && event.what === 'upgrade') machines.add(event.node);
    if (event.type === 'apt.ended' || event.type === 'node.down') machines.delete(event.node);
  });
  return machines;
}

function hashText(text: string): string {
  return createHash('md5').update(text).digest('base64');
}

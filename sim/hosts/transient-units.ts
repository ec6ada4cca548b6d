/** Transient systemd units (`systemd-run`). A unit's state follows its process, and can remain after the process has exited. */
import type { Argv } from '../../src/ports/shell.ts';
import type { SimNode } from './node.ts';
import type { SimCommandResult, RunningProcess, SimUnit } from './process-types.ts';
import type { SimTimers } from '../runtime/timers.ts';

interface UnitWorld {
  readonly timers: SimTimers;
  /**
   * Runs one command on a host.
   *
   * @param started Receives the process before it does anything.
   */
  execute(node: SimNode, argv: Argv, stdin: string, started: (program: RunningProcess) => void): Promise<SimCommandResult>;
}

/**
 * Starts the unit's command.
 *
 * @returns False if a unit with that name already exists.
 */
export function startSimUnit(world: UnitWorld, node: SimNode, unit: SimUnit): boolean {
  if (node.units.has(unit.name)) return false;
  node.units.set(unit.name, unit);
  executeUnit(world, node, unit);
  return true;
}

/** Starts a unit after `ms`. Until then, both its timer and its service are listed. */
export function scheduleSimUnit(world: UnitWorld, node: SimNode, unit: SimUnit, ms: number): boolean {
  if (node.units.has(unit.name)) return false;
  node.units.set(unit.name, unit);
  unit.state = { active: 'activating', sub: 'waiting' };
  const { bootId } = node;
  const begin = (): void => {
    if (node.bootId !== bootId || node.power === 'off' || node.units.get(unit.name) !== unit) return;
    if (node.hung) node.deferredTimers.push(begin);
    else executeUnit(world, node, unit);
  };
  unit.cancel = world.timers.after(ms, begin);
  return true;
}

/** Kills the unit's process and unloads the unit, unless it has failed. */
export function stopSimUnit(node: SimNode, unit: SimUnit): void {
  unit.cancel?.();
  const { process } = unit;
  if (unit.state.active !== 'failed') node.units.delete(unit.name);
  process?.end('signal');
}

export function describeSimUnit(node: SimNode, { description, argv }: SimUnit): string {
  return description ?? `${node.pve === 8 ? '' : '[systemd-run] '}/usr/bin/${argv.join(' ')}`;
}

function executeUnit(world: UnitWorld, node: SimNode, unit: SimUnit): void {
  unit.state = { active: 'active', sub: 'running' };
  unit.journal.push(`Started ${unit.name} - ${describeSimUnit(node, unit)}.`);
  const ended = world.execute(node, unit.argv, '', (process) => {
    unit.process = process;
    process.onOutput = (text) => appendToJournal(unit.journal, text);
  });
  unit.ended = ended.then(({ exitCode }) => {
    unit.process = undefined;
    if (exitCode !== 0) {
      unit.journal.push(
        `${unit.name}: Main process exited, code=exited, status=${exitCode}/n/a`,
        `${unit.name}: Failed with result 'exit-code'.`,
      );
      unit.state = { active: 'failed', sub: 'failed', result: 'exit-code', exitCode };
    } else unit.state = { active: 'active', sub: 'exited' };
    if (unit.collect || (exitCode === 0 && !unit.remainAfterExit)) node.units.delete(unit.name);
  });
}

function appendToJournal(journal: string[], text: string): void {
  for (const line of text.replace(/\n$/, '').split('\n')) journal.push(line);
}

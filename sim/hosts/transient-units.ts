/** Transient systemd units (`systemd-run`): their state follows the program that runs inside, and outlives it when asked to. */
import type { Argv } from '../../src/ports/shell.ts';
import type { SimNode } from './node.ts';
import type { SimCommandResult, RunningProcess, SimUnit } from './process-types.ts';
import type { SimTimers } from '../runtime/timers.ts';

interface UnitWorld {
  readonly timers: SimTimers;
  /** @param started is given the program before it does anything */
  execute(node: SimNode, argv: Argv, stdin: string, started: (program: RunningProcess) => void): Promise<SimCommandResult>;
}

/** Starts `argv` as a unit. @returns false when a unit of that name exists */
export function startSimUnit(world: UnitWorld, node: SimNode, unit: SimUnit): boolean {
  if (node.units.has(unit.name)) return false;
  node.units.set(unit.name, unit);
  executeUnit(world, node, unit);
  return true;
}

/** Starts a unit after `ms`; both the timer and the service are there until then. */
export function scheduleSimUnit(world: UnitWorld, node: SimNode, unit: SimUnit, ms: number): boolean {
  if (node.units.has(unit.name)) return false;
  node.units.set(unit.name, unit);
  unit.state = { active: 'activating', sub: 'waiting' };
  const { bootId } = node;
  const begin = (): void => {
    if (node.bootId !== bootId || node.power === 'off' || node.units.get(unit.name) !== unit) return;
    if (node.hung) node.heldBack.push(begin);
    else executeUnit(world, node, unit);
  };
  unit.cancel = world.timers.after(ms, begin);
  return true;
}

/** Ends what runs in it and forgets it, failed units excepted. */
export function stopSimUnit(node: SimNode, unit: SimUnit): void {
  unit.cancel?.();
  const { process } = unit;
  if (unit.state.active !== 'failed') node.units.delete(unit.name);
  process?.end('signal');
}

function executeUnit(world: UnitWorld, node: SimNode, unit: SimUnit): void {
  unit.state = { active: 'active', sub: 'running' };
  unit.journal.push(`Started ${unit.name} - ${node.pve === 8 ? '' : '[systemd-run] '}/usr/bin/${unit.argv.join(' ')}.`);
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

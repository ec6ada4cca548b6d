/** A cluster whose plan is approved for the timer. */
import assert from 'node:assert/strict';
import { publishPackages, refreshPackageLists } from '../../../sim/packages/apt.ts';
import { parseWorldFile } from '../../../sim/scenario/yaml/parse-world.ts';
import type { PackageSpec } from '../../../sim/world/spec.ts';
import { Exit, type ExitCode } from '../../../src/cli/errors/exit-codes.ts';
import type { NotificationMessage } from '../../../src/model/notifications/message.ts';
import { SimulatedProgram } from '../simulated-program.ts';

export async function approvePlan(world: string, config = ''): Promise<SimulatedProgram> {
  const program = await SimulatedProgram.make({
    world: parseWorldFile(world, 'world.yaml'),
    ownNode: 'pve1',
    config: `timer: approved-plans\n${config}`,
    mail: { send: () => Promise.resolve(), probe: () => Promise.resolve() },
  });
  const { exit, out, err } = await program.calls(['approve', '--yes']);
  assert.deepEqual([exit, out.includes('is approved')], [Exit.ok, true], err);
  return program;
}

export async function runTimer(program: SimulatedProgram): Promise<ExitCode> {
  program.startedByTimer = true;
  const exit = await program.runs();
  program.startedByTimer = false;
  return exit;
}

/** Publishes packages, and refreshes the machine's lists as its daily timer would. */
export function publish({ world }: SimulatedProgram, machine: string, packages: readonly PackageSpec[], dropsOlder = false): void {
  publishPackages(world.node(machine), packages, dropsOlder);
  refreshPackageLists(world.node(machine).apt);
}

export function readVersions({ world }: SimulatedProgram, machine: string, ...names: readonly string[]): readonly (string | undefined)[] {
  return names.map((name) => world.node(machine).apt.installed.get(name));
}

export async function readReport(program: SimulatedProgram): Promise<string> {
  return (await program.calls(['report', '--verbose'])).out.replaceAll(/\s+/g, ' ');
}

export async function sendNotice(program: SimulatedProgram): Promise<NotificationMessage> {
  const messages: NotificationMessage[] = [];
  program.onTold = (_receiver, message) => messages.push(message);
  program.nextStartMs = Math.ceil(program.clock.now()) + 3_600_000;
  await program.calls(['notify', 'plan']);
  assert(messages[0] !== undefined);
  return messages[0];
}

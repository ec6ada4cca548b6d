/** A simulated cluster whose node pve2 has been drained with the real command. */
import assert from 'node:assert/strict';
import type { WorldSpec } from '../../sim/world/spec.ts';
import { getJournalPath, parseJournal } from '../../src/engine/journal/journal.ts';
import { listRuns } from '../../src/engine/stored-runs/stored-runs.ts';
import type { JournalEntry } from '../../src/model/run/event.ts';
import { SimulatedProgram } from './simulated-program.ts';

/** pve2 has a VM that migrates, a VM that the HA manager moves, and a container that is shut down. */
const world: WorldSpec = {
  name: 'prod',
  nodes: { pve1: {}, pve2: {}, pve3: {} },
  guests: {
    101: { kind: 'qemu', name: 'db', on: 'pve2' },
    102: { kind: 'qemu', name: 'mail', on: 'pve2', ha: { state: 'started' } },
    200: { kind: 'lxc', name: 'web', on: 'pve2', storage: 'local', inside: {} },
  },
};

export function createUndrainedProgram(config = ''): Promise<SimulatedProgram> {
  const mail = { send: () => Promise.resolve(), probe: () => Promise.resolve() };
  return SimulatedProgram.make({ world, ownNode: 'pve1', config: `guests.policy: { 200: shutdown }\n${config}`, mail });
}

/** Runs a command, waits for the service that it may have started, and returns its output on one line. */
export async function runCommand(program: SimulatedProgram, command: string, expectedExit = 0): Promise<string> {
  const { exit, out, err } = await program.calls(command.split(' '));
  await program.ends();
  assert.equal(exit, expectedExit, `${out}${err}`);
  return out.replaceAll(/\s+/g, ' ');
}

export async function createDrainedProgram(config = ''): Promise<SimulatedProgram> {
  const program = await createUndrainedProgram(config);
  await runCommand(program, 'drain pve2');
  return program;
}

export function passHours({ clock }: SimulatedProgram, hours: number): Promise<void> {
  return clock.drive(clock.sleep(hours * 3_600_000), (hours + 1) * 3_600_000);
}

export function powerOffDrainedNode({ world: simulated }: SimulatedProgram): void {
  simulated.boot.cutPower(simulated.node('pve2'), 'power', false);
}

export async function readLatestJournal({ disk }: SimulatedProgram): Promise<readonly JournalEntry[]> {
  const store = disk.open();
  const run = (await listRuns(store)).at(-1) ?? assert.fail('there is no run');
  return parseJournal(run, (await store.read(getJournalPath(run))) ?? '').entries;
}

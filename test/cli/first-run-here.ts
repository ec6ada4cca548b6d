/**
 * Runs a new user's first commands in the current terminal, on the named simulated cluster with an accelerated clock.
 * `first-run.test.ts` starts this script inside tmux.
 */
import { promptUser, createTerminalOutput } from '../../src/adapters/process/terminal.ts';
import { emptyWorld, presetWorlds } from '../../sim/world/presets.ts';
import { SimulatedProgram } from './simulated-program.ts';

const service = await SimulatedProgram.make({
  world: presetWorlds[process.argv[2] ?? ''] ?? emptyWorld,
  ownNode: 'pve1',
  config: '# nothing yet\n',
  pace: 240,
});
const on = (stream: NodeJS.WriteStream) =>
  createTerminalOutput(
    stream,
    (text) => text,
    () => undefined,
  );
const person = {
  out: on(process.stdout),
  err: on(process.stderr),
  prompt: (question: string) => promptUser(question, process),
  onInterrupt: (listener: () => void) => {
    process.on('SIGINT', listener);
    return () => process.off('SIGINT', listener);
  },
};
for (const command of ['check', 'run', 'status']) {
  process.stdout.write(`$ proxroll ${command}\n`);
  await service.calls([command], person);
  await service.ends();
}
process.exit(0);

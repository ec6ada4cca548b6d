/** Fills `docs/first-run.md` with what its commands print on a simulated home cluster, one after the other, when every question is answered with yes. */
import { homeLabWorld } from '../sim/world/presets.ts';
import { SimulatedProgram, type InteractiveTerminal } from '../test/cli/simulated-program.ts';
import { FakeTerminal } from '../test/report/fake-terminal.ts';
import { readRepositoryFile, keepFileIfOnlyNumbersDiffer } from './existing-files.ts';

/** Commands load what they need in real time, so no two runs take the same simulated time. */
export async function renderFirstRunPage(): Promise<string> {
  const service = await SimulatedProgram.make({ world: homeLabWorld, ownNode: 'pve1', config: '# none yet', pace: 300 });
  const parts: string[] = [];
  for (const part of readRepositoryFile('docs/first-run.md').split(/(^```console\n[^]*?^```\n)/m)) {
    const [, argv] = /^```console\n\$ proxroll (.*)/.exec(part) ?? [];
    parts.push(argv === undefined ? part : `\`\`\`console\n$ proxroll ${argv}\n${await captureOutput(service, argv.split(' '))}\n\`\`\`\n`);
  }
  return keepFileIfOnlyNumbersDiffer('docs/first-run.md', parts.join(''));
}

async function captureOutput(service: SimulatedProgram, argv: readonly string[]): Promise<string> {
  const terminal = new FakeTerminal({ columns: 100, isTerminal: false });
  const person: InteractiveTerminal = {
    out: terminal,
    err: terminal,
    prompt: (question) => {
      terminal.write(`${question}y\n`);
      return Promise.resolve('y');
    },
    onInterrupt: () => () => undefined,
  };
  await service.calls(argv, person);
  await service.ends();
  // Of the log only the end of each node's turn.
  return terminal.written.trim().replaceAll(/(?:^\d\d:\d\d:\d\d {2}(?!\w+: done).*\n)+/gm, '…\n');
}

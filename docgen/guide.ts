/** Updates `docs/guide.md` with the real output of its commands on a simulated home cluster. Every prompt is answered with yes. */
import { homeLabWorld } from '../sim/world/presets.ts';
import { SimulatedProgram, type InteractiveTerminal } from '../test/cli/simulated-program.ts';
import { FakeTerminal } from '../test/report/fake-terminal.ts';
import { readRepositoryFile, keepFileIfOnlyNumbersDiffer } from './existing-files.ts';

/** The simulated durations vary slightly each time, because commands load their modules in real time. */
export async function renderGuide(): Promise<string> {
  const service = await SimulatedProgram.make({ world: homeLabWorld, ownNode: 'pve1', config: '# none yet', pace: 300 });
  const parts: string[] = [];
  for (const part of readRepositoryFile('docs/guide.md').split(/(^```console\n[^]*?^```\n)/m)) {
    const [, argv] = /^```console\n\$ proxroll (.*)/.exec(part) ?? [];
    parts.push(argv === undefined ? part : `\`\`\`console\n$ proxroll ${argv}\n${await captureOutput(service, argv.split(' '))}\n\`\`\`\n`);
  }
  // The simulated program reports a fixed version, whereas the page shows the version that it is shipped with.
  const { version } = JSON.parse(readRepositoryFile('package.json')) as { version: string };
  return keepFileIfOnlyNumbersDiffer('docs/guide.md', parts.join('')).replace(/, proxroll \d+\.\d+\.\d+/, `, proxroll ${version}`);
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
  // The log is shortened to the last line of each node's turn.
  return terminal.written.trim().replaceAll(/(?:^\d\d:\d\d:\d\d {2}(?!\w+: done).*\n)+/gm, '…\n');
}

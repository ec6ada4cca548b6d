/**
 * Simulates `systemd-run`, which starts a transient unit immediately or after a delay. Without `--wait` it returns as soon as
 * the unit has started.
 */
import type { Argv } from '../../../src/ports/shell.ts';
import type { SimProcess } from '../../hosts/process.ts';
import { scheduleSimUnit, startSimUnit } from '../../hosts/transient-units.ts';
import type { SimUnit } from '../../hosts/process-types.ts';
import { findWrappedCommand } from '../../runtime/sandbox.ts';

export function simulateSystemdRun(process: SimProcess): number | Promise<number> {
  const args = process.argv.slice(1);
  const end = args.indexOf('--');
  const options = end < 0 ? args.filter((arg) => arg.startsWith('-')) : args.slice(0, end);
  const [program, ...rest] = end < 0 ? args.filter((arg) => !arg.startsWith('-')) : args.slice(end + 1);
  if (program === undefined) return process.fail(1, 'Command line to execute required.');
  const { world, node } = process;
  const name = `${getOptionValue(options, '--unit') ?? `run-u${node.nextPid()}`}.service`;
  // This message comes from systemd's source (transaction_is_destructive), not from a recording.
  if (node.power === 'stopping')
    return process.fail(
      1,
      `Failed to start transient service unit: Transaction for ${name}/start is destructive (shutdown.target has 'start' job queued, but 'stop' is included in transaction).`,
    );
  if (options.includes('--wait')) return runAndWait(process, [program, ...rest]);
  const unit: SimUnit = {
    name,
    argv: [program, ...rest] as Argv,
    description: getOptionValue(options, '--description'),
    environment: parseEnvironment(options),
    remainAfterExit: options.includes('--remain-after-exit'),
    collect: options.includes('--collect'),
    state: { active: 'active', sub: 'running' },
    journal: getUnitJournal(node, name),
    process: undefined,
    cancel: undefined,
  };
  const after = getOptionValue(options, '--on-active');
  const made = after === undefined ? startSimUnit(world, node, unit) : scheduleSimUnit(world, node, unit, parseTimeSpanMs(after));
  const kind = after === undefined ? 'service' : 'timer';
  if (!made) return process.fail(1, `Failed to start transient ${kind} unit: Unit ${name} was already loaded or has a fragment file.`);
  if (!options.includes('--quiet')) process.err(`Running as unit: ${name}`);
  return 0;
}

/** With `--wait --pipe`, systemd-run passes on the output and the exit code. */
async function runAndWait(process: SimProcess, argv: Argv): Promise<number> {
  const wrapped = findWrappedCommand(argv);
  const { exitCode, stdout, stderr } = await process.world.execute(process.node, wrapped ?? argv, process.stdin, () => undefined);
  process.write(stdout);
  process.stderr += stderr;
  if (wrapped === undefined) return exitCode;
  process.err(`proxroll-exit-code ${exitCode}`);
  return 0;
}

function getUnitJournal({ unitJournals }: SimProcess['node'], name: string): string[] {
  const written = unitJournals.get(name) ?? [];
  unitJournals.set(name, written);
  return written;
}

function getOptionValue(options: readonly string[], name: string): string | undefined {
  return options.find((option) => option.startsWith(`${name}=`))?.slice(name.length + 1);
}

function parseEnvironment(options: readonly string[]): Readonly<Record<string, string>> {
  const matches = options.map((option) => /^--setenv=(\w+)=(.*)$/.exec(option));
  return Object.fromEntries(matches.flatMap((match) => (match === null ? [] : [[match[1] ?? '', match[2] ?? '']])));
}

function parseTimeSpanMs(span: string): number {
  const [, count = '0', unit = 's'] = /^(\d+)(ms|s|min|h)?$/.exec(span) ?? [];
  return Number(count) * ({ ms: 1, s: 1000, min: 60_000, h: 3_600_000 }[unit] ?? 1000);
}

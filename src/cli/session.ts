/** One call of the program: its global options, what it is connected to, and how it will exit. */
import { configSchema, type Config } from '../config/schema.ts';
import { omitUndefined } from '../model/omit-undefined.ts';
import { escapeControlCharacters } from '../model/text/untrusted-text.ts';
import type { TextOutputOptions } from '../report/plan/findings.ts';
import { sanitizeForTerminal } from '../report/terminal/terminal.ts';
import type { RunRequest } from '../engine/lifecycle/run-request.ts';
import type { CliActions, CliEnvironment, GlobalOptions } from './interfaces.ts';
import { Exit, type ExitCode } from './exit-codes.ts';
import type { RunScopeOptions } from './options.ts';
import { InvalidConfigError } from './errors.ts';

/** Longer lines are harder to read, however wide the screen. */
const maxLineWidth = 110;

export class CliSession {
  globals: GlobalOptions = { debug: false };
  exit: ExitCode = Exit.ok;
  /** Errors carry the priority that systemd reads. */
  inService = false;

  constructor(readonly environment: CliEnvironment) {}

  /** @throws InvalidConfigError with every problem */
  async config(): Promise<Config> {
    const loaded = await this.environment.readConfig(this.globals);
    if ('config' in loaded)
      return this.globals.rebootOnly === true ? { ...loaded.config, upgrade: 'none', reboot: 'always' } : loaded.config;
    throw new InvalidConfigError(loaded.problems);
  }

  /** @throws InvalidConfigError, CommandRefusedError */
  async connect(): Promise<CliActions> {
    return this.environment.connect(this.globals, await this.config(), 'cluster');
  }

  /** The same for commands that work from what runs have left on this node. @throws InvalidConfigError, CommandRefusedError */
  async connectForRecords(): Promise<CliActions> {
    return this.environment.connect(this.globals, await this.config(), 'records');
  }

  /** For a word to the run that goes on: that must be heard although somebody has broken the config since it began. @throws CommandRefusedError */
  async connectForControl(): Promise<CliActions> {
    const loaded = await this.environment.readConfig(this.globals);
    if ('config' in loaded) return this.connectForRecords();
    return this.environment.connect(this.globals, configSchema.parse({}), 'records');
  }

  setRunScope({ stage: stages, rebootOnly, renew }: RunScopeOptions): void {
    this.globals = { ...this.globals, ...omitUndefined({ stages, rebootOnly, renew }) };
  }

  /** What was asked for on this command line, without how much is logged. */
  buildRunRequest(nodes: readonly string[]): RunRequest {
    const { configFile, stages, rebootOnly, renew } = this.globals;
    return { nodes, ...omitUndefined({ configFile, stages, rebootOnly, renew }) };
  }

  /** For what is said on stdout. */
  textOptions(): TextOutputOptions {
    const { out } = this.environment;
    const width = Math.max(40, Math.min(maxLineWidth, out.columns()));
    return { width, colour: out.colour, ...omitUndefined({ configFile: this.globals.configFile }) };
  }

  /** Only where the entrance is interactive. */
  async confirm(question: string): Promise<boolean> {
    const answer = await this.environment.prompt(`${question} [y/N] `);
    return /^y(es)?$/i.test((answer ?? '').trim());
  }

  printJson(value: unknown): void {
    this.environment.out.write(`${escapeControlCharacters(JSON.stringify(value, null, 2))}\n`);
  }

  print(text: string): void {
    this.environment.out.write(sanitizeForTerminal(text.endsWith('\n') ? text : `${text}\n`));
  }

  /** Progress, and remarks that are not the answer. */
  printNotice(text: string): void {
    this.environment.err.write(sanitizeForTerminal(text.endsWith('\n') ? text : `${text}\n`));
  }
}

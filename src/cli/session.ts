/** A session holds the state of one CLI invocation: its global options, its environment and its exit code. */
import { configSchema, type Config } from '../config/schema.ts';
import { omitUndefined } from '../model/omit-undefined.ts';
import type { TextOutputOptions } from '../report/plan/findings.ts';
import { sanitizeForTerminal } from '../report/terminal/terminal.ts';
import type { RunRequest } from '../engine/service-options/run-request.ts';
import type { CliActions, CliEnvironment, CliRequiredAccess, GlobalCliOptions } from './interfaces.ts';
import { Exit, type ExitCode } from './errors/exit-codes.ts';
import { readRunOverrides, type NodeAndStageFilterOptions } from './options/options.ts';
import { InvalidConfigError } from './errors/errors.ts';
import { toRebootOnlyConfig } from '../config/node-settings.ts';
import { renderJson, type JsonType } from './json/json-type.ts';
import { applyRunSchedule } from '../config/schedules.ts';
import { assertScheduleDecidesScope, getScheduleSettingsOrThrow } from './options/schedule-option.ts';
import { ProgressReporter } from './output/progress.ts';
import { withProgress } from './output/slow-actions.ts';
import type { GuestIdentities } from '../model/guests/guest-identities.ts';

/** Text is wrapped at this width even on a wider terminal, because longer lines are hard to read. */ import type { MachineCount } from './output/machine-count.ts';

const maxLineWidth = 110;

export class CliSession {
  readonly #guestIdentities: (GuestIdentities | undefined)[] = [];
  globals: GlobalCliOptions = { debug: false };
  exit: ExitCode = Exit.ok;
  /** True if this process is the systemd service, in which case error lines are prefixed with a journald priority. */
  inService = false;
  /** With `--json`, stdout is reserved for the one document that is printed when the command ends. */
  isJson = false;
  jsonResult: object | undefined;
  /** The command whose `--help` a usage error suggests, such as `proxroll history node`. */
  commandName = 'proxroll';
  /** Gets the count of finished machines instead of `progress`. The root helper of the web UI has no terminal to show it on. */
  onMachineCount: ((count: MachineCount) => void) | undefined;

  /** Reports slow work on stderr. The service has its own reporter, which writes to its log. */
  readonly progress: ProgressReporter;

  constructor(readonly environment: CliEnvironment) {
    this.progress = new ProgressReporter(environment, (text) => this.printNotice(text));
  }

  /**
   * Loads the configuration file and applies `--schedule` and `--reboot-only` to it.
   *
   * @throws InvalidConfigError with every problem in the file.
   */
  async config(): Promise<Config> {
    const written = await this.readConfigFile();
    const config = applyRunSchedule(written, getScheduleSettingsOrThrow(written, this.globals.schedule));
    return this.globals.rebootOnly === true ? toRebootOnlyConfig(config) : config;
  }

  /** A connection gets the settings as they are in the file, because the inventory and the metrics describe the next regular run. */
  async readConfigFile(): Promise<Config> {
    const loaded = await this.environment.readConfig(this.globals);
    if ('config' in loaded) return loaded.config;
    throw new InvalidConfigError(loaded.problems);
  }

  /** Connects for a command that needs working Proxmox VE tools. */
  async connect(): Promise<CliActions> {
    return this.#connect(await this.readConfigFile(), 'cluster');
  }

  /** Connects for a command that needs only proxroll's saved files, such as journals, and not the Proxmox VE tools. */
  async connectForRecords(): Promise<CliActions> {
    return this.#connect(await this.readConfigFile(), 'records');
  }

  /** Connects for a frequent job that neither sends nor prints stored text, because reading the secrets may run a password manager. */
  async connectWithoutSecrets(): Promise<CliActions> {
    return this.#connect(await this.readConfigFile(), 'records-without-secrets');
  }

  /** Connects without checking this node, because that check may be what has failed. */
  async connectForBugReport(): Promise<CliActions> {
    return this.#connect(await this.readConfigFile(), 'nothing');
  }

  /**
   * Connects for a command that controls a run. If the configuration is invalid, the default settings are used, so that a run can still be
   * paused after a bad edit to the file.
   */
  async connectForControl(): Promise<CliActions> {
    const loaded = await this.environment.readConfig(this.globals);
    if ('config' in loaded) return this.connectForRecords();
    return this.#connect(configSchema.parse({}), 'records');
  }

  async #connect(config: Config, scope: CliRequiredAccess): Promise<CliActions> {
    const connect = () => this.environment.connect(this.globals, config, scope);
    if (this.onMachineCount !== undefined) {
      const actions = await connect();
      actions.watchMachineCount?.(this.onMachineCount);
      return actions;
    }
    if (this.inService || this.environment.progressDelayMs === undefined) return connect();
    return withProgress(await this.progress.during('Checking this node', connect), this.progress);
  }

  setRunScope(options: NodeAndStageFilterOptions & Pick<RunRequest, 'accept'>, targets: readonly string[] = []): void {
    assertScheduleDecidesScope(options, targets);
    const { schedule, stage: stages, rebootOnly, renew, accept } = options;
    const overrides = readRunOverrides(options);
    this.globals = {
      ...this.globals,
      ...omitUndefined({ schedule, stages, rebootOnly, overrides, renew, accept }),
      ...(targets.length === 0 ? {} : { targets }),
    };
  }

  /** Makes the plans and runs of this invocation drain the node instead of patching the cluster. */
  setNodeToDrain(node: string): void {
    this.globals = { ...this.globals, drain: node };
  }

  /** Returns the options of this invocation that affect the run, which excludes `--debug`. */
  buildRunRequest(nodes: readonly string[]): RunRequest {
    const { configFile, targets, schedule, stages, rebootOnly, overrides, renew } = this.globals;
    return { nodes, ...omitUndefined({ configFile, targets, schedule, stages, rebootOnly, overrides, renew }) };
  }

  /** Returns the width and colour settings for text on stdout. */
  textOptions(): TextOutputOptions {
    const { out } = this.environment;
    const width = Math.max(40, Math.min(maxLineWidth, out.columns()));
    return { width, colour: out.colour, ...omitUndefined({ configFile: this.globals.configFile }) };
  }

  /** Asks a yes/no question. Call this only if the environment is interactive. */
  async confirm(question: string): Promise<boolean> {
    const answer = await this.environment.prompt(`${question} [y/N] `);
    return /^y(es)?$/i.test((answer ?? '').trim());
  }

  /** Lets the JSON output give the identity of these guests beside their titles. */
  addGuestIdentities(...sources: readonly (GuestIdentities | undefined)[]): void {
    this.#guestIdentities.push(...sources);
  }

  /** The result is printed when the command ends, together with the error if one follows. */
  printJson<T>(type: JsonType<T>, value: NoInfer<T>, ...sources: readonly (GuestIdentities | undefined)[]): void {
    this.jsonResult = renderJson(type, value, ...this.#guestIdentities, ...sources);
  }

  print(text: string): void {
    if (this.isJson) return this.printNotice(text);
    this.environment.out.write(sanitizeForTerminal(text.endsWith('\n') ? text : `${text}\n`));
  }

  /** Prints a generated file that is built without secrets. Redaction would corrupt a name in it that happens to contain one. */
  printUnredacted(text: string): void {
    const { out } = this.environment;
    if (this.isJson || out.writeUnredacted === undefined) return this.print(text);
    out.writeUnredacted(sanitizeForTerminal(text));
  }

  /** Prints progress and notes to stderr, so that stdout contains only the result. */
  printNotice(text: string): void {
    this.environment.err.write(sanitizeForTerminal(text.endsWith('\n') ? text : `${text}\n`));
  }
}

/** Runs engine code with a real run context and journal, on the simulator's ports and virtual clock. */
import assert from 'node:assert/strict';
import { parse as parseYaml } from 'yaml';
import { withUpgradedState } from '../../src/upgrade/state-files.ts';
import { CallFaultInjector } from '../../sim/runtime/call-faults.ts';
import { SimHttp } from '../../sim/runtime/http.ts';
import { createSimHttpRouter, createSimNet } from '../../sim/runtime/net.ts';
import { createSimShell, type ShellHooks } from '../../sim/runtime/shell.ts';
import { SimDisk } from '../../sim/runtime/store.ts';
import type { VirtualClock } from '../../sim/runtime/virtual-clock.ts';
import { runScenario, type ScenarioResult } from '../../sim/scenario/runner.ts';
import { parseScenario } from '../../sim/scenario/scenario.ts';
import { threeNodeWorld } from '../../sim/world/presets.ts';
import type { WorldSpec } from '../../sim/world/spec.ts';
import type { World } from '../../sim/world/world.ts';
import { writeClusterLockHolderFile } from '../../src/clients/proxmox/cluster/cluster-lock.ts';
import { configSchema } from '../../src/config/schema.ts';
import { HostRegistry } from '../../src/engine/context/host-registry.ts';
import { Journal } from '../../src/engine/journal/journal.ts';
import { sendControlRequest, type ControlRequest } from '../../src/engine/requests/control-requests.ts';
import { createRunContext, type RunContext } from '../../src/engine/context/run-context.ts';
import type { MachinePatchStage, NodePatchStage, Runtime } from '../../src/engine/context/runtime.ts';
import { createMachineStep, type MachineStepHandler } from '../../src/engine/context/step-handler.ts';
import type { ClusterState } from '../../src/model/cluster/cluster-state.ts';
import { omitUndefined } from '../../src/model/omit-undefined.ts';
import type { MachineStep, Step } from '../../src/model/plan/step.ts';
import type { RunEvent, RunEventPayload, StepCrashRecoveryData } from '../../src/model/run/event.ts';
import { PauseError } from '../../src/model/run/pause.ts';
import type { TemporaryChange } from '../../src/model/run/temporary-change.ts';
import type { Argv } from '../../src/ports/shell.ts';
import { patchRunStages } from '../../src/stages/index.ts';
import { runProxrollAgent } from '../sim/scenario-agent.ts';
import { createTestWorld } from '../sim/test-world.ts';
import type { MachineStageName, MachineStepName } from '../../src/model/plan/machine-steps.ts';
import { identifyClusterGuests } from '../../src/model/guests/guest-identities.ts';

export interface HarnessOptions {
  /** The default is three nodes with one VM each. proxroll runs on pve1. */
  readonly world?: WorldSpec;
  /** The content of the configuration file. */
  readonly config?: object;
  /** Methods that replace those of the real node stage. */
  readonly nodes?: Partial<NodePatchStage>;
  /** The stages after the nodes. The default is the real ones. */
  readonly later?: readonly MachinePatchStage[];
  readonly began?: Partial<RunEventPayload<'run.began'>>;
  /** True if the run holds the cluster lock, which the checks before a node require. */
  readonly holdsClusterLock?: boolean;
  readonly buildRebootAlert?: NonNullable<Runtime['buildRebootAlert']>;
  readonly receiverCertificates?: string;
}

export interface TestStepOptions extends Partial<Omit<MachineStepHandler, 'traits'>> {
  readonly traits?: Partial<MachineStepHandler['traits']>;
  /** The last part of the step's kind and id. The default is `work`. */
  readonly name?: string;
  /** Fields that replace those of the step. Its `node` is `lamp` by default. */
  readonly step?: Partial<MachineStep>;
}

const runId = '20260301-0400-0a84';
const ownNode = 'pve1';
/** Code that waits longer than this fails the test. */
const timeLimitMs = 24 * 3_600_000;

export class EngineHarness {
  readonly world: World;
  /** It starts on Sunday, 1 March 2026, at 04:00 UTC, and `create` takes a few seconds of it. */
  readonly clock: VirtualClock;
  readonly disk: SimDisk;
  readonly runtime: Runtime;
  /** Makes shell calls fail, lie or hang: `faults.arm({ host: 'pve2', command: 'apt-get', does: { kind: 'never' } })`. */
  readonly faults = new CallFaultInjector();
  /** Add a hook to answer what the simulator cannot. It is consulted after `faults`. */
  readonly shellHooks: ShellHooks[] = [];
  /** The commands since `create`, each as `HOST: ARGV`. */
  readonly commands: string[] = [];
  /** Those of `commands` that change something. */
  readonly changingCommands: string[] = [];
  /** The events that were journaled since `create`. */
  readonly events: RunEvent[] = [];
  /** The unexpected errors that were reported to `Runtime.onBug`. */
  readonly bugs: { readonly machine: string; readonly error: unknown }[] = [];
  context!: RunContext;
  readonly #handlers: Record<string, MachineStepHandler> = {};
  readonly #commandListeners = new Set<(line: string) => void>();
  #stop = new AbortController();
  #createdAtMs = 0;

  /** Reads the cluster and begins a run. */
  static async create(options: HarnessOptions = {}): Promise<EngineHarness> {
    const harness = new EngineHarness(options);
    const { ports, stages } = harness.runtime;
    const local = { shell: ports.shell, host: { name: ownNode, own: true } };
    if (options.holdsClusterLock === true)
      await harness.drive(writeClusterLockHolderFile(local, { node: ownNode, run: runId, bootId: 'b1', sinceMs: ports.clock.now() }));
    const cluster = await harness.drive(stages.nodes.discover(harness.runtime));
    const began = { run: runId, node: ownNode, bootId: 'b1', version: 'test', cluster: 'prod', only: [], ...options.began };
    harness.#attach(
      await harness.drive(Journal.begin(ports.store, ports.clock, { type: 'run.began', ...began }, identifyClusterGuests(cluster))),
      cluster,
    );
    harness.#createdAtMs = harness.clock.elapsed();
    harness.commands.length = 0;
    harness.changingCommands.length = 0;
    return harness;
  }

  /** Takes the world and the configuration from the keys of a scenario file. The default is `three-nodes` without pending updates. */
  static fromScenario(yaml: string, options: HarnessOptions = {}): Promise<EngineHarness> {
    const keys = { intent: 'It must load', world: 'three-nodes', due: [], expect: { run: 'finished' }, ...(parseYaml(yaml) as object) };
    const { world, config } = parseScenario(JSON.stringify(keys), 'inline scenario');
    return EngineHarness.create({ world, config, holdsClusterLock: true, ...options });
  }

  private constructor({
    world: spec = threeNodeWorld,
    config = {},
    nodes,
    later = patchRunStages.later,
    buildRebootAlert,
    receiverCertificates,
  }: HarnessOptions) {
    const { world, clock } = createTestWorld(spec);
    this.world = world;
    this.clock = clock;
    this.disk = new SimDisk(clock);
    const recorder: ShellHooks = {
      before: ({ host, commands }) => {
        for (const { argv, effect } of commands) {
          const line = `${host}: ${argv.join(' ')}`;
          this.commands.push(line);
          if (effect === 'changes') this.changingCommands.push(line);
          for (const listener of this.#commandListeners) listener(line);
        }
        return undefined;
      },
    };
    this.shellHooks.push(recorder, this.faults);
    const testStage: MachinePatchStage = {
      name: 'test',
      steps: this.#handlers,
      plan: () => Promise.resolve({ machines: [], skippedMachines: [] }),
    };
    this.runtime = {
      ports: {
        shell: createSimShell(world, { ownNode, hooks: this.shellHooks }),
        http: new SimHttp(world.timers, {}, createSimHttpRouter(world, ownNode)),
        net: createSimNet(world),
        store: this.disk.open(),
        clock,
        random: world.random,
      },
      config: configSchema.parse(config),
      stages: { nodes: { ...patchRunStages.nodes, ...nodes }, later: [...later, testStage] },
      version: 'test',
      ...omitUndefined({ buildRebootAlert, receiverCertificates }),
      onBug: (machine, error) => void this.bugs.push({ machine, error }),
    };
  }

  /** The virtual time since `create`. Each write to the journal takes 5 ms. */
  get elapsedMs(): number {
    return this.clock.elapsed() - this.#createdAtMs;
  }

  /** Advances virtual time until the promise settles. */
  drive<T>(promise: Promise<T>): Promise<T> {
    return this.clock.drive(promise, timeLimitMs);
  }

  /** Like `drive`, but asserts that the run pauses, and returns the pause. */
  async driveToPause(promise: Promise<unknown>): Promise<PauseError> {
    try {
      await this.drive(promise);
    } catch (error) {
      if (error instanceof PauseError) return error;
      throw error;
    }
    assert.fail('the run did not pause');
  }

  async record(...events: readonly RunEvent[]): Promise<void> {
    for (const event of events) await this.drive(this.context.record(event));
  }

  async recordChanges(...changes: readonly TemporaryChange[]): Promise<void> {
    await this.record(...changes.map((change) => ({ type: 'change.made', change }) as const));
  }

  /** Journals a step as started, as the executor does before it calls the handler. */
  async startStep(step: Step, remembered: StepCrashRecoveryData = {}): Promise<void> {
    await this.record(
      { type: 'steps.planned', wave: `turn:${step.machine}`, steps: [step] },
      { type: 'step.started', step: step.id, why: step.why, remembered },
    );
  }

  /** Journals a step as done, without executing it. */
  async finishStep(step: Step, detail?: string, remembered: StepCrashRecoveryData = {}): Promise<void> {
    await this.startStep(step, remembered);
    await this.record({ type: 'step.done', step: step.id, how: 'ran', tookMs: 0, ...omitUndefined({ detail }) });
  }

  countCommands(pattern: RegExp): number {
    return this.commands.filter((line) => pattern.test(line)).length;
  }

  /** Calls `action` once, just before the next matching command is sent. */
  beforeCommand(pattern: RegExp, action: () => unknown): void {
    const listener = (line: string): void => {
      if (!pattern.test(line)) return;
      this.#commandListeners.delete(listener);
      action();
    };
    this.#commandListeners.add(listener);
  }

  /** Runs a command as an administrator would, and waits until it has succeeded. */
  async runByHand(host: string, ...argv: Argv): Promise<void> {
    const { exitCode, stderr } = await this.drive(this.world.execute(this.world.node(host), argv));
    assert.equal(exitCode, 0, stderr);
  }

  async advance(ms: number): Promise<void> {
    await this.drive(new Promise<void>((resolve) => this.after(ms, resolve)));
  }

  listEvents<T extends RunEvent['type']>(type: T): readonly Extract<RunEvent, { type: T }>[] {
    return this.events.filter((event): event is Extract<RunEvent, { type: T }> => event.type === type);
  }

  /** Schedules something that happens while later code is being driven. */
  after(ms: number, action: () => unknown): void {
    this.clock.after(ms, () => void action());
  }

  /** Sends a request as `proxroll pause` or `proxroll cancel` would. Drive the result, or call this in `after`. */
  async request(request: ControlRequest): Promise<void> {
    await sendControlRequest(this.runtime.ports.store, request);
  }

  /** Asks the process to stop, as SIGTERM would. */
  stop(): void {
    this.#stop.abort();
  }

  /** Replaces `context` with that of a new process, which knows only the journal on disk. Earlier work must have ended. */
  async resume(): Promise<void> {
    const { ports, stages } = this.runtime;
    const journal = await this.drive(Journal.open(ports.store, ports.clock, this.context.state().run));
    this.#attach(journal, await this.drive(stages.nodes.discover(this.runtime)));
    await this.record({ type: 'run.resumed', node: ownNode, bootId: 'b1', version: 'test' });
  }

  /**
   * Registers a handler in the stage `test`, and journals a step for it. By default the step does nothing and is done at once. It has the
   * limits `deadlines.maintenance` and `attempts.other`, and times out with `upgrade.deadline`.
   */
  async planStep({ name = 'work', traits, step: fields, ...methods }: TestStepOptions = {}): Promise<MachineStep> {
    const handler: MachineStepHandler = {
      run: () => Promise.resolve(),
      probe: () => Promise.resolve({ yes: true }),
      onTimeout: ({ machine }, evidence, advice = 'check it') => ({
        code: 'upgrade.deadline',
        reason: { headline: `${machine} timed out`, evidence, advice },
      }),
      ...methods,
      traits: { deadlineKeys: ['maintenance'], attempts: 'other', awaited: 'the test step', work: 'installing packages', ...traits },
    };
    this.#handlers[name] = handler;
    // The engine treats a step that is not declared like one from another release.
    const step = {
      ...createMachineStep('test' as MachineStageName, fields?.machine ?? 'lamp', name as MachineStepName, handler, 'the test needs it'),
      ...fields,
    };
    await this.record({ type: 'steps.planned', wave: `turn:${step.machine}`, steps: [step] });
    return step;
  }

  #attach(journal: Journal, cluster: ClusterState): void {
    this.#stop = new AbortController();
    journal.listen(({ event }) => void this.events.push(event));
    const discover = (): Promise<ClusterState> => this.runtime.stages.nodes.discover(this.runtime, this.context.getClusterState());
    this.context = createRunContext(this.runtime, journal, new HostRegistry(ownNode), this.#stop.signal, cluster, discover);
  }
}

/** Runs the whole program on the text of a scenario file, and asserts its `expect` and the invariants. There is no log to compare. */
export async function runInlineScenario(yaml: string): Promise<ScenarioResult & { readonly events: readonly RunEvent[] }> {
  const events: RunEvent[] = [];
  const result = await runScenario(parseScenario(yaml, 'inline scenario'), (ports, processContext) =>
    runProxrollAgent(
      { ...ports, store: withUpgradedState(ports.store) },
      {
        ...processContext,
        onEvent: (event, line) => {
          events.push(event);
          processContext.onEvent(event, line);
        },
      },
    ),
  );
  assert.deepEqual(result.problems, []);
  return { ...result, events };
}

/** A step whose handler follows a script and logs when the executor calls it. Times are whole seconds since the harness was created. */
import assert from 'node:assert/strict';
import { threeNodeWorld } from '../../sim/world/presets.ts';
import { executeStep } from '../../src/engine/steps/execute-step.ts';
import type { StepHandler, StepProbeResult } from '../../src/engine/context/step-handler.ts';
import type { MachineDependency } from '../../src/gates/disruption/disruption.ts';
import { buildNodeStepId, type NodeStep, type NodeStepKind, type Step } from '../../src/model/plan/step.ts';
import { knownValue, type QueryResult } from '../../src/model/query-result.ts';
import type { StepCrashRecoveryData } from '../../src/model/run/event.ts';
import { PauseError } from '../../src/model/run/pause.ts';
import { ShellError } from '../../src/ports/shell.ts';
import { patchRunStages } from '../../src/stages/index.ts';
import { EngineHarness, type HarnessOptions, type TestStepOptions } from './harness.ts';

export interface Call {
  readonly atS: number;
  /** How often the method has been called, including this call. */
  readonly count: number;
  /** How often `run` has been called. */
  readonly runs: number;
  readonly memo: StepCrashRecoveryData | undefined;
  /** Only `dependencies` gets this. */
  readonly hadNoEffect?: boolean | undefined;
  readonly subject: ScriptedStep;
}

type Scripted<T> = (call: Call) => T | Promise<T>;

export interface Script
  extends Pick<HarnessOptions, 'config' | 'world' | 'began'>, Pick<TestStepOptions, 'name' | 'traits' | 'step' | 'pollMs'> {
  /** Makes it a step of the node pve2, with the real traits of this kind. By default it is a step of the machine `lamp`. */
  readonly kind?: NodeStepKind;
  readonly remember?: Scripted<StepCrashRecoveryData>;
  readonly dependencies?: Scripted<readonly QueryResult<MachineDependency>[]>;
  readonly recheck?: Scripted<unknown>;
  readonly needsRecheck?: boolean;
  /** The `recheck` that the caller passes to the executor. */
  readonly verify?: Scripted<unknown>;
  readonly run?: Scripted<unknown>;
  readonly probe?: Scripted<StepProbeResult>;
}

type Method = 'remember' | 'dependencies' | 'recheck' | 'verify' | 'run' | 'probe';

export const done = { yes: true } as const;
export const notYet = { yes: false, evidence: 'it is dark' } as const;
export const again = { ...notYet, again: true } as const;
export const busyBackupServer = [knownValue<MachineDependency>({ kind: 'backup-server', runningTasks: 1 })];

export function failToConnect(host = 'lamp'): never {
  throw new ShellError('unreachable', host, ['true'], 'no route');
}

export class ScriptedStep {
  harness!: EngineHarness;
  step!: Step;
  /** The pause with which `execute` ended. */
  pause: PauseError | undefined;
  readonly calls: { readonly method: Method; readonly atS: number }[] = [];

  private constructor(private readonly script: Script) {}

  static async plan(script: Script = {}): Promise<ScriptedStep> {
    const subject = new ScriptedStep(script);
    const { kind, began = {}, config = {}, world = threeNodeWorld, name = 'work', traits = {}, step = {} } = script;
    const handler = subject.#createHandler();
    const nodes = kind === undefined ? {} : { steps: { ...patchRunStages.nodes.steps, [kind]: handler } };
    subject.harness = await EngineHarness.create({ began, config, world, nodes });
    if (kind === undefined) subject.step = await subject.harness.planStep({ ...handler, name, traits, step });
    else {
      subject.step = { id: buildNodeStepId('pve2', kind), kind, machine: 'pve2', why: 'the test needs it' } as NodeStep;
      await subject.harness.record({ type: 'steps.planned', wave: 'after:pve2', steps: [subject.step] });
    }
    return subject;
  }

  get nowS(): number {
    return Math.round(this.harness.elapsedMs / 1000);
  }

  /** Returns `done`, the pause code or the name of the error, and the time at which the executor ended. */
  async execute(): Promise<readonly [outcome: string, atS: number]> {
    const { verify } = this.script;
    const recheck = verify === undefined ? undefined : async (): Promise<void> => void (await this.#call('verify', verify));
    try {
      await this.harness.drive(executeStep(this.step, this.harness.context, recheck));
      return ['done', this.nowS];
    } catch (error) {
      assert.ok(error instanceof Error);
      this.pause = error instanceof PauseError ? error : undefined;
      return [this.pause?.code ?? error.name, this.nowS];
    }
  }

  /** Journals the start of the step, as an earlier process would have. */
  async markStarted(remembered: StepCrashRecoveryData = {}): Promise<void> {
    await this.harness.record({ type: 'step.started', step: this.step.id, why: this.step.why, remembered });
  }

  listTimesS(method: Method): readonly number[] {
    return this.calls.filter((call) => call.method === method).map(({ atS }) => atS);
  }

  async #call<T>(method: Method, scripted: Scripted<T>, memo?: StepCrashRecoveryData): Promise<T> {
    const atS = this.nowS;
    this.calls.push({ method, atS });
    return scripted({ atS, count: this.listTimesS(method).length, runs: this.listTimesS('run').length, memo, subject: this });
  }

  #createHandler(): StepHandler<Step> {
    const { remember, dependencies, recheck, needsRecheck, pollMs, run = () => undefined, probe = () => done } = this.script;
    return {
      ...(pollMs === undefined ? {} : { pollMs }),
      ...(remember && { remember: () => this.#call('remember', remember) }),
      ...(recheck && { recheck: () => this.#call('recheck', recheck) }),
      ...(needsRecheck === undefined ? {} : { needsRecheck: () => Promise.resolve(needsRecheck) }),
      ...(dependencies && {
        dependencies: (_step, memo, _context, hadNoEffect) =>
          this.#call('dependencies', (call) => dependencies({ ...call, hadNoEffect }), memo),
      }),
      run: async (_step, memo) => void (await this.#call('run', run, memo)),
      probe: (_step, memo) => this.#call('probe', probe, memo),
      onTimeout: ({ machine }, evidence, advice = 'check it') => ({
        code: 'upgrade.deadline',
        reason: { headline: `${machine} timed out`, evidence, advice },
      }),
    };
  }
}

/** Calls the step handlers of one guest's turn directly, on a simulated cluster. */
import { createMachineStep, type StepProbeResult } from '../../../src/engine/context/step-handler.ts';
import type { MachineStep } from '../../../src/model/plan/step.ts';
import type { StepCrashRecoveryData } from '../../../src/model/run/event.ts';
import { createOsPatchingHandlers } from '../../../src/stages/os-patching/steps/index.ts';
import { EngineHarness } from '../../engine/harness.ts';
import type { MachineStepName } from '../../../src/model/plan/machine-steps.ts';

export const snapshotName = 'proxroll-20260301-0400-0a84';

export const handlers = createOsPatchingHandlers();

type StepName = keyof typeof handlers;

export interface GuestTurnOptions {
  readonly kind?: 'qemu' | 'lxc';
  /** Further keys of the scenario, and of its guest. */
  readonly yaml?: string;
  readonly guestYaml?: string;
  /** The keys of the guest's operating system. */
  readonly insideYaml?: string;
  /** Further lines of a VM's configuration. */
  readonly vmConfigYaml?: string;
  /** Further keys of the guest's entry in the configuration. */
  readonly settingsYaml?: string;
  readonly attempts?: number;
  readonly snapshot?: boolean | 'keep' | 'if-possible';
}

/** The guest is 120 (shop) on pve2. */
export class GuestTurn {
  static async create({
    kind = 'qemu',
    yaml = '',
    guestYaml = '',
    insideYaml = '',
    vmConfigYaml = '',
    settingsYaml = '',
    snapshot = true,
    attempts = 3,
  }: GuestTurnOptions = {}): Promise<GuestTurn> {
    const harness = await EngineHarness.fromScenario(`
guests: { 120: { kind: ${kind}, name: shop, on: pve2, inside: { ${insideYaml} }, ${kind === 'qemu' ? `config: { agent: '1', ${vmConfigYaml} },` : ''} ${guestYaml} }, 121: { on: pve2, ${yaml.includes('nas: {') ? 'storage: nas' : ''} } }
config: { attempts: { other: ${attempts} }, guests: { patch: { 120: { name: shop, snapshot: ${snapshot}, ${settingsYaml} } } } }
${yaml}`);
    return new GuestTurn(harness, kind);
  }

  private constructor(
    readonly harness: EngineHarness,
    readonly kind: 'qemu' | 'lxc',
  ) {}

  get guest(): ReturnType<EngineHarness['world']['guest']> {
    return this.harness.world.guest(120);
  }

  buildStep(name: MachineStepName): MachineStep {
    const title = `${this.kind === 'qemu' ? 'vm' : 'ct'} 120 (shop)`;
    return { ...createMachineStep('guests', title, name, handlers.restart, ''), guest: { kind: this.kind, vmid: 120 } };
  }

  async takeSnapshot(): Promise<void> {
    await this.harness.runByHand('pve2', this.kind === 'qemu' ? 'qm' : 'pct', 'snapshot', '120', snapshotName);
    await this.harness.finishStep(this.buildStep('snapshot'), snapshotName);
  }

  async recordSave(): Promise<void> {
    const { run, lastAtMs: atMs } = this.harness.context.state();
    const copy = { run, atMs, name: `${snapshotName}-saved`, state: 'kept', retention: { reason: 'saved-state' } } as const;
    await this.harness.record({ type: 'copy.checked', subject: this.buildStep('save-state').machine, copy });
  }

  /** Journals the start of the step, unless it has started, and makes one attempt. */
  async run(name: StepName, memo: StepCrashRecoveryData = {}): Promise<void> {
    const { harness } = this;
    const step = this.buildStep(name);
    if (!harness.context.state().steps.has(step.id)) await harness.startStep(step, memo);
    await harness.drive(handlers[name].run(step, memo, harness.context));
  }

  probe(name: StepName, memo: StepCrashRecoveryData = {}): Promise<StepProbeResult> {
    return this.harness.drive(handlers[name].probe(this.buildStep(name), memo, this.harness.context));
  }

  /** Probes once the step's job has had a minute to end. */
  async probeLater(name: StepName, memo: StepCrashRecoveryData = {}): Promise<StepProbeResult> {
    await this.harness.advance(60_000);
    return this.probe(name, memo);
  }

  /** The snapshot of the rollback that the journal lists as unfinished. */
  get unfinishedRollback(): string | undefined {
    return this.harness.context.state().temporaryChanges.flatMap((change) => ('rollbackTo' in change ? [change.rollbackTo] : []))[0];
  }
}

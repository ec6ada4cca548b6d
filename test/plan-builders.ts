/** Small literal plans, for tests of what is approved and admitted. */
import type { PackageSet } from '../src/model/packages.ts';
import type { MachineTrack, Plan, Track } from '../src/model/plan.ts';
import type { StageStep, Step } from '../src/model/step.ts';

/** A step with only the fields that a plan's digest reads. */
export function nodeStep(kind: string, more: object = {}): Step {
  return { kind, ...more } as Step;
}

export function machineStep(kind: string): StageStep {
  return { kind } as StageStep;
}

export function packagesOf(changes: Partial<PackageSet> = {}): PackageSet {
  return { changes: [{ name: 'nano', from: '8.4-1', to: '8.4-2', origin: 'Debian' }], removals: [], keptBack: [], ...changes };
}

export function nodeTrack(changes: Partial<Track> = {}): Track {
  return {
    node: 'pve2',
    steps: [nodeStep('upgrade')],
    set: packagesOf(),
    rebootReasons: [],
    drained: false,
    guests: [],
    ...changes,
  };
}

export function machineTrack(changes: Partial<MachineTrack> = {}): MachineTrack {
  return { stage: 'guests', node: 'ct 201 (dns)', steps: [machineStep('guests:upgrade')], gets: ['1 package'], ...changes };
}

export function planOf(changes: Partial<Plan> = {}): Plan {
  return { takenAtMs: 0, tracks: [nodeTrack()], left: [], ...changes };
}

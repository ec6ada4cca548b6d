/** Builds and parses the names of a turn's waves, such as `before:pve2`. `StepGroupId` says what each kind of wave contains. */
import type { StepGroupId } from '../../model/run/event.ts';
import type { PlannedStepGroup, RunState } from './run-state.ts';

const waveKinds = ['before', 'after', 'again', 'turn', 'undo'] as const;
export type WaveKind = (typeof waveKinds)[number];

export function buildWaveName(kind: WaveKind, machine: string): StepGroupId {
  return `${kind}:${machine}`;
}

/** Returns `undefined` for a wave of the whole run. */
export function parseWaveName(name: StepGroupId): { readonly kind: WaveKind; readonly machine: string } | undefined {
  const kind = waveKinds.find((candidate) => name.startsWith(`${candidate}:`));
  return kind && { kind, machine: name.slice(kind.length + 1) };
}

export function findWave({ waves }: Pick<RunState, 'waves'>, kind: WaveKind, machine: string): PlannedStepGroup | undefined {
  const name = buildWaveName(kind, machine);
  return waves.find(({ wave }) => wave === name);
}

export function hasWave(state: Pick<RunState, 'waves'>, kind: WaveKind, machine: string): boolean {
  return findWave(state, kind, machine) !== undefined;
}

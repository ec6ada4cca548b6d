/** The specification of a run says what it is for, which machines it covers, and under which schedule and approval it works. */
import { omitUndefined } from '../omit-undefined.ts';
import type { ApprovedVersions } from '../packages/approved-versions.ts';
import type { Plan } from '../plan/plan.ts';
import type { RunTargets } from '../plan/targets.ts';
import { findInterventionNode, readStoredPurpose, type RunPurpose, type StoredPurpose } from './purpose.ts';
import type { RunOverrides } from './run-overrides.ts';
import type { Rollback } from './rollback.ts';
import type { RunSchedule } from '../schedules/run-schedule.ts';

export interface RunSpec {
  readonly purpose: RunPurpose;
  readonly scope: RunScope;
  /** The settings of a named schedule. A run keeps them even if the schedule is edited or removed. */
  readonly schedule?: RunSchedule | undefined;
  readonly overrides?: RunOverrides | undefined;
  /** This is added when the run is set up, because the schedule's settings decide whether it needs one. */
  readonly approval?: RunApproval | undefined;
}

export interface RunScope {
  /** The nodes selected with `--node`, or those among the targets. Without targets, an empty list means all nodes. */
  readonly only: readonly string[];
  /** The stages that `--stage` or the schedule selects. All stages run if it is missing. */
  readonly stages?: readonly string[] | undefined;
  /** If this is set, only these machines are planned and patched. */
  readonly targets?: RunTargets | undefined;
  /** If this is set, the run is a retry by the timer, and leaves out these machines. */
  readonly completedMachines?: readonly string[] | undefined;
}

interface RunApproval {
  /** The plan that the run keeps to. It leaves out any further work on guests and other machines. */
  readonly plan: Plan;
  /** The only versions that may be installed. They are missing with `on_repository_change: continue`. */
  readonly versions?: ApprovedVersions;
}

export type WithRunSpec = {
  /** Without a specification, the settings describe a run that patches everything. */
  readonly spec?: RunSpec;
};

interface SpecRequest extends Partial<Omit<RunScope, 'targets'>>, Pick<RunSpec, 'schedule' | 'overrides'> {
  readonly rebootOnly?: true | undefined;
  readonly drain?: string | undefined;
}

/** Specifies a new run. Its targets are added later, because they can only be resolved against the cluster. */
export function specifyRequestedRun({
  drain,
  rebootOnly,
  only = [],
  stages,
  completedMachines,
  schedule,
  overrides,
}: SpecRequest): RunSpec {
  const spec: RunSpec =
    drain === undefined
      ? { purpose: { kind: rebootOnly ? 'reboot-only' : 'patch' }, scope: { only, ...omitUndefined({ stages, completedMachines }) } }
      : specifyIntervention({ kind: 'drain', node: drain });
  return { ...spec, ...omitUndefined({ schedule, overrides }) };
}

export function specifyIntervention(purpose: RunPurpose): RunSpec {
  if (purpose.kind === 'guest-rollback') {
    const { guest, stage, title } = purpose.rollback;
    const targets = { requested: [`${guest.vmid}`], nodes: [], machines: [{ stage, name: title }], unpatchedGuests: [] };
    return { purpose, scope: { only: [], targets } };
  }
  const node = findInterventionNode(purpose);
  return { purpose, scope: { only: node === undefined ? [] : [node] } };
}

/** Reads the specification from a run's `run.began` event, or from its state. */
export function specifyStoredRun(began: StoredPurpose & RunScope & Pick<RunSpec, 'schedule' | 'overrides'>): RunSpec {
  const { only, stages, targets, completedMachines, schedule, overrides } = began;
  const scope = { only, ...omitUndefined({ stages, targets, completedMachines }) };
  return { purpose: readStoredPurpose(began), scope, ...omitUndefined({ schedule, overrides }) };
}

const fullPatchRun: RunSpec = { purpose: { kind: 'patch' }, scope: { only: [] } };

export function getRunSpec({ spec = fullPatchRun }: WithRunSpec): RunSpec {
  return spec;
}

export function getPurpose(config: WithRunSpec): RunPurpose {
  return getRunSpec(config).purpose;
}

/** Returns the node that `proxroll drain` empties, if that is the run's purpose. */
export function findManualNode({ spec }: WithRunSpec): string | undefined {
  return spec?.purpose.kind === 'drain' ? spec.purpose.node : undefined;
}

/** Returns what `proxroll rollback` takes back on a node, if that is the run's purpose. */
export function findNodeRollback({ spec }: WithRunSpec): Rollback | undefined {
  return spec?.purpose.kind === 'node-rollback' ? spec.purpose.rollback : undefined;
}

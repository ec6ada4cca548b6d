/** Converts between the lists that a machine's `look` step stores and the baseline that the engine compares for the rest of the run. */
import type { ListeningPort } from '../../../clients/linux/os-facts.ts';
import { getStepRecoveryData, type RunState } from '../../../engine/journal/run-state.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import { getSiblingStepId } from '../../../engine/turns/step-ids.ts';
import { isServer } from '../../../gates/machine-health/services-and-containers.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import type { MachinePlan } from '../../../model/plan/plan.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import { shellProbe, type MachineBaseline, type NodeResourceUse, type ServedResources } from '../../../model/health/health.ts';
import { ignoredUnitPattern } from '../../../model/health/systemd-units.ts';
import { formatWorkload, parseWorkload, type Workload } from '../../../model/health/workload.ts';

/**
 * Records what is running on a machine, as lists of names under keys such as `services` or `ports`. A key is absent if its list could not
 * be read.
 */
export interface MachineHealthBaseline {
  readonly [what: string]: readonly string[];
}

/** The list `lasting` has the ports, mounts and containers that come up by themselves, as keys such as `mounts /srv`. */
export function buildAutostartKey(what: string, name: string): string {
  return `${what} ${name}`;
}

export function serializeListener({ place, program = '' }: ListeningPort): string {
  return `${place} ${program}`;
}

export function parseListener(text: string): ListeningPort {
  return { place: text.slice(0, text.indexOf(' ')), program: text.slice(text.indexOf(' ') + 1) };
}

/** A baseline without `workloads` has only their names. */
export function listBaselineWorkloads(baseline: MachineHealthBaseline): readonly Workload[] {
  const { workloads, services = [], containers = [], failed = [], lasting = [] } = baseline;
  if (workloads !== undefined) return workloads.map(parseWorkload);
  const service = { kind: 'service', startMode: 'boot', state: 'running', restarts: 0 } as const;
  return [
    ...services.filter((name) => !ignoredUnitPattern.test(name)).map((name) => ({ ...service, name })),
    ...failed.map((name): Workload => ({ ...service, name, state: 'failed' })),
    ...containers.map((name): Workload => ({
      ...service,
      kind: 'container',
      name,
      startMode: lasting.includes(buildAutostartKey('containers', name)) ? 'boot' : 'manual',
    })),
  ];
}

export function getRecordedLists(step: MachineStep, context: RunContext): MachineHealthBaseline {
  return getTurnBaseline(step, context.state());
}

/** Returns everything that has to work once the turn is over. */
export function getTurnBaseline(step: MachineStep, state: RunState): MachineHealthBaseline {
  return findBaselineBeforeHooks(step, state) ?? getBaselineUnderHooks(step, state);
}

/** Returns what still worked after the machine's "before" hooks, if it has any. */
export function getBaselineUnderHooks(step: MachineStep, state: RunState): MachineHealthBaseline {
  return (getStepRecoveryData(state, getSiblingStepId(step, 'look')) ?? {}) as MachineHealthBaseline;
}

/** Returns `undefined` unless those hooks have stopped something. */
export function findBaselineBeforeHooks(step: MachineStep, state: RunState): MachineHealthBaseline | undefined {
  const earlier = getStepRecoveryData(state, getSiblingStepId(step, 'prelook')) as MachineHealthBaseline | undefined;
  if (earlier === undefined || getStepRecoveryData(state, getSiblingStepId(step, 'look')) === undefined) return undefined;
  const remaining = new Set(listWorkingItems(getBaselineUnderHooks(step, state)));
  return listWorkingItems(earlier).every((item) => remaining.has(item)) ? undefined : earlier;
}

function listWorkingItems(baseline: MachineHealthBaseline): readonly string[] {
  const lists = ['ports', 'udpPorts', 'workers', 'mounts', 'answers', 'replies', 'storages', 'shares'];
  return [
    ...listBaselineWorkloads(baseline).flatMap((workload) => (isServer(workload) ? formatWorkload(workload) : [])),
    ...lists.flatMap((what) => (baseline[what] ?? []).map((name) => `${what} ${name}`)),
  ];
}

export function getRecordedBaseline({ machine: title, steps: [step] }: MachinePlan, context: RunContext): MachineBaseline | undefined {
  if (step === undefined) return undefined;
  const lists = getRecordedLists(step, context);
  const { answers = [], addresses, failed, mounts = [], lasting = [], resolves, workloads } = lists;
  return {
    title,
    probes: [shellProbe, ...answers],
    ...omitUndefined({ guest: step.guest, uid: step.guestUid, address: addresses?.[0] }),
    system: {
      mounts: mounts.filter((path) => lasting.includes(buildAutostartKey('mounts', path))),
      ...omitUndefined({ failedUnits: failed, workloads, resolvedName: resolves?.[0] }),
    },
    ...parseServedResources(lists),
  };
}

/** Each entry is stored as `NAME on NODE`, such as `files on pve2`. */
const separator = ' on ';

export function formatServedResources({ storages, shares, qdeviceNodes }: ServedResources): MachineHealthBaseline {
  const format = ({ name, node }: NodeResourceUse): string => `${name}${separator}${node}`;
  return omitUndefined({ storages: storages?.map(format), shares: shares?.map(format), qdeviceNodes });
}

export function parseServedResources({ storages = [], shares = [], qdeviceNodes }: MachineHealthBaseline): ServedResources {
  const parse = (entry: string): NodeResourceUse => {
    const index = entry.lastIndexOf(separator);
    return { name: entry.slice(0, index), node: entry.slice(index + separator.length) };
  };
  return { storages: storages.map(parse), shares: shares.map(parse), ...omitUndefined({ qdeviceNodes }) };
}

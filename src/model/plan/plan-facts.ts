/**
 * What a person approves with a plan, as sentences: the machines in their order, and what is done to them and their guests. Two plans with the same
 * facts are the same. Targets, free memory and times are left out: they change by the minute and are decided later.
 */
import { createHash } from 'node:crypto';
import { formatBytes } from '../text/format.ts';
import type { PackageSet } from '../packages/package-set.ts';
import type { Plan } from './plan.ts';
import { getFastRebootMethod, fastRebootLabels, getShortStepKind } from './step.ts';

export interface PlanFact {
  /** The machine; `order` for the order of all. */
  readonly about: string;
  readonly what: string;
  /** For comparisons, if `what` is rounded or may change. */
  readonly exactly?: string;
}

function listPlanFacts({ tracks, machines = [], left }: Plan): readonly PlanFact[] {
  return [
    { about: 'order', what: [...tracks, ...machines].map((track) => track.node).join(', ') },
    ...tracks.flatMap(({ node, steps, set, rebootReasons, drained, guests }): readonly PlanFact[] => [
      { about: node, what: `steps: ${steps.map((step) => step.kind).join(', ')}` },
      ...listPackageFacts(node, set),
      ...rebootReasons.map((reason) => ({ about: node, what: `reboots: ${reason}` })),
      ...steps
        .flatMap((step) => getFastRebootMethod(step) ?? [])
        .map((by) => ({ about: node, what: `reboots as a ${fastRebootLabels[by]}` })),
      { about: node, what: drained ? 'is emptied before its packages change' : 'is patched with its guests on it' },
      ...guests.map(({ title, way, memoryBytes }) => ({
        about: node,
        what: `${title}: ${way}${memoryBytes === undefined ? '' : `, ${formatBytes(memoryBytes)}`}`,
        exactly: `${title}: ${way}${memoryBytes === undefined ? '' : `, ${memoryBytes} bytes`}`,
      })),
    ]),
    ...machines.flatMap(({ node, steps, gets, set }): readonly PlanFact[] => [
      { about: node, what: `steps: ${steps.map((step) => getShortStepKind(step.kind)).join(', ')}` },
      ...gets.map((what) => ({ about: node, what: `gets ${what}` })),
      ...(set === undefined ? [] : listPackageFacts(node, set)),
    ]),
    // A machine that does not answer has another reason each time.
    ...left.map(({ subject, why }) => ({ about: subject, what: `not planned: ${why}`, exactly: 'not planned' })),
  ];
}

function listPackageFacts(about: string, { changes, removals, keptBack }: PackageSet): readonly PlanFact[] {
  return [
    ...changes.map(({ name, from, to }) => ({
      about,
      what: from === undefined ? `installs ${name} ${to}` : `${name} from ${from} to ${to}`,
    })),
    ...removals.map((name) => ({ about, what: `removes ${name}` })),
    ...keptBack.map((name) => ({ about, what: `keeps back ${name}` })),
  ];
}

/** A short name of this plan: 12 hexadecimal digits. */
export function computePlanDigest(plan: Plan): string {
  const text = listPlanFacts(plan).map((fact) => `${getFactKey(fact)}\n`);
  return createHash('sha256').update(text.join('')).digest('hex').slice(0, 12);
}

/** The same machines in the same order, with the same steps and the same guests going down. */
export function differsInPackagesOnly(before: Plan, after: Plan): boolean {
  return computePlanDigest(withoutPackages(before)) === computePlanDigest(withoutPackages(after));
}

function withoutPackages(plan: Plan): Plan {
  const set: PackageSet = { changes: [], removals: [], keptBack: [] };
  return {
    ...plan,
    tracks: plan.tracks.map((track) => ({ ...track, set, rebootReasons: [] })),
    machines: (plan.machines ?? []).map((machine) => ({ ...machine, gets: [], set })),
  };
}

export interface PlanDifference extends PlanFact {
  readonly change: 'gone' | 'new';
}

/** The facts that only one of the plans has, machine by machine. */
export function diffPlans(before: Plan, after: Plan): readonly PlanDifference[] {
  const [was, is] = [listPlanFacts(before), listPlanFacts(after)];
  const [had, has] = [new Set(was.map(getFactKey)), new Set(is.map(getFactKey))];
  const abouts = [...new Set([...was, ...is].map((fact) => fact.about))];
  return abouts.flatMap((about) => [
    ...was.filter((fact) => fact.about === about && !has.has(getFactKey(fact))).map((fact) => ({ ...fact, change: 'gone' as const })),
    ...is.filter((fact) => fact.about === about && !had.has(getFactKey(fact))).map((fact) => ({ ...fact, change: 'new' as const })),
  ]);
}

const maxDifferencesShown = 5;

/**
 * Says in one line how a plan differs from the one with that digest.
 *
 * @param before the plan with that digest, if it is still kept.
 */
export function describePlanDifferences(digest: string, before: Plan | undefined, plan: Plan): string {
  if (before === undefined)
    return `plan ${digest} was not made on this node, or is not kept any more; now it is ${computePlanDigest(plan)}`;
  const differences = diffPlans(before, plan).map(({ about, change, what }) => `${change}: ${about}: ${what}`);
  const omitted = differences.length - maxDifferencesShown;
  return [...differences.slice(0, maxDifferencesShown), ...(omitted > 0 ? [`and ${omitted} more`] : [])].join('; ');
}

function getFactKey({ about, what, exactly }: PlanFact): string {
  return `${about}\t${exactly ?? what}`;
}

/** Compares the findings and the plan of a cluster with those of its copy, field by field. */
import type { Finding } from '../../../src/model/run/finding.ts';

export interface FindingsAndPlan {
  readonly findings: readonly Finding[];
  /** The plan as plain data. Every field is compared unless it is listed below, so new fields are covered too. */
  readonly plan: object;
}

/** The fields in which a copy may differ, because they decide nothing. */
const ignoredPlanFields: readonly RegExp[] = [
  /^takenAtMs$|\.bootId$/,
  // A link that is down for now is copied as one that works.
  /\.before\.corosyncLinks$/,
  // The updates that the pins withhold are compared. apt may need further pins to get there.
  /\.pins$/,
  // The rehearsal says that it does not copy why a certificate is due.
  /^machines\.\[certificate .*\.(why|plannedWork)$/,
];

export function listDisagreements(cluster: FindingsAndPlan, copy: FindingsAndPlan): readonly string[] {
  return [
    ...listUnmatchedLines('finding', listFindingLines(cluster), listFindingLines(copy)),
    ...listUnmatchedLines('plan', listPlanLines(cluster.plan), listPlanLines(copy.plan)),
  ];
}

export function listUnmatchedLines(what: string, cluster: readonly string[], copy: readonly string[]): readonly string[] {
  const [inCluster, inCopy] = [new Set(cluster), new Set(copy)];
  return [
    ...cluster.filter((line) => !inCopy.has(line)).map((line) => `${what} only on the cluster: ${line}`),
    ...copy.filter((line) => !inCluster.has(line)).map((line) => `${what} only in the rehearsal: ${line}`),
  ];
}

/** The simulator has no processes to copy. The finding about them is a remark, which the rehearsal lists as not simulated. */
function listFindingLines({ findings }: FindingsAndPlan): readonly string[] {
  return findings.filter(({ check, severity }) => check !== 'replaced-programs' || severity !== 'info').map(formatFinding);
}

/** A simulated run has no configuration file, so it cannot say on which line a setting is. */
function formatFinding({ severity, check, subject, headline }: Finding): string {
  return `${severity} [${check}] ${subject}: ${headline.replace(/ \(\S+:\d+\)/, '')}`;
}

/** The rehearsal says that it does not copy the cabling of network devices. An unreadable changelog has the simulator's error. */
function listPlanLines(plan: object): readonly string[] {
  return flatten(plan, '')
    .filter((line) => !line.includes('.note = "disconnected during the restart'))
    .map((line) => line.replace(/(could not be read) \(.*/, '$1'));
}

/** Returns one line for each value. The order of nodes and machines is a value, and other entries are identified by their name. */
function flatten(value: unknown, path: string): readonly string[] {
  if (ignoredPlanFields.some((pattern) => pattern.test(path))) return [];
  if (typeof value !== 'object' || value === null) return value === undefined ? [] : [`${path} = ${JSON.stringify(value)}`];
  const join = (key: string): string => (path === '' ? key : `${path}.${key}`);
  if (!Array.isArray(value)) return Object.entries(value).flatMap(([key, item]) => flatten(item, join(key)));
  const names = value.map((item: unknown, index) => getEntryName(item) ?? `${index}`);
  const isOrdered = /(^|\.)(nodePlans|machines|steps|out|back)$/.test(path);
  return [
    ...(isOrdered ? [`${path} = ${names.join(', ')}`] : []),
    ...value.flatMap((item: unknown, index) => flatten(item, join(`[${names[index] ?? ''}]`))),
  ];
}

function getEntryName(item: unknown): string | undefined {
  if (typeof item !== 'object' || item === null) return undefined;
  const { id, subject, title, name, machine, node, package: pinned } = item as Readonly<Record<string, string | undefined>>;
  return id ?? subject ?? title ?? name ?? machine ?? node ?? pinned;
}

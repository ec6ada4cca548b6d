/** Describes why a new kernel waits: the timer stays on the old series for a while, and other nodes wait for the lead node. */
import { pluralize } from '../text/format.ts';
import type { PackageChange, PackageSet } from '../packages/package-set.ts';
import { compareVersions } from '../packages/version.ts';
import { mapQueryResult, type QueryResult } from '../query-result.ts';
import type { KernelSeriesChange } from '../packages/kernel-series-change.ts';

/** What a plan has decided. Whatever follows that plan decides the same, although time has passed and another trigger may be at work. */
export interface KernelDecisions {
  /** Whether each new series, such as `7.0`, is installed. */
  readonly series?: Readonly<Record<string, 'take' | 'wait'>>;
  readonly lead?: LeadNodeDecision;
}

export interface LeadNodeDecision {
  readonly node: string;
  /** The newest kernel that has passed its trial on the lead node. The other nodes take no newer one. */
  readonly passedKernel?: string;
  /** This is set if the lead node takes no newer kernel yet, because the others still wait for the one that it runs. */
  readonly keptKernel?: string;
}

/** Says which waits apply. An operator's run has none of these fields. */
export interface KernelWaitPolicy {
  readonly waitsForSeries?: true;
  readonly skipsLeadNode?: true;
  /** The time until the run starts, if it is planned in advance. */
  readonly aheadMs?: number;
  readonly decided?: KernelDecisions;
}

/** How the lead node is doing with the kernel that it runs. */
export type LeadNodeTrial =
  | { readonly state: 'unknown'; readonly why: string }
  /** `errors` are new kernel errors, and `problems` are any other damage. */
  | { readonly state: 'failed'; readonly kernel: string; readonly errors: readonly string[]; readonly problems: readonly string[] }
  /** `ranMs` adds up the boots since the last possible crash, and `hasRebooted` is true if there was one. */
  | { readonly state: 'running' | 'passed'; readonly kernel: string; readonly ranMs: number; readonly hasRebooted: boolean };

export interface LeadNodeStatus {
  readonly decision: LeadNodeDecision;
  readonly trial: LeadNodeTrial;
}

/** These packages depend on the series that Proxmox installs by default. */
export const defaultKernelPackages: readonly string[] = ['proxmox-default-kernel', 'proxmox-default-headers'];

/** Returns `6.14` for the release `6.14.11-4-pve`. */
export function getKernelSeries(release: string): string {
  return release.split('.').slice(0, 2).join('.');
}

/** Returns the releases of the Proxmox kernels among these package names, such as `6.14.11-4-pve`. */
export function listProxmoxKernelReleases(packages: readonly string[]): readonly string[] {
  return [...new Set(packages.flatMap((name) => /^(?:proxmox|pve)-kernel-(\d.*-pve)(?:-signed)?$/.exec(name)?.[1] ?? []))];
}

export function listPendingKernels(changes: readonly PackageChange[]): readonly string[] {
  return listProxmoxKernelReleases(changes.map(({ name }) => name));
}

/** A Debian kernel that is left over from the installation does not boot by default, whatever its version, so it is ignored. */
export function findNewestProxmoxKernel(releases: readonly string[]): string | undefined {
  return releases.filter((release) => /-pve(?:-|$)/.test(release)).sort((a, b) => compareVersions(b, a))[0];
}

export function addSeriesDecisions(
  decisions: KernelDecisions | undefined,
  changes: readonly (Pick<KernelSeriesChange, 'to' | 'decision'> | undefined)[],
): KernelDecisions | undefined {
  const added = changes.flatMap((change) => (change === undefined ? [] : [[change.to, change.decision] as const]));
  return added.length === 0 ? decisions : { ...decisions, series: { ...Object.fromEntries(added), ...decisions?.series } };
}

/** Returns a phrase such as `stays on kernel series 6.14; the timer takes 7.0 in 12 days`. */
export function describeKernelSeriesChange({ kernelSeries, changes }: PackageSet): string | undefined {
  if (kernelSeries === undefined) return undefined;
  const { from, to, remainingDays, decision } = kernelSeries;
  if (decision === 'wait')
    return `stays on kernel series ${from}; the timer takes ${to} ${remainingDays === 0 ? 'in a later run' : `in ${pluralize(remainingDays, 'day')}`}`;
  return listPendingKernels(changes).some((kernel) => getKernelSeries(kernel) === to)
    ? `changes from kernel series ${from} to ${to}`
    : `stays on kernel series ${from}, because ${to} is withheld`;
}

/** Notes a change of series in the selected updates, unless `upgrade: security` leaves it out. */
export function addKernelSeriesChange(
  selected: QueryResult<PackageSet>,
  kernelSeries: KernelSeriesChange | undefined,
): QueryResult<PackageSet> {
  return mapQueryResult(selected, (set) => {
    const isAffected = [...set.changes, ...(set.withheld ?? [])].some(({ name }) => name === 'proxmox-default-kernel');
    return kernelSeries !== undefined && isAffected ? { ...set, kernelSeries } : set;
  });
}

/** Decides, during one look at the cluster, which new kernels each node has to wait for. */
import { isDeepStrictEqual } from 'node:util';
import { offeredVersionsQuery } from '../../../clients/apt/offered-versions.ts';
import type { HostShell } from '../../../clients/core/command.ts';
import { runQueryList } from '../../../clients/core/query.ts';
import { measureMsSinceFirstSeen } from '../../../engine/first-seen.ts';
import { continueKernelPolicy } from '../../../engine/planning/kernel-policy.ts';
import type { Config } from '../../../config/schema.ts';
import type { Ports } from '../../../ports/ports.ts';
import { decideKernelSeries, findNewKernelSeries, listSeriesPins } from '../../../gates/kernel-series.ts';
import { listLeadNodePins, listPartlyWithheldSeries } from '../../../gates/lead-node.ts';
import type { ClusterState } from '../../../model/cluster/cluster-state.ts';
import { addSeriesDecisions, type KernelWaitPolicy, type LeadNodeStatus } from '../../../model/cluster/kernel-waits.ts';
import type { KernelFacts } from '../../../model/cluster/node.ts';
import { omitUndefined } from '../../../model/omit-undefined.ts';
import type { PackageSet, WithheldVersion } from '../../../model/packages/package-set.ts';
import { knownValue, type QueryResult } from '../../../model/query-result.ts';
import { describeSilence, predictLeadNodeStatus, reviewLeadNode, type LeadNodeContext, type NodeBootFacts } from './lead-node.ts';
import type { KernelSeriesChange } from '../../../model/packages/kernel-series-change.ts';
import { getLeadNode } from '../../../config/node-settings.ts';

interface WaitRuntime {
  readonly config: Config;
  readonly ports: Pick<Ports, 'store' | 'clock'>;
}

export interface NodeKernelWaits {
  readonly pins: readonly WithheldVersion[];
  readonly series?: KernelSeriesChange;
}

/**
 * The nodes are read in parallel. With a lead node, what one of them may install depends on the kernels of all, so each reports its own
 * first, and `decide` waits for the reports of the others.
 */
export class KernelWaits {
  readonly #runtime: WaitRuntime;
  readonly #policy: KernelWaitPolicy;
  readonly #reporters = new Map<string, (facts: QueryResult<NodeBootFacts>) => void>();
  readonly #reports: Promise<readonly (readonly [string, QueryResult<NodeBootFacts>])[]>;
  readonly #seriesAgesMs = new Map<string, Promise<number>>();
  readonly #seriesChanges: KernelSeriesChange[] = [];
  #lead: Promise<LeadNodeStatus | undefined> | undefined;

  /**
   * @param previous - An earlier cluster state of the same run, whose decisions stay in force.
   * @param lead - The lead node's status, if it has already been reviewed.
   */
  constructor(nodes: readonly string[], runtime: WaitRuntime, previous: ClusterState | undefined, lead?: LeadNodeStatus) {
    this.#lead = lead && Promise.resolve(lead);
    this.#runtime = runtime;
    this.#policy = continueKernelPolicy(runtime.config, previous);
    const awaitReport = (node: string) => new Promise<QueryResult<NodeBootFacts>>((resolve) => this.#reporters.set(node, resolve));
    this.#reports = Promise.all(nodes.map(async (node) => [node, await awaitReport(node)] as const));
  }

  /** Every node must be reported, here or with `reportFailure`. Only its first report counts. */
  report(node: string, facts: NodeBootFacts): void {
    this.#reporters.get(node)?.(knownValue(facts));
  }

  reportFailure(node: string, why: string): void {
    this.#reporters.get(node)?.(describeSilence(why));
  }

  /**
   * @param available - What apt would install if nothing were withheld.
   * @throws ShellError if the node does not respond.
   */
  async decide(target: HostShell, { changes }: PackageSet, kernel: QueryResult<KernelFacts>): Promise<QueryResult<NodeKernelWaits>> {
    // A node whose kernels are unknown blocks the run.
    if (!kernel.known) return knownValue({ pins: [] });
    const { installed } = kernel.value;
    const series = await this.#decideSeries(findNewKernelSeries(changes, installed));
    const waits = { pins: listSeriesPins(series, changes), ...omitUndefined({ series }) };
    const lead = (await this.#readLead())?.decision;
    if (lead === undefined) return knownValue(waits);
    const kernels = { node: target.host.name, installed, changes };
    const queries = listPartlyWithheldSeries(kernels, lead).map((name) => offeredVersionsQuery(`proxmox-kernel-${name}`));
    const offered: string[] = [];
    for (const versions of queries.length === 0 ? [] : await runQueryList(target, queries)) {
      if (!versions.known) return versions;
      offered.push(...versions.value);
    }
    return knownValue({ ...waits, pins: [...waits.pins, ...listLeadNodePins(kernels, lead, offered)] });
  }

  /** Returns what the cluster state records, once all nodes have been read. */
  async summarize(): Promise<Pick<ClusterState, 'kernelDecisions' | 'leadNodeTrial'>> {
    const lead = await this.#readLead();
    const { series } = addSeriesDecisions(this.#policy.decided, this.#seriesChanges) ?? {};
    const decisions = omitUndefined({ series, lead: lead?.decision });
    return omitUndefined({ kernelDecisions: Object.keys(decisions).length === 0 ? undefined : decisions, leadNodeTrial: lead?.trial });
  }

  /** The wait begins when the first node is offered the series, so that it ends for all nodes at once. */
  async #decideSeries(series: Pick<KernelSeriesChange, 'from' | 'to'> | undefined): Promise<KernelSeriesChange | undefined> {
    if (series === undefined) return undefined;
    const { config, ports } = this.#runtime;
    const ageMs = this.#seriesAgesMs.get(series.to) ?? measureMsSinceFirstSeen(`kernel-series-${series.to}`, ports);
    this.#seriesAgesMs.set(series.to, ageMs);
    const change = decideKernelSeries(series, await ageMs, config.new_kernel_series_days, this.#policy);
    this.#seriesChanges.push(change);
    return change;
  }

  async #readLead(): Promise<LeadNodeStatus | undefined> {
    const context = getLeadNodeContext(this.#runtime, this.#policy);
    if (context === undefined) return undefined;
    this.#lead ??= this.#reports.then((reports) => predictLeadNodeStatus(new Map(reports), context));
    return this.#lead;
  }
}

function getLeadNodeContext({ config, ports: { store } }: WaitRuntime, policy: KernelWaitPolicy): LeadNodeContext | undefined {
  const node = getLeadNode(config);
  return node === undefined ? undefined : { node, config, policy, store };
}

/**
 * Reads the cluster and judges the lead node's health. That needs the whole state, whose pending updates depend on the lead node in turn.
 * So the cluster is read once more if the verdict changes what the nodes may install.
 */
export async function readWithLeadNodeReview(
  read: (lead?: LeadNodeStatus) => Promise<ClusterState>,
  runtime: WaitRuntime & { readonly ports: Pick<Ports, 'shell'> },
  previous: ClusterState | undefined,
): Promise<ClusterState> {
  const cluster = await read();
  const context = getLeadNodeContext(runtime, continueKernelPolicy(runtime.config, previous));
  const lead = context && (await reviewLeadNode(cluster, runtime.ports.shell, context));
  if (lead === undefined) return cluster;
  return isDeepStrictEqual(lead.decision, cluster.kernelDecisions?.lead) ? { ...cluster, leadNodeTrial: lead.trial } : read(lead);
}

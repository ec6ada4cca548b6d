/** Decides, during one look at the cluster, which new kernels and guest packages each node has to wait for. */
import { offeredVersionsQuery } from '../../../../clients/apt/offered-versions.ts';
import type { HostShell } from '../../../../clients/core/command.ts';
import { runQueryList } from '../../../../clients/core/query.ts';
import { measureMsSinceFirstSeen } from '../../../../engine/state-files/first-seen.ts';
import { continueKernelPolicy } from '../../../../engine/approval/kernel-policy.ts';
import type { Ports } from '../../../../ports/ports.ts';
import { decideKernelSeries, findNewKernelSeries, listSeriesPins } from '../../../../gates/kernels/kernel-series.ts';
import { listLeadNodePins, listPartlyWithheldSeries } from '../../../../gates/kernels/lead-node.ts';
import type { ClusterState } from '../../../../model/cluster/cluster-state.ts';
import { addSeriesDecisions, type KernelWaitPolicy, type LeadNodeDecision } from '../../../../model/kernels/kernel-waits.ts';
import type { KernelFacts } from '../../../../model/cluster/node.ts';
import { omitUndefined } from '../../../../model/omit-undefined.ts';
import type { PackageSet, WithheldVersion } from '../../../../model/packages/package-set.ts';
import { knownValue, type QueryResult } from '../../../../model/query-result.ts';
import type { KernelSeriesChange } from '../../../../model/packages/kernel-series-change.ts';
import type { RunConfig } from '../../../../config/run-config.ts';
import { listDamagedGuestPins } from '../../../../gates/kernels/damaged-guests.ts';

interface WaitRuntime {
  readonly config: RunConfig;
  readonly ports: Pick<Ports, 'store' | 'clock'>;
}

export interface NodeKernelWaits {
  readonly pins: readonly WithheldVersion[];
  readonly series?: KernelSeriesChange;
}

export class KernelWaits {
  readonly #runtime: WaitRuntime;
  readonly #policy: KernelWaitPolicy;
  readonly #seriesAgesMs = new Map<string, Promise<number>>();
  readonly #seriesChanges: KernelSeriesChange[] = [];
  readonly #lead: LeadNodeDecision | undefined;
  readonly #trials: Pick<ClusterState, 'updateTrials'>;

  /** @param previous - An earlier cluster state of the same run, whose decisions stay in force. */
  constructor(
    runtime: WaitRuntime,
    previous: ClusterState | undefined,
    lead?: LeadNodeDecision,
    trials: Pick<ClusterState, 'updateTrials'> = {},
  ) {
    this.#trials = trials;
    this.#lead = lead;
    this.#runtime = runtime;
    this.#policy = continueKernelPolicy(runtime.config, previous);
  }

  /**
   * @param available - What apt would install if nothing were withheld.
   * @throws ShellError if the node does not respond.
   */
  async decide(target: HostShell, available: PackageSet, kernel: QueryResult<KernelFacts>): Promise<QueryResult<NodeKernelWaits>> {
    // A node whose kernels are unknown blocks the run.
    if (!kernel.known) return knownValue({ pins: [] });
    const [{ installed }, { changes }] = [kernel.value, available];
    const series = await this.#decideSeries(findNewKernelSeries(changes, installed));
    const waits = {
      pins: [...listSeriesPins(series, changes), ...listDamagedGuestPins(available, installed, this.#trials)],
      ...omitUndefined({ series }),
    };
    const lead = this.#lead;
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
  summarize(): Pick<ClusterState, 'kernelDecisions'> {
    const { series } = addSeriesDecisions(this.#policy.decided, this.#seriesChanges) ?? {};
    return series === undefined ? {} : { kernelDecisions: { series } };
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
}

/** Collects the clock readings of a run, from its journal and from the current process, and builds the run's timeline from them. */
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { Timeline } from '../../model/time/age.ts';
import { addClockReading, buildTimeline, type ClockPeriod, type ClockReading, type PeerBoot } from '../../model/time/clock-changes.ts';
import type { Clock } from '../../ports/clock.ts';

/** An uptime may be rounded to whole seconds. */
const uptimeResolutionMs = 1000;

export class Timekeeper {
  #periods: readonly ClockPeriod[];
  /** The boots of other nodes that no journal entry holds yet. */
  #unrecorded: readonly PeerBoot[] = [];

  constructor(
    private readonly clock: Clock,
    recorded: readonly ClockReading[],
  ) {
    this.#periods = recorded.reduce(addClockReading, []);
  }

  /** Reads the clocks for a new journal entry. */
  read(): ClockReading {
    const uptime = this.clock.uptime?.();
    const stamp = uptime === undefined || this.#unrecorded.length === 0 ? uptime : { ...uptime, peerBoots: this.#unrecorded };
    return { atMs: this.clock.now(), stamp };
  }

  /** Notes that a reading is now in the journal. */
  confirm(reading: ClockReading): void {
    this.#periods = addClockReading(this.#periods, reading);
    this.#unrecorded = this.#unrecorded.filter((peer) => reading.stamp?.peerBoots?.includes(peer) !== true);
  }

  readTimeline(): Timeline {
    return buildTimeline(this.#periods, this.read());
  }

  /** Calls `discover`, and learns from its result when the other nodes booted. The next journal entry records that. */
  async observeCluster(discover: () => Promise<ClusterState>): Promise<ClusterState> {
    const began = this.clock.uptime?.();
    const cluster = await discover();
    const ended = this.clock.uptime?.();
    if (began === undefined || ended === undefined) return cluster;
    // The age of the cluster state is measured like that of a journal entry.
    this.#periods = addClockReading(this.#periods, { atMs: this.clock.now(), stamp: ended });
    // Each node was asked at some time during the discovery.
    const halfMs = (ended.uptimeMs - began.uptimeMs) / 2;
    const errorMs = Math.ceil(halfMs) + uptimeResolutionMs;
    const known = [...(this.#periods.at(-1)?.peerBoots ?? []), ...this.#unrecorded];
    const measured = cluster.nodes.flatMap(({ name, host }): readonly PeerBoot[] => {
      if (name === cluster.ownNode || !host.answered) return [];
      const { bootId, uptimeS } = host.facts;
      if (!bootId.known || !uptimeS.known || known.some((peer) => peer.bootId === bootId.value && peer.errorMs <= 2 * errorMs)) return [];
      return [{ bootId: bootId.value, atUptimeMs: Math.round(began.uptimeMs + halfMs - uptimeS.value * 1000), errorMs }];
    });
    this.#unrecorded = [...this.#unrecorded, ...measured];
    return cluster;
  }
}

/**
 * Cluster membership and votes. All joined nodes form one partition, and a disconnected node sees only itself. Membership
 * changes take as long as corosync needs to detect them.
 */
import type { SimNode } from '../hosts/node.ts';
import { getQdeviceAddress } from './routes.ts';
import type { SimHosts } from '../world/environment.ts';

/** The parts of the world that corosync depends on. */
interface CorosyncWorld extends SimHosts {
  readonly clustered: boolean;
  readonly pmxcfs: { touchMembers(): void };
  readonly ha: { scheduleRound(): void };
  readonly boot: { afterRejoin(node: SimNode): void };
}

/** corosync-qdevice gives up after two heartbeats, and reconnects within a few seconds. */
const qdeviceLossMs = 16_000;
const qdeviceReconnectMs = 5000;

/** The cluster as one node sees it. */
export interface QuorumView {
  readonly members: readonly SimNode[];
  readonly expected: number;
  readonly total: number;
  readonly needed: number;
  readonly quorate: boolean;
}

export class SimCorosync {
  readonly qdeviceVotes: number;
  #isQdeviceUp: boolean;
  /** The routers to the QDevice that corosync has noticed to be down. */
  readonly #lostRouters = new Set<number>();
  /** The ring sequence number, which grows with every membership change. */
  ring = 13;
  readonly #world: CorosyncWorld;
  readonly #leaving = new Map<string, () => void>();
  readonly #views = new Map<string, QuorumView | undefined>();
  #quorate = true;

  constructor(world: CorosyncWorld) {
    this.#world = world;
    const { quorum } = world.spec;
    this.qdeviceVotes =
      quorum?.qdevice === undefined ? 0 : (quorum.qdevice.votes ?? (world.nodes.length % 2 === 0 ? 1 : world.nodes.length - 1));
    this.#isQdeviceUp = quorum?.qdevice?.connected ?? true;
  }

  get expected(): number {
    return this.#world.nodes.reduce((sum, node) => sum + node.votes, this.qdeviceVotes);
  }

  get needed(): number {
    return this.#world.spec.quorum?.twoNode === true ? 1 : Math.floor(this.expected / 2) + 1;
  }

  /** Returns the node's view of the cluster, or `undefined` if corosync is not running there. */
  view(node: SimNode): QuorumView | undefined {
    if (!this.#views.has(node.name)) this.#views.set(node.name, this.#computeView(node));
    return this.#views.get(node.name);
  }

  /** Returns whether the node can write to `/etc/pve`. A standalone node always can. */
  quorate(node: SimNode): boolean {
    return !this.#world.clustered || (this.view(node)?.quorate ?? false);
  }

  /** Returns whether `from` sees `node` as a member. */
  sees(from: SimNode, node: SimNode): boolean {
    if (!this.#world.clustered) return from === node;
    return this.view(from)?.members.includes(node) ?? false;
  }

  /** Adds the node to the partition after `ms`, provided that it is still up and connected. */
  join(node: SimNode, ms: number): void {
    const { bootId } = node;
    this.#world.timers.after(ms, () => {
      if (node.joined || node.power === 'off' || node.cut || node.bootId !== bootId || node.sickUnits.has('corosync')) return;
      node.joined = true;
      node.hasReachedCorosync = true;
      node.metricsFromMs = this.#world.timers.now() + this.#world.latencies.firstMetricsMs;
      node.lostAtMs = undefined;
      this.changed();
      this.#world.log.record({ type: 'node.rejoined', node: node.name });
      this.#logQuorumChange();
      this.#world.ha.scheduleRound();
      this.#world.boot.afterRejoin(node);
    });
  }

  /** Removes the node from the partition after `ms`, unless it has returned by then. */
  leave(node: SimNode, ms: number): void {
    if (!node.joined || this.#leaving.has(node.name)) return;
    node.lostAtMs = this.#world.timers.now();
    const cancel = this.#world.timers.after(ms, () => {
      this.#leaving.delete(node.name);
      node.joined = false;
      this.changed();
      this.#world.log.record({ type: 'node.left', node: node.name });
      this.#logQuorumChange();
      this.#world.ha.scheduleRound();
    });
    this.#leaving.set(node.name, cancel);
  }

  /** Cancels a pending `leave`. Returns true if the node came back before the others noticed its absence. */
  cancelLeave(node: SimNode): boolean {
    const cancel = this.#leaving.get(node.name);
    cancel?.();
    this.#leaving.delete(node.name);
    return cancel !== undefined;
  }

  /** True if the QDevice is reachable. It is ignored in a cluster without one. */
  get qdeviceConnected(): boolean {
    return this.#isQdeviceUp && this.#lostRouters.size === 0;
  }

  setQdevice(connected: boolean): void {
    this.#isQdeviceUp = connected;
    this.changed();
    this.#logQuorumChange();
  }

  /** The address of the machine that runs the QDevice. */
  get qdeviceAddress(): string {
    return getQdeviceAddress(this.#world.spec);
  }

  /** Connects and disconnects the QDevice whenever its machine starts or stops. */
  trackQdeviceHost(): void {
    const { spec, log } = this.#world;
    if (this.qdeviceVotes === 0) return;
    const machine = spec.machines?.[this.qdeviceAddress]?.name;
    log.listen(({ event }) => {
      if (event.type === 'machine' && machine !== undefined && event.machine === machine) this.setQdevice(event.up);
      if (event.type === 'guest.stopped' && event.vmid === spec.quorum?.qdevice?.on) this.setQdevice(false);
      if (event.type === 'guest.runs' && event.vmid === spec.quorum?.qdevice?.on) this.setQdevice(true);
    });
    for (const vmid of new Set(spec.routes?.flatMap(({ to, through }) => (to === 'qdevice' ? (through ?? []) : []))))
      this.#trackRouter(vmid);
  }

  #trackRouter(vmid: number): void {
    const { spec, log, timers } = this.#world;
    if (spec.guests?.[vmid]?.status === 'stopped') this.#lostRouters.add(vmid);
    let cancel: (() => void) | undefined;
    log.listen(({ event }) => {
      if ((event.type !== 'guest.stopped' && event.type !== 'guest.runs') || event.vmid !== vmid) return;
      const isUp = event.type === 'guest.runs';
      cancel?.();
      cancel = timers.after(isUp ? qdeviceReconnectMs : qdeviceLossMs, () => {
        if (isUp) this.#lostRouters.delete(vmid);
        else this.#lostRouters.add(vmid);
        this.changed();
        this.#logQuorumChange();
      });
    });
  }

  /** Invalidates the cached views. Call it after any change that affects membership. */
  changed(): void {
    const joined = this.#world.nodes.filter((node) => node.joined && node.power !== 'off');
    if (joined.length === this.#world.nodes.length || joined.some(({ hasSeenAllNodes: metAll }) => metAll))
      for (const node of joined) node.hasSeenAllNodes = true;
    this.ring += 4;
    this.#views.clear();
    this.#world.pmxcfs.touchMembers();
  }

  /** The votes of the main partition, which the invariants check. */
  get partition(): QuorumView {
    return this.#count(
      this.#world.nodes.filter((node) => node.joined),
      true,
    );
  }

  #computeView(node: SimNode): QuorumView | undefined {
    if (!this.#world.clustered || node.power === 'off' || node.sickUnits.get('corosync') !== undefined) return undefined;
    if (node.joined) return this.partition;
    return this.#count([node], false);
  }

  #count(members: readonly SimNode[], withQdevice: boolean): QuorumView {
    const votes = members.reduce((sum, node) => sum + node.votes, 0);
    const total = votes + (withQdevice && this.qdeviceConnected ? this.qdeviceVotes : 0);
    // With `two_node`, a node does not become quorate on its own after both nodes were down.
    const waits = this.#world.spec.quorum?.twoNode === true && !members.some(({ hasSeenAllNodes: metAll }) => metAll);
    return { members, expected: this.expected, total, needed: this.needed, quorate: total >= this.needed && !waits };
  }

  #logQuorumChange(): void {
    const { quorate, total, needed } = this.partition;
    if (quorate === this.#quorate || !this.#world.clustered) return;
    this.#quorate = quorate;
    if (quorate) for (const node of this.#world.nodes) if (node.joined && node.power === 'up') this.#world.boot.afterRejoin(node);
    this.#world.log.record({ type: 'quorum', quorate, votes: total, needed });
  }
}

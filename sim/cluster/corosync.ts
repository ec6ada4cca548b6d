/**
 * Membership and votes. One partition holds every node that is joined; a node cut off from it sees itself alone.
 * Changes take the time that corosync takes to notice them.
 */
import type { SimNode } from '../hosts/node.ts';
import { getGuestIpAddress } from '../guests/guest.ts';
import type { SimHosts } from '../world/environment.ts';

/** What it needs of the cluster that it holds together. */
interface CorosyncWorld extends SimHosts {
  readonly clustered: boolean;
  readonly pmxcfs: { touchMembers(): void };
  readonly ha: { kick(): void };
  readonly boot: { afterRejoin(node: SimNode): void };
}

/** The cluster as one node sees it. */
export interface QuorumView {
  readonly members: readonly SimNode[];
  readonly expected: number;
  readonly total: number;
  readonly needed: number;
  readonly quorate: boolean;
}

export class SimCorosync {
  readonly expected: number;
  readonly needed: number;
  readonly qdeviceVotes: number;
  /** Whether the qdevice answers; only where there is one. */
  qdeviceConnected: boolean;
  /** Grows with every change of membership. */
  ring = 13;
  readonly #world: CorosyncWorld;
  readonly #leaving = new Map<string, () => void>();
  readonly #views = new Map<string, QuorumView | undefined>();
  #quorate = true;

  constructor(world: CorosyncWorld) {
    this.#world = world;
    const { quorum } = world.spec;
    const votes = world.nodes.reduce((sum, node) => sum + node.votes, 0);
    this.qdeviceVotes =
      quorum?.qdevice === undefined ? 0 : (quorum.qdevice.votes ?? (world.nodes.length % 2 === 0 ? 1 : world.nodes.length - 1));
    this.qdeviceConnected = quorum?.qdevice?.connected ?? true;
    this.expected = votes + this.qdeviceVotes;
    this.needed = quorum?.twoNode === true ? 1 : Math.floor(this.expected / 2) + 1;
  }

  /** @returns undefined where corosync does not run */
  view(node: SimNode): QuorumView | undefined {
    if (!this.#views.has(node.name)) this.#views.set(node.name, this.#look(node));
    return this.#views.get(node.name);
  }

  /** Whether `/etc/pve` can be written from there; a lone node always can. */
  quorate(node: SimNode): boolean {
    return !this.#world.clustered || (this.view(node)?.quorate ?? false);
  }

  /** Whether `node` is a member as `from` sees it. */
  sees(from: SimNode, node: SimNode): boolean {
    if (!this.#world.clustered) return from === node;
    return this.view(from)?.members.includes(node) ?? false;
  }

  /** The node comes (back) into the partition after `ms`, if it is then still there. */
  join(node: SimNode, ms: number): void {
    const { bootId } = node;
    this.#world.timers.after(ms, () => {
      if (node.joined || node.power === 'off' || node.cut || node.bootId !== bootId) return;
      node.joined = true;
      node.heardOfCluster = true;
      node.metricsFromMs = this.#world.timers.now() + this.#world.latencies.firstMetricsMs;
      node.lostAtMs = undefined;
      this.changed();
      this.#world.log.record({ type: 'node.rejoined', node: node.name });
      this.#tellQuorum();
      this.#world.ha.kick();
      this.#world.boot.afterRejoin(node);
    });
  }

  /** The others notice after `ms` that the node is gone, unless it is back by then. */
  leave(node: SimNode, ms: number): void {
    if (!node.joined || this.#leaving.has(node.name)) return;
    node.lostAtMs = this.#world.timers.now();
    const cancel = this.#world.timers.after(ms, () => {
      this.#leaving.delete(node.name);
      node.joined = false;
      this.changed();
      this.#world.log.record({ type: 'node.left', node: node.name });
      this.#tellQuorum();
      this.#world.ha.kick();
    });
    this.#leaving.set(node.name, cancel);
  }

  /** The link came back before anybody noticed that it was gone. */
  stay(node: SimNode): boolean {
    const cancel = this.#leaving.get(node.name);
    cancel?.();
    this.#leaving.delete(node.name);
    return cancel !== undefined;
  }

  setQdevice(connected: boolean): void {
    this.qdeviceConnected = connected;
    this.changed();
    this.#tellQuorum();
  }

  /** Of the machine that casts its vote. */
  get qdeviceAddress(): string {
    const vmid = this.#world.spec.quorum?.qdevice?.on;
    return vmid === undefined ? '10.99.0.250' : getGuestIpAddress(vmid);
  }

  /** The vote comes and goes with the machine that casts it. */
  followItsMachine(): void {
    const { spec, log } = this.#world;
    if (this.qdeviceVotes === 0) return;
    const machine = spec.machines?.[this.qdeviceAddress]?.name;
    log.listen(({ event }) => {
      if (event.type === 'machine' && machine !== undefined && event.machine === machine) this.setQdevice(event.up);
      if (event.type === 'guest.stopped' && event.vmid === spec.quorum?.qdevice?.on) this.setQdevice(false);
      if (event.type === 'guest.runs' && event.vmid === spec.quorum?.qdevice?.on) this.setQdevice(true);
    });
  }

  /** Called after anything that a view depends on has changed. */
  changed(): void {
    const joined = this.#world.nodes.filter((node) => node.joined && node.power !== 'off');
    if (joined.length === this.#world.nodes.length || joined.some(({ metAll }) => metAll)) for (const node of joined) node.metAll = true;
    this.ring += 4;
    this.#views.clear();
    this.#world.pmxcfs.touchMembers();
  }

  /** Votes of the partition, for the invariants. */
  get partition(): QuorumView {
    return this.#count(
      this.#world.nodes.filter((node) => node.joined),
      true,
    );
  }

  #look(node: SimNode): QuorumView | undefined {
    if (!this.#world.clustered || node.power === 'off' || node.sickUnits.get('corosync') !== undefined) return undefined;
    if (node.joined) return this.partition;
    return this.#count([node], false);
  }

  #count(members: readonly SimNode[], withQdevice: boolean): QuorumView {
    const votes = members.reduce((sum, node) => sum + node.votes, 0);
    const total = votes + (withQdevice && this.qdeviceConnected ? this.qdeviceVotes : 0);
    // Two nodes that need no majority do not begin alone after both were down.
    const waits = this.#world.spec.quorum?.twoNode === true && !members.some(({ metAll }) => metAll);
    return { members, expected: this.expected, total, needed: this.needed, quorate: total >= this.needed && !waits };
  }

  #tellQuorum(): void {
    const { quorate, total, needed } = this.partition;
    if (quorate === this.#quorate || !this.#world.clustered) return;
    this.#quorate = quorate;
    if (quorate) for (const node of this.#world.nodes) if (node.joined && node.power === 'up') this.#world.boot.afterRejoin(node);
    this.#world.log.record({ type: 'quorum', quorate, votes: total, needed });
  }
}

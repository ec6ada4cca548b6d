/** The HA manager's service state machine: starting, migrating, freezing and recovering services. `placement.ts` decides where they run. */
import { listAllowedHaNodes, chooseHaNode, listAffinityPartners, type HaPlacementView } from './placement.ts';
import type { SimGuest } from '../../guests/guest.ts';
import type { SimHaNode, SimHaService } from './state.ts';
import { SimMigration, type MigrationWorld } from '../../guests/migration.ts';
import type { SimNode } from '../../hosts/node.ts';
import type { HaMoveRequest } from '../../world/events.ts';
import { refuseUidLoss } from '../../guests/version-refusals.ts';

/** The parts of the world that HA services depend on. */
export interface HaWorld extends MigrationWorld {
  readonly crs: string | undefined;
  readonly ha: { scheduleRound(): void };
}

/** The default of `max_workers` in datacenter.cfg. */
const workersPerNode = 4;

/** These are the defaults of `max_restart` (retries on the same node) and `max_relocate` (other nodes to try). */
const [maxRestart, maxRelocate] = [1, 1];

export class SimHaServices {
  readonly all: SimHaService[];
  readonly #bySid: Map<string, SimHaService>;
  readonly #world: HaWorld;
  readonly #nodes: ReadonlyMap<string, SimHaNode>;
  readonly #view: HaPlacementView;

  constructor(world: HaWorld, nodes: ReadonlyMap<string, SimHaNode>, getMaster: () => string | undefined) {
    this.#world = world;
    this.#nodes = nodes;
    this.all = world.guests.all.flatMap((guest): SimHaService[] => {
      if (guest.ha === undefined) return [];
      const requested = guest.ha.state ?? (guest.up ? 'started' : 'stopped');
      return [
        {
          sid: guest.sid,
          guest,
          comment: guest.ha.comment,
          failback: guest.ha.failback ?? true,
          requested,
          state: guest.up ? 'started' : 'stopped',
          node: guest.node,
          target: undefined,
          maintenanceNode: undefined,
          work: 'none',
          failedStarts: 0,
          failedNodes: [],
          uid: this.#uid(),
        },
      ];
    });
    this.#view = { world, nodes, services: this.all, getMaster };
    this.#bySid = new Map(this.all.map((service) => [service.sid, service]));
  }

  find(sid: string): SimHaService | undefined {
    return this.#bySid.get(sid);
  }

  /** Returns the managed services whose guest is running on the node. */
  runningOn(node: string): SimHaService[] {
    return this.all.filter(({ guest, requested }) => requested !== 'ignored' && guest.node === node && guest.up);
  }

  /** Returns the services that need recovery if the node is down. */
  lostOn(node: string): SimHaService[] {
    return this.all.filter(
      (service) =>
        service.node === node && service.requested === 'started' && ['started', 'fence', 'migrate', 'relocate'].includes(service.state),
    );
  }

  /** Returns whether the node's LRM has yet to begin a move that the manager has ordered. */
  hasOrderedMove(node: string): boolean {
    return this.all.some((service) => service.node === node && service.requested !== 'ignored' && service.work === 'asked');
  }

  get busy(): boolean {
    return this.all.some((service) => this.#hasPendingWork(service));
  }

  /** Handles a request to move a service. It is ignored if the target node is not allowed. */
  requestMove(sid: string, node: string, sentAtMs: number): void {
    const service = this.find(sid);
    if (service === undefined || service.state !== 'started' || service.node === node) return;
    if (this.#nodes.get(node)?.status !== 'online' || !listAllowedHaNodes(service, this.#view).includes(node)) return;
    const request = { kind: 'move', sentAtMs, readAtMs: this.#world.timers.now() } as const;
    this.#send(service, node, request);
    // Services with a positive affinity to this one move with it.
    for (const partner of listAffinityPartners(service, 'positive', this.#view))
      if (partner.state === 'started' && partner.node !== node) this.#send(partner, node, request);
  }

  /**
   * Changes the state and clears everything that belonged to the old state, including the target (change_service_state in
   * PVE::HA::Manager).
   */
  setState(service: SimHaService, state: SimHaService['state'], target?: string): void {
    service.state = state;
    service.target = target;
    if (service.work === 'asked') service.work = 'none';
    // The manager rereads a guest's location from the cluster's files only while the service is stopped.
    if (state === 'stopped') service.node = service.guest.node;
  }

  /** Simulates `ha-manager set SID --state …`. A previously ignored service is adopted as a new one on its current node. */
  request(service: SimHaService, state: SimHaService['requested'], { byOperator = false } = {}): void {
    if (service.requested === 'ignored' && state !== 'ignored') {
      this.setState(service, 'request_start');
      service.node = service.guest.node;
      service.maintenanceNode = undefined;
    }
    service.requested = state;
    service.isRequestedByOperator = byOperator;
    this.#world.ha.scheduleRound();
  }

  /** Simulates `ha-manager remove SID`, which leaves the guest in its current state. */
  remove(sid: string): void {
    const index = this.all.findIndex((service) => service.sid === sid);
    if (index >= 0) this.all.splice(index, 1);
    this.#bySid.delete(sid);
  }

  /** Simulates `ha-manager set SID --state disabled`, followed by `--state started`. */
  clearError(sid: string): void {
    const service = this.find(sid);
    if (service?.state !== 'error') return;
    service.failedNodes.length = 0;
    this.setState(service, 'stopped');
    this.#world.ha.scheduleRound();
  }

  /** The LRM stops the node's services, which stay frozen until the node returns. */
  async freeze(node: SimNode): Promise<void> {
    const own = this.runningOn(node.name);
    for (const service of own) this.setState(service, 'freeze');
    await Promise.all(own.map(({ guest }) => this.#world.guests.shutdown(guest, node, 60_000, 'node-reboot-in-ha', true)));
  }

  round(): void {
    // Deleting a guest also removes its HA resource.
    for (const { sid } of this.all.filter(({ guest }) => !guest.exists)) this.remove(sid);
    // The real manager also processes services in the order of their IDs.
    for (const service of [...this.all].sort((a, b) => (a.sid < b.sid ? -1 : 1))) if (service.requested !== 'ignored') this.#round(service);
  }

  #round(service: SimHaService): void {
    const node = this.#world.findNode(service.node);
    switch (service.state) {
      case 'migrate':
      case 'relocate':
        this.#moving(service);
        return;
      case 'freeze':
        if (node?.joined === true && node.power === 'up' && !this.#isLrmRestarting(service)) this.setState(service, 'started');
        return;
      case 'recovery':
        this.#recover(service);
        return;
      case 'fence':
        if (node?.joined === true) this.setState(service, 'started');
        return;
      case 'stopped':
      case 'request_start':
        if (service.requested === 'started' && node?.joined === true) this.#start(service);
        // A new service on a failed node is fenced and recovered like any other (next_state_request_start in PVE::HA::Manager).
        else if (service.requested === 'started' && service.state === 'request_start') this.setState(service, 'started');
        return;
      case 'started':
      case 'request_stop':
        this.#steady(service, node);
        return;
      case 'error':
        if (service.requested === 'disabled') {
          service.failedNodes.length = 0;
          this.setState(service, 'stopped');
        }
        return;
      default: {
        const other: never = service.state;
        return other;
      }
    }
  }

  #steady(service: SimHaService, node: SimNode | undefined): void {
    if (node === undefined || !node.joined || node.power === 'off') return;
    if (service.requested !== 'started') {
      if (service.guest.up && service.work === 'none')
        this.#work(
          service,
          this.#world.guests.shutdown(service.guest, node, 60_000, service.isRequestedByOperator === true ? 'operator' : 'ha-stop', true),
        );
      if (!service.guest.up) this.setState(service, 'stopped');
      return;
    }
    // The LRM cannot find the guest's configuration on its node and gives up (EWRONG_NODE in PVE::HA; taken from the source,
    // not from a recording).
    if (!service.guest.up && service.guest.node !== service.node) {
      this.setState(service, 'error');
      return;
    }
    const home = service.maintenanceNode;
    if (this.#nodes.get(service.node)?.status === 'maintenance') {
      const target = chooseHaNode(service, this.#view);
      if (target !== undefined && this.#movingFrom(service.node) < (this.#world.spec.maxWorkers ?? workersPerNode)) {
        service.maintenanceNode ??= service.node;
        this.#send(service, target, this.#findRequest(service.node, 'maintenance-on'));
      }
    } else if (home !== undefined && this.#shouldFailBack(service, home)) {
      service.maintenanceNode = undefined;
      if (home !== service.node) this.#send(service, home, this.#findRequest(home, 'maintenance-off'));
    } else if (!service.guest.up && service.work === 'none' && service.guest.lock === undefined && node.power === 'up') {
      node.lrmJournal.push({ wallMs: node.getWallTimeMs(this.#world.timers.now()), text: `starting service ${service.sid}` });
      this.#work(
        service,
        this.#world.guests.start(service.guest, node).then((status) => {
          if (status !== 'OK' && node.alive) this.#handleFailedStart(service);
        }),
      );
    } else if (!service.guest.up && service.guest.lock === 'migrate' && node.power === 'up') {
      // A power failure has left this lock behind.
      service.work = 'none';
      this.#handleFailedStart(service);
    } else if (service.work === 'over') service.work = 'none';
    if (service.guest.up) {
      service.failedStarts = 0;
      service.failedNodes.length = 0;
    }
  }

  /**
   * Returns whether a service moves back after maintenance. It stays if failback is disabled, or if its positive-affinity
   * partners run elsewhere, because that rule takes precedence (select_service_node in PVE::HA::Manager; not recorded).
   * `maintenance_node` then stays set.
   */
  #shouldFailBack(service: SimHaService, home: string): boolean {
    if (this.#nodes.get(home)?.status !== 'online' || this.#world.findNode(home)?.joined !== true) return false;
    if (home === service.node) return true;
    return (
      service.failback && listAffinityPartners(service, 'positive', this.#view).every((other) => (other.target ?? other.node) === home)
    );
  }

  /**
   * Handles a failed start. The manager retries on the same node, then on another, and then gives up (recording
   * `ha-103-manager_status`). A service that is relocated from a temporary node forgets its original node ("dropping
   * maintenance fallback node" in next_state_started of PVE::HA::Manager).
   */
  #handleFailedStart(service: SimHaService): void {
    service.failedStarts++;
    if (service.failedStarts <= maxRestart) return;
    service.failedStarts = 0;
    service.failedNodes.push(service.node);
    if (service.failedNodes.length > maxRelocate) {
      this.setState(service, 'error');
      return;
    }
    const target = chooseHaNode(service, this.#view);
    if (target === undefined) return;
    if (service.node !== service.maintenanceNode || target === service.maintenanceNode) service.maintenanceNode = undefined;
    this.#send(service, target);
  }

  /**
   * With `ha-rebalance-on-start`, a new service is first moved to the best node, unless its guest is already running
   * (next_state_request_start in PVE::HA::Manager, exec_resource_agent in PVE::HA::LRM).
   */
  #start(service: SimHaService): void {
    const isBalanced = service.state === 'request_start' && !service.guest.up && /ha-rebalance-on-start=1/.test(this.#world.crs ?? '');
    const target = isBalanced ? chooseHaNode(service, this.#view, { mayStay: true }) : undefined;
    if (target === undefined || target === service.node) this.setState(service, 'started');
    else this.#send(service, target);
  }

  #findRequest(node: string, kind: HaMoveRequest['kind']): HaMoveRequest | undefined {
    const request = this.#nodes.get(node)?.request;
    return request?.kind === kind ? request : undefined;
  }

  #send(service: SimHaService, target: string, request?: HaMoveRequest): void {
    this.#world.log.record({ type: 'ha.move', vmid: service.guest.vmid, title: service.guest.title, request });
    this.setState(service, service.guest.kind === 'qemu' ? 'migrate' : 'relocate', target);
    service.work = 'asked';
    service.uid = this.#uid();
  }

  /**
   * The LRM starts a move one round after the request, and the master sees the result one round after it ends. A failed move is
   * retried.
   */
  #moving(service: SimHaService): void {
    const from = this.#world.findNode(service.node);
    const to = this.#world.findNode(service.target ?? '');
    if (from === undefined || to === undefined || !from.alive) return;
    if (service.work === 'asked') {
      if (this.#lacksLrm(service) || this.#isLrmRestarting(service)) return;
      // The node was lost before the master saw an earlier move end (EWRONG_NODE in PVE::HA; not recorded).
      if (service.guest.node !== service.node) {
        this.setState(service, 'error');
        return;
      }
      if (service.guest.lock === 'migrate') this.setState(service, 'started');
      if (service.guest.lock !== undefined) return;
      this.#work(service, this.#relocate(service.guest, from, to));
    } else if (service.work === 'over') {
      service.work = 'none';
      const left = this.#nodes.get(service.node);
      if (left !== undefined) left.lastResult = { uid: service.uid, sid: service.sid, state: service.state };
      service.uid = this.#uid();
      service.node = service.guest.node;
      this.setState(service, 'started');
      if (service.node === service.maintenanceNode) service.maintenanceNode = undefined;
    }
  }

  /**
   * A container is shut down before the migration is checked, and the LRM on the target starts it (migrate in
   * PVE::HA::Resources::PVECT; not recorded). If the move fails, it is restarted only if its node is not in maintenance.
   */
  async #relocate(guest: SimGuest, from: SimNode, to: SimNode): Promise<void> {
    // Only this check comes before the shutdown, and it leaves no task behind (assert_migration_target).
    if (refuseUidLoss(this.#world, { guest, from, to }) !== undefined) return;
    if (guest.kind === 'lxc' && guest.up) {
      const status = await this.#world.guests.shutdown(guest, from, 60_000, 'restart-migration');
      if (status !== 'OK' || !from.alive) return;
    }
    await new SimMigration(this.#world, { guest, from, to, withLocalDisks: true, force: true, out: () => undefined }).done;
  }

  /** The fenced node itself is a candidate once it is back (next_state_recovery in PVE::HA::Manager). */
  #recover(service: SimHaService): void {
    const target = chooseHaNode(service, this.#view, { mayStay: true });
    if (target === undefined) return;
    // The guest of a hung node still counts as up, but only its disks reach the target.
    this.#world.guests.halt(service.guest, 'power-loss');
    service.guest.lock = undefined;
    service.guest.node = target;
    service.node = target;
    service.work = 'none';
    this.setState(service, 'started');
  }

  #work(service: SimHaService, work: Promise<unknown>): void {
    service.work = 'running';
    void work.then(() => {
      // A service that failed to start may have been relocated in the meantime.
      if (service.work === 'running') service.work = 'over';
      this.#world.ha.scheduleRound();
    });
  }

  #isLrmRestarting({ node }: SimHaService): boolean {
    return this.#nodes.get(node)?.lrmMode === 'restart';
  }

  #lacksLrm({ node }: SimHaService): boolean {
    return this.#nodes.get(node)?.lrmStoppedAtMs !== undefined;
  }

  #movingFrom(node: string): number {
    return this.all.filter((service) => service.node === node && service.target !== undefined).length;
  }

  #hasPendingWork(service: SimHaService): boolean {
    const { state, requested, work, guest, maintenanceNode } = service;
    if (requested === 'ignored') return false;
    if (state === 'error') return requested === 'disabled';
    if (state === 'recovery') return chooseHaNode(service, this.#view, { mayStay: true }) !== undefined;
    if (state === 'fence') return true;
    const here = this.#world.findNode(service.node);
    if (state === 'freeze') return here?.joined === true;
    if (state === 'migrate' || state === 'relocate') return here?.alive === true && !this.#lacksLrm(service);
    if (work !== 'none') return true;
    if (requested === 'started' && (state !== 'started' || !guest.up))
      return here?.joined === true && here.power === 'up' && (guest.lock === undefined || guest.lock === 'migrate');
    if (requested !== 'started' && (guest.up || state !== 'stopped')) return true;
    if (this.#nodes.get(service.node)?.status === 'maintenance' && guest.up) return chooseHaNode(service, this.#view) !== undefined;
    return maintenanceNode !== undefined && this.#shouldFailBack(service, maintenanceNode);
  }

  #uid(): string {
    return Buffer.from(this.#world.random.stream('ha-uids').hex(16), 'hex').toString('base64').replace(/=+$/, '');
  }
}

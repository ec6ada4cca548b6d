/** What the HA manager does with its services: starting, moving, freezing and recovering them. Where they may run is in `placement.ts`. */
import { listAllowedHaNodes, chooseHaNode, listAffinityPartners, type HaPlacementView } from './placement.ts';
import type { SimGuest } from '../../guests/guest.ts';
import type { SimHaNode, SimHaService } from './state.ts';
import { SimMigration, type MigrationWorld } from '../../guests/migration.ts';
import type { SimNode } from '../../hosts/node.ts';

/** What the manager's services need around them. */
export interface HaWorld extends MigrationWorld {
  readonly crs: string | undefined;
  readonly pmxcfs: { touchGuests(): void };
  readonly ha: { kick(): void };
}

/** `max_workers` of datacenter.cfg when nobody set it. */
const workersPerNode = 4;

/** When nobody set them: so often it is tried once more on the same node, and then on so many others. */
const [maxRestart, maxRelocate] = [1, 1];

export class SimHaServices {
  readonly all: SimHaService[];
  readonly #bySid: Map<string, SimHaService>;
  readonly #world: HaWorld;
  readonly #nodes: ReadonlyMap<string, SimHaNode>;
  readonly #view: HaPlacementView;

  constructor(world: HaWorld, nodes: ReadonlyMap<string, SimHaNode>) {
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
          inVain: 0,
          failedNodes: [],
          uid: this.#uid(),
        },
      ];
    });
    this.#view = { world, nodes, services: this.all };
    this.#bySid = new Map(this.all.map((service) => [service.sid, service]));
  }

  find(sid: string): SimHaService | undefined {
    return this.#bySid.get(sid);
  }

  /** Those in HA's hands that have a process on the node. */
  runningOn(node: string): SimHaService[] {
    return this.all.filter(({ guest, requested }) => requested !== 'ignored' && guest.node === node && guest.up);
  }

  /** Those that were lost with the node and wait to be recovered. */
  lostOn(node: string): SimHaService[] {
    return this.all.filter(
      (service) =>
        service.node === node && service.requested === 'started' && ['started', 'fence', 'migrate', 'relocate'].includes(service.state),
    );
  }

  get busy(): boolean {
    return this.all.some((service) => this.#unsettled(service));
  }

  /** Somebody wants it elsewhere; ignored when the node may not have it. */
  askMove(sid: string, node: string): void {
    const service = this.find(sid);
    if (service === undefined || service.state !== 'started' || service.node === node) return;
    if (this.#nodes.get(node)?.status !== 'online' || !listAllowedHaNodes(service, this.#view).includes(node)) return;
    this.#send(service, node);
    // Services that are kept together with it come along.
    for (const partner of listAffinityPartners(service, 'positive', this.#view))
      if (partner.state === 'started' && partner.node !== node) this.#send(partner, node);
  }

  /** A change of state forgets everything that belonged to the state before (change_service_state in PVE::HA::Manager), the target too. */
  become(service: SimHaService, state: SimHaService['state'], target?: string): void {
    service.state = state;
    service.target = target;
    if (service.work === 'asked') service.work = 'none';
    // Where it lies is learnt from the cluster's files only while it is stopped.
    if (state === 'stopped') service.node = service.guest.node;
  }

  /** `ha-manager set SID --state …`. Whoever was ignored is taken up where it is, as a new service. */
  request(service: SimHaService, state: SimHaService['requested']): void {
    if (service.requested === 'ignored' && state !== 'ignored') {
      this.become(service, 'request_start');
      service.node = service.guest.node;
      service.maintenanceNode = undefined;
    }
    service.requested = state;
    this.#world.ha.kick();
  }

  /** `ha-manager remove SID`: the guest goes on as it is. */
  remove(sid: string): void {
    const at = this.all.findIndex((service) => service.sid === sid);
    if (at >= 0) this.all.splice(at, 1);
    this.#bySid.delete(sid);
  }

  /** `ha-manager set SID --state disabled`, and `--state started` as soon as that is done. */
  clearError(sid: string): void {
    const service = this.find(sid);
    if (service?.state !== 'error') return;
    service.failedNodes.length = 0;
    this.become(service, 'stopped');
    this.#world.ha.kick();
  }

  /** The LRM stops its services and leaves them to their node's return. */
  async freeze(node: SimNode): Promise<void> {
    const own = this.runningOn(node.name);
    for (const service of own) this.become(service, 'freeze');
    await Promise.all(
      own.map(({ guest }) => this.#world.guests.shutdown(guest, node, 60_000, 'its node was rebooted without HA maintenance', true)),
    );
  }

  round(): void {
    // Deleting a guest takes it out of HA.
    for (const { sid } of this.all.filter(({ guest }) => !guest.exists)) this.remove(sid);
    // In the order of their names, as the manager goes through them.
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
        if (node?.joined === true && node.power === 'up') this.become(service, 'started');
        return;
      case 'recovery':
        this.#recover(service);
        return;
      case 'fence':
        if (node?.joined === true) this.become(service, 'started');
        return;
      case 'stopped':
      case 'request_start':
        if (service.requested === 'started' && node?.joined === true) this.become(service, 'started');
        return;
      case 'started':
      case 'request_stop':
        this.#steady(service, node);
        return;
      case 'error':
        if (service.requested === 'disabled') {
          service.failedNodes.length = 0;
          this.become(service, 'stopped');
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
        this.#work(service, this.#world.guests.shutdown(service.guest, node, 60_000, 'HA was told to stop it', true));
      if (!service.guest.up) this.become(service, 'stopped');
      return;
    }
    // Its LRM finds no config on its node, and cannot do anything about it (EWRONG_NODE of PVE::HA; from its code, there is no recording).
    if (!service.guest.up && service.guest.node !== service.node) {
      this.become(service, 'error');
      return;
    }
    const home = service.maintenanceNode;
    if (this.#nodes.get(service.node)?.status === 'maintenance') {
      const target = chooseHaNode(service, this.#view);
      if (target !== undefined && this.#movingFrom(service.node) < (this.#world.spec.maxWorkers ?? workersPerNode)) {
        service.maintenanceNode ??= service.node;
        this.#send(service, target);
      }
    } else if (home !== undefined && this.#goesHome(service, home)) {
      service.maintenanceNode = undefined;
      if (home !== service.node) this.#send(service, home);
    } else if (!service.guest.up && service.work === 'none' && service.guest.lock === undefined && node.power === 'up') {
      this.#work(
        service,
        this.#world.guests.start(service.guest, node).then((ending) => {
          if (ending !== 'OK' && node.alive) this.#startedInVain(service);
        }),
      );
    } else if (!service.guest.up && service.guest.lock === 'migrate' && node.power === 'up') {
      // A lock that a power cut left behind.
      service.work = 'none';
      this.#startedInVain(service);
    } else if (service.work === 'over') service.work = 'none';
    if (service.guest.up) {
      service.inVain = 0;
      service.failedNodes.length = 0;
    }
  }

  /**
   * A service that is not to fail back stays, and so does one whose partners run elsewhere: a rule that keeps them together comes first, and each of
   * them holds the others (select_service_node in PVE::HA::Manager; there is no recording). What stands in `maintenance_node` stays there.
   */
  #goesHome(service: SimHaService, home: string): boolean {
    if (this.#nodes.get(home)?.status !== 'online' || this.#world.findNode(home)?.joined !== true) return false;
    if (home === service.node) return true;
    return (
      service.failback && listAffinityPartners(service, 'positive', this.#view).every((other) => (other.target ?? other.node) === home)
    );
  }

  /**
   * After so many attempts, on the spot and elsewhere, the manager gives up (recorded: `ha-103-manager_status`). Whoever is sent on from a node
   * that was not its own loses its way home (next_state_started in PVE::HA::Manager, "dropping maintenance fallback node").
   */
  #startedInVain(service: SimHaService): void {
    service.inVain++;
    if (service.inVain <= maxRestart) return;
    service.inVain = 0;
    service.failedNodes.push(service.node);
    if (service.failedNodes.length > maxRelocate) {
      this.become(service, 'error');
      return;
    }
    const target = chooseHaNode(service, this.#view);
    if (target === undefined) return;
    if (service.node !== service.maintenanceNode || target === service.maintenanceNode) service.maintenanceNode = undefined;
    this.#send(service, target);
  }

  #send(service: SimHaService, target: string): void {
    this.become(service, service.guest.kind === 'qemu' ? 'migrate' : 'relocate', target);
    service.work = 'asked';
    service.uid = this.#uid();
  }

  /** One round after it was asked the LRM begins; one round after it is over the master knows. A failed move is tried again. */
  #moving(service: SimHaService): void {
    const from = this.#world.findNode(service.node);
    const to = this.#world.findNode(service.target ?? '');
    if (from === undefined || to === undefined || !from.alive) return;
    if (service.work === 'asked') {
      if (service.guest.lock === 'migrate') this.become(service, 'started');
      if (service.guest.lock !== undefined) return;
      this.#work(service, this.#relocate(service.guest, from, to));
    } else if (service.work === 'over') {
      service.work = 'none';
      const left = this.#nodes.get(service.node);
      if (left !== undefined) left.lastResult = { uid: service.uid, sid: service.sid, state: service.state };
      service.uid = this.#uid();
      service.node = service.guest.node;
      this.become(service, 'started');
      if (service.node === service.maintenanceNode) service.maintenanceNode = undefined;
    }
  }

  /**
   * A container is shut down before anybody looks whether it can move, and started by its new node's LRM (migrate of PVE::HA::Resources::PVECT;
   * there is no recording). One that stays is started again only where its node is not in maintenance.
   */
  async #relocate(guest: SimGuest, from: SimNode, to: SimNode): Promise<void> {
    if (guest.kind === 'lxc' && guest.up) {
      const ending = await this.#world.guests.shutdown(guest, from, 60_000, 'restart migration');
      if (ending !== 'OK' || !from.alive) return;
    }
    await new SimMigration(this.#world, { guest, from, to, withLocalDisks: true, force: true, out: () => undefined }).done;
  }

  #recover(service: SimHaService): void {
    const target = chooseHaNode(service, this.#view);
    if (target === undefined) return;
    service.guest.lock = undefined;
    service.guest.node = target;
    this.#world.pmxcfs.touchGuests();
    service.node = target;
    service.work = 'none';
    this.become(service, 'started');
  }

  #work(service: SimHaService, work: Promise<unknown>): void {
    service.work = 'running';
    void work.then(() => {
      // A service that would not start may have been sent elsewhere.
      if (service.work === 'running') service.work = 'over';
      this.#world.ha.kick();
    });
  }

  #movingFrom(node: string): number {
    return this.all.filter((service) => service.node === node && service.target !== undefined).length;
  }

  #unsettled(service: SimHaService): boolean {
    const { state, requested, work, guest, maintenanceNode } = service;
    if (requested === 'ignored') return false;
    if (state === 'error') return requested === 'disabled';
    if (state === 'recovery') return chooseHaNode(service, this.#view) !== undefined;
    if (state === 'fence') return true;
    const here = this.#world.findNode(service.node);
    if (state === 'freeze') return here?.joined === true;
    if (state === 'migrate' || state === 'relocate') return here?.alive === true;
    if (work !== 'none') return true;
    if (requested === 'started' && (state !== 'started' || !guest.up))
      return here?.joined === true && here.power === 'up' && (guest.lock === undefined || guest.lock === 'migrate');
    if (requested !== 'started' && (guest.up || state !== 'stopped')) return true;
    if (this.#nodes.get(service.node)?.status === 'maintenance' && guest.up) return chooseHaNode(service, this.#view) !== undefined;
    return maintenanceNode !== undefined && this.#goesHome(service, maintenanceNode);
  }

  #uid(): string {
    return Buffer.from(this.#world.random.stream('ha-uids').hex(16), 'hex').toString('base64').replace(/=+$/, '');
  }
}

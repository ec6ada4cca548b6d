/** Starts and stops guests on their nodes. Each operation is a Proxmox VE task with a realistic duration. */
import type { SimGuest } from './guest.ts';
import type { SimNode } from '../hosts/node.ts';
import { bootPlainHost } from '../hosts/machines.ts';
import { interruptClientWork } from '../services/client-work.ts';
import { findGuestStartError } from './start-errors.ts';
import type { SimStorages } from '../cluster/storages.ts';
import type { SimHosts } from '../world/environment.ts';
import type { SimTasks } from '../cluster/tasks.ts';
import { guestStopDescriptions } from './stop-causes.ts';
import type { SimVolumeContents } from './volume-contents.ts';

interface GuestWorld extends SimHosts {
  readonly storages: SimStorages;
  readonly machines: { at(address: string): SimNode | undefined };
  readonly tasks: SimTasks;
  readonly contents: SimVolumeContents;
  readonly pmxcfs: { readonly guestList: { recordWrite(vmid: number): void } };
  readonly ha: { scheduleRound(): void };
}

function canActivateStorage({ storages, machines }: GuestWorld, id: string, node: SimNode): boolean {
  const server = machines.at(storages.all.find((storage) => storage.id === id)?.server ?? '');
  return storages.availableOn(id, node) && server?.power !== 'off';
}

/** The result of a task: `OK` or an error message. */
export type TaskExitStatus = string;

export class SimGuests {
  readonly #byId: ReadonlyMap<number, SimGuest>;
  readonly #world: GuestWorld;
  #all: SimGuest[];

  constructor(world: GuestWorld, guests: readonly SimGuest[]) {
    this.#world = world;
    this.#all = [...guests].sort((a, b) => a.vmid - b.vmid);
    this.#byId = new Map(this.#all.map((guest) => [guest.vmid, guest]));
    for (const guest of guests) this.#trackConfigWrites(guest);
  }

  /** All existing guests, ordered by VMID. */
  get all(): readonly SimGuest[] {
    return this.#all;
  }

  findIncludingDeleted(vmid: number): SimGuest | undefined {
    return this.#byId.get(vmid);
  }

  find(vmid: number): SimGuest | undefined {
    const guest = this.#byId.get(vmid);
    return guest?.exists === true ? guest : undefined;
  }

  on(node: string): SimGuest[] {
    return this.#all.filter((guest) => guest.node === node);
  }

  /** Returns the guests that are running or paused on the node. */
  upOn(node: string): SimGuest[] {
    return this.#all.filter((guest) => guest.node === node && guest.up);
  }

  add(guest: SimGuest): void {
    this.#trackConfigWrites(guest);
    this.#world.pmxcfs.guestList.recordWrite(guest.vmid);
    (this.#byId as Map<number, SimGuest>).set(guest.vmid, guest);
    this.#all = [...this.#all, guest].sort((a, b) => a.vmid - b.vmid);
  }

  #trackConfigWrites(guest: SimGuest): void {
    guest.onConfigWrite = () => this.#world.pmxcfs.guestList.recordWrite(guest.vmid);
  }

  delete(guest: SimGuest): void {
    this.#world.pmxcfs.guestList.recordWrite(guest.vmid);
    guest.exists = false;
    guest.status = 'stopped';
    // A restore that deletes a guest has freed its volumes before, so only a person's deletion takes snapshots with it.
    this.#world.contents.change(true, () => (this.#all = this.#all.filter((other) => other !== guest)));
  }

  wasDeleted(vmid: number): boolean {
    return this.#byId.get(vmid)?.exists === false;
  }

  start(guest: SimGuest, node: SimNode): Promise<TaskExitStatus> {
    const { world, task } = this.#task(node, guest, guest.kind === 'qemu' ? 'qmstart' : 'vzstart');
    return new Promise((resolve) => {
      world.timers.after(world.around('guests', guest.startMs ?? world.latencies.guestStartMs), () => {
        if (task.status !== undefined) return resolve(task.status);
        // A guest whose disk is unavailable fails to start. That pve-guests does not retry is an assumption.
        const lacksDisk = guest.disks.some(({ key, storage }) => !key.startsWith('unused') && !canActivateStorage(world, storage, node));
        const isBroken = guest.isStartBrokenOn?.(node) === true || guest.failsToStartOn === node.name;
        // On a node that is shutting down, systemd refuses to start a VM's scope or a container's service.
        const refused =
          !node.alive ||
          node.power === 'stopping' ||
          !guest.exists ||
          guest.node !== node.name ||
          lacksDisk ||
          guest.failsToStart ||
          isBroken;
        if (isBroken && node.alive) world.log.record({ type: 'guest.refused', vmid: guest.vmid, title: guest.title, node: node.name });
        const startError = refused ? 'start failed' : findGuestStartError(world, guest, node);
        if (startError === undefined && !guest.up) this.run(guest, 'started');
        world.tasks.end(task, startError ?? 'OK');
        resolve(task.status ?? 'OK');
      });
    });
  }

  /**
   * Requests a shutdown and waits for it.
   *
   * @param why The reason that is logged for the interruption.
   * @param force Stops the guest forcibly when the timeout expires.
   */
  shutdown(
    guest: SimGuest,
    node: SimNode,
    timeoutMs: number,
    cause: keyof typeof guestStopDescriptions,
    force = false,
  ): Promise<TaskExitStatus> {
    const { world, task } = this.#task(node, guest, guest.kind === 'qemu' ? 'qmshutdown' : 'vzshutdown');
    const takesMs = guest.hangs ? 'never' : (guest.shutdownMs ?? world.latencies.guestShutdownMs);
    const durationMs = takesMs === 'never' ? Number.POSITIVE_INFINITY : world.around('guests', takesMs);
    if (guest.inside !== undefined && takesMs !== 'never') guest.inside.power = 'stopping';
    guest.heldUntilMs = world.timers.now() + Math.min(durationMs, timeoutMs);
    if (cause === 'shutdown') guest.shutdownRequests.push({ atMs: world.timers.now(), timesOut: durationMs > timeoutMs });
    return new Promise((resolve) => {
      world.timers.after(Math.min(durationMs, timeoutMs), () => {
        if (task.status !== undefined) return resolve(task.status);
        const late = durationMs > timeoutMs;
        if (guest.node === node.name && (!late || force)) this.halt(guest, cause);
        // The command has timed out, but the guest continues to shut down, even if it has been moved in the meantime.
        const { starts } = guest;
        if (late && !force && Number.isFinite(durationMs))
          world.timers.after(durationMs - timeoutMs, () => {
            if (!guest.exists || guest.starts !== starts) return;
            this.halt(guest, cause);
            // The LRM checks its services in every round, and starts one that has stopped.
            if (guest.ha !== undefined) world.ha.scheduleRound();
          });
        world.tasks.end(task, late && !force ? 'VM quit/powerdown failed - got timeout' : 'OK');
        resolve(task.status ?? 'OK');
      });
    });
  }

  /** Marks the guest as running. */
  run(guest: SimGuest, how: 'started' | 'moved'): void {
    this.#change(guest, 'running');
    guest.startedAtMs = this.#world.timers.now();
    guest.pid = this.#world.node(guest.node).nextPid();
    guest.isFreshlyRolledBack = false;
    if (how === 'started') {
      guest.applyPendingConfig();
      guest.starts++;
      this.#bootInside(guest);
    }
    this.#world.log.record({ type: 'guest.runs', vmid: guest.vmid, title: guest.title, node: guest.node, how });
  }

  /** Lets a paused VM continue. */
  resume(guest: SimGuest): void {
    if (guest.status === 'paused' || guest.status === 'io-error') this.#change(guest, 'running');
  }

  /** Boots the guest's operating system with the packages installed since its last start. */
  #bootInside(guest: SimGuest): void {
    const { inside, kind, node, losesServices } = guest;
    if (inside === undefined) return;
    // A container runs on the kernel of its node.
    const bootId = kind === 'lxc' ? this.#world.node(node).bootId : this.#world.random.stream('guests-inside').uuid();
    bootPlainHost(this.#world, inside, bootId, losesServices);
    guest.hangs = inside.apt.installedAtMs.size > 0 && kind === 'qemu' && guest.hangsOnceUpgraded;
  }

  /** Stops the guest immediately. */
  halt(guest: SimGuest, cause: keyof typeof guestStopDescriptions): void {
    if (!guest.up) return;
    const why = guestStopDescriptions[cause];
    guest.heldUntilMs = 0;
    this.#change(guest, 'stopped');
    guest.pid = 0;
    for (const process of guest.inside?.processes ?? []) process.end('power');
    if (guest.inside !== undefined) interruptClientWork(this.#world, guest.inside, 'all', why);
    guest.interruptions.push({ atMs: this.#world.timers.now(), cause, why });
    this.#world.log.record({ type: 'guest.stopped', vmid: guest.vmid, title: guest.title, node: guest.node, cause, why });
  }

  /** Handles a full storage. QEMU pauses a VM at the failing write, while a container keeps running and loses data. */
  handleStorageFull(guest: SimGuest, storage: string): void {
    if (!guest.up || guest.status === 'io-error') return;
    if (guest.kind === 'qemu') this.#change(guest, 'io-error');
    const cause = 'storage-full';
    const why = `I/O errors, because ${storage} is full`;
    guest.interruptions.push({ atMs: this.#world.timers.now(), cause, why });
    this.#world.log.record({ type: 'guest.stopped', vmid: guest.vmid, title: guest.title, node: guest.node, cause, why });
  }

  /** Moves the guest's configuration to another node, together with its process if it is running. */
  place(guest: SimGuest, node: string): void {
    const from = guest.node;
    guest.node = node;
    const { vmid, title } = guest;
    if (guest.up) {
      // The process on the target is new and runs the QEMU version installed there.
      guest.startedAtMs = this.#world.timers.now();
      guest.pid = this.#world.node(node).nextPid();
      this.#world.log.record({ type: 'guest.runs', vmid, title, node, how: 'moved' });
    } else this.#world.log.record({ type: 'guest.moved', vmid, title, node, from });
  }

  /** Stops all guests of a node that has gone down. */
  nodeDown(node: string, cause: keyof typeof guestStopDescriptions): void {
    for (const guest of this.on(node)) this.halt(guest, cause);
  }

  #change(guest: SimGuest, status: SimGuest['status']): void {
    this.#world.contents.noteWrites(guest);
    guest.statusBefore = guest.status;
    guest.status = status;
    guest.changedAtMs = this.#world.timers.now();
  }

  #task(node: SimNode, guest: SimGuest, type: string) {
    const world = this.#world;
    return { world, task: world.tasks.start(node, type, `${guest.vmid}`) };
  }
}

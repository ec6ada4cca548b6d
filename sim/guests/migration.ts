/**
 * A migration as `qm migrate` and `pct migrate` perform it (recordings `midmig-`, `killmig-` and `targetdies`). It continues
 * even if its caller dies. Only a signal to its process or a power failure on either node ends it early.
 */
import { MigrationDiskCopy } from './disk-copy.ts';
import type { SimGuest } from './guest.ts';
import { findMigrationRefusal, findLocalDiskRefusal } from './migration-refusals.ts';
import type { SimNode } from '../hosts/node.ts';
import type { MigrationRequest } from './migration-request.ts';
import type { KillCause } from '../hosts/process-types.ts';
import { saveReplicationTimes } from '../cluster/replication.ts';
import { findGuestStartError } from './start-errors.ts';
import type { SimLinks } from '../cluster/links.ts';
import type { SimStorages } from '../cluster/storages.ts';
import type { SimHosts } from '../world/environment.ts';
import type { SimTask, SimTasks } from '../cluster/tasks.ts';
import type { SimGuests } from './lifecycle.ts';
import { MiB } from '../world/spec.ts';
import { refuseNewerMachine, refuseUidLoss } from './version-refusals.ts';

export interface MigrationWorld extends SimHosts {
  readonly guests: SimGuests;
  readonly storages: SimStorages;
  readonly tasks: SimTasks;
  readonly links: SimLinks;
  /** The migrations in progress. */
  readonly migrations: Set<SimMigration>;
  /** Returns whether a program on `from` can open an SSH connection to `to`. */
  reaches(from: SimNode, to: SimNode): boolean;
  /** Formats a time as task logs do. */
  dateTime(ms: number): string;
}

export type MigrationResult = { readonly ok: true } | { readonly ok: false; readonly error: string };

const lockWaitMs = 10_000;

export class SimMigration {
  readonly done: Promise<MigrationResult>;
  readonly task: SimTask;
  readonly #world: MigrationWorld;
  readonly #move: MigrationRequest;
  readonly #startedMs: number;
  readonly #copy: MigrationDiskCopy;
  /** True if a container was shut down for this migration. After an error it is restarted on the source node. */
  #shutDown = false;
  #settle: (result: MigrationResult) => void = () => undefined;
  #cancel: () => void = () => undefined;
  /** The pending phase. It restarts from its beginning when a broken link is restored. */
  #next: { readonly ms: number; readonly then: () => void; readonly bytes: number } | undefined;
  #ended = false;
  /** True if the target lost power during the memory transfer. The migration then hangs until the target returns. */
  #hanging = false;
  /**
   * True once all memory is transferred and only the source's cleanup remains. The configuration has moved with its lock, and
   * the VM runs on the target.
   */
  #cleansUp = false;

  constructor(world: MigrationWorld, move: MigrationRequest) {
    this.#world = world;
    this.#move = move;
    this.#startedMs = world.timers.now();
    this.#copy = new MigrationDiskCopy(world, move);
    this.task = world.tasks.start(move.from, move.guest.kind === 'qemu' ? 'qmigrate' : 'vzmigrate', `${move.guest.vmid}`);
    this.done = new Promise((resolve) => (this.#settle = resolve));
    world.migrations.add(this);
    this.#waitForOthers();
  }

  get guest(): SimGuest {
    return this.#move.guest;
  }

  get to(): string {
    return this.#move.to.name;
  }

  /** Handles the death of the migration's process. The guest normally keeps running on the source node. */
  kill(by: KillCause): void {
    if (this.#ended) return;
    if (by === 'signal') this.#fail('migration problems', 'ERROR: migration finished with problems', true);
    else {
      if (this.#cleansUp) this.#leftLocked();
      this.#end({ ok: false, error: 'unexpected status' }, false);
    }
  }

  nodeDown(node: string): void {
    if (this.#ended) return;
    if (node === this.#move.to.name) {
      this.#cancel();
      this.#hanging = true;
    } else if (node === this.#move.from.name) this.kill('power');
  }

  /** The source notices the failure only when the target returns and resets the connection. */
  nodeUp(node: string): void {
    if (!this.#ended && this.#hanging && node === this.#move.to.name) {
      this.#log('migration status error: failed - Unable to write to socket: Broken pipe');
      this.#log('ERROR: online migrate failure - aborting');
      this.#log('aborting phase 2 - cleanup resources');
      this.#fail('migration problems', 'ERROR: migration finished with problems', true);
    }
  }

  /** The transfer stalls while either node is disconnected, but the connection survives (measured on real hosts). */
  linkChanged(node: string): void {
    const { from, to } = this.#move;
    if (this.#ended || this.#hanging || (node !== from.name && node !== to.name)) return;
    this.#cancel();
    if (!from.cut && !to.cut && this.#next !== undefined) this.#after(this.#next.ms, this.#next.then, this.#next.bytes);
  }

  /** Replication, shutdown and migration use the same guest locks, and each waits briefly for them. */
  #waitForOthers(): void {
    const { vmid, kind, replicatesUntilMs, heldUntilMs } = this.#move.guest;
    const busyMs = Math.max(replicatesUntilMs, heldUntilMs) - this.#world.timers.now();
    if (busyMs <= 0) return this.#begin();
    if (busyMs <= lockWaitMs) return this.#after(busyMs, () => this.#begin());
    const config = kind === 'qemu' ? `qemu-server/lock-${vmid}.conf` : `lxc/pve-config-${vmid}.lock`;
    const error = `can't lock file '/var/lock/${heldUntilMs > replicatesUntilMs ? config : `pve-manager/pve-migrate-${vmid}`}' - got timeout`;
    this.#after(lockWaitMs, () => this.#end({ ok: false, error }, false));
  }

  #begin(): void {
    const { guest, to } = this.#move;
    const uidLoss = refuseUidLoss(this.#world, this.#move);
    const refused = uidLoss === undefined ? findMigrationRefusal(this.#world, this.#move) : { why: uidLoss, lines: [] };
    if (refused !== undefined) {
      if (refused.why === guest.refusal) this.#recordRefusal();
      for (const line of refused.lines) this.#log(line);
      this.#fail('migration aborted', `ERROR: migration aborted (duration 00:00:00): ${refused.why}`, false);
      return;
    }
    // A container is locked only after it has stopped (phase 1 of its migration).
    if (guest.kind === 'qemu') guest.lock = 'migrate';
    guest.movingTo = to.name;
    const { vmid, title } = guest;
    this.#world.log.record({ type: 'migration.started', vmid, title, from: guest.node, to: to.name, copiedDisks: this.#copy.dataDiskKeys });
    if (guest.kind === 'lxc') this.#beginContainer();
    else this.#beginVm();
  }

  #beginVm(): void {
    const { guest, to } = this.#move;
    const { latencies } = this.#world;
    if (guest.up) this.#log('conntrack state migration not supported or disabled, active connections might get dropped');
    this.#log(`starting migration of VM ${guest.vmid} to node '${to.name}' (${to.address})`);
    const stays = findLocalDiskRefusal(this.#world, this.#move);
    if (stays !== undefined) {
      for (const line of stays.lines) this.#log(line);
      this.#fail('migration aborted', `ERROR: migration aborted (duration 00:00:00): ${stays.why}`, true);
      return;
    }
    if (!guest.up) {
      this.#copyOffline(() => this.#arrive());
      return;
    }
    this.#log(`starting VM ${guest.vmid} on remote node '${to.name}'`);
    this.#after(latencies.migrationStartMs, () => {
      // A live migration starts a new QEMU on its target.
      const isBroken = guest.failsToStartOn === to.name;
      if (isBroken) this.#recordRefusal();
      const startError = isBroken
        ? 'start failed: QEMU exited with code 1'
        : (refuseNewerMachine(this.#world, this.#move) ?? findGuestStartError(this.#world, guest, to));
      const { tasks } = this.#world;
      if (to.alive) tasks.end(tasks.start(to, 'qmstart', `${guest.vmid}`), startError ?? 'OK');
      if (startError !== undefined) {
        this.#log(`[${to.name}] ${startError}`);
        this.#log('ERROR: online migrate failure - remote command failed with exit code 255');
        this.#log('aborting phase 2 - cleanup resources');
        this.#fail('migration problems', 'ERROR: migration finished with problems', true);
        return;
      }
      this.#log(`start migrate command to unix:/run/qemu-server/${guest.vmid}.migrate`);
      const bytesMs = (guest.memoryBytes / latencies.migrationBytesPerS) * 1000 + this.#copyMs();
      const sendHalf = (then: () => void): void => this.#after(bytesMs / 2, then, (guest.memoryBytes + this.#copy.bytes) / 2);
      sendHalf(() => {
        if (!this.#advanceCopy(0.5)) return;
        this.#logHalfway();
        sendHalf(() => {
          if (!this.#advanceCopy(1)) return;
          this.#log(`migration completed, transferred ${(guest.memoryBytes / MiB).toFixed(1)} MiB VM-state`);
          this.#log('migration status: completed');
          this.#cleansUp = true;
          this.#after(latencies.migrationEndMs, () => this.#arrive());
        });
      });
    });
  }

  #beginContainer(): void {
    const { guest, to, restart, from } = this.#move;
    const wasUp = guest.up;
    const move = (): void => {
      guest.lock = 'migrate';
      this.#log(`starting migration of CT ${guest.vmid} to node '${to.name}' (${to.address})`);
      for (const { storage, volume } of guest.disks)
        if (this.#world.storages.isShared(storage)) this.#log(`volume '${storage}:${volume}' is on shared storage '${storage}'`);
      this.#copyOffline(() => {
        this.#logHalfway();
        this.#log('start final cleanup');
        this.#arrive(wasUp);
      });
    };
    if (!wasUp || restart === undefined) {
      move();
      return;
    }
    this.#log(`shutdown CT ${guest.vmid}`);
    void this.#world.guests.shutdown(guest, from, restart.timeoutMs, 'restart-migration').then((result) => {
      if (this.#ended) return;
      if (result === 'OK') {
        this.#shutDown = true;
        move();
      } else this.#fail('migration aborted', 'ERROR: migration aborted: container did not stop', true);
    });
  }

  #arrive(restart = false): void {
    const { guest, to } = this.#move;
    guest.lock = undefined;
    guest.movingTo = undefined;
    this.#swapReplica();
    this.#copy.complete();
    this.#world.guests.place(guest, to.name);
    if (restart) {
      this.#log('start container on target node');
      if (guest.stallsAfterMigration) this.#standStill('ERROR: starting the container on the target node failed');
      else void this.#world.guests.start(guest, to).then(() => this.#finish());
    } else if (guest.stallsAfterMigration && guest.up) {
      guest.status = 'paused';
      this.#standStill('ERROR: resuming the VM on the target node failed');
    } else this.#finish();
  }

  /** The guest arrives but stays locked, because the process that would unlock it has died (phase 3 of qemu-server's migration). */
  #leftLocked(): void {
    const { guest, to } = this.#move;
    if (guest.stallsAfterMigration || !guest.up) return;
    this.#swapReplica();
    this.#copy.complete();
    this.#world.guests.place(guest, to.name);
  }

  #standStill(why: string): void {
    this.#move.guest.stallsAfterMigration = false;
    this.#log(why);
    this.#fail('migration problems', 'ERROR: migration finished with problems', true);
  }

  /** Reverses replication: the replica on the target becomes the guest's disk, and the source's volumes become the replica. */
  #swapReplica(): void {
    const { guest, from, to } = this.#move;
    if (!guest.replicas.has(to.name)) return;
    saveReplicationTimes(this.#world);
    const others = [...guest.replicas].filter(([node]) => node !== to.name);
    guest.replicas = new Map([...others, [from.name, { syncedAtMs: this.#world.timers.now() }]]);
  }

  #finish(): void {
    this.#log(`migration finished successfully (duration ${formatClockTime(this.#world.timers.now() - this.#startedMs)})`);
    this.#end({ ok: true }, true);
  }

  #fail(error: string, line: string, unlock: boolean): void {
    this.#log(line);
    const { guest, from } = this.#move;
    if (!this.#shutDown || guest.node !== from.name) {
      this.#end({ ok: false, error }, unlock);
      return;
    }
    this.#shutDown = false;
    this.#cancel();
    this.#next = undefined;
    this.#hanging = false;
    this.#log('start final cleanup');
    guest.lock = undefined;
    this.#log('start container on source node');
    void this.#world.guests.start(guest, from).then(() => this.#end({ ok: false, error }, unlock));
  }

  #end(result: MigrationResult, unlock: boolean): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#cancel();
    this.#copy.abort();
    const { guest } = this.#move;
    this.#world.migrations.delete(this);
    if (unlock && guest.lock === 'migrate') guest.lock = undefined;
    guest.movingTo = undefined;
    this.#world.tasks.end(this.task, result.ok ? 'OK' : result.error);
    if (!result.ok) this.#world.log.record({ type: 'migration.failed', vmid: guest.vmid, title: guest.title, why: result.error });
    this.#settle(result);
  }

  #recordRefusal(): void {
    const { guest, to } = this.#move;
    this.#world.log.record({ type: 'guest.refused', vmid: guest.vmid, title: guest.title, node: to.name });
  }

  #logHalfway(): void {
    const { guest, to } = this.#move;
    this.#world.log.record({ type: 'migration.half', vmid: guest.vmid, title: guest.title, from: guest.node, to: to.name });
  }

  #copyOffline(then: () => void): void {
    const finish = (): void => {
      if (this.#advanceCopy(1)) then();
    };
    this.#after(this.#world.latencies.guestStartMs + this.#copyMs(), finish, this.#copy.bytes);
  }

  /** Returns the time to copy the local disks. For a replicated disk only the changes are sent. */
  #copyMs(): number {
    const changedMs = this.#move.guest.replicas.has(this.#move.to.name) ? 1000 : 0;
    return changedMs + (this.#copy.bytes / this.#world.latencies.diskCopyBytesPerS) * 1000;
  }

  /**
   * Advances the disk copy.
   *
   * @returns False if a storage on the target filled up, which fails the migration.
   */
  #advanceCopy(share: number): boolean {
    const full = this.#copy.advanceTo(share);
    if (full === undefined) return true;
    this.#log(`ERROR: storage migration for '${full}' failed - No space left on device`);
    this.#fail('migration aborted', `ERROR: migration aborted: No space left on device`, true);
    return false;
  }

  /** @param bytes The data that this phase sends. It takes longer than `ms` if the links cannot carry that much. */
  #after(ms: number, then: () => void, bytes = 0): void {
    const { from, to } = this.#move;
    const { timers, links } = this.#world;
    this.#next = { ms, then, bytes };
    const durationMs = this.#world.around('migrations', ms);
    const onDone = (): void => {
      this.#next = undefined;
      if (!this.#ended && !this.#hanging) then();
    };
    this.#cancel =
      bytes === 0
        ? timers.after(durationMs, onDone)
        : links.start({ from: from.name, to: to.name, maxBytesPerS: (bytes / ms) * 1000 }, durationMs, onDone);
    if (from.cut || to.cut) this.#cancel();
  }

  #log(line: string): void {
    const stampedLine = `${this.#world.dateTime(this.#world.timers.now())} ${line}`;
    this.task.log.push(stampedLine);
    this.#move.out(stampedLine);
  }
}

function formatClockTime(ms: number): string {
  const seconds = Math.round(ms / 1000);
  return [Math.floor(seconds / 3600), Math.floor(seconds / 60) % 60, seconds % 60].map((part) => `${part}`.padStart(2, '0')).join(':');
}

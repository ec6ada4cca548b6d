/** Simulates reboots and power failures of a node, from the shutdown until it has started its guests again. */
import { interruptDpkg } from '../packages/apt-state.ts';
import { removeNextBootPin, selectBootKernel } from './boot-loader.ts';
import type { SimGuest } from '../guests/guest.ts';
import { findBootBlocker, isHostnameUnresolvable, findMountWithoutDisk, applyPendingNetworkConfig } from './boot-blockers.ts';
import type { SimNode } from './node.ts';
import { saveReplicationTimes, failMissedReplications } from '../cluster/replication.ts';
import type { SimCorosync } from '../cluster/corosync.ts';
import type { SimHaManager } from '../cluster/ha/manager.ts';
import type { MigrationWorld } from '../guests/migration.ts';

interface BootWorld extends MigrationWorld {
  readonly clustered: boolean;
  readonly corosync: SimCorosync;
  readonly ha: SimHaManager;
  readonly onNodeDown: ReadonlySet<(node: string) => void>;
  readonly onNodeUp: ReadonlySet<(node: string) => void>;
}

/** These are the verbs of `systemctl`. */
type RebootVerb = 'reboot' | 'soft-reboot' | 'kexec';

export class BootSimulator {
  readonly #world: BootWorld;

  constructor(world: BootWorld) {
    this.#world = world;
  }

  /** Simulates `systemctl reboot`. The node keeps responding while its guests shut down. */
  reboot(node: SimNode, how: RebootVerb | 'poweroff' = 'reboot'): void {
    if (node.power !== 'up') return;
    node.power = 'stopping';
    const { total, needed } = this.#world.corosync.partition;
    const votesLeft = total - (node.joined ? node.votes : 0);
    const hinderedBy = findBootBlocker(node, how === 'soft-reboot');
    this.#world.log.record({
      type: 'node.asked-to-reboot',
      node: node.name,
      fallback: node.nextKernel,
      votesLeft,
      needed,
      guests: this.#world.guests.upOn(node.name).map(({ vmid }) => vmid),
      ...(how === 'soft-reboot' ? { soft: true } : {}),
      ...(hinderedBy === undefined ? {} : { hinderedBy }),
    });
    void this.#shutDown(node, how);
  }

  /** Simulates a power failure or a watchdog reset. The node boots again if `returns` is true. */
  cutPower(node: SimNode, how: 'power' | 'fenced', returns: boolean): void {
    if (node.power === 'off') return;
    this.wentDown(node, how);
    if (returns) this.#bootLater(node);
  }

  /** Marks the node as off. Its processes, tasks and guests end immediately. */
  wentDown(node: SimNode, how: 'reboot' | 'shutdown' | 'power' | 'fenced'): void {
    if (node.power === 'off') return;
    const world = this.#world;
    saveReplicationTimes(world);
    node.power = 'off';
    node.hasSeenAllNodes = false;
    node.firmwareMs = 0;
    world.log.record({ type: 'node.down', node: node.name, how });
    for (const process of node.processes) process.end('power');
    node.processes.clear();
    node.units.clear();
    for (const { type } of node.backupTasks)
      world.log.record({ type: 'fault', text: `the ${type} of the backup server on ${node.name} is cut off` });
    node.backupTasks = [];
    for (const migration of [...world.migrations]) migration.nodeDown(node.name);
    world.tasks.nodeDown(node.name);
    world.guests.nodeDown(node.name, how === 'reboot' || how === 'shutdown' ? 'node-down' : 'power-loss');
    interruptDpkg(node.apt);
    node.hung = false;
    node.rebootBlocked = false;
    node.sickUnits.clear();
    node.kernelDamage = [];
    world.corosync.leave(node, how === 'reboot' || how === 'shutdown' ? world.latencies.leaveMs : world.latencies.silentMs);
    world.ha.nodeDown(node);
    world.corosync.changed();
    for (const absent of [...world.onNodeDown]) absent(node.name);
  }

  /** Marks the node as up with a new boot ID, unless its kernel hangs or a disk is missing. */
  cameUp(node: SimNode, bootId = this.#world.random.stream('boot-ids').uuid(), how: RebootVerb = 'reboot'): void {
    const world = this.#world;
    const { nextBoot } = node;
    const soft = how === 'soft-reboot';
    const loaded = how === 'kexec' ? node.loadedKernel : undefined;
    const selected = soft ? node.runningKernel : (loaded ?? nextBoot.fromMenu ?? selectBootKernel(node));
    // The boot loader has used up its one-time entry even if the node ends up on its old kernel.
    const kernel = nextBoot.oldKernel === true ? node.runningKernel : selected;
    const absent = findMountWithoutDisk(node);
    if (node.badKernels.has(kernel) || absent !== undefined) {
      const why = node.badKernels.has(kernel)
        ? `hangs as kernel ${kernel} boots`
        : `stops in emergency mode: the disk of ${absent ?? ''} is gone`;
      node.firmwareMs = 0;
      world.log.record({ type: 'node.hung', node: node.name, why, ...(node.badKernels.has(kernel) ? { kernel } : {}) });
      return;
    }
    failMissedReplications(world, node.name);
    node.nextBoot = {};
    node.power = 'up';
    node.bootId = bootId;
    node.boots++;
    node.kernelAtMs = soft ? (node.kernelAtMs ?? node.bootedAtMs) : undefined;
    node.bootedAtMs = world.timers.now();
    node.metricsFromMs = Number.POSITIVE_INFINITY;
    node.runningKernel = kernel;
    removeNextBootPin(node);
    if (!soft) {
      node.loadedKernel = undefined;
      node.cameByKexec = loaded !== undefined;
    }
    // `/run` and the kernel log both survive a soft reboot.
    if (!soft) node.rebootRequired = [];
    node.guestsIssuedAtMs = Number.POSITIVE_INFINITY;
    node.startsGuests = nextBoot.withoutGuests !== true;
    node.kernelErrors = [
      ...(soft ? node.kernelErrors : (node.spec.kernelErrors ?? [])),
      ...(nextBoot.kernelError === undefined ? [] : [nextBoot.kernelError]),
    ];
    node.osdsDown = nextBoot.withoutOsds === true;
    node.lrmSilentAtMs = nextBoot.silentLrm === true ? (node.lostAtMs ?? world.timers.now()) : undefined;
    if (nextBoot.degradedPool === true) node.zfs = 'degraded';
    if (nextBoot.unsynchronisedClock === true) {
      // A board with a dead clock battery starts with a time in the past.
      node.clockSynchronised = false;
      node.setClockOffset(node.clockOffsetMs - 86_400_000, world.timers.now());
    }
    applyPendingNetworkConfig(node);
    node.downLinks.clear();
    for (const link of nextBoot.withoutLinks ?? []) node.downLinks.add(link);
    node.deadCorosyncLinks.clear();
    if (nextBoot.withoutCorosyncLink !== undefined) node.deadCorosyncLinks.add(nextBoot.withoutCorosyncLink);
    node.missingStorages.clear();
    for (const storage of nextBoot.withoutStorages ?? []) node.missingStorages.add(storage);
    for (const unit of nextBoot.failedUnits ?? []) node.sickUnits.set(unit, 'failed');
    if (nextBoot.withoutCluster === true) node.sickUnits.set('corosync', 'failed');
    if (isHostnameUnresolvable(node)) node.sickUnits.set('pve-cluster', 'failed');
    world.corosync.cancelLeave(node);
    node.joined = !world.clustered;
    node.hasReachedCorosync = nextBoot.withoutCluster !== true;
    world.corosync.changed();
    world.log.record({
      type: 'node.up',
      node: node.name,
      bootId,
      kernel: node.runningKernel,
      fallback: node.nextKernel,
      ...(soft ? { soft } : {}),
      ...(loaded === undefined ? {} : { quick: true }),
    });
    for (const migration of [...world.migrations]) migration.nodeUp(node.name);
    if (!world.clustered) this.#finishStandaloneBoot(node);
    else if (nextBoot.withoutCluster !== true) world.corosync.join(node, world.around('boots', world.latencies.rejoinMs));
    for (const up of [...world.onNodeUp]) up(node.name);
  }

  /** Starts the `onboot` guests as pve-guests does. It needs quorum, so it is called again if quorum comes later. */
  afterRejoin(node: SimNode): void {
    const world = this.#world;
    const { bootId } = node;
    world.ha.nodeBack(node, node.onBootStartedInBootId !== bootId);
    // This happens once per boot. A node that only lost its network has nothing to start.
    if (node.onBootStartedInBootId === bootId || !world.corosync.quorate(node)) return;
    node.onBootStartedInBootId = bootId;
    // pve-guests removes the locks that interrupted backups have left, but no other lock.
    for (const guest of world.guests.on(node.name)) if (guest.lock === 'backup') guest.lock = undefined;
    const all = world.guests.on(node.name).filter((guest) => guest.onBoot && !guest.up && !guest.template && !world.ha.manages(guest));
    const due = node.startsGuests ? all.sort((a, b) => getStartOrder(a) - getStartOrder(b)) : [];
    let waitMs = 3_000;
    for (const guest of due) {
      world.timers.after(waitMs, () => {
        if (node.bootId !== bootId || node.power !== 'up' || guest.node !== node.name || !world.corosync.quorate(node)) return;
        // `qm start` resumes a hibernated VM.
        if (guest.lock === 'suspended') guest.lock = undefined;
        if (guest.lock === undefined) void world.guests.start(guest, node);
      });
      // pve-guests waits for the guest's `startup: up=` delay before it starts the next guest. The default is three seconds for a VM and
      // none for a container, which only has to finish starting (`startall` in PVE::API2::Nodes, before it became parallel in 9.1.2).
      const up = /(?:^|,)up=(\d+)/.exec(guest.given('startup') ?? '')?.[1];
      const defaultDelayMs = guest.kind === 'qemu' ? 3_000 : world.latencies.guestStartMs;
      waitMs += up === undefined ? defaultDelayMs : Number(up) * 1000;
    }
    node.guestsIssuedAtMs = world.timers.now() + (due.length === 0 ? 0 : waitMs);
  }

  async #shutDown(node: SimNode, how: RebootVerb | 'poweroff'): Promise<void> {
    const world = this.#world;
    const { bootId } = node;
    // A power failure ends the shutdown, which must not stop the guests of the next boot.
    const hasBootedAgain = (): boolean => node.bootId !== bootId;
    const stopAll = (guests: readonly SimGuest[]) =>
      Promise.all(guests.map((guest) => world.guests.shutdown(guest, node, 180_000, 'node-reboot', true)));
    // pve-guests first stops the guests that HA does not manage. The LRM then handles its own guests, without a timeout.
    await stopAll(world.guests.upOn(node.name).filter((guest) => !world.ha.manages(guest)));
    if (hasBootedAgain()) return;
    await world.ha.beforeShutdown(node);
    if (hasBootedAgain()) return;
    await stopAll(world.guests.upOn(node.name));
    world.timers.after(world.around('boots', node.shutdownMs), () => {
      if (node.power !== 'stopping' || node.bootId !== bootId) return;
      this.wentDown(node, how === 'poweroff' ? 'shutdown' : 'reboot');
      if (how !== 'poweroff') this.#bootLater(node, node.nextBoot.normally === true ? 'reboot' : how);
    });
  }

  #bootLater(node: SimNode, how: RebootVerb = 'reboot'): void {
    const { programsMs, kexecMs } = this.#world.latencies;
    const nominalMs = { reboot: node.bootMs, 'soft-reboot': programsMs, kexec: Math.min(kexecMs, node.bootMs) }[how];
    const afterMs = node.nextBoot.afterMs ?? this.#world.around('boots', nominalMs);
    if (afterMs === Number.POSITIVE_INFINITY) return;
    const { boots } = node;
    this.#world.timers.after(afterMs, () => {
      if (node.power !== 'off' || node.boots !== boots) return;
      if (how === 'reboot') node.firmwareMs = afterMs;
      this.cameUp(node, how === 'soft-reboot' ? `${node.bootId.split('+')[0] ?? ''}+${node.softReboots + 1}` : undefined, how);
    });
  }

  #finishStandaloneBoot(node: SimNode): void {
    this.#world.timers.after(this.#world.latencies.rejoinMs, () => {
      if (node.power === 'off') return;
      node.lostAtMs = undefined;
      node.metricsFromMs = this.#world.timers.now() + this.#world.latencies.firstMetricsMs;
      this.afterRejoin(node);
    });
  }
}

/** A guest without a start order starts last. */
function getStartOrder(guest: SimGuest): number {
  return Number(/(?:^|,)(?:order=)?(\d+)/.exec(guest.given('startup') ?? '')?.[1] ?? Number.MAX_SAFE_INTEGER);
}

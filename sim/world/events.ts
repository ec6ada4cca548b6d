/** The log of simulated events. Golden logs print it, scenario triggers wait on it, and invariants check it. */
import { findShellProgram } from '../../src/model/secrets/public-form.ts';
import { pluralize } from '../../src/model/text/format.ts';
import type { SimTimers } from '../runtime/timers.ts';
import type { GuestStopCause } from '../guests/stop-causes.ts';
import type { RejectionSpec } from './spec.ts';

export type BackupOwner = 'proxroll' | 'user';

interface BackupEvent {
  readonly vmid: number;
  readonly title: string;
  readonly owner: BackupOwner;
}

export type WorldEvent =
  /** This stands in for an event of another run, where invariants judge overlapping runs separately. */
  | { readonly type: 'hidden' }
  /**
   * This event records the remaining and required votes, the guests still running, the default kernel and any reason why the
   * node cannot boot.
   */
  | {
      readonly type: 'node.asked-to-reboot';
      readonly node: string;
      readonly fallback: string;
      readonly votesLeft: number;
      readonly needed: number;
      readonly guests: readonly number[];
      readonly hinderedBy?: string;
      /** True for a soft reboot, which restarts only user space. */
      readonly soft?: boolean;
    }
  | { readonly type: 'node.down'; readonly node: string; readonly how: 'reboot' | 'shutdown' | 'power' | 'fenced' }
  /** `fallback` is the default kernel, regardless of any one-time boot entry. */
  | {
      readonly type: 'node.up';
      readonly node: string;
      readonly bootId: string;
      readonly kernel: string;
      readonly fallback: string;
      readonly soft?: boolean;
      /** True if the kernel was started with kexec. */
      readonly quick?: boolean;
    }
  /** The boot hangs until somebody intervenes at the console. */
  | { readonly type: 'node.hung'; readonly node: string; readonly why: string; readonly kernel?: string }
  /** The running kernel logs an error that belongs to its version. */
  | { readonly type: 'kernel.error'; readonly node: string; readonly kernel: string }
  | { readonly type: 'node.left'; readonly node: string }
  | { readonly type: 'node.rejoined'; readonly node: string }
  | { readonly type: 'node.cut'; readonly node: string; readonly cut: boolean }
  | { readonly type: 'quorum'; readonly quorate: boolean; readonly votes: number; readonly needed: number }
  | { readonly type: 'guest.runs'; readonly vmid: number; readonly title: string; readonly node: string; readonly how: 'started' | 'moved' }
  | {
      readonly type: 'guest.stopped';
      readonly vmid: number;
      readonly title: string;
      readonly node: string;
      readonly cause: GuestStopCause;
      readonly why: string;
    }
  /** `wasWell` means that the guest was healthy, so the rollback discarded data for no reason. */
  /** `lostMs` is the time from the snapshot to the last moment at which the guest ran. */
  | {
      readonly type: 'guest.went-back';
      readonly vmid: number;
      readonly title: string;
      readonly wasWell: boolean;
      readonly wasUnderHa: boolean;
      readonly lostMs: number;
      /** True if a snapshot or a backup holds the guest as it was when it last ran. */
      readonly isSaved: boolean;
    }
  /** A restore over an existing guest has begun. */
  | { readonly type: 'restore.began'; readonly vmid: number; readonly title: string; readonly wasUnderHa: boolean }
  /** A guest's configuration or firewall rules, or a restore's copy of them, were written or removed as a whole. */
  | { readonly type: 'guest.file'; readonly node: string; readonly path: string }
  /** The run has deleted a volume that the guest still needed. */
  | { readonly type: 'disk.lost'; readonly title: string; readonly volume: string; readonly why: string }
  /** A guest's volume on LVM-thin was removed, or created again. */
  | { readonly type: 'volume'; readonly vmid: number; readonly title: string; readonly volume: string; readonly exists: boolean }
  /** The run has asked for a rollback that the storage would refuse. `forMs` is the time since somebody else last changed that storage. */
  | { readonly type: 'rollback.doomed'; readonly title: string; readonly why: string; readonly forMs: number }
  /** The run has asked for a snapshot in a thin pool whose metadata has no room for it and the writes after it. */
  | {
      readonly type: 'snapshot.fills-metadata';
      readonly title: string;
      readonly storage: string;
      readonly node: string;
      readonly forMs: number;
    }
  | { readonly type: 'guest.moved'; readonly vmid: number; readonly title: string; readonly node: string; readonly from: string }
  /** vzdump has locked the guest. `owner` says who has started it. */
  | ({ readonly type: 'backup.started'; readonly storage: string } & BackupEvent)
  | ({ readonly type: 'backup.ended'; readonly storage: string; readonly error: string | undefined } & BackupEvent)
  | ({
      readonly type: 'backup.removed';
      readonly volid: string;
      readonly how: 'pruned' | 'deleted';
      readonly by: BackupOwner;
      /** True if the backup of some guest might have left less than a quarter of the storage free. */
      readonly wasRoomShort: boolean;
    } & BackupEvent)
  | { readonly type: 'backup.skipped'; readonly node: string; readonly storage: string }
  | ({ readonly type: 'backup.lock'; readonly isHeld: boolean } & BackupEvent)
  /** A backup in suspend mode has stopped all of the guest's processes for a while. */
  | ({ readonly type: 'guest.frozen' } & BackupEvent)
  /** `copiedDisks` holds the keys of the local data disks that are copied in full, such as `scsi0`. */
  | {
      readonly type: 'migration.started';
      readonly vmid: number;
      readonly title: string;
      readonly from: string;
      readonly to: string;
      readonly copiedDisks?: readonly string[];
    }
  /** A fault has kept the guest from starting on the node, or from migrating to it. */
  | { readonly type: 'guest.refused'; readonly vmid: number; readonly title: string; readonly node: string }
  /** The versions of the target have refused the guest. */
  | { readonly type: 'migration.incompatible'; readonly vmid: number; readonly title: string; readonly to: string; readonly why: string }
  | { readonly type: 'migration.half'; readonly vmid: number; readonly title: string; readonly from: string; readonly to: string }
  | { readonly type: 'migration.failed'; readonly vmid: number; readonly title: string; readonly why: string }
  | {
      readonly type: 'package.changed';
      readonly node: string;
      readonly name: string;
      readonly from?: string | undefined;
      readonly to: string | undefined;
    }
  | {
      readonly type: 'apt.started';
      readonly node: string;
      readonly what: 'update' | 'fetch' | 'upgrade' | 'install' | 'agent';
      readonly guests: readonly number[];
    }
  | {
      readonly type: 'apt.ended';
      readonly node: string;
      readonly what: 'update' | 'fetch' | 'upgrade' | 'install' | 'agent';
      readonly exitCode: number;
    }
  | { readonly type: 'ha.maintenance'; readonly node: string; readonly on: boolean }
  /** The node's LRM has restarted while it had running services, which the HA manager has frozen. */
  | { readonly type: 'ha.frozen'; readonly node: string; readonly vmids: readonly number[] }
  | { readonly type: 'ha.deadlock'; readonly node: string; readonly isOver: boolean }
  | { readonly type: 'ha.master'; readonly node: string }
  /** The HA manager has decided to move a guest. `request` is missing if nobody asked for that. */
  | { readonly type: 'ha.move'; readonly vmid: number; readonly title: string; readonly request?: HaMoveRequest | undefined }
  /** `target` is the OSD or CRUSH bucket that has the flag, unless that is the bucket with the host's name. */
  | { readonly type: 'ceph.noout'; readonly host: string; readonly on: boolean; readonly target?: string }
  /** A command changed a Ceph daemon such as `osd.3`. `unsafe` is the reason why `ok-to-stop` would have refused that. */
  | {
      readonly type: 'ceph.daemon';
      readonly node: string;
      readonly daemon: string;
      readonly change: 'stopped' | 'started' | 'restarted' | 'failed over';
      readonly wasOutdated: boolean;
      readonly unsafe?: string;
    }
  | { readonly type: 'crs'; readonly crs: string }
  /** The list of rejected versions was written. The event has the whole list. */
  | { readonly type: 'rejections'; readonly rejections: readonly RejectionSpec[] }
  /** A peer's reboot guard reported that the awaited node has not returned. `told` is the number of receivers that it also notified. */
  | { readonly type: 'guard.spoke'; readonly node: string; readonly awaited: string; readonly run: string; readonly told: number }
  /** The program of a hook starts or ends. Its environment says which hook it is, and what it surrounds. */
  | { readonly type: 'hook.started'; readonly environment: Readonly<Record<string, string>> }
  | { readonly type: 'hook.ended'; readonly environment: Readonly<Record<string, string>>; readonly succeeded: boolean }
  /** Alertmanager sends a notification about an alert. */
  | { readonly type: 'alert.notified'; readonly alert: string }
  /** An alert starts or stops firing, whether or not it is silenced. */
  | { readonly type: 'alert'; readonly name: string; readonly instance: string; readonly isFiring: boolean }
  /** A machine outside the cluster goes down or comes up. */
  | { readonly type: 'machine'; readonly machine: string; readonly up: boolean }
  /** A datastore or file share starts or stops accepting clients. */
  | { readonly type: 'update-command'; readonly machine: string; readonly job: string; readonly command: string; readonly isIdle: boolean }
  | {
      readonly type: 'update-command.upgraded';
      readonly machine: string;
      readonly installed: readonly { readonly name: string; readonly to: string }[];
      /** False if no pin could have bound the command. */
      readonly readsPins: boolean;
    }
  | { readonly type: 'door'; readonly machine: string; readonly door: string; readonly open: boolean }
  /** A client's work was interrupted because the machine went down. */
  | { readonly type: 'cut-off'; readonly machine: string; readonly what: string; readonly why: string; readonly beganAtMs?: number }
  /** The text is only for people. Code that needs to know what the fault did reads the structured effect. */
  | { readonly type: 'fault'; readonly text: string; readonly effect?: FaultEffect };

/** The effect of a fault, for the effects that invariants and other faults need to know about. */
export type FaultEffect =
  /** The next boot would not finish without manual intervention. */
  | { readonly kind: 'hinders-boot'; readonly node: string }
  | { readonly kind: 'hangs'; readonly node: string }
  | { readonly kind: 'goes-on'; readonly node: string }
  | { readonly kind: 'cuts-off'; readonly node: string }
  | { readonly kind: 'flaps'; readonly node: string }
  | { readonly kind: 'makes-kernel-complain'; readonly node: string; readonly says: string }
  | { readonly kind: 'crashes-daemon'; readonly daemon: string }
  | { readonly kind: 'disturbs-pool'; readonly node: string }
  | { readonly kind: 'takes-qdevice' }
  | { readonly kind: 'sets-clock' }
  | { readonly kind: 'deletes-guest'; readonly vmid: number }
  | { readonly kind: 'brings-guest'; readonly vmid: number; readonly node: string }
  /** This effect and the following ones are manual actions of an operator. */
  | { readonly kind: 'moves-guest'; readonly vmid: number; readonly node: string }
  | { readonly kind: 'starts-guest'; readonly vmid: number }
  | { readonly kind: 'shuts-down'; readonly node: string }
  | { readonly kind: 'upgrades-release'; readonly node: string; readonly reboots: boolean }
  | { readonly kind: 'pins-kernel-back'; readonly node: string }
  | { readonly kind: 'holds'; readonly node: string }
  | { readonly kind: 'lets-go'; readonly node: string }
  | { readonly kind: 'puts-into-maintenance'; readonly node: string }
  | { readonly kind: 'sets-crs'; readonly crs: string }
  | { readonly kind: 'publishes' }
  | { readonly kind: 'heals-all' };

/** Returns the effect of a fault event if it is of the given kind. */
export function getFaultEffect<Kind extends FaultEffect['kind']>(
  event: WorldEvent,
  kind: Kind,
): Extract<FaultEffect, { kind: Kind }> | undefined {
  return event.type === 'fault' && event.effect?.kind === kind ? (event.effect as Extract<FaultEffect, { kind: Kind }>) : undefined;
}

export interface WorldLogEntry {
  readonly atMs: number;
  /** The position in the log. Events with the same timestamp keep their order. */
  readonly index: number;
  /** The second column of a golden log, such as `pve1`, `vm 101` or `!`. */
  readonly subject: string;
  /** The description that a golden log prints. */
  readonly text: string;
  /** True if golden logs show the event. Other events exist only for invariants and triggers. */
  readonly isPrinted: boolean;
  readonly event: WorldEvent;
}

/**
 * A command of proxroll that disrupts a machine, begins the work on it or removes a protection. `machine` is the name that a plan uses, such
 * as `pve2` or `ct 201 (app)`.
 */
export type WorldCommand =
  | { readonly action: 'upgrade' | 'update-command' | 'reboot' | 'maintenance-on' | 'device-restart'; readonly machine: string }
  | { readonly action: 'ceph-stop'; readonly machine: string; readonly daemon: string }
  | { readonly action: 'unhold'; readonly machine: string }
  /** `machine` is the backup's volume. */
  | { readonly action: 'restore'; readonly machine: string; readonly targetVmid: number }
  | GuestCommand;

/** `node` is where the guest is when the command arrives, and `wasUp` says whether it is running there. */
export type GuestCommand = { readonly machine: string; readonly vmid: number; readonly node: string; readonly wasUp: boolean } & (
  | { readonly action: 'restart' | 'snapshot' | 'rollback' }
  | { readonly action: 'shutdown'; readonly isForced: boolean }
  /** `interrupts` is true if the backup has to freeze or stop the guest. */
  | { readonly action: 'backup'; readonly storage: string; readonly interrupts: boolean }
  | { readonly action: 'unlock'; readonly lock: string; readonly isOfOwnBackup: boolean }
  | { readonly action: 'migrate'; readonly to: string }
);

/** A request that makes the HA manager move a guest. If it was repeated, `sentAtMs` is the time of the last one. */
export interface HaMoveRequest {
  readonly kind: 'move' | 'maintenance-on' | 'maintenance-off';
  readonly sentAtMs: number;
  readonly readAtMs: number;
}

/** `at` is the number of log entries before the command arrived. */
export type TimedWorldCommand = WorldCommand & { readonly atMs: number; readonly at: number };

export class WorldLog {
  readonly entries: WorldLogEntry[] = [];
  /** An effect may follow its command by minutes, so the rules about when a disruption may begin read this list. */
  readonly commands: TimedWorldCommand[] = [];
  readonly #listeners = new Set<(fact: WorldLogEntry) => void>();
  readonly #timers: SimTimers;
  #isOperatorTyping = false;

  constructor(timers: SimTimers) {
    this.#timers = timers;
  }

  /**
   * Calls the listener for every future event as it happens.
   *
   * @returns A function that removes the listener.
   */
  listen(listener: (fact: WorldLogEntry) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** An operator's migration uses the same program as proxroll's, at the instant when its fault is injected. It is left out. */
  recordCommand(command: WorldCommand): void {
    if (this.#isOperatorTyping) return;
    const last = this.entries.at(-1);
    const manual = last?.atMs === this.#timers.now() ? getFaultEffect(last.event, 'moves-guest') : undefined;
    if (command.action === 'migrate' && command.vmid === manual?.vmid && command.to === manual.node) return;
    this.commands.push({ ...command, atMs: this.#timers.now(), at: this.entries.length });
  }

  /** True while a program of the operator is being started. */
  get isOperatorTyping(): boolean {
    return this.#isOperatorTyping;
  }

  /** Starts a program for an operator, whose commands are not proxroll's. */
  withoutRecordingCommands<T>(start: () => T): T {
    this.#isOperatorTyping = true;
    try {
      return start();
    } finally {
      this.#isOperatorTyping = false;
    }
  }

  record(event: WorldEvent): void {
    const fact: WorldLogEntry = { atMs: this.#timers.now(), index: this.entries.length, ...describeEvent(event), event };
    this.entries.push(fact);
    for (const listener of [...this.#listeners]) listener(fact);
  }
}

function formatNodeUp({ soft, quick }: { readonly soft?: boolean; readonly quick?: boolean }): string {
  if (soft === true) return 'up, same kernel, all programs restarted';
  return quick === true ? 'up, new boot without its firmware' : 'up, new boot';
}

function describeEvent(event: WorldEvent): { subject: string; text: string; isPrinted: boolean } {
  switch (event.type) {
    case 'node.asked-to-reboot':
      return { subject: event.node, text: 'shutting down', isPrinted: false };
    case 'node.down':
      return { subject: event.node, text: nodeDownTexts[event.how], isPrinted: true };
    case 'node.up':
      return { subject: event.node, text: formatNodeUp(event), isPrinted: true };
    case 'node.hung':
      return { subject: event.node, text: event.why, isPrinted: true };
    case 'kernel.error':
      return { subject: event.node, text: `kernel ${event.kernel} logs an error`, isPrinted: false };
    case 'node.left':
      return { subject: event.node, text: 'left the cluster', isPrinted: false };
    case 'node.rejoined':
      return { subject: event.node, text: 'rejoined the cluster', isPrinted: true };
    case 'node.cut':
      return { subject: event.node, text: event.cut ? 'lost its link' : 'got its link back', isPrinted: true };
    case 'quorum':
      return { subject: 'cluster', text: event.quorate ? 'quorate again' : 'lost quorum', isPrinted: true };
    case 'guest.runs':
      return { subject: event.title, text: event.how === 'moved' ? `runs on ${event.node}` : `started on ${event.node}`, isPrinted: true };
    case 'guest.stopped':
      return { subject: event.title, text: `stopped (${event.why})`, isPrinted: true };
    case 'volume':
      return { subject: event.title, text: `${event.volume} ${event.exists ? 'created' : 'removed'}`, isPrinted: false };
    case 'restore.began':
      return { subject: event.title, text: 'restore begins', isPrinted: true };
    case 'guest.file':
      return { subject: event.node, text: `changes ${event.path}`, isPrinted: false };
    case 'disk.lost':
      return { subject: event.title, text: `${event.volume} is deleted, although ${event.why}`, isPrinted: true };
    case 'rollback.doomed':
      return { subject: event.title, text: `cannot be rolled back: ${event.why}`, isPrinted: false };
    case 'snapshot.fills-metadata':
      return { subject: event.title, text: `fills the metadata of ${event.storage}`, isPrinted: false };
    case 'guest.went-back':
      return { subject: event.title, text: 'goes back to a snapshot', isPrinted: false };
    case 'guest.moved':
      return { subject: event.title, text: `is now on ${event.node}, stopped`, isPrinted: true };
    case 'backup.started':
      return { subject: event.title, text: `backup to ${event.storage} begins`, isPrinted: true };
    case 'backup.ended': {
      const outcome = event.error === undefined ? 'ends' : `fails (${event.error})`;
      return { subject: event.title, text: `backup to ${event.storage} ${outcome}`, isPrinted: true };
    }
    case 'backup.skipped':
      return { subject: event.node, text: `misses the start of its backup job to ${event.storage}`, isPrinted: true };
    case 'backup.lock':
      return { subject: event.title, text: event.isHeld ? 'is locked for its backup' : 'is unlocked', isPrinted: false };
    case 'backup.removed':
      return { subject: event.title, text: `${event.volid} is ${event.how}`, isPrinted: true };
    case 'guest.frozen':
      return { subject: event.title, text: 'is frozen for its backup', isPrinted: true };
    case 'migration.started':
      return { subject: event.title, text: `starts moving to ${event.to}`, isPrinted: false };
    case 'guest.refused':
      return { subject: event.title, text: `does not get onto ${event.node}`, isPrinted: false };
    case 'migration.incompatible':
      return { subject: event.title, text: `is refused by ${event.to}: ${event.why}`, isPrinted: true };
    case 'migration.half':
      return { subject: event.title, text: 'half migrated', isPrinted: false };
    case 'migration.failed':
      return { subject: event.title, text: `was not moved (${event.why})`, isPrinted: true };
    case 'package.changed':
      return {
        subject: event.node,
        text: event.to === undefined ? `${event.name} removed` : `${event.name} is now ${event.to}`,
        isPrinted: false,
      };
    case 'apt.started':
      return { subject: event.node, text: `apt begins (${event.what})`, isPrinted: false };
    case 'apt.ended':
      return { subject: event.node, text: `apt ended with ${event.exitCode} (${event.what})`, isPrinted: false };
    case 'ha.maintenance':
      return { subject: event.node, text: event.on ? 'in HA maintenance' : 'out of HA maintenance', isPrinted: true };
    case 'ha.move':
      return { subject: event.title, text: 'is to be moved by the HA manager', isPrinted: false };
    case 'ha.deadlock':
      return {
        subject: event.node,
        text: event.isOver ? 'its LRM has restarted' : 'its restarting LRM waits for a move that cannot begin',
        isPrinted: true,
      };
    case 'ha.frozen':
      return { subject: event.node, text: 'restarts its LRM, with its HA services frozen', isPrinted: false };
    case 'ha.master':
      return { subject: event.node, text: 'is HA master', isPrinted: false };
    case 'rejections':
      return { subject: 'cluster', text: `has ${pluralize(event.rejections.length, 'rejection')}`, isPrinted: false };
    case 'crs':
      return { subject: 'cluster', text: `crs is ${event.crs}`, isPrinted: true };
    case 'ceph.noout':
      return {
        subject: event.host,
        text: `noout ${event.on ? 'set' : 'unset'}${event.target === undefined ? '' : ` for ${event.target}`}`,
        isPrinted: true,
      };
    case 'ceph.daemon':
      return { subject: event.node, text: `${event.daemon} ${event.change}`, isPrinted: true };
    case 'guard.spoke':
      return {
        subject: event.node,
        text: `says that ${event.awaited} is not back${event.told === 0 ? '' : `, to ${pluralize(event.told, 'receiver')} too`}`,
        isPrinted: true,
      };
    case 'hook.started':
    case 'hook.ended':
      return { subject: 'hook', text: event.type === 'hook.started' ? 'starts' : 'ends', isPrinted: false };
    case 'alert.notified':
      return { subject: 'alerts', text: `Alertmanager sends ${event.alert}`, isPrinted: true };
    case 'alert':
      return { subject: 'alerts', text: `${event.name} (${event.instance}) ${event.isFiring ? 'fires' : 'is resolved'}`, isPrinted: false };
    case 'machine':
      return { subject: event.machine, text: event.up ? 'started' : 'went down', isPrinted: true };
    case 'update-command':
      // A rehearsal prints this line, and the arguments may be secret.
      return { subject: event.machine, text: `runs its update command: ${findShellProgram(event.command)}`, isPrinted: true };
    case 'update-command.upgraded': {
      const installed = event.installed.map(({ name, to }) => `${name} ${to}`).join(', ');
      return { subject: event.machine, text: `its update command has installed ${installed || 'no package'}`, isPrinted: true };
    }
    case 'door':
      return { subject: event.machine, text: `${event.door} ${event.open ? 'is open again' : 'is closed'}`, isPrinted: true };
    case 'cut-off':
      return { subject: event.machine, text: `cuts off ${event.what}`, isPrinted: true };
    case 'fault':
      return { subject: '!', text: event.text, isPrinted: true };
    case 'hidden':
      return { subject: '', text: '', isPrinted: false };
    default: {
      const unknownEvent: never = event;
      return unknownEvent;
    }
  }
}

const nodeDownTexts = {
  reboot: 'went down',
  shutdown: 'went down',
  power: 'lost power',
  fenced: 'reset by its watchdog',
} as const;

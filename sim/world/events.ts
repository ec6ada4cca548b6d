/** What happened in the world, for golden logs, for faults that wait for something, and for the invariants. */
import { pluralize } from '../../src/model/text/format.ts';
import type { SimTimers } from '../runtime/timers.ts';

export type WorldEvent =
  /**
   * With the votes that will be left, those that are needed, the guests that still run there, the kernel that is its default, and why it
   * would not come back.
   */
  | {
      readonly type: 'node.asked-to-reboot';
      readonly node: string;
      readonly fallback: string;
      readonly votesLeft: number;
      readonly needed: number;
      readonly guests: readonly number[];
      readonly hinderedBy?: string;
      /** Only its programs are to start anew. */
      readonly soft?: boolean;
    }
  | { readonly type: 'node.down'; readonly node: string; readonly how: 'reboot' | 'shutdown' | 'power' | 'fenced' }
  /** `fallback`: the kernel that is its default, whichever it was told to take once. */
  | {
      readonly type: 'node.up';
      readonly node: string;
      readonly bootId: string;
      readonly kernel: string;
      readonly fallback: string;
      readonly soft?: boolean;
      /** Its kernel was started by the one before. */
      readonly quick?: boolean;
    }
  /** Its boot does not end until somebody comes to its console. */
  | { readonly type: 'node.hung'; readonly node: string; readonly why: string }
  | { readonly type: 'node.left'; readonly node: string }
  | { readonly type: 'node.rejoined'; readonly node: string }
  | { readonly type: 'node.cut'; readonly node: string; readonly cut: boolean }
  | { readonly type: 'quorum'; readonly quorate: boolean; readonly votes: number; readonly needed: number }
  | { readonly type: 'guest.runs'; readonly vmid: number; readonly title: string; readonly node: string; readonly how: 'started' | 'moved' }
  | { readonly type: 'guest.stopped'; readonly vmid: number; readonly title: string; readonly node: string; readonly why: string }
  /** `wasWell`: nothing was missing in it, so what was written since its snapshot is lost for nothing. */
  /** `giveUpAfterMs`: from the snapshot to the last moment at which the guest ran. */
  | { readonly type: 'guest.went-back'; readonly vmid: number; readonly title: string; readonly wasWell: boolean; readonly lostMs: number }
  | { readonly type: 'guest.moved'; readonly vmid: number; readonly title: string; readonly node: string; readonly from: string }
  | { readonly type: 'migration.started'; readonly vmid: number; readonly title: string; readonly from: string; readonly to: string }
  | { readonly type: 'migration.half'; readonly vmid: number; readonly title: string; readonly from: string; readonly to: string }
  | { readonly type: 'migration.failed'; readonly vmid: number; readonly title: string; readonly why: string }
  | { readonly type: 'package.changed'; readonly node: string; readonly name: string; readonly to: string | undefined }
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
  | { readonly type: 'ha.master'; readonly node: string }
  | { readonly type: 'ceph.noout'; readonly host: string; readonly on: boolean }
  | { readonly type: 'crs'; readonly crs: string }
  /** A peer's guard said that the awaited node is not back. `told`: how many receivers of messages it told besides. */
  | { readonly type: 'guard.spoke'; readonly node: string; readonly awaited: string; readonly run: string; readonly told: number }
  /** A machine outside of the cluster restarts by itself. */
  | { readonly type: 'machine'; readonly machine: string; readonly up: boolean }
  /** Others are let in there, or kept out. */
  | { readonly type: 'door'; readonly machine: string; readonly door: string; readonly open: boolean }
  /** Somebody was at work there as it went down. */
  | { readonly type: 'cut-off'; readonly machine: string; readonly what: string; readonly why: string }
  /** The text is for people; whoever asks what it was asks for `did`. */
  | { readonly type: 'fault'; readonly text: string; readonly did?: FaultEffect };

/** What a fault did, as far as anybody asks for it afterwards. */
export type FaultEffect =
  /** The next boot would not come to its end, or not without somebody's help. */
  | { readonly kind: 'hinders-boot'; readonly node: string }
  | { readonly kind: 'hangs'; readonly node: string }
  | { readonly kind: 'goes-on'; readonly node: string }
  | { readonly kind: 'cuts-off'; readonly node: string }
  | { readonly kind: 'flaps'; readonly node: string }
  | { readonly kind: 'makes-kernel-complain'; readonly node: string; readonly says: string }
  | { readonly kind: 'takes-qdevice' }
  | { readonly kind: 'deletes-guest'; readonly vmid: number }
  | { readonly kind: 'brings-guest'; readonly vmid: number; readonly node: string }
  /** By hand, as the others that a person does. */
  | { readonly kind: 'moves-guest'; readonly vmid: number; readonly node: string }
  | { readonly kind: 'shuts-down'; readonly node: string }
  | { readonly kind: 'holds'; readonly node: string }
  | { readonly kind: 'lets-go'; readonly node: string }
  | { readonly kind: 'puts-into-maintenance'; readonly node: string }
  | { readonly kind: 'sets-crs'; readonly crs: string }
  | { readonly kind: 'publishes' }
  | { readonly kind: 'heals-all' };

/** What a fault did, if it did that. */
export function getFaultEffect<Kind extends FaultEffect['kind']>(
  event: WorldEvent,
  kind: Kind,
): Extract<FaultEffect, { kind: Kind }> | undefined {
  return event.type === 'fault' && event.did?.kind === kind ? (event.did as Extract<FaultEffect, { kind: Kind }>) : undefined;
}

export interface WorldLogEntry {
  readonly atMs: number;
  /** Position in the log; facts of one moment keep their order. */
  readonly index: number;
  /** Who it is about, as printed in the second column: `pve1`, `vm 101`, `!`. */
  readonly subject: string;
  /** What happened, as printed. */
  readonly text: string;
  /** Whether a golden log shows it; the others are for invariants and triggers. */
  readonly told: boolean;
  readonly event: WorldEvent;
}

export class WorldLog {
  readonly entries: WorldLogEntry[] = [];
  readonly #listeners = new Set<(fact: WorldLogEntry) => void>();
  readonly #timers: SimTimers;

  constructor(timers: SimTimers) {
    this.#timers = timers;
  }

  /** Called for every fact from now on, in the moment it happens. @returns a function that ends it */
  listen(listener: (fact: WorldLogEntry) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  record(event: WorldEvent): void {
    const fact: WorldLogEntry = { atMs: this.#timers.now(), index: this.entries.length, ...describeEvent(event), event };
    this.entries.push(fact);
    for (const listener of [...this.#listeners]) listener(fact);
  }
}

function formatNodeUp({ soft, quick }: { readonly soft?: boolean; readonly quick?: boolean }): string {
  if (soft === true) return 'up, same kernel, all programs started anew';
  return quick === true ? 'up, new boot without its firmware' : 'up, new boot';
}

function describeEvent(event: WorldEvent): { subject: string; text: string; told: boolean } {
  switch (event.type) {
    case 'node.asked-to-reboot':
      return { subject: event.node, text: 'shutting down', told: false };
    case 'node.down':
      return { subject: event.node, text: nodeDownTexts[event.how], told: true };
    case 'node.up':
      return { subject: event.node, text: formatNodeUp(event), told: true };
    case 'node.hung':
      return { subject: event.node, text: event.why, told: true };
    case 'node.left':
      return { subject: event.node, text: 'left the cluster', told: false };
    case 'node.rejoined':
      return { subject: event.node, text: 'rejoined the cluster', told: true };
    case 'node.cut':
      return { subject: event.node, text: event.cut ? 'lost its link' : 'got its link back', told: true };
    case 'quorum':
      return { subject: 'cluster', text: event.quorate ? 'quorate again' : 'lost quorum', told: true };
    case 'guest.runs':
      return { subject: event.title, text: event.how === 'moved' ? `runs on ${event.node}` : `started on ${event.node}`, told: true };
    case 'guest.stopped':
      return { subject: event.title, text: `stopped (${event.why})`, told: true };
    case 'guest.went-back':
      return { subject: event.title, text: 'goes back to a snapshot', told: false };
    case 'guest.moved':
      return { subject: event.title, text: `is now on ${event.node}, stopped`, told: true };
    case 'migration.started':
      return { subject: event.title, text: `starts moving to ${event.to}`, told: false };
    case 'migration.half':
      return { subject: event.title, text: 'half migrated', told: false };
    case 'migration.failed':
      return { subject: event.title, text: `was not moved (${event.why})`, told: true };
    case 'package.changed':
      return {
        subject: event.node,
        text: event.to === undefined ? `${event.name} removed` : `${event.name} is now ${event.to}`,
        told: false,
      };
    case 'apt.started':
      return { subject: event.node, text: `apt begins (${event.what})`, told: false };
    case 'apt.ended':
      return { subject: event.node, text: `apt ended with ${event.exitCode} (${event.what})`, told: false };
    case 'ha.maintenance':
      return { subject: event.node, text: event.on ? 'in HA maintenance' : 'out of HA maintenance', told: true };
    case 'ha.master':
      return { subject: event.node, text: 'is HA master', told: false };
    case 'crs':
      return { subject: 'cluster', text: `crs is ${event.crs}`, told: true };
    case 'ceph.noout':
      return { subject: event.host, text: event.on ? 'noout set' : 'noout unset', told: true };
    case 'guard.spoke':
      return {
        subject: event.node,
        text: `says that ${event.awaited} is not back${event.told === 0 ? '' : `, to ${pluralize(event.told, 'receiver')} too`}`,
        told: true,
      };
    case 'machine':
      return { subject: event.machine, text: event.up ? 'started' : 'went down', told: true };
    case 'door':
      return { subject: event.machine, text: `${event.door} ${event.open ? 'is open again' : 'is closed'}`, told: true };
    case 'cut-off':
      return { subject: event.machine, text: `cuts off ${event.what}`, told: true };
    case 'fault':
      return { subject: '!', text: event.text, told: true };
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

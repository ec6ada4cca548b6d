/** Journal fixtures for tests of code that reads a run. Times are seconds after 04:00:00 UTC. */
import type { JournalEntry, RunEvent } from '../../src/model/run/event.ts';
import type { PackageSet } from '../../src/model/packages/package-set.ts';
import type { GuestEvacuation, Plan, NodePlan } from '../../src/model/plan/plan.ts';
import { buildNodeStepId, type Step, type NodeStepKind } from '../../src/model/plan/step.ts';
import type { RunState } from '../../src/engine/journal/run-state.ts';
import { replayJournalEntries } from '../../src/engine/journal/run-state-reducer.ts';
import { cmd, rich } from '../../src/model/text/rich-text.ts';
import { identifyNamedGuests } from '../../src/model/guests/guest-identities.ts';
import { parseGuestTitle } from '../../src/upgrade/guest-title.ts';
import { omitUndefined } from '../../src/model/omit-undefined.ts';

process.env['TZ'] = 'UTC';

export const beganAtMs = Date.UTC(2026, 10, 22, 4, 0, 0);

export function at(seconds: number): number {
  return beganAtMs + seconds * 1000;
}

export type TimedEvent = readonly [seconds: number, event: RunEvent];

export function toJournalEntries(reported: readonly TimedEvent[]): readonly JournalEntry[] {
  return reported.map(([seconds, event], seq) => ({ v: 1, seq, at: at(seconds), event, ...identifyNamedGuests(event, parseGuestTitle) }));
}

export function toRunState(reported: readonly TimedEvent[]): RunState {
  const state = replayJournalEntries(toJournalEntries(reported));
  if (state === undefined) throw new Error('a story begins with run.began');
  return state;
}

const kernelWhy = 'kernel 6.14.8-pve is installed, 6.14.5-pve is running';

export const packages: PackageSet = {
  changes: [
    { name: 'proxmox-kernel-6.14.8-pve', to: '6.14.8-1', origin: 'Proxmox:trixie' },
    { name: 'openssl', from: '3.5.1-1', to: '3.5.1-1+deb13u1', origin: 'Debian-Security:13/stable-security' },
  ],
  removals: [],
  keptBack: [],
};

export function step(node: string, kind: NodeStepKind): Step {
  const base = { id: buildNodeStepId(node, kind), machine: node, why: whys[kind] ?? 'return what we borrowed' };
  if (kind === 'upgrade') return { ...base, kind, set: packages };
  if (kind === 'rejoin') return { ...base, kind, before: { bootId: 'b1', failedUnits: [], activeServices: [], storages: [] } };
  if (kind === 'clean-up') return { ...base, kind, what: 'autoremove' };
  if (kind === 'try-kernel') return { ...base, kind, trial: { by: 'grub', kernel: '6.14.8-pve', before: '6.14.5-pve' } };
  if (kind === 'restart-ceph') return { ...base, kind, daemons: [{ type: 'mon', id: node, host: node }] };
  if (kind === 'reject') return { ...base, kind, versions: [], reason: 'it was rolled back' };
  if (kind === 'pin-kernel') return { ...base, kind, kernel: '6.14.5-pve', badKernel: '6.14.8-pve' };
  if (kind === 'canary') return { ...base, kind, canary: { vmid: 102, kind: 'qemu', title: 'vm 102 (db)' }, updates: [] };
  if (kind === 'guard-on') return { ...base, kind, peers: ['pve2', 'pve3'] };
  return kind === 'reboot' ? { ...base, kind, expectedKernel: '6.14.8-pve' } : { ...base, kind };
}

const whys: Partial<Record<NodeStepKind, string>> = {
  refresh: 'the lists must be newer than the run',
  fetch: 'all is downloaded before the first node is touched',
  'maintenance-on': 'the HA manager moves its guests away and leaves the node alone',
  drain: 'kernel 6.14.8-pve will be installed, 6.14.5-pve is running',
  upgrade: '2 packages pending',
  reboot: kernelWhy,
  rejoin: 'it must be whole before anything else happens',
};

export const beforeKinds = ['maintenance-on', 'drain', 'upgrade'] as const;
export const afterKinds = ['reboot', 'rejoin', 'maintenance-off', 'return'] as const;

const gib = 1024 ** 3;
const moving: readonly GuestEvacuation[] = [
  { vmid: 101, title: 'vm 101 (db)', method: 'live-migration', memoryBytes: 16 * gib },
  { vmid: 102, title: 'vm 102 (mail)', method: 'ha-manager', memoryBytes: 7.5 * gib },
  { vmid: 200, title: 'ct 200 (web)', method: 'restart-migration', memoryBytes: gib / 2 },
];

export function track(node: string, more: Partial<NodePlan> = {}): NodePlan {
  return {
    node,
    steps: [...beforeKinds, ...afterKinds].map((kind) => step(node, kind)),
    set: packages,
    rebootReasons: ['kernel 6.14.8-pve will be installed, 6.14.5-pve is running'],
    drained: true,
    guests: [],
    disrupts: [],
    ...more,
  };
}

export const plan: Plan = {
  takenAtMs: beganAtMs,
  nodePlans: [track('pve2', { guests: moving }), track('pve1', { note: 'last, because proxroll runs here' })],
  skippedMachines: [{ subject: 'pve3', why: 'nothing pending, no reboot due', upToDate: true }],
};

export const began: TimedEvent = [
  0,
  { type: 'run.began', run: '20261122-0400-3fa9', node: 'pve1', bootId: 'b1', version: '0.1.0', cluster: 'homelab', only: [] },
];

function whole(node: string, kind: NodeStepKind, from: number, to: number): readonly TimedEvent[] {
  const { id, why } = step(node, kind);
  return [
    [from, { type: 'step.started', step: id, why, remembered: {} }],
    [to, { type: 'step.done', step: id, how: 'ran', tookMs: (to - from) * 1000 }],
  ];
}

/** Up to the moment at which pve2 is asked to reboot. */
export const untilReboot: readonly TimedEvent[] = [
  began,
  [1, { type: 'plan.made', plan }],
  [10, { type: 'steps.planned', wave: 'before:pve2', steps: beforeKinds.map((kind) => step('pve2', kind)) }],
  [10, { type: 'change.made', change: { kind: 'ha-maintenance', node: 'pve2' } }],
  ...whole('pve2', 'maintenance-on', 10, 20),
  [20, { type: 'step.started', step: 'pve/pve2/drain', why: 'kernel 6.14.8-pve will be installed, 6.14.5-pve is running', remembered: {} }],
  [20, { type: 'change.made', change: { kind: 'guest-moved', vmid: 101, guest: 'qemu', title: 'vm 101 (db)', home: 'pve2', to: 'pve3' } }],
  [21, { type: 'guest.leaving', vmid: 101, kind: 'qemu', title: 'vm 101 (db)', from: 'pve2', to: 'pve3', how: 'live-migration' }],
  [51, { type: 'guest.arrived', vmid: 101, title: 'vm 101 (db)', on: 'pve3', tookMs: 30_000 }],
  [51, { type: 'guest.leaving', vmid: 200, kind: 'lxc', title: 'ct 200 (web)', from: 'pve2', to: 'pve1', how: 'restart-migration' }],
  [60, { type: 'guest.arrived', vmid: 200, title: 'ct 200 (web)', on: 'pve1', tookMs: 9000 }],
  [80, { type: 'step.done', step: 'pve/pve2/drain', how: 'ran', tookMs: 60_000 }],
  ...whole('pve2', 'upgrade', 80, 200),
  [200, { type: 'steps.planned', wave: 'after:pve2', steps: afterKinds.map((kind) => step('pve2', kind)) }],
  [200, { type: 'step.started', step: 'pve/pve2/reboot', why: kernelWhy, remembered: { bootId: 'b2' } }],
];

export const untilPaused: readonly TimedEvent[] = [
  ...untilReboot,
  [320, { type: 'step.done', step: 'pve/pve2/reboot', how: 'ran', tookMs: 120_000 }],
  [320, { type: 'step.started', step: 'pve/pve2/rejoin', why: 'it must be whole before anything else happens', remembered: {} }],
  [
    1520,
    {
      type: 'run.paused',
      step: 'pve/pve2/rejoin',
      code: 'rejoin.deadline',
      headline: 'pve2 has not rejoined the cluster',
      evidence: '2 of 3 members present after 20 min',
      advice: rich`look at the console of pve2, then: ${cmd`proxroll resume`}`,
    },
  ],
];

export const untilFinished: readonly TimedEvent[] = [
  ...untilReboot,
  [320, { type: 'step.done', step: 'pve/pve2/reboot', how: 'ran', tookMs: 120_000 }],
  ...whole('pve2', 'rejoin', 320, 350),
  ...whole('pve2', 'maintenance-off', 350, 360),
  [360, { type: 'change.reverted', change: { kind: 'ha-maintenance', node: 'pve2' } }],
  ...whole('pve2', 'return', 360, 400),
  [
    400,
    { type: 'change.reverted', change: { kind: 'guest-moved', vmid: 101, guest: 'qemu', title: 'vm 101 (db)', home: 'pve2', to: 'pve3' } },
  ],
  [400, { type: 'node.done', machine: 'pve2', packages: 2, rebooted: true, left: [] }],
  [
    401,
    {
      type: 'warned',
      subject: 'pve1',
      headline: 'postfix.service has failed since the upgrade',
      advice: rich`${cmd`journalctl -u postfix`} on pve1`,
    },
  ],
  [
    402,
    {
      type: 'node.done',
      machine: 'pve1',
      packages: 2,
      rebooted: false,
      left: ['a reboot is due and was left, because reboot is set to never'],
    },
  ],
  [403, { type: 'run.finished', patched: ['pve2', 'pve1'], left: ['pve3: nothing pending, no reboot due'] }],
];

/** Gives hand-made data the identities that a journal stores for the guests that it names. */
export function withIdentities<T extends object>(data: T): T {
  return { ...data, ...identifyNamedGuests(data, parseGuestTitle) };
}

/** Returns the fields that identify a machine in a problem or an alert. */
export function identifyTitle(machine: string): { readonly machine: string; readonly vmid?: number; readonly name?: string } {
  const { vmid, name } = parseGuestTitle(machine) ?? {};
  return { machine, ...omitUndefined({ vmid, name }) };
}

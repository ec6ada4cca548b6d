/** Small random clusters in which nodes and guests meet different fates, and what the simulated world says about each machine afterwards. */
import * as fc from 'fast-check';
import { stringify } from 'yaml';
import { damageByKind } from '../../sim/faults/restart-damage.ts';
import type { SimNode } from '../../sim/hosts/node.ts';
import type { GuestSpec, NodeSpec, OsSpec } from '../../sim/world/spec.ts';
import type { MachineOutcome } from '../../src/model/run/outcome.ts';
import { SimulatedProgram } from '../cli/simulated-program.ts';

const tool = { name: 'base-files', from: '13.8', to: '13.8+deb13u1' };
const library = { name: 'libc6', from: '2.41-11', to: '2.41-12' };
const hold = { '/etc/proxroll/hold': 'not today\n' };
const newKernel = '6.17.4-2-pve';

/** The VM of a `stuck` node refuses to migrate. */
const nodeFates = {
  current: {},
  packages: { pending: [tool] },
  kernel: { newKernel },
  held: { pending: [tool], files: hold },
  stuck: { newKernel },
} as const satisfies Readonly<Record<string, NodeSpec>>;

/** A service of a `fails-later` guest fails right after the guest's turn. */
const guestFates = {
  current: {},
  packages: { pending: [tool] },
  restart: { pending: [library] },
  held: { pending: [tool], files: hold },
  'broken-package': { pending: [tool], failing: [tool.name] },
  'update-fails': { pending: [tool], updateCommand: { exitCode: 1 } },
  'update-declines': { pending: [tool], updateCommand: { exitCode: 75 } },
  'fails-later': { pending: [library] },
} as const satisfies Readonly<Record<string, OsSpec>>;

function drawKey<Key extends string>(table: Readonly<Record<Key, unknown>>): fc.Arbitrary<Key> {
  return fc.constantFrom(...(Object.keys(table) as Key[]));
}

export const randomRun = fc.record({
  nodes: fc.array(drawKey(nodeFates), { minLength: 2, maxLength: 2 }),
  guests: fc.array(drawKey(guestFates), { maxLength: 3 }),
  failedNodes: fc.constantFrom(0, 2),
  reboot: fc.constantFrom('when-needed', 'when-needed', 'never'),
  snapshot: fc.boolean(),
  /** What happens once this many steps have started. */
  trouble: fc.constantFrom('none', 'pause', 'pause', 'full-disk'),
  troubleAtStep: fc.integer({ min: 5, max: 16 }),
  timerFiresInPause: fc.boolean(),
  operator: fc.constantFrom('resume', 'resume', 'cancel'),
});
export type RandomRun = typeof randomRun extends fc.Arbitrary<infer Run> ? Run : never;

/** Only `everything` and `results` have asked for the end of every run. */
const receiverSettings = {
  everything: {},
  results: { about: ['result'] },
  warnings: { severity: 'warning' },
  errors: { severity: 'error' },
  pauses: { about: ['paused'] },
  starts: { about: ['blocked'] },
  failures: { about: ['failed'] },
};

export interface Machine {
  readonly name: string;
  readonly fate: keyof typeof nodeFates | keyof typeof guestFates;
  readonly getHost: () => SimNode;
  readonly hasRestarted: () => boolean;
}

export interface RandomCluster {
  readonly program: SimulatedProgram;
  readonly machines: readonly Machine[];
}

export async function createCluster(run: RandomRun): Promise<RandomCluster> {
  const nodes = run.nodes.map((fate, index) => ({ fate, name: `pve${index + 2}`, vmid: 102 + index }));
  const guests = run.guests.map((fate, index) => ({ fate, name: `app${index}`, vmid: 120 + index }));
  const config = {
    reboot: run.reboot,
    limits: { failed_nodes: run.failedNodes },
    attempts: { guest: 1 },
    guests: {
      patch: Object.fromEntries(
        guests.map(({ fate, name, vmid }) => [
          vmid,
          { name, snapshot: run.snapshot, ...(fate.startsWith('update-') ? { update: 'update' } : {}) },
        ]),
      ),
    },
    hooks: Object.fromEntries(['run', 'nodes', 'guests'].map((scope) => [scope, { for: scope, after: '/bin/hook' }])),
    receivers: Object.fromEntries(Object.entries(receiverSettings).map(([name, rest]) => [name, { kind: 'mail', to: ['root'], ...rest }])),
  };
  const program = await SimulatedProgram.make({
    world: {
      name: 'prod',
      nodes: {
        pve1: { files: { '/bin/hook': '#!/bin/sh\n' } },
        ...Object.fromEntries(nodes.map(({ name, fate }) => [name, nodeFates[fate]])),
      },
      guests: Object.fromEntries<GuestSpec>([
        ...nodes.map(({ name, vmid }) => [vmid, { kind: 'qemu', name: `vm${vmid}`, on: name }] as const),
        ...guests.map(({ fate, name, vmid }) => [vmid, { kind: 'lxc', name, on: 'pve1', inside: guestFates[fate] }] as const),
      ]),
    },
    ownNode: 'pve1',
    config: stringify(config),
    mail: { send: () => Promise.resolve(), probe: () => Promise.resolve() },
  });
  const { world } = program;
  for (const { fate, vmid } of nodes) if (fate === 'stuck') world.guest(vmid).refusal = 'it has a device';
  const getTitle = ({ name, vmid }: (typeof guests)[number]) => `ct ${vmid} (${name})`;
  const fragile = guests.filter(({ fate }) => fate === 'fails-later');
  for (const { vmid } of fragile) damageByKind.service.set(world.guest(vmid), world, false);
  program.onRunEvent = (event) => {
    const guest = fragile.find((other) => event.type === 'node.done' && event.rebooted && event.machine === getTitle(other));
    if (guest !== undefined) damageByKind.service.set(world.guest(guest.vmid), world, true);
  };
  const getInside = (vmid: number): SimNode => {
    const { inside } = world.guest(vmid);
    if (inside === undefined) throw new Error(`guest ${vmid} has no operating system`);
    return inside;
  };
  return {
    program,
    machines: [
      ...[{ name: 'pve1', fate: 'current' as const }, ...nodes].map(({ name, fate }) => ({
        name,
        fate,
        getHost: () => world.node(name),
        hasRestarted: () => world.node(name).boots > 0,
      })),
      ...guests.map((guest) => ({
        name: getTitle(guest),
        fate: guest.fate,
        getHost: () => getInside(guest.vmid),
        hasRestarted: () => world.log.entries.some(({ event }) => event.type === 'guest.stopped' && event.vmid === guest.vmid),
      })),
    ],
  };
}

/**
 * Says what has become of a machine in a run that has reached its end. It reads only the world and the fate.
 *
 * @param failedGuests - How many guests have a fate that fails. Two failures stop the remaining guests, which then count as failed too.
 */
export function judgeMachine(
  { name, fate, getHost, hasRestarted }: Machine,
  { reboot }: RandomRun,
  failedGuests: number,
): MachineOutcome | 'inexplicable' {
  const host = getHost();
  const isPending = host.apt.upgradable.length > 0;
  if (fate === 'current') return 'up-to-date';
  if (fate === 'held') return isPending ? 'skipped' : 'inexplicable';
  if (isFailingFate(fate)) return 'failed';
  if (isPending) return fate === 'stuck' || (name.startsWith('ct ') && failedGuests >= 2) ? 'failed' : 'inexplicable';
  if (host.failedUnits.length > 0) return 'unhealthy';
  const needsRestart = ['kernel', 'stuck', 'restart', 'fails-later'].includes(fate) && !hasRestarted();
  if (needsRestart && reboot !== 'never') return 'inexplicable';
  return needsRestart ? 'work-remaining' : 'done';
}

export function isFailingFate(fate: Machine['fate']): boolean {
  return fate === 'broken-package' || fate === 'update-fails';
}

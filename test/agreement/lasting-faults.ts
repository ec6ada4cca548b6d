/** Faults that pause a run and do not go away by themselves. */
import { agentFaults } from '../../sim/faults/agent.ts';
import { aptFaults } from '../../sim/faults/apt.ts';
import type { Fault } from '../../sim/faults/fault.ts';
import { guestFaults } from '../../sim/faults/guest.ts';
import { nodeFaults } from '../../sim/faults/node.ts';
import { operatorFaults } from '../../sim/faults/operator.ts';
import { rejectionFaults } from '../../sim/faults/rejection.ts';
import type { SimGuest } from '../../sim/guests/guest.ts';
import type { SimNode } from '../../sim/hosts/node.ts';
import type { RandomStream } from '../../sim/runtime/random.ts';
import type { World } from '../../sim/world/world.ts';

export interface FaultTarget {
  readonly world: World;
  /** The node whose step has started. */
  readonly node: SimNode;
  readonly stream: RandomStream;
}

export interface LastingFault {
  /** The fault strikes when the first step of one of these kinds starts on a node that suits it. */
  readonly steps: readonly string[];
  /** Returns nothing if the fault is impossible on this node. */
  readonly draw: (target: FaultTarget) => readonly Fault[];
  /** The settings without which the fault has no effect. */
  readonly config?: Readonly<Record<string, unknown>>;
}

const beforeDrain = ['maintenance-on', 'drain'];

function pickOne<T>(items: readonly T[], stream: RandomStream, toFault: (item: T) => Fault): readonly Fault[] {
  return items.length === 0 ? [] : [toFault(stream.pick(items))];
}

function onGuest(steps: readonly string[], fault: (vmid: number) => Fault, suits = (_: SimGuest, __: World) => true): LastingFault {
  const listGuests = ({ world, node }: FaultTarget) => world.guests.upOn(node.name).filter((guest) => suits(guest, world));
  return { steps, draw: (target) => pickOne(listGuests(target), target.stream, ({ vmid }) => fault(vmid)) };
}

function onPackage(step: string, fault: (node: string, name: string) => Fault): LastingFault {
  const listPackages = ({ apt }: SimNode) => apt.upgradable.filter(({ from }) => from !== undefined);
  return { steps: [step], draw: ({ node, stream }) => pickOne(listPackages(node), stream, ({ name }) => fault(node.name, name)) };
}

function onNode(steps: readonly string[], fault: (node: string) => Fault): LastingFault {
  return { steps, draw: ({ node }) => [fault(node.name)] };
}

const hookProgram = '/usr/local/sbin/site-hook';
export const hookFiles: Readonly<Record<string, string>> = { [hookProgram]: '#!/bin/sh\ntrue\n' };

export const lastingFaults = {
  'guest refuses migration': onGuest(beforeDrain, (vmid) => guestFaults.refusesMigration(vmid)),
  'guest ignores shutdown': onGuest(beforeDrain, guestFaults.ignoresShutdown),
  'guest is locked': onGuest(['fetch'], (vmid) => guestFaults.isLocked(vmid, 'snapshot')),
  'guest is locked during the drain': onGuest(beforeDrain, (vmid) => guestFaults.isLocked(vmid, 'backup')),
  'guest fails to start': onGuest(beforeDrain, guestFaults.failsToStart),
  'guest stands still after its migration': onGuest(beforeDrain, guestFaults.standsStill, ({ kind }) => kind === 'qemu'),
  'HA service is in error': onGuest(beforeDrain, guestFaults.failsInHa, (guest, { ha }) => ha.manages(guest)),
  'all HA services are in error after the drain': {
    steps: ['return'],
    draw: ({ world: { guests, ha } }) =>
      guests.all.filter((guest) => guest.up && ha.manages(guest)).map(({ vmid }) => guestFaults.failsInHa(vmid)),
  },
  'storage server or router is stopped': {
    steps: ['reboot'],
    draw: ({ world: { guests, storages, spec }, stream }) => {
      const providers = [...storages.all.map(({ servedBy }) => servedBy), ...(spec.routes ?? []).map(({ through }) => through)];
      return pickOne(
        guests.all.filter(({ vmid, up }) => up && providers.includes(vmid)),
        stream,
        ({ vmid }) => operatorFaults.killsGuest(vmid),
      );
    },
  },
  'dpkg is half configured': onNode(['fetch'], (node) => aptFaults.halfConfigured(node, 'bash')),
  'package is held': onPackage('upgrade', aptFaults.held),
  'postinst fails': onPackage('upgrade', aptFaults.failingPostinst),
  'upgrade is interrupted after a rejection': {
    steps: ['upgrade'],
    config: { repair_dpkg: 'never', on_repository_change: 'continue' },
    draw: ({ node: { name, apt }, world }) => {
      const last = apt.upgradable.filter(({ kernel, from }) => kernel === undefined && from !== undefined).at(-1);
      if (last === undefined) return [];
      const stopListening = world.log.listen(({ event }) => {
        if (event.type !== 'package.changed' || event.node !== name) return;
        stopListening();
        world.timers.after(1, () => world.boot.cutPower(world.node(name), 'power', true));
      });
      return [rejectionFaults.rejects({ package: last.name, version: last.to })];
    },
  },
  'apt stays locked': onNode(['upgrade'], (node) => aptFaults.locked(node)),
  'repository is broken': {
    steps: ['refresh'],
    draw: ({ node, stream }) => pickOne(node.repositories, stream, ({ uri }) => aptFaults.brokenRepository(node.name, uri)),
  },
  'plan changes': {
    steps: ['fetch'],
    draw: ({ world: { nodes } }) => {
      const names = nodes.map(({ name }) => name);
      return [aptFaults.published(names, [{ name: 'libc6', to: '2.41-99' }]), ...names.map(aptFaults.refreshed)];
    },
  },
  'service fails after the reboot': {
    steps: ['reboot'],
    draw: ({ node, stream }) => [nodeFaults.returnsWithFailedUnit(node.name, stream.pick(['pveproxy', 'pvestatd', 'pvedaemon']))],
  },
  'storage is lost after the reboot': {
    steps: ['reboot'],
    draw: ({ node, world: { storages }, stream }) =>
      pickOne(
        storages.all.filter(({ id }) => storages.availableOn(id, node)),
        stream,
        ({ id }) => nodeFaults.returnsWithoutStorage(node.name, id),
      ),
  },
  'network interface is down after the reboot': onNode(['reboot'], (node) => nodeFaults.returnsWithoutLink(node, 'vmbr0')),
  'node boots its old kernel': onNode(['reboot'], nodeFaults.bootsOldKernel),
  'node does not come back': onNode(['reboot'], nodeFaults.neverReturns),
  'node does not start its guests': onNode(['reboot'], nodeFaults.returnsWithoutGuests),
  'kernel logs errors': onNode(['reboot'], (node) => nodeFaults.returnsWithKernelError(node, 'nvme nvme0: I/O 12 QID 3 timeout')),
  'reboot is inhibited': onNode(['upgrade'], nodeFaults.blocksReboot),
  'disk of fstab is missing': onNode(['upgrade'], nodeFaults.losesDisk),
  'node is held': onNode(['upgrade'], (node) => operatorFaults.holdsNode(node, 'new disk')),
  'HA maintenance is ended by hand': {
    steps: ['upgrade'],
    draw: ({ world, node }) => (world.ha.nodes.get(node.name)?.requested === true ? [operatorFaults.endsMaintenance(node.name)] : []),
  },
  'window closes': {
    ...onNode(['fetch'], () => agentFaults.kill(5 * 3_600_000)),
    config: { windows: ['daily 03:00-08:00'], time_zone: 'UTC' },
  },
  'hook fails': {
    ...onNode(['fetch'], () => ({
      title: 'a hook begins to fail',
      inject: ({ world, agent }) => void world.node(agent.ownNode).files.set(hookProgram, '#!/bin/sh\nexit 1\n'),
    })),
    config: { hooks: { site: { for: 'nodes', before: hookProgram } } },
  },
} as const satisfies Readonly<Record<string, LastingFault>>;

export type LastingFaultName = keyof typeof lastingFaults;

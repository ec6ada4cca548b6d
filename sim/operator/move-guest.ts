/** Moves a running guest to another node, as a careful operator would. */
import type { FaultContext } from '../faults/fault.ts';
import type { SimGuest } from '../guests/guest.ts';
import { supportsRunningMachine } from '../guests/version-refusals.ts';
import type { SimNode } from '../hosts/node.ts';
import { needsUndeclared } from '../invariants/storage.ts';
import type { AdviceAction } from './action.ts';
import { runProgram } from './commands.ts';

/** The cluster's list of guests shows a start only after pvestatd's next round. */
const statusDelayMs = 15_000;

export function moveGuest(guest: SimGuest, target: SimNode, context: FaultContext): readonly AdviceAction[] {
  const { world } = context;
  const runFor = ({ kind, vmid, node }: SimGuest, command: string, ...args: readonly string[]): AdviceAction =>
    runProgram([kind === 'qemu' ? 'qm' : 'pct', command, vmid, ...args].join(' '), world.node(node), context);
  const waitForStatus: AdviceAction = {
    kind: 'act',
    run: () => new Promise((resolve) => void world.timers.after(statusDelayMs, () => resolve(undefined))),
  };
  if (guest.kind === 'lxc') return [runFor(guest, 'migrate', target.name, '--restart 1'), waitForStatus];
  if (supportsRunningMachine({ guest, to: target })) return [runFor(guest, 'migrate', target.name, '--online 1 --with-local-disks 1')];
  const clients = listRunningClients(guest, context);
  return [
    ...[...clients, guest].map((one) => runFor(one, 'shutdown', '--timeout 600')),
    runFor(guest, 'migrate', target.name),
    runProgram(`qm start ${guest.vmid}`, target, context),
    ...clients.map((client) => runFor(client, 'start')),
    waitForStatus,
  ];
}

function listRunningClients(server: SimGuest, { world }: FaultContext): readonly SimGuest[] {
  const served = world.storages.all.flatMap(({ id, servedBy }) => (servedBy === server.vmid ? id : []));
  return world.guests.all
    .filter((guest) => guest.up && guest !== server)
    .filter(
      (guest) => guest.disks.some(({ storage }) => served.includes(storage)) || needsUndeclared(guest, guest.node, server.vmid, world),
    );
}

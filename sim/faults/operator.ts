/** Actions that an operator takes during a run, on the cluster or on proxroll itself. */
import { z } from 'zod';
import { coerceConfigValues } from '../../src/config/parsing/coerce-values.ts';
import { timeSpanSchema } from '../scenario/yaml/parse-yaml.ts';
import { startClientWork } from '../services/client-work.ts';
import type { Fault, FaultContext, OperatorAction } from './fault.ts';
import type { SimGuest } from '../guests/guest.ts';
import type { World } from '../world/world.ts';
import { aptFaults } from './apt.ts';
import { faultVmidSchema, defineFaultSyntax } from './syntax.ts';
import { omitUndefined } from '../../src/model/omit-undefined.ts';
import { formatRollbackCommand } from '../../src/model/run/rollback.ts';
import { defaultKernelByPveMajor } from '../hosts/node.ts';

function startUserBackup(world: World, vmid: number, takesMs: number): void {
  const guest = world.guests.find(vmid);
  // Another fault may have deleted the guest since this backup was scheduled.
  if (guest === undefined) return;
  // One vzdump runs on a node at a time.
  if ([...world.backups.stopByTask.keys()].some(({ node }) => node === guest.node))
    return void world.timers.after(2_000, () => startUserBackup(world, vmid, takesMs));
  const task = world.tasks.start(world.node(guest.node), 'vzdump', `${vmid}`);
  guest.lock = 'backup';
  world.timers.after(takesMs, () => {
    if (task.status === undefined) world.backups.addByUser(guest, task.node, task.startedAtS * 1000);
    world.tasks.end(task, 'OK');
    if (guest.lock === 'backup' && guest.lockedForBackupOf === undefined) guest.lock = undefined;
    // The HA manager may have been waiting for the lock.
    world.ha.scheduleRound();
  });
}

export const operatorFaults = {
  startsBackup: (vmid: number, takesMs: number): Fault => ({
    title: `a backup of guest ${vmid} starts`,
    operatorAction: 'starts-backup',
    inject: ({ world }) => startUserBackup(world, vmid, takesMs),
  }),
  startsServerTask: (name: string, type: string, takesMs: number): Fault => ({
    title: `the backup server on ${name} begins a ${type}`,
    operatorAction: 'starts-server-task',
    inject: ({ world }) => {
      const node = world.node(name);
      const id = type === 'backup' ? 'tank:vm/105' : 'tank';
      const task = { pid: node.nextPid(), startedAtS: Math.floor(world.timers.now() / 1000), type, id };
      node.backupTasks = [...node.backupTasks, task];
      world.timers.after(takesMs, () => {
        node.backupTasks = node.backupTasks.filter((other) => other !== task);
      });
    },
  }),
  /** Unlike `startsServerTask`, this fails if the server is down or its datastore is offline. */
  startsClientBackup: (server: string, takesMs: number): Fault => ({
    title: `a client starts a backup to ${server}`,
    operatorAction: 'starts-server-task',
    inject: ({ world }) => startClientWork(world, world.node(server), [{ task: 'backup', of: 'tank:host/laptop', forMs: takesMs }]),
  }),
  stopsNode: (node: string): Fault => ({
    title: `${node} is shut down by hand`,
    operatorAction: 'stops-node',
    effect: { kind: 'shuts-down', node },
    inject: ({ world }) => world.boot.reboot(world.node(node), 'poweroff'),
  }),
  stopsGuest: (vmid: number): Fault => ({
    title: `guest ${vmid} is shut down by hand`,
    operatorAction: 'stops-guest',
    inject: ({ world }) => {
      const guest = world.guest(vmid);
      requestHaStop(guest, world);
      void world.guests.shutdown(guest, world.node(guest.node), 180_000, 'operator');
    },
  }),
  killsGuest: (vmid: number): Fault => ({
    title: `guest ${vmid} is stopped hard by hand`,
    operatorAction: 'kills-guest',
    inject: ({ world }) => {
      const guest = world.guest(vmid);
      requestHaStop(guest, world);
      world.guests.halt(guest, 'operator');
      world.tasks.end(world.tasks.start(world.node(guest.node), guest.kind === 'qemu' ? 'qmstop' : 'vzstop', `${vmid}`), 'OK');
    },
  }),
  startsGuest: (vmid: number): Fault => ({
    title: `guest ${vmid} is started by hand`,
    effect: { kind: 'starts-guest', vmid },
    operatorAction: 'starts-guest',
    inject: ({ world }) => {
      const guest = world.guest(vmid);
      // Nobody can start a guest on a node that is down.
      if (!world.node(guest.node).alive) return;
      guest.meantToRun = true;
      void world.guests.start(guest, world.node(guest.node));
    },
  }),
  /** This stands for `proxmox-boot-tool kernel pin` with the kernel that the node ran at the start. The node does not reboot. */
  pinsKernelBack: (name: string): Fault => ({
    title: `a person pins the previous kernel on ${name}`,
    operatorAction: 'pins-previous-kernel',
    effect: { kind: 'pins-kernel-back', node: name },
    inject: ({ world }) => {
      const node = world.node(name);
      node.pinnedKernel = node.defaultKernel = node.spec.kernel ?? defaultKernelByPveMajor[node.pve];
      // The tool rewrites its file even if that already names this kernel.
      node.pinnedAtMs = world.timers.now() + node.clockOffsetMs;
    },
  }),
  holdsNode: (node: string, why: string): Fault => ({
    title: `a person holds ${node}: ${why}`,
    operatorAction: 'holds',
    effect: { kind: 'holds', node },
    inject: ({ world }) => void world.node(node).files.set('/etc/proxroll/hold', `${why}\n`),
  }),
  releasesNode: (node: string): Fault => ({
    title: `a person lets ${node} go`,
    operatorAction: 'lets-go',
    effect: { kind: 'lets-go', node },
    inject: ({ world }) => void world.node(node).files.delete('/etc/proxroll/hold'),
  }),
  putsIntoMaintenance: (node: string): Fault => ({
    title: `a person puts ${node} into HA maintenance`,
    operatorAction: 'puts-into-maintenance',
    effect: { kind: 'puts-into-maintenance', node },
    inject: ({ world }) => world.ha.queueCommand({ kind: 'maintenance', node, on: true, atMs: world.timers.now() }),
  }),
  endsMaintenance: (node: string): Fault => ({
    title: `a person ends the HA maintenance of ${node}`,
    operatorAction: 'ends-maintenance',
    inject: ({ world }) => world.ha.queueCommand({ kind: 'maintenance', node, on: false, atMs: world.timers.now() }),
  }),
  setsCrs: (crs: string): Fault => ({
    title: `a person sets crs to ${crs}`,
    operatorAction: 'sets-crs',
    effect: { kind: 'sets-crs', crs },
    inject: ({ world }) => world.setCrs(crs),
  }),
  rollsBack: (node: string, name?: string): Fault => ({
    ...operatorFaults.acts({ kind: 'rolls-back', node, ...omitUndefined({ package: name }) }),
    operatorAction: 'rolls-back',
  }),
  acts: (action: OperatorAction): Fault => ({ title: describeOperatorAction(action), inject: ({ person }) => person(action) }),
} as const;

/** Returns what `proxroll cancel` does at this moment, or `undefined` if there is nothing to cancel or no node to type it on. */
export function chooseCancelAction({ world, agent, hasUnfinishedRun }: FaultContext): OperatorAction | undefined {
  if (!world.node(agent.ownNode).alive) return undefined;
  if (agent.alive) return { kind: 'stops' };
  return hasUnfinishedRun() ? { kind: 'abandons' } : undefined;
}

/** `qm stop` and `qm shutdown` also tell the HA manager to keep the guest stopped. */
function requestHaStop(guest: SimGuest, { ha }: World): void {
  const service = ha.manages(guest) ? ha.services.find(guest.sid) : undefined;
  if (service !== undefined) ha.services.request(service, 'stopped', { byOperator: true });
}

const nodeNameSchema = z.string();
const defineNodeAction = (person: string, fault: (node: string) => Fault) =>
  defineFaultSyntax({ person: z.literal(person), node: nodeNameSchema }, (fields) => fault(fields.node));

export const operatorFaultSyntax = [
  defineFaultSyntax({ person: z.literal('starts-backup'), guest: faultVmidSchema, takes: timeSpanSchema }, (fields) =>
    operatorFaults.startsBackup(fields.guest, fields.takes),
  ),
  defineFaultSyntax({ person: z.literal('starts-server-task'), node: nodeNameSchema, task: z.string(), takes: timeSpanSchema }, (fields) =>
    operatorFaults.startsServerTask(fields.node, fields.task, fields.takes),
  ),
  defineFaultSyntax({ person: z.literal('stops-guest'), guest: faultVmidSchema }, ({ guest }) => operatorFaults.stopsGuest(guest)),
  defineFaultSyntax({ person: z.literal('kills-guest'), guest: faultVmidSchema }, ({ guest }) => operatorFaults.killsGuest(guest)),
  defineFaultSyntax({ person: z.literal('starts-guest'), guest: faultVmidSchema }, ({ guest }) => operatorFaults.startsGuest(guest)),
  defineFaultSyntax({ person: z.literal('sets-crs'), to: z.string() }, ({ to }) => operatorFaults.setsCrs(to)),
  defineFaultSyntax({ person: z.literal('holds'), node: nodeNameSchema, because: z.string() }, (fields) =>
    operatorFaults.holdsNode(fields.node, fields.because),
  ),
  defineNodeAction('stops-node', operatorFaults.stopsNode),
  defineNodeAction('pins-previous-kernel', operatorFaults.pinsKernelBack),
  defineNodeAction('lets-go', operatorFaults.releasesNode),
  defineNodeAction('mends-dpkg', aptFaults.mended),
  defineNodeAction('upgrades', aptFaults.upgraded),
  defineNodeAction('refreshes-lists', aptFaults.refreshed),
  defineNodeAction('puts-into-maintenance', operatorFaults.putsIntoMaintenance),
  defineNodeAction('ends-maintenance', operatorFaults.endsMaintenance),
  defineNodeAction('starts-another', (name) => operatorFaults.acts({ kind: 'starts-another', node: name })),
  defineFaultSyntax({ person: z.literal('edits-config'), config: z.record(z.string(), z.unknown()) }, ({ config }) =>
    operatorFaults.acts({ kind: 'edits-config', config: coerceConfigValues(config) as typeof config }),
  ),
  defineFaultSyntax({ person: z.literal('accepts'), findings: z.array(z.string()).min(1) }, ({ findings }) =>
    operatorFaults.acts({ kind: 'accepts', ids: findings }),
  ),
  defineFaultSyntax({ person: z.literal('rolls-back'), node: nodeNameSchema, package: z.string().optional() }, (fields) =>
    operatorFaults.rollsBack(fields.node, fields.package),
  ),
  defineFaultSyntax({ person: z.literal('rolls-back'), guest: faultVmidSchema }, ({ guest }) => operatorFaults.rollsBack(`${guest}`)),
  defineFaultSyntax({ person: z.literal('undrains'), node: nodeNameSchema, findings: z.array(z.string()).min(1).optional() }, (fields) =>
    operatorFaults.acts({ kind: 'undrains', node: fields.node, ids: fields.findings }),
  ),
  defineFaultSyntax(
    {
      person: z.enum(['lets-timer-start', 'pauses', 'pauses-after-node', 'stops', 'resumes', 'abandons', 'terminates', 'ignores-windows']),
    },
    ({ person }) => operatorFaults.acts({ kind: person }),
  ),
];

function describeOperatorAction(action: OperatorAction): string {
  switch (action.kind) {
    case 'pauses':
      return 'a person: proxroll pause';
    case 'pauses-after-node':
      return 'a person: proxroll pause --after-node';
    case 'stops':
      return 'a person: proxroll cancel';
    case 'resumes':
      return 'a person: proxroll resume';
    case 'accepts':
      return `a person accepts ${action.ids.join(', ')}`;
    case 'ignores-windows':
      return 'a person starts or resumes with --now';
    case 'undrains':
      return `a person: proxroll undrain ${[action.node, ...(action.ids ?? [])].join(' --accept ')}`;
    case 'rolls-back':
      return `a person: ${formatRollbackCommand(action)}`;
    case 'lets-timer-start':
      return 'the timer starts proxroll';
    case 'abandons':
      return 'a person: proxroll cancel';
    case 'terminates':
      return 'a person: systemctl stop proxroll';
    case 'edits-config':
      return 'a person edits the config';
    case 'starts-another':
      return `a person on ${action.node}: systemctl start proxroll`;
    default: {
      const other: never = action;
      return other;
    }
  }
}

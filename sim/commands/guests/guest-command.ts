/** The logic that `qm` and `pct` share: parsing arguments, finding the guest and rejecting invalid operations. */
import type { SimGuest } from '../../guests/guest.ts';
import type { SimProcess } from '../../hosts/process.ts';

/** The parsed arguments of `qm` or `pct`. A flag without a value is stored as `'1'`. */
export interface GuestCommandArgs {
  readonly verb: string;
  readonly operands: readonly string[];
  readonly options: Readonly<Record<string, string>>;
}

export function parseGuestCommandArgs(argv: readonly string[]): GuestCommandArgs {
  const operands: string[] = [];
  const options: Record<string, string> = {};
  for (let index = 2; index < argv.length; index++) {
    const arg = argv[index] ?? '';
    if (!arg.startsWith('-')) {
      operands.push(arg);
      continue;
    }
    const next = argv[index + 1];
    const value = next === undefined || next.startsWith('-') ? '1' : next;
    if (value === next) index++;
    options[arg.replace(/^--?/, '')] = value;
  }
  return { verb: argv[1] ?? '', operands, options };
}

/**
 * Returns the guest if its configuration is on this node. Otherwise it prints the error, which is the same for a guest on
 * another node and an unknown one (seen on real hosts).
 */
export function findLocalGuestOrFail(process: SimProcess, kind: SimGuest['kind'], vmid: string | undefined): SimGuest | undefined {
  const guest = process.world.guests.find(Number(vmid));
  if (guest?.kind === kind && guest.node === process.node.name) return guest;
  process.err(
    `Configuration file 'nodes/${process.node.name}/${kind === 'qemu' ? 'qemu-server' : 'lxc'}/${vmid ?? ''}.conf' does not exist`,
  );
  return undefined;
}

/**
 * Runs a task and writes the syslog lines of `qm` and `pct`: the start and end of the task (recording `pmxcfs-clusterlog`), and
 * the worker's activity and errors (fork_worker in PVE::RESTEnvironment).
 *
 * @param what The worker's description of its activity, if it logs one.
 * @param begin Starts the task and resolves to its exit status.
 */
export async function runAsGuestTask(process: SimProcess, what: string | undefined, begin: () => Promise<string>): Promise<number> {
  let upid = '';
  const status = await process.world.tasks.following((task) => {
    ({ upid } = task);
    process.syslog(`<${task.user}> starting task ${upid}`);
    if (what !== undefined) process.syslog(`${what}: ${upid}`);
  }, begin);
  if (status !== 'OK') process.syslog(status);
  if (status !== 'OK') process.err(status);
  process.syslog(`<root@pam> end task ${upid} ${status}`);
  return status === 'OK' ? 0 : 255;
}

/**
 * Passes the operation to the HA manager if it manages the guest.
 *
 * @returns The exit code, or `undefined` if the guest is not managed.
 */
export function delegateToHaManager(
  process: SimProcess,
  guest: SimGuest,
  what: 'migration' | 'start' | 'stop',
  target = '',
): number | undefined {
  const { world } = process;
  if (!world.ha.manages(guest)) return undefined;
  const quorate = world.corosync.quorate(process.node);
  // Migration and start check for quorum before they check whether HA manages the guest.
  if (!quorate && what !== 'stop') return process.fail(2, 'cluster not ready - no quorum?');
  const kind = guest.kind === 'qemu' ? 'VM' : 'CT';
  process.out(`Requesting HA ${what} for ${kind} ${guest.vmid}${what === 'migration' ? ` to node ${target}` : ''}`);
  if (!quorate) return process.fail(255, "cfs-lock 'domain-ha' error: no quorum!");
  const task = world.tasks.start(
    process.node,
    what === 'migration' ? 'hamigrate' : what === 'start' ? 'hastart' : 'hastop',
    `${guest.vmid}`,
  );
  world.tasks.end(task, 'OK');
  process.syslog(`<${task.user}> starting task ${task.upid}`);
  process.syslog(`<${task.user}> end task ${task.upid} OK`);
  const service = world.ha.services.find(guest.sid);
  if (what === 'migration') world.ha.queueCommand({ kind: 'move', sid: guest.sid, node: target, atMs: world.timers.now() });
  else if (service !== undefined) service.requested = what === 'start' ? 'started' : 'stopped';
  world.ha.scheduleRound();
  return 0;
}

/**
 * Fails if the cluster has no quorum or the guest is locked.
 *
 * @returns The exit code, or `undefined` if the operation may proceed.
 */
export function failIfGuestActionRefused(process: SimProcess, guest: SimGuest, noQuorumCode: number): number | undefined {
  if (!process.world.corosync.quorate(process.node)) return process.fail(noQuorumCode, 'cluster not ready - no quorum?');
  if (guest.lock !== undefined) return process.fail(255, `${guest.kind === 'qemu' ? 'VM' : 'CT'} is locked (${guest.lock})`);
  return undefined;
}

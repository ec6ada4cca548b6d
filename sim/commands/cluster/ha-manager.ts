/** Simulates `ha-manager`: its status, its configuration and its queued commands (recordings `ha-` and `q-noquorum-ha-`). */
import { formatHaStatusLines } from '../../cluster/ha/status.ts';
import type { SimProcess } from '../../hosts/process.ts';
import { failIfPmxcfsDown } from './pmxcfs-down.ts';

/** Without quorum, the command waits this long for the cluster lock. */
const lockTimeoutMs = 10_000;

export function simulateHaManagerCommand(process: SimProcess): number | Promise<number> {
  const [, verb, ...rest] = process.argv;
  const down = failIfPmxcfsDown(process);
  if (down !== undefined) return down;
  switch (verb) {
    case 'status':
      process.out(...formatHaStatusLines(process.world, process.node));
      return 0;
    case 'config':
      return printConfig(process);
    case 'crm-command':
      return runCrmCommand(process, rest);
    case 'migrate':
      return runCrmCommand(process, ['migrate', ...rest]);
    case 'set':
      return setResourceOptions(process, rest);
    default:
      return process.fail(255, `ERROR: unknown command 'ha-manager ${verb ?? ''}'`);
  }
}

async function runCrmCommand(process: SimProcess, [what, ...rest]: readonly string[]): Promise<number> {
  const { world, node } = process;
  const atMs = world.timers.now();
  if (what === 'node-maintenance') {
    const [verb, name = ''] = rest;
    if (world.findNode(name) === undefined) return process.fail(255, `no such cluster node '${name}'`);
    if (!world.corosync.quorate(node)) return failWithoutQuorum(process);
    if (verb === 'enable') world.log.recordCommand({ action: 'maintenance-on', machine: name });
    world.ha.queueCommand({ kind: 'maintenance', node: name, on: verb === 'enable', atMs });
    return 0;
  }
  if (what === 'migrate' || what === 'relocate') {
    const [sid = '', target = ''] = rest;
    const service = world.ha.services.find(sid);
    if (service === undefined) return process.fail(2, `resource '${sid}' is not HA managed`);
    if (!world.corosync.quorate(node)) return failWithoutQuorum(process);
    world.log.recordCommand({ action: 'migrate', to: target, ...service.guest.commandTarget });
    world.ha.queueCommand({ kind: 'move', sid, node: target, atMs });
    return 0;
  }
  return process.fail(255, `ERROR: unknown command 'ha-manager crm-command ${what ?? ''}'`);
}

async function failWithoutQuorum(process: SimProcess): Promise<number> {
  for (let tries = 0; tries < 9; tries++) process.err("trying to acquire cfs lock 'domain-ha' ...");
  if (!(await process.wait(lockTimeoutMs))) return 143;
  return process.fail(13, "cfs-lock 'domain-ha' error: no quorum!");
}

function printConfig(process: SimProcess): number {
  for (const { sid, comment, requested } of process.world.ha.services.all) {
    process.out(sid);
    if (comment !== undefined) process.out(`\tcomment ${comment}`);
    process.out('\tmax_relocate 1', '\tmax_restart 1', `\tstate ${requested}`, '');
  }
  return 0;
}

function setResourceOptions(process: SimProcess, [sid = '', ...options]: readonly string[]): number {
  const service = process.world.ha.services.find(sid);
  if (service === undefined) return process.fail(255, `no such resource '${sid}'`);
  if (!process.world.corosync.quorate(process.node)) return process.fail(255, 'cluster not ready - no quorum?');
  if (options.includes('--failback')) {
    if (process.node.pve === 8) return process.fail(255, 'Unknown option: failback');
    service.failback = options[options.indexOf('--failback') + 1] !== '0';
  }
  const state = options[options.indexOf('--state') + 1];
  if (state === 'started' || state === 'stopped' || state === 'ignored' || state === 'disabled')
    process.world.ha.services.request(service, state);
  return 0;
}

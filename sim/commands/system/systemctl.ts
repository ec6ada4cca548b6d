/** Simulates `systemctl` for transient units, Proxmox VE's own units, and the reboot verbs. */
import { findExporterByUnit } from '../../services/exporters.ts';
import type { SimNode } from '../../hosts/node.ts';
import type { SimProcess } from '../../hosts/process.ts';
import { interruptClientWork } from '../../services/client-work.ts';
import { simulateExporterSystemctl } from '../services/exporters.ts';
import { isCephDaemonUnit, simulateCephSystemctl } from '../storage/ceph-units.ts';
import { describeSimUnit, stopSimUnit } from '../../hosts/transient-units.ts';
import type { SimUnit } from '../../hosts/process-types.ts';
import type { SimCluster } from '../../cluster/cluster.ts';

export function simulateSystemctl(process: SimProcess): number {
  const args = process.argv.slice(1);
  const verb = args.find((arg) => !arg.startsWith('-'));
  const operands = args.filter((arg) => !arg.startsWith('-') && arg !== verb);
  const exporter = findExporterByUnit(operands[0] ?? '');
  if (exporter !== undefined) return simulateExporterSystemctl(process, verb ?? '', exporter);
  if (isCephDaemonUnit(operands[0] ?? '')) return simulateCephSystemctl(process, verb ?? '', operands);
  switch (verb) {
    case 'daemon-reload':
      return 0;
    case 'is-active':
      return runIsActive(process, operands);
    case 'is-system-running':
      return runIsSystemRunning(process);
    case 'list-jobs':
      for (const name of process.node.startingServices)
        process.out(`${100 + process.node.enabledServices.indexOf(name)} ${name} start running`);
      return 0;
    case 'list-units':
      return listUnits(process, args, operands);
    case 'show':
      return showUnit(process, args, operands);
    case 'stop':
      return stopUnits(process, operands);
    case 'start':
      return startUnits(process, operands);
    case 'reload':
      process.node.tls?.reload();
      return 0;
    case 'reset-failed':
      return resetFailed(process, operands);
    case 'reboot':
    case 'soft-reboot':
    case 'kexec':
    case 'poweroff':
      if (verb === 'soft-reboot' && process.node.pve === 8) return process.fail(1, 'Unknown command verb soft-reboot.');
      if (verb === 'kexec' && process.node.loadedKernel === undefined)
        return process.fail(1, 'No kexec kernel loaded and autodetection failed.');
      // Since systemd 257, a block inhibitor also stops root (see "block inhibitor locks" in its release notes).
      if (process.node.rebootBlocked && process.node.pve === 9)
        return process.fail(1, `Call to ${logindCallByVerb[verb]} failed: Operation denied due to active block inhibitor`);
      process.world.log.recordCommand({ action: 'reboot', machine: process.node.name });
      if (process.node.isPlain) process.world.machines.restart(process.node);
      else process.world.boot.reboot(process.node, verb);
      return 0;
    default:
      return process.fail(1, `Unknown command verb ${verb ?? ''}.`);
  }
}

const logindCallByVerb = { reboot: 'Reboot', 'soft-reboot': 'Reboot', kexec: 'Reboot', poweroff: 'PowerOff' } as const;

/** These units exist on every Proxmox VE host. */
const pveUnits = [
  'pve-cluster',
  'corosync',
  'pvedaemon',
  'pveproxy',
  'pvestatd',
  'pvescheduler',
  'pve-ha-lrm',
  'pve-ha-crm',
  'pve-guests',
  'sshd',
  'ssh',
];

function runIsActive(process: SimProcess, names: readonly string[]): number {
  const states = names.map((name) => getActiveState(process.world, process.node, name));
  process.out(...states.map((state) => state ?? 'inactive'));
  if (states.includes('active')) return 0;
  // systemd 253 and later exit with 4 for an unknown unit, and with 3 for an inactive one.
  return states.every((state) => state === undefined) && process.node.pve === 9 ? 4 : 3;
}

function runIsSystemRunning(process: SimProcess): number {
  const { node, world } = process;
  const failed = node.failedUnits.length > 0 || [...node.sickUnits.values()].includes('failed');
  const starting = node.guestsIssuedAtMs > world.timers.now() || node.startingServices.length > 0;
  const state = node.power === 'stopping' ? 'stopping' : starting ? 'starting' : failed ? 'degraded' : 'running';
  process.out(state);
  return state === 'running' ? 0 : 1;
}

function getActiveState(world: SimCluster, node: SimNode, name: string): string | undefined {
  const unit = findUnit(node, name);
  if (unit !== undefined) return unit.state.active;
  // This timer is active on every Debian system.
  if (name === 'apt-daily-upgrade.timer') return 'active';
  const short = name.replace(/\.service$/, '');
  if (short === 'proxlb') return node.proxlb;
  if (short === 'proxpatch' && node.spec.proxpatch !== undefined) return node.spec.proxpatch === 'active' ? 'active' : 'inactive';
  if (short === 'pve-ha-lrm' && world.ha.nodes.get(node.name)?.lrmStoppedAtMs !== undefined) return 'inactive';
  if (short === 'corosync' && !world.clustered) return 'inactive';
  if (short === 'pve-guests' && node.guestsIssuedAtMs > world.timers.now()) return node.sickUnits.get(short) ?? 'activating';
  return node.sickUnits.get(short) ?? (pveUnits.includes(short) ? 'active' : undefined);
}

/** Prints the rows of `list-units` without a legend: `UNIT LOAD ACTIVE SUB DESCRIPTION`. */
function listUnits(process: SimProcess, args: readonly string[], patterns: readonly string[]): number {
  const { node } = process;
  const rows: string[][] = [];
  for (const unit of node.units.values()) {
    const description = describeSimUnit(node, unit);
    // While its timer is waiting, the service is loaded but inactive.
    if (unit.state.sub === 'waiting') {
      rows.push([unit.name.replace(/\.service$/, '.timer'), 'loaded', 'active', 'waiting', description]);
      rows.push([unit.name, 'loaded', 'inactive', 'dead', description]);
    } else rows.push([unit.name, 'loaded', unit.state.active, unit.state.sub, description]);
  }
  for (const name of node.services) rows.push([name, 'loaded', 'active', 'running', name.replace(/\.service$/, '')]);
  for (const name of node.failedUnits) rows.push([name, 'loaded', 'failed', 'failed', name.replace(/\.service$/, '')]);
  for (const [name, state] of node.sickUnits) rows.push([`${name}.service`, 'loaded', state, state === 'failed' ? 'failed' : 'dead', name]);
  const matching = rows.filter(
    ([name = '', , active, sub]) =>
      (!args.includes('--failed') || active === 'failed') &&
      (!args.includes('--state=running') || sub === 'running') &&
      (patterns.length === 0 || patterns.some((pattern) => matchesGlob(pattern, name))),
  );
  const widths = [0, 1, 2, 3].map((column) => Math.max(0, ...matching.map((row) => row[column]?.length ?? 0)));
  for (const row of matching) process.out(row.map((arg, column) => arg.padEnd(widths[column] ?? 0)).join(' '));
  return 0;
}

function matchesGlob(pattern: string, name: string): boolean {
  return pattern.endsWith('*') ? name.startsWith(pattern.slice(0, -1)) : name === pattern || name === `${pattern}.service`;
}

/** systemd prints the service properties before the unit properties, whatever order was requested. */
const properties = ['Result', 'ExecMainStatus', 'LoadState', 'ActiveState', 'SubState'] as const;

function showUnit(process: SimProcess, args: readonly string[], [name = '']: readonly string[]): number {
  const requested = args.filter((arg) => arg.startsWith('--property=')).flatMap((arg) => arg.slice('--property='.length).split(','));
  if (name === '') return showManager(process, requested);
  if (requested.includes('Conflicts')) return showConflicts(process, args);
  if (requested.includes('ExecStart')) return showThirdPartyServices(process, args);
  // No simulated unit records its start, and systemd prints an empty time for a unit that has never started.
  if (requested.includes('InactiveExitTimestamp')) process.out('InactiveExitTimestamp=');
  if (requested.includes('RandomizedDelayUSec')) process.out('AccuracyUSec=1s', 'RandomizedDelayUSec=0');
  const values = getUnitProperties(process.world, process.node, name);
  for (const property of properties) {
    if (requested.length > 0 && !requested.includes(property)) continue;
    process.out(args.includes('--value') ? values[property] : `${property}=${values[property]}`);
  }
  return 0;
}

/** Prints the properties of several units, separated by empty lines. */
function showConflicts(process: SimProcess, args: readonly string[]): number {
  const units = args.filter((arg) => arg.endsWith('.service'));
  const isActive = (unit: string) => unit === 'zfs-mount.service' && process.node.zfs !== 'absent';
  process.out(units.map((unit) => `Id=${unit}\nConflicts=\nActiveState=${isActive(unit) ? 'active' : 'inactive'}`).join('\n\n'));
  return 0;
}

/** Prints the state of the third-party services ProxLB and ProxPatch. systemd omits `ExecStart` for a unit that does not exist. */
function showThirdPartyServices(process: SimProcess, args: readonly string[]): number {
  const { node, world } = process;
  const blocks = args
    .filter((arg) => arg.endsWith('.service'))
    .map((unit) => {
      const state = getActiveState(world, node, unit);
      if (state === undefined) return 'LoadState=not-found\nActiveState=inactive\nUnitFileState=';
      const program = `/usr/bin/${unit.replace('.service', '')}`;
      const fileState = unit === 'proxpatch.service' && node.spec.proxpatch === 'off' ? 'disabled' : 'enabled';
      return `ExecStart={ path=${program} ; argv[]=${program} ; ignore_errors=no }\nLoadState=loaded\nActiveState=${state}\nUnitFileState=${fileState}`;
    });
  process.out(blocks.join('\n\n'));
  return 0;
}

/** Without a unit, `show` prints the manager's properties and omits unknown ones. Times are microseconds since the kernel started. */
function showManager(process: SimProcess, requested: readonly string[]): number {
  const { node } = process;
  const startedMs = node.kernelAtMs === undefined ? 4_000 : node.bootedAtMs - node.kernelAtMs;
  const values = {
    FirmwareTimestampMonotonic: Math.round(node.firmwareMs * 1000),
    UserspaceTimestampMonotonic: Math.round(startedMs * 1000),
    ...(node.pve === 9 ? { SoftRebootsCount: node.softReboots } : {}),
  };
  for (const [property, value] of Object.entries(values)) if (requested.includes(property)) process.out(`${property}=${value}`);
  return 0;
}

function getUnitProperties(world: SimCluster, node: SimNode, name: string): Record<(typeof properties)[number], string> {
  const unit = findUnit(node, name);
  if (findTimer(node, name)?.state.sub === 'waiting')
    return { Result: 'success', ExecMainStatus: '0', LoadState: 'loaded', ActiveState: 'active', SubState: 'waiting' };
  if (unit === undefined) {
    const state = getActiveState(world, node, name);
    return {
      Result: 'success',
      ExecMainStatus: '0',
      LoadState: state === undefined ? 'not-found' : 'loaded',
      ActiveState: state ?? 'inactive',
      SubState: state === 'active' ? 'running' : 'dead',
    };
  }
  const { state } = unit;
  const failed = state.active === 'failed';
  return {
    Result: failed ? state.result : 'success',
    ExecMainStatus: failed ? `${state.exitCode}` : '0',
    LoadState: 'loaded',
    ActiveState: state.active,
    SubState: state.sub,
  };
}

function stopUnits(process: SimProcess, names: readonly string[]): number {
  let exitCode = 0;
  for (const name of names) {
    const unit = findUnit(process.node, name) ?? findTimer(process.node, name);
    if (unit !== undefined) stopSimUnit(process.node, unit);
    else if (/^proxlb(\.service)?$/.test(name) && process.node.proxlb !== undefined) process.node.proxlb = 'inactive';
    else if (process.node.services.includes(toFullUnitName(name))) stopService(process, toFullUnitName(name));
    else if (process.node.enabledServices.includes(toFullUnitName(name))) continue;
    else if (getActiveState(process.world, process.node, name) === undefined)
      exitCode = process.fail(5, `Failed to stop ${toFullUnitName(name)}: Unit ${toFullUnitName(name)} not loaded.`);
  }
  return exitCode;
}

export function startUnits(process: SimProcess, names: readonly string[]): number {
  let exitCode = 0;
  for (const name of names) {
    if (/^proxlb(\.service)?$/.test(name) && process.node.proxlb !== undefined) process.node.proxlb = 'active';
    else if (toFullUnitName(name) === 'pve-ha-lrm.service' && !process.node.isPlain) process.world.ha.startLrm(process.node);
    // Whatever made a unit fail is still there, as it is at the next boot.
    else if (process.node.failedUnits.includes(toFullUnitName(name)) && process.node.isPlain)
      exitCode = process.fail(1, `Job for ${toFullUnitName(name)} failed because the control process exited with error code.`);
    else if ([...process.node.enabledServices, ...process.node.startedByHand].includes(toFullUnitName(name)))
      startService(process, toFullUnitName(name));
    else if (getActiveState(process.world, process.node, name) === undefined)
      exitCode = process.fail(5, `Failed to start ${toFullUnitName(name)}: Unit ${toFullUnitName(name)} not found.`);
  }
  return exitCode;
}

/** Stopping Samba interrupts the clients that are writing. */
function stopService({ world, node }: SimProcess, name: string): void {
  node.services = node.services.filter((candidate) => candidate !== name);
  if (name !== 'smbd.service') return;
  interruptClientWork(world, node, 'writers', `${name} was stopped`);
  world.log.record({ type: 'door', machine: node.name, door: name, open: false });
}

function startService({ world, node }: SimProcess, name: string): void {
  if (node.services.includes(name)) return;
  node.services = [...node.services, name];
  node.starts.recordStart(name, world.timers.now());
  if (name === 'smbd.service') world.log.record({ type: 'door', machine: node.name, door: name, open: true });
}

function resetFailed(process: SimProcess, names: readonly string[]): number {
  let exitCode = 0;
  for (const name of names) {
    const unit = findUnit(process.node, name);
    if (unit === undefined)
      exitCode = process.fail(1, `Failed to reset failed state of unit ${toFullUnitName(name)}: Unit ${toFullUnitName(name)} not loaded.`);
    else if (unit.state.active === 'failed') process.node.units.delete(unit.name);
  }
  return exitCode;
}

function findUnit(node: SimNode, name: string): SimUnit | undefined {
  return node.units.get(toFullUnitName(name));
}

function findTimer(node: SimNode, name: string): SimUnit | undefined {
  return name.endsWith('.timer') ? node.units.get(name.replace(/\.timer$/, '.service')) : undefined;
}

function toFullUnitName(name: string): string {
  return /\.(service|timer|target|mount|socket)$/.test(name) ? name : `${name}.service`;
}

/** Simulates what `systemctl` prints about the state and history of services, as systemd 252 and 257 do. */
import type { SimNode } from '../../hosts/node.ts';
import type { SimProcess } from '../../hosts/process.ts';
import { startUnits } from './systemctl.ts';

export function simulateUnitFacts(process: SimProcess, [verb, ...args]: readonly string[]): number {
  const { node } = process;
  if (node.system === 'alpine') return process.fail(127, "env: can't execute 'systemctl': No such file or directory");
  if (verb === 'start') return startUnits(process, args.slice(1));
  if (verb === 'list-units') {
    process.out(...[...node.serviceTriggers.values()].map((unit) => `${unit} loaded active waiting ${unit}`));
    return 0;
  }
  // A pattern matches no inactive unit.
  const loaded = [...node.services, ...node.startingServices, ...node.starts.awaitingRestart, ...node.failedUnits, 'multi-user.target'];
  const names = args
    .filter((arg) => !arg.startsWith('-'))
    .flatMap((name) => (name.startsWith('*') ? loaded.filter((unit) => unit.endsWith(name.slice(1))) : name));
  process.out([...new Set(names)].map((name) => formatUnit(node, name)).join('\n\n'));
  return 0;
}

export function printRestartingUnits(process: SimProcess): number {
  process.out(`${Math.floor(process.node.getWallTimeMs(process.world.timers.now()) / 1000)}`);
  return simulateUnitFacts(process, ['show', '*.service']);
}

function getStates(node: SimNode, name: string): readonly [active: string, sub: string] {
  if (name.endsWith('.target')) return ['active', 'active'];
  if (node.failedUnits.includes(name)) return ['failed', 'failed'];
  if (node.services.includes(name)) return ['active', 'running'];
  if (node.startingServices.includes(name)) return ['activating', 'start'];
  return node.starts.awaitingRestart.has(name) ? ['activating', 'auto-restart'] : ['inactive', 'dead'];
}

function formatUnit(node: SimNode, name: string): string {
  const [active, sub] = getStates(node, name);
  const isEnabled = node.enabledServices.includes(name);
  const exists = isEnabled || active !== 'inactive' || node.startedByHand.includes(name) || node.serviceTriggers.has(name);
  const { atMs = node.bootedAtMs, restarts = 0 } = node.starts.get(name) ?? {};
  const start = new Date(node.getWallTimeMs(atMs));
  const hasCrashed = sub === 'failed' || sub === 'auto-restart';
  return [
    'Type=simple',
    `NRestarts=${restarts}`,
    `ExecMainStartTimestamp=${start.toUTCString().slice(0, 3)} ${start.toISOString().slice(0, 19).replace('T', ' ')} UTC`,
    `ExecMainCode=${hasCrashed ? 1 : 0}`,
    `ExecMainStatus=${hasCrashed ? 1 : 0}`,
    `Id=${name}`,
    `Names=${name}`,
    `WantedBy=${isEnabled ? 'multi-user.target' : ''}`,
    `TriggeredBy=${node.serviceTriggers.get(name) ?? ''}`,
    `Description=${name}`,
    `LoadState=${exists ? 'loaded' : 'not-found'}`,
    `ActiveState=${active}`,
    `SubState=${sub}`,
    `UnitFileState=${isEnabled ? 'enabled' : exists ? 'disabled' : ''}`,
  ].join('\n');
}

/** No simulated daemon dies without OpenRC noticing, so `rc-status --crashed` finds none. */
export function simulateRcStatus(process: SimProcess): number {
  return process.node.system === 'alpine' ? 1 : process.fail(127, 'sh: 1: rc-status: not found');
}

/** Describes systemd's services as workloads. */
import { omitUndefined } from '../omit-undefined.ts';
import { formatUserServiceName, type Workload } from './workload.ts';

export interface UnitFacts {
  readonly id: string;
  readonly aliases: readonly string[];
  readonly fingerprint: string;
  readonly loadState: string;
  readonly activeState: string;
  readonly subState: string;
  readonly unitFileState: string;
  /** True if the unit file was written on this machine, and comes from no package. */
  readonly isLocal: boolean;
  readonly type: string;
  readonly hasExitedCleanly: boolean;
  readonly restarts: number;
  readonly startedAtMs: number | undefined;
  readonly triggeredBy: readonly string[];
  /** The units that start this one when they start. */
  readonly pulledInBy: readonly string[];
}

export interface ManagerUnits {
  /** The services and targets. */
  readonly units: readonly UnitFacts[];
  readonly activeTriggers: readonly string[];
  /** It is missing for the system's manager. */
  readonly uid?: number | undefined;
}

/** A getty restarts at each logout, a wait for the network fails whenever that is slow, and proxroll's jobs report their own failures. */
export const ignoredUnitPattern = /^proxroll-|^((console|container|serial)-)?getty[@.]|-wait-online(@.*)?\.service$/;

export function listServiceWorkloads({ units, activeTriggers, uid }: ManagerUnits): readonly Workload[] {
  const byId = new Map(units.map((unit) => [unit.id, unit]));
  const bootUnits = findBootUnits(byId);
  const exists = ({ loadState, activeState }: UnitFacts): boolean => loadState !== 'not-found' || activeState === 'active';
  return [...byId.values()]
    .filter((unit) => unit.id.endsWith('.service') && !ignoredUnitPattern.test(unit.id) && exists(unit))
    .sort((a, b) => (a.id < b.id ? -1 : 1))
    .map((unit) => {
      const trigger = findTrigger(unit, activeTriggers);
      return {
        kind: 'service',
        name: formatUserServiceName(unit.id, uid),
        fingerprint: unit.fingerprint,
        startMode: bootUnits.has(unit.id) ? 'boot' : getOtherStartMode(unit, trigger),
        state: getState(unit),
        restarts: unit.restarts,
        ...omitUndefined({
          aliases: unit.aliases.length === 0 ? undefined : unit.aliases.map((alias) => formatUserServiceName(alias, uid)),
          trigger,
          isStatic: unit.unitFileState === 'static' || undefined,
          hasExitedCleanly: unit.hasExitedCleanly || undefined,
          startedAtMs: unit.startedAtMs,
        }),
      };
    });
}

/** udev starts services for devices, such as the QEMU guest agent. */
const bootRootPattern = /^(default|graphical|multi-user)\.target$|\.device$/;

/**
 * Follows the dependencies from the boot's targets, because the state of a unit file does not say whether it starts. A PostgreSQL cluster is
 * `enabled-runtime` even if `postgresql.service` is disabled, and a `static` or `disabled` unit starts if an enabled one needs it.
 */
function findBootUnits(units: ReadonlyMap<string, UnitFacts>): ReadonlySet<string> {
  const found = new Set<string>();
  const children = new Map<string, string[]>();
  for (const { id, unitFileState, loadState, pulledInBy } of units.values()) {
    if (loadState === 'masked' || unitFileState === 'transient') continue;
    for (const parent of pulledInBy) {
      // An inactive parent was not read. It has failed or finished, which does not stop the next boot from starting what it wants.
      if (bootRootPattern.test(parent) || (!units.has(parent) && unitFileState === 'enabled')) found.add(id);
      if (!children.has(parent)) children.set(parent, []);
      children.get(parent)?.push(id);
    }
  }
  for (const id of found) for (const child of children.get(id) ?? []) found.add(child);
  return found;
}

function findTrigger({ triggeredBy, type }: UnitFacts, activeTriggers: readonly string[]): Workload['trigger'] {
  const active = triggeredBy.filter((name) => activeTriggers.includes(name));
  if (active.length > 0) return active.some((name) => name.endsWith('.timer')) ? 'timer' : 'socket';
  return type === 'dbus' ? 'bus' : undefined;
}

/** A package's static unit is started by some program when it is needed, such as `user@.service` for a login. */
function getOtherStartMode({ unitFileState, isLocal }: UnitFacts, trigger: Workload['trigger']): Workload['startMode'] {
  if (trigger !== undefined || (unitFileState === 'static' && !isLocal)) return 'on-demand';
  return unitFileState === 'transient' ? 'transient' : 'manual';
}

function getState({ activeState, subState }: UnitFacts): Workload['state'] {
  if (subState.includes('auto-restart')) return 'restarting';
  if (activeState === 'failed') return 'failed';
  if (activeState === 'activating') return 'starting';
  if (activeState === 'inactive' || activeState === 'deactivating') return 'stopped';
  return subState === 'exited' ? 'completed' : 'running';
}

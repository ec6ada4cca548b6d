/** Groups the pending updates of all enrolled machines by package. */
import { updateClasses, type KeptBackFix, type PendingUpdate, type UpdateClass } from './inventory.ts';
import type { AssessedRow } from './status.ts';
import { omitUndefined } from '../omit-undefined.ts';
import { getFixName } from './offered-fixes.ts';

export interface WaitingMachine {
  readonly machine: AssessedRow;
  /** It is missing if apt keeps the package back, because apt then prints only its name. */
  readonly update?: PendingUpdate;
  /** Set if the package is kept back, and its update is known to be a security fix. */
  readonly keptBackFix?: KeptBackFix;
  /** When the update was first seen, or the fix that it brings back after a rollback. */
  readonly sinceMs?: number;
}

export interface PendingPackage {
  readonly name: string;
  /** The most urgent class that the update has on any machine. */
  readonly class: UpdateClass;
  /** When any machine first saw the update. It may be missing if the package is kept back everywhere. */
  readonly firstSeenAtMs?: number;
  readonly machines: readonly WaitingMachine[];
}

/**
 * Lists each package that has an update on any enrolled machine, with security updates and then the most widespread ones first. Like the
 * totals, it includes the last known updates of a machine that has no current data.
 */
export function groupUpdatesByPackage(rows: readonly AssessedRow[]): readonly PendingPackage[] {
  const byName = new Map<string, WaitingMachine[]>();
  const add = (name: string, waiting: WaitingMachine) => {
    const machines = byName.get(name);
    if (machines === undefined) byName.set(name, [waiting]);
    else if (machines.at(-1)?.machine !== waiting.machine) machines.push(waiting);
  };
  for (const machine of rows) {
    if (machine.row.enrolled) for (const [name, waiting] of listWaitingPackages(machine)) add(name, waiting);
  }
  return [...byName].map(([name, machines]) => summarizePackage(name, machines)).sort(compareMostUrgentFirst);
}

export function listWaitingPackages(machine: AssessedRow): readonly (readonly [name: string, WaitingMachine])[] {
  const { reading, fixHistory } = machine.row;
  if (reading === undefined) return [];
  const openSinceMs = new Map<string, number>();
  for (const { name, firstSeenAtMs, isInstalled } of fixHistory?.open ?? [])
    if (isInstalled !== true) openSinceMs.set(name, Math.min(firstSeenAtMs, openSinceMs.get(name) ?? Infinity));
  const fixes = reading.marksNoFixes === true ? [] : (reading.keptBackFixes ?? []);
  return [
    ...reading.updates.map((update) => {
      const sinceMs = Math.min(update.firstSeenAtMs, openSinceMs.get(getFixName(update.name)) ?? Infinity);
      return [update.name, { machine, update, sinceMs }] as const;
    }),
    ...reading.keptBack.map((name) => {
      const keptBackFix = fixes.find((fix) => getFixName(fix.name) === getFixName(name));
      return [name, { machine, ...omitUndefined({ keptBackFix, sinceMs: openSinceMs.get(getFixName(name)) }) }] as const;
    }),
  ];
}

function summarizePackage(name: string, machines: readonly WaitingMachine[]): PendingPackage {
  const classes = new Set(machines.map(getUpdateClass));
  const firstSeenAtMs = machines.reduce((earliest, { sinceMs }) => Math.min(earliest, sinceMs ?? Infinity), Infinity);
  return {
    name,
    class: updateClasses.find((updateClass) => classes.has(updateClass)) ?? 'unclassified',
    ...(firstSeenAtMs === Infinity ? {} : { firstSeenAtMs }),
    machines,
  };
}

/** Any other package that is kept back may be a security update too, because apt does not name its repository. */
export function getUpdateClass({ update, keptBackFix }: WaitingMachine): UpdateClass {
  return update?.class ?? (keptBackFix === undefined ? 'unclassified' : 'security');
}

function compareMostUrgentFirst(a: PendingPackage, b: PendingPackage): number {
  return (
    updateClasses.indexOf(a.class) - updateClasses.indexOf(b.class) || b.machines.length - a.machines.length || (a.name < b.name ? -1 : 1)
  );
}

/** Lists the CVEs that the package's known changelogs name, on any machine. */
export function listPackageCves({ machines }: PendingPackage): readonly string[] {
  // Machines that wait for the same update share its list, and that of a kernel has thousands of entries.
  const lists = new Set(machines.flatMap(({ update }) => (update?.cves?.known === true ? [update.cves.value] : [])));
  return [...new Set([...lists].flat())];
}

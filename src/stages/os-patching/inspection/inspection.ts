/** The result of inspecting a guest or another machine, and the parts that every kind of inspection shares. */
import type { OsRelease, ListeningPort } from '../../../clients/linux/os-facts.ts';
import {
  findActiveHold,
  formatHoldSummary,
  type ActiveHold,
  type PlannedHold,
} from '../../../model/holds-and-freezes/holds-and-freezes.ts';
import type { HoldFileContents } from '../../../model/cluster/node.ts';
import type { MachinePatchStatus } from '../../../model/metrics.ts';
import { countSecurityUpdates, type PackageSet } from '../../../model/packages/package-set.ts';
import type { SkipReason } from '../../../model/plan/plan.ts';
import type { DueRestartFacts, ReclaimableSpace } from '../../../model/plan/planning-record.ts';
import type { PackageManager } from '../../../model/plan/step.ts';
import { valueOrDefault, type QueryResult } from '../../../model/query-result.ts';
import type { Host } from '../../../ports/shell.ts';
import type { MachineNetworkIdentity } from '../dependencies/dependents.ts';
import { isDnsServer } from '../health/service-probes.ts';
import type { RestartRiskFacts } from '../../../model/restart-facts/restart-risks.ts';

export type MachineInspection =
  /** The machine can be patched. The `restart` field lists the reasons why the machine already needs a restart. */
  | {
      readonly kind: 'patchable';
      readonly system: OsRelease;
      readonly tool: PackageManager;
      /** Set with `upgrade: command`. `pending` is then empty, and it is unknown whether the machine is up to date. */
      readonly commandOnly?: { readonly countedUpdates?: number };
      readonly pending: PackageSet;
      readonly restart: QueryResult<readonly string[]>;
      readonly dueRestart: DueRestartFacts;
      readonly riskFacts?: RestartRiskFacts;
      /** The installed packages that contain a kernel. */
      readonly kernels: readonly string[];
      /** The packages whose kernel driver is loaded. */
      readonly loadedDrivers?: readonly string[];
      /** The installed packages whose script may request a reboot. */
      readonly rebootRequesters: readonly string[];
      /** The pending packages whose changelog could not be fetched. Only planning fetches changelogs. */
      readonly unreadChangelogs?: readonly string[];
      readonly identity: MachineNetworkIdentity;
      /** The sockets on which the machine listens, each written as `ADDRESS:PORT`. */
      readonly ports: readonly string[];
      /** The URLs of the proxies that apt may use. */
      readonly proxies: readonly string[];
      readonly fuseMounts: QueryResult<readonly string[]>;
      readonly lacksAgent: boolean;
      readonly reclaimable?: ReclaimableSpace;
      /** True if unattended-upgrades also installs packages on this machine. */
      readonly isUnattended: boolean;
      /** It is missing with `upgrade: command`. */
      readonly observed?: ObservedUpdates;
      readonly plannedHold?: PlannedHold;
    }
  /** The machine is skipped. `system` is set if the machine was reachable, and `due` is set if its pending updates could be counted. */
  | {
      readonly kind: 'skipped';
      readonly system?: OsRelease;
      readonly reason: SkipReason;
      readonly due?: PendingUpdateSummary;
      readonly hold?: ActiveHold | undefined;
      readonly plannedHold?: PlannedHold;
      readonly observed?: ObservedUpdates;
    };

/** All pending updates and restart reasons of a machine, even if the configuration excludes them or the machine cannot be patched now. */
export interface ObservedUpdates {
  readonly available: PackageSet;
  readonly restart: QueryResult<readonly string[]>;
  /** True if only old code needs the restart, and is meant to wait for the next one. */
  readonly awaitsNextRestart?: true;
}

export type PendingUpdateSummary = Pick<MachinePatchStatus, 'packages' | 'security' | 'restartDue'>;

export type PatchableMachineInspection = Extract<MachineInspection, { kind: 'patchable' }>;

/** Returns `undefined` if the pending updates are unknown. With `upgrade: command` a count can show updates, but not that there are none. */
export function summarizePendingUpdates({
  pending,
  restart,
  commandOnly,
}: Pick<PatchableMachineInspection, 'pending' | 'restart' | 'commandOnly'>): PendingUpdateSummary | undefined {
  if (commandOnly !== undefined) {
    const { countedUpdates: packages = 0 } = commandOnly;
    return packages === 0 ? undefined : { packages };
  }
  return {
    packages: pending.changes.length,
    security: countSecurityUpdates(pending),
    ...(restart.known ? { restartDue: restart.value.length > 0 } : {}),
  };
}

export function findHoldSkipReason(hold: readonly HoldFileContents[], nowMs: number): SkipReason | undefined {
  const held = findActiveHold(hold, nowMs);
  if (held === 'none') return undefined;
  const words = formatHoldSummary(held.text);
  return {
    why: `the machine is on hold because ${held.path} exists${words === '' ? '' : `: ${words}`}`,
    remedy: 'remove that file to let proxroll patch the machine again',
    isExpected: true,
    isOnHold: true,
  };
}

export function describeNetworkIdentity(
  name: string,
  { ssh }: Host,
  reportedAddresses: QueryResult<readonly string[]>,
  listeners: QueryResult<readonly ListeningPort[]>,
): Pick<PatchableMachineInspection, 'identity' | 'ports'> {
  const ports = valueOrDefault(listeners, []).map(({ place }) => place);
  const addresses = [...new Set([...(ssh === undefined ? [] : [ssh.address]), ...valueOrDefault(reportedAddresses, [])])];
  return { identity: { name, addresses, isDnsServer: isDnsServer({ ports }) }, ports };
}

/** Removes the leading `NAME: ` from an error message, because reports already print the machine's name. */
export function stripHostPrefix(why: string, { name }: Host): string {
  return why.startsWith(`${name}: `) ? why.slice(name.length + 2) : why;
}

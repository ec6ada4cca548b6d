/** Reads what decides the suggested settings of a guest. Nothing is changed. */
import { runQueries } from '../../clients/core/query.ts';
import { osReleaseQuery, type OsRelease } from '../../clients/linux/os-facts.ts';
import { applianceDetectionFilesQuery, detectVendorApplianceName } from '../../clients/linux/appliance-detection.ts';
import type { Runtime } from '../../engine/context/runtime.ts';
import { readWorkloads, workloadQueries } from '../../engine/health/read-workloads.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import type { GuestFacts, GuestListRow } from '../../model/guests/guest.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { SkipReason } from '../../model/plan/plan.ts';
import { valueOrDefault } from '../../model/query-result.ts';
import { ShellError } from '../../ports/shell.ts';
import { fuseMountsQuery } from '../../stages/os-patching/clients/container-mounts.ts';
import {
  findSystemRecipe,
  isHomeAssistantOs,
  isOciContainer,
  suggestCommandSettings,
} from '../../stages/os-patching/machine/command-only.ts';
import { findFreezeHazard } from '../../stages/os-patching/snapshots/freeze-hazard.ts';
import { getMachineConnectionTarget, guestToMachine, type MachineToPatch } from '../../stages/os-patching/machine/machine.ts';
import { findSnapshotObstacle } from '../../stages/os-patching/snapshots/snapshot-support.ts';
import type { DataServer } from '../../model/database-detection/data-servers.ts';
import { dataServerQueries, identifyDataServer } from '../../stages/os-patching/health/data-servers.ts';
import { listTightStorages } from '../../stages/os-patching/storage/backup-size.ts';
import { listApplications, type FoundApplication } from '../../stages/os-patching/applications/find-applications.ts';

export interface RecipeSuggestion {
  readonly settings: readonly string[];
  /** What the owner should know before turning it on. */
  readonly note?: string;
}

export interface GuestProfile {
  readonly guest: GuestFacts;
  readonly isPatchable: boolean;
  /** Why it cannot be patched now. */
  readonly obstacle?: SkipReason | undefined;
  /** It is missing if the guest is stopped or cannot be entered. */
  readonly inside?: {
    readonly canSnapshot: boolean;
    /** The storages on its node's root file system that lack the room for its backup. */
    readonly tightStorages: readonly string[];
    readonly mayHangIfFrozen: boolean;
    readonly dataServer: DataServer | 'unknown' | undefined;
    readonly appliance: string | undefined;
    readonly recipe: RecipeSuggestion | undefined;
    /** The applications that `applications: update` would update. */
    readonly applications: readonly FoundApplication[];
  };
}

/** Returns the recipe without which the guest's system cannot be patched. */
export function getSystemRecipe({ inside }: GuestProfile): RecipeSuggestion | undefined {
  return inside?.recipe;
}

export function readGuestProfiles(
  rows: readonly GuestListRow[],
  cluster: ClusterState,
  runtime: Runtime,
): Promise<readonly GuestProfile[]> {
  const readProfile = async (guest: GuestFacts, { system, why, remedy }: GuestListRow): Promise<GuestProfile> => {
    const obstacle = why === undefined ? undefined : { why, ...omitUndefined({ remedy }) };
    if (system === undefined) return { guest, isPatchable: false, obstacle };
    try {
      return { guest, isPatchable: why === undefined, obstacle, inside: await readInside(guest, cluster, runtime) };
    } catch (error) {
      if (!(error instanceof ShellError)) throw error;
      return { guest, isPatchable: false, obstacle: { why: error.message } };
    }
  };
  const guests = valueOrDefault(cluster.guests, []);
  return Promise.all(rows.flatMap((row) => guests.filter(({ vmid }) => vmid === row.vmid).map((guest) => readProfile(guest, row))));
}

async function readInside(guest: GuestFacts, cluster: ClusterState, runtime: Runtime): Promise<NonNullable<GuestProfile['inside']>> {
  const machine = guestToMachine(guest, runtime.config);
  const withSnapshot: MachineToPatch = { ...machine, settings: { ...machine.settings, snapshot: true } };
  const hostShell = { shell: runtime.ports.shell, host: getMachineConnectionTarget(machine, cluster, runtime.config) };
  const { system, marks, programs, listeners, fuseMounts, ...first } = await runQueries(hostShell, {
    ...workloadQueries,
    system: osReleaseQuery,
    marks: applianceDetectionFilesQuery,
    ...dataServerQueries,
    fuseMounts: fuseMountsQuery,
  });
  const reading = await readWorkloads(hostShell, first);
  const isComplete = reading.service.known && (programs.known || (reading.container.known && reading.container.value.length === 0));
  const freezeHazard = await findFreezeHazard(guest, valueOrDefault(fuseMounts, []), ['snapshot', true], cluster, runtime);
  return {
    canSnapshot: (await findSnapshotObstacle(withSnapshot, cluster, runtime)) === undefined,
    tightStorages: await listTightStorages(guest, cluster, runtime),
    mayHangIfFrozen: freezeHazard !== undefined,
    dataServer: identifyDataServer(reading, { programs, listeners }) ?? (isComplete ? undefined : 'unknown'),
    appliance: system.known ? detectVendorApplianceName(system.value, valueOrDefault(marks, [])) : undefined,
    recipe: system.known ? suggestSystemRecipe(withSnapshot, system.value) : undefined,
    applications: valueOrDefault(await listApplications(hostShell), []).filter(({ unsupported }) => unsupported === undefined),
  };
}

function suggestSystemRecipe(machine: MachineToPatch, system: OsRelease): RecipeSuggestion | undefined {
  if (findSystemRecipe(system) === undefined || isOciContainer(machine)) return undefined;
  const settings = ['upgrade: command', ...suggestCommandSettings(machine, system)];
  return isHomeAssistantOs(system) ? { settings, note: 'untested on the real system' } : { settings };
}

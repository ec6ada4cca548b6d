/** Implements what the `guests` and `machines` stages share: refreshing package lists, planning, and reporting the patch status. */
import { aptUpdateArgv } from '../../clients/apt/apt-get.ts';
import { getGuestCleanUpMode, getMaxBackupAgeMs } from '../../config/machine-settings.ts';
import type { Config } from '../../config/schema.ts';
import { createBackupChecker } from '../../gates/backups.ts';
import { pluralize, formatDuration } from '../../model/text/format.ts';
import { providesQuorumVote } from '../../gates/dependencies.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { formatGuestTitle, type GuestFacts } from '../../model/guests/guest.ts';
import { nodeUpToDateReason, type SkippedMachine, type SkipReason } from '../../model/plan/plan.ts';
import type { ClusterState } from '../../model/cluster/cluster-state.ts';
import { createMachineStep } from '../../engine/run-context.ts';
import type { Runtime, PlannedMachine, MachineStage, StagePlan } from '../../engine/runtime.ts';
import { catchAsSkipReason } from '../../engine/steps/failures.ts';
import { summarizePendingUpdates, inspectMachine, type MachineInspection } from './inspect-machine.ts';
import { getMachineHost, getMachineId, type MachineToPatch } from './machine.ts';
import { findAddressClaims, findMachineDependents, excludeOtherMachinesAddresses } from './dependents.ts';
import { readRestartReasons } from './restart-due.ts';
import type { OsPatchingHandlers } from './steps/index.ts';
import { describeKeptSnapshot } from './rollback/rollback-facts.ts';
import { planGuestRollback } from './rollback/rollback-steps.ts';
import { getRecoveryTarget } from './verification/recovery-target.ts';
import { nonAptSystems } from './non-apt-systems.ts';
import { sortMachinesByWave, isRestartedByHa, planMachineTurn, type ExtraMachineSteps } from './plan-machine.ts';

interface InspectedMachine {
  readonly machine: MachineToPatch;
  readonly inspection: MachineInspection;
}

export type PatchableMachineInspection = Extract<MachineInspection, { kind: 'open' }>;

/** @param stop If it is given, machines that are still booting are awaited until this signal aborts. */
function inspectMachines(
  machines: readonly MachineToPatch[],
  seen: ClusterState,
  site: Runtime,
  stop?: AbortSignal,
): Promise<readonly InspectedMachine[]> {
  return Promise.all(machines.map(async (machine) => ({ machine, inspection: await inspectMachineOrSkip(machine, seen, site, stop) })));
}

/** An unexpected error becomes a skip reason, so that it does not affect the other machines. */
export async function inspectMachineOrSkip(
  machine: MachineToPatch,
  seen: ClusterState,
  site: Runtime,
  stop?: AbortSignal,
): Promise<MachineInspection> {
  const inside = await catchAsSkipReason(machine.title, site, () => inspectMachine(machine, seen, site, stop));
  return 'why' in inside ? { kind: 'closed', reason: inside } : inside;
}

/** Splits the configured machines into those to inspect and those that are skipped without being contacted. */
export interface MachineSelection {
  readonly machines: readonly MachineToPatch[];
  readonly left: readonly SkippedMachine[];
}

/**
 * Creates a stage that installs operating system updates on guests or other machines.
 *
 * @param getSpecifics Returns the parts of a machine's plan that differ between the stages.
 */
export function createOsPatchingStage(
  name: string,
  steps: OsPatchingHandlers,
  allNamedIn: (config: Config, seen: ClusterState) => MachineSelection,
  specialOf: (
    machine: MachineToPatch,
    inside: PatchableMachineInspection,
    disksOf: readonly GuestFacts[],
    config: Config,
  ) => StageSpecifics,
): MachineStage {
  const namedIn = (config: Config, seen: ClusterState) => skipGuestsWithoutBackup(allNamedIn(config, seen), config, seen);
  return {
    name,
    steps,
    refresh: async (site, seen, stop) => {
      if (site.config.upgrade === 'none') return [];
      return (await inspectMachines(namedIn(site.config, seen).machines, seen, site, stop)).flatMap(({ machine, inspection: inside }) => {
        if (inside.kind === 'closed') return [];
        const word = inside.tool === 'apt' ? 'refresh' : (`${inside.tool}-refresh` as const);
        const refresh = nonAptSystems.find(({ tool }) => tool === inside.tool)?.refreshArgv ?? aptUpdateArgv();
        const step = { ...createMachineStep(name, machine.title, word, steps[word], 'to see what is pending'), ...getMachineId(machine) };
        return [{ on: getMachineHost(machine, seen, site.config), refresh, step }];
      });
    },
    plan: async (site, seen) => {
      const { machines, left } = namedIn(site.config, seen);
      const plan = await planStage(name, await inspectMachines(machines, seen, site), seen, site, steps, specialOf);
      return { ...plan, left: [...left, ...plan.left] };
    },
    listConfiguredMachines: (config, seen) => {
      const { machines, left } = namedIn(config, seen);
      return seen.guests.known ? [...machines.map(({ title }) => title), ...left.map(({ subject }) => subject)] : undefined;
    },
    readPatchStatus: async (site, seen) =>
      (await inspectMachines(namedIn(site.config, seen).machines, seen, site)).flatMap(({ machine, inspection: inside }) => {
        const due = inside.kind === 'open' ? summarizePendingUpdates(inside) : inside.due;
        const restartLeft = inside.kind === 'closed' || machine.settings.reboot === 'never' || isRestartedByHa(machine);
        return due === undefined ? [] : [{ machine: machine.title, stage: name, ...due, restartLeft }];
      }),
    getMaxConcurrency: ({ limits }) => limits.guests_at_once,
    undo: (step, failure, context) => planGuestRollback(step, failure, context, steps),
    recoveryTarget: getRecoveryTarget,
    afterFailure: describeKeptSnapshot,
    readRestartReasons,
  };
}

/** A guest is skipped if it lacks the recent backup that `backups.newest` requires. */
function skipGuestsWithoutBackup({ machines, left }: MachineSelection, config: Config, seen: ClusterState): MachineSelection {
  const mostMs = getMaxBackupAgeMs(config);
  if (mostMs === undefined) return { machines, left };
  const judge = createBackupChecker(seen, config);
  const lacking = machines.flatMap(({ title: subject, guest }): readonly SkippedMachine[] => {
    if (guest === undefined) return [];
    const verdict = judge(guest);
    if (verdict.kind === 'ok') return [];
    const why =
      verdict.kind === 'unknown'
        ? `whether it has a backup is not known: ${verdict.why}`
        : `it has no backup of the last ${formatDuration(mostMs)}: ${verdict.why}`;
    return [{ subject, why, lift: `on ${guest.node}: vzdump ${guest.vmid}` }];
  });
  return { machines: machines.filter(({ title }) => lacking.every(({ subject }) => subject !== title)), left: [...left, ...lacking] };
}

interface StageSpecifics {
  readonly wave: number | undefined;
  readonly steps?: ExtraMachineSteps;
  /** Guests with disks on the machine may be shut down during its turn. */
  readonly stopsGuests?: boolean;
}

async function planStage(
  stage: string,
  looked: readonly InspectedMachine[],
  seen: ClusterState,
  site: Pick<Runtime, 'config' | 'onBug'>,
  steps: OsPatchingHandlers,
  specialOf: (
    machine: MachineToPatch,
    inside: PatchableMachineInspection,
    disksOf: readonly GuestFacts[],
    config: Config,
  ) => StageSpecifics,
): Promise<StagePlan> {
  const places = new Map(
    looked.flatMap(({ machine, inspection: inside }) => {
      if (inside.kind === 'closed') return [];
      const addresses = excludeOtherMachinesAddresses(inside.place.addresses, getMachineId(machine), site.config);
      return [[machine, { ...inside.place, addresses, ...omitUndefined({ vmid: machine.guest?.vmid }) }] as const];
    }),
  );
  const proxies = looked.flatMap(({ inspection: inside }) => (inside.kind === 'open' ? [inside.proxy] : []));
  const planned = (machine: MachineToPatch, inside: PatchableMachineInspection): PlannedMachine | SkipReason => {
    const place = places.get(machine) ?? inside.place;
    const claims = findAddressClaims(
      place,
      [...places.values()].filter((other) => other !== place),
    );
    const { sharedServices: others, guestsWithDisks: disksOf } = findMachineDependents(
      { ...place, addresses: claims.own },
      seen,
      proxies,
      site.config,
    );
    const isVoting = providesQuorumVote(place, seen);
    const needed = [...others, ...(isVoting ? ['the quorum device runs on it'] : [])];
    const special = specialOf(machine, inside, disksOf, site.config);
    const snapshot = machine.settings.snapshot !== false;
    const cleanUp = getGuestCleanUpMode(site.config);
    const track = planMachineTurn(
      stage,
      machine,
      { ...inside, snapshot, needed, isVoting, cleanUp, unattended: site.config.unattended_upgrades, wave: special.wave },
      steps,
      special.steps,
    );
    if (track === undefined) return { why: nodeUpToDateReason };
    for (const { address, by } of claims.disputed) {
      const { guestsWithDisks: there } = findMachineDependents(
        { name: '', addresses: [address], servesNames: false },
        seen,
        [],
        site.config,
      );
      if (there.length > 0) return explainDisputedAddress(address, by, there.map(formatGuestTitle));
    }
    return disksOf.length > 0 && special.stopsGuests !== true ? explainHostedDisks(disksOf.map(formatGuestTitle)) : track;
  };
  const machines: PlannedMachine[] = [];
  const left: SkippedMachine[] = [];
  for (const { machine, inspection: inside } of looked) {
    const subject = machine.title;
    const track = inside.kind === 'closed' ? inside.reason : await catchAsSkipReason(subject, site, () => planned(machine, inside));
    if ('why' in track) left.push({ subject, ...track });
    else machines.push(track);
  }
  return { machines: sortMachinesByWave(machines), left };
}

/**
 * If two machines claim a storage address, neither choice is safe: a restart may cut guests off from their disks, and shutting them down
 * may be pointless.
 */
function explainDisputedAddress(address: string, by: string, guests: readonly string[]): Required<SkipReason> {
  return {
    why: `disks of ${formatGuestList(guests)} lie at ${address}, and ${by} says that it has this address too`,
    lift: `name the machine that serves them by that address: machines.NAME.host: ${address}`,
  };
}

function explainHostedDisks(guests: readonly string[]): Required<SkipReason> {
  return {
    why: `disks of ${formatGuestList(guests)} are on it`,
    lift: 'let them be shut down for it: guests.by_vmid: { VMID: shutdown }; or patch it by hand',
  };
}

function formatGuestList(guests: readonly string[]): string {
  return guests.length > 5 ? `${guests.slice(0, 5).join(', ')} and ${pluralize(guests.length - 5, 'more guest')}` : guests.join(', ');
}

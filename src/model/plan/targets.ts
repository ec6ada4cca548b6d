/** Targets limit a plan or a run to some nodes, guests and other machines, as in `proxroll run pve2 tag:web`. */
import { formatOverrideOptions, type RunOverrides } from '../run/run-overrides.ts';
import { formatTruncatedList } from '../text/truncated-list.ts';
import { posixQuoteAll } from '../text/posix-quote.ts';
import type { RunSchedule } from '../schedules/run-schedule.ts';

/** What the targets meant when they were resolved. A run keeps this list, even if tags, names or the configuration change meanwhile. */
export interface RunTargets {
  /** The targets as they were given on the command line. */
  readonly requested: readonly string[];
  readonly nodes: readonly string[];
  readonly machines: readonly TargetMachine[];
  /** The titles of the guests that belong to a requested group, but that the configuration does not select for patching. */
  readonly unpatchedGuests: readonly string[];
  /** The targets of a schedule that could not be used. The run goes on with the others. */
  readonly unusable?: readonly UnusableTarget[];
}

export interface UnusableTarget {
  readonly target: string;
  readonly why: string;
  readonly isEmptyGroup?: true;
}

export interface TargetMachine {
  readonly stage: string;
  /** A guest's title, which has both its VMID and its name, or a key under `machines`. */
  readonly name: string;
}

/** Returns the names of the machines that a stage may work on. */
export function listTargetsOfStage({ machines }: RunTargets, stage: string): readonly string[] {
  return machines.flatMap((machine) => (machine.stage === stage ? [machine.name] : []));
}

/** A target has only a VMID if Proxmox VE did not know the guest's name at the start, as in the first seconds after a boot. */
export function matchesTarget(title: string, target: string): boolean {
  return title === target || title.startsWith(`${target} (`);
}

/** Returns a phrase such as `only pve2, tag:web`. */
export function describeTargets({ requested }: RunTargets): string {
  return `only ${formatTruncatedList(requested)}`;
}

/** Returns the end of a list of facts about a run, such as `, only pve2`. It is empty if neither targets nor `--node` limit the run. */
export function formatRunScope({ only, targets }: { readonly only: readonly string[]; readonly targets?: RunTargets | undefined }): string {
  if (targets !== undefined) return `, ${describeTargets(targets)}`;
  return only.length === 0 ? '' : `, only ${only.join(', ')}`;
}

/** Returns a subcommand for advice, such as `run tag:web`, so that following the advice patches nothing else. */
export function formatCommandWithScope<C extends 'plan' | 'run' | 'rehearse'>(
  command: C,
  {
    targets,
    schedule,
    overrides,
  }: {
    readonly targets?: RunTargets | undefined;
    readonly schedule?: RunSchedule | undefined;
    readonly overrides?: RunOverrides | undefined;
  },
): C | `${C} ${string}` {
  if (schedule !== undefined) return `${command} --schedule ${schedule.name}`;
  const words = [...(targets?.requested ?? []), ...(command === 'rehearse' ? [] : formatOverrideOptions(overrides))];
  return words.length === 0 ? command : `${command} ${posixQuoteAll(words)}`;
}

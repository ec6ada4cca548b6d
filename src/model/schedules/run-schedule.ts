/** Describes the named schedule that a plan or a run belongs to. */

/** The name of the schedule that uses the top-level settings. Plans and runs that record no schedule use its settings. */
export const defaultScheduleName = 'default';

/**
 * The settings that a named schedule overrides. A run stores them, so that it keeps them even if the schedule is edited or removed. A
 * missing setting is taken from the top level of the configuration. Only the windows follow an edit.
 */
export interface RunSchedule {
  readonly name: string;
  readonly targets?: readonly string[];
  /** The names that `--stage` takes. */
  readonly stages?: readonly string[];
  readonly upgrade?: 'full' | 'security' | 'none';
  readonly reboot?: 'when-needed' | 'always' | 'never';
  readonly windows?: readonly string[];
  readonly timer?: 'any-plan' | 'approved-plans';
}

/** Returns the name of the schedule whose settings a plan or a run uses. */
export function getScheduleName({ schedule }: { readonly schedule?: RunSchedule | undefined }): string {
  return schedule?.name ?? defaultScheduleName;
}

/** Returns the option that selects a schedule in an advised command, with a leading space. The default schedule needs none. */
export function formatScheduleOption(name = defaultScheduleName): string {
  return name === defaultScheduleName ? '' : ` --schedule ${name}`;
}

/**
 * Returns the option of an advised run that retries a node, with a leading space. A named schedule is run again as a whole, because a run
 * for the node alone would lack its settings, such as `reboot: never`.
 */
export function formatNodeRetryOption(node: string, schedule: RunSchedule | undefined): string {
  return schedule === undefined ? ` --node ${node}` : formatScheduleOption(schedule.name);
}

/** Returns a phrase such as `nightly (upgrade: security, reboot: never)`. */
export function describeRunSchedule({ name, stages, upgrade, reboot }: RunSchedule): string {
  const settings = Object.entries({ stages: stages?.join(' and '), upgrade, reboot }).flatMap(([key, value]) =>
    value === undefined ? [] : [`${key}: ${value}`],
  );
  return settings.length === 0 ? name : `${name} (${settings.join(', ')})`;
}

const schedulesFolder = 'schedules';

/** Lists the default schedule, and the named ones that have files in the state directory. Some may no longer be configured. */
export async function listStoredScheduleNames(store: { list(folder: string): Promise<readonly string[]> }): Promise<readonly string[]> {
  return [defaultScheduleName, ...(await store.list(schedulesFolder))];
}

/** Returns where a schedule keeps a file in the state directory. */
export function getScheduleFilePath(schedule: string, file: string): string {
  return schedule === defaultScheduleName ? file : `${schedulesFolder}/${schedule}/${file}`;
}

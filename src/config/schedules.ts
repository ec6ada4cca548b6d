/** Lists the schedules of a configuration, and applies the settings of one of them. */
import { omitUndefined } from '../model/omit-undefined.ts';
import { defaultScheduleName, type RunSchedule } from '../model/schedules/run-schedule.ts';
import type { NodeEntry } from './sections/nodes.ts';
import type { Config } from './sections/top-level.ts';
import type { MachineSettings } from './guest-patching.ts';
import { amendRunSpec, type RunConfig } from './run-config.ts';
import type { RunOverrides } from '../model/run/run-overrides.ts';
import type { WithRunSpec } from '../model/run/run-spec.ts';

export interface Schedule {
  readonly name: string;
  /** The start times, as they are written in the configuration. */
  readonly times: readonly string[];
  /** What a named schedule overrides. It is missing for the default schedule. */
  readonly settings?: RunSchedule;
  /** The configuration that applies to its runs. */
  readonly config: RunConfig;
}

/** The time in the packaged `proxroll.timer`. */
export const packagedTime = 'sun 04:00';

export function hasNamedSchedules({ schedules }: Pick<Config, 'schedules'>): boolean {
  return Object.keys(schedules).some((name) => name !== defaultScheduleName);
}

/** The packaged time of the timer does not count, because nobody has chosen it. */
export function hasSchedule({ schedules }: Pick<Config, 'schedules'>): boolean {
  return Object.keys(schedules).length > 0;
}

/** Lists the schedules in the order in which they run if they coincide. The default schedule comes first. */
export function listSchedules(config: Config): readonly Schedule[] {
  if (!hasSchedule(config)) return [{ name: defaultScheduleName, times: [packagedTime], config }];
  const { [defaultScheduleName]: unnamed, ...others } = config.schedules;
  const named = Object.entries(others).map(([name, { schedule: times, announce_runs, ...overrides }]): Schedule => {
    const settings = { name, ...omitUndefined(overrides) };
    return {
      name,
      times,
      settings,
      config: { ...applyRunSchedule(config, settings), announce_runs: announce_runs ?? config.announce_runs },
    };
  });
  return unnamed === undefined ? named : [{ name: defaultScheduleName, times: unnamed.schedule, config }, ...named];
}

/** Returns the name of the schedule whose settings have been applied to this configuration. */
export function getAppliedScheduleName({ spec }: WithRunSpec): string {
  return spec?.schedule?.name ?? defaultScheduleName;
}

/** Returns the key that decides a setting for the machines without their own: the schedule's if it has one, or else the top-level key. */
export function getSharedSettingKey({ spec }: WithRunSpec, setting: string): string {
  return spec?.schedule !== undefined && setting in spec.schedule ? `schedules.${spec.schedule.name}.${setting}` : setting;
}

export function findSchedule(config: Config, name: string): Schedule | undefined {
  return listSchedules(config).find((schedule) => schedule.name === name);
}

/** Returns the configuration that applies to a plan or a run with these settings. Targets and stages are applied to the `Runtime`. */
export function applyRunSchedule(config: Config, schedule: RunSchedule | undefined): RunConfig {
  if (schedule === undefined) return config;
  const { upgrade = config.upgrade, reboot = config.reboot, timer = config.timer } = schedule;
  // The windows say when the owner accepts a disruption, so an edit also applies to a run that has begun.
  const windows = config.schedules[schedule.name]?.windows ?? schedule.windows ?? config.windows;
  const nodes = Object.entries(config.nodes).map(([node, own]): [string, NodeEntry] => [
    node,
    omitUndefined({
      ...own,
      upgrade: keepIfNarrower(upgradesByExtent, own.upgrade, schedule.upgrade),
      reboot: keepIfNarrower(rebootsByExtent, own.reboot, schedule.reboot),
    }),
  ]);
  return amendRunSpec({ ...config, upgrade, reboot, windows: [...windows], timer, nodes: Object.fromEntries(nodes) }, { schedule });
}

/** `--no-reboot` also overrules a node's own setting. Guests and other machines follow the specification. */
export function applyRunOverrides(config: RunConfig, overrides: RunOverrides | undefined): RunConfig {
  if (overrides === undefined) return config;
  const nodes = Object.entries(config.nodes).map(([node, own]): [string, NodeEntry] => [
    node,
    omitUndefined({ ...own, reboot: keepIfNarrower(rebootsByExtent, own.reboot, overrides.reboot) }),
  ]);
  return amendRunSpec({ ...config, ...overrides, nodes: Object.fromEntries(nodes) }, { overrides });
}

/** Applies a schedule's `upgrade` and `reboot` to the settings of a guest or another machine. */
export function limitMachineSettings(settings: MachineSettings, schedule: RunSchedule | undefined): MachineSettings {
  if (schedule === undefined) return settings;
  const { upgrade, reboot, ...others } = settings;
  // A machine without its own `upgrade` follows the top-level key, but nothing else passes `reboot` on to it.
  return {
    ...others,
    ...omitUndefined({
      // No schedule may hand a machine with `upgrade: command` to its package manager, or restart one that is only checked.
      upgrade: upgrade === 'command' || upgrade === 'none' ? upgrade : keepIfNarrower(upgradesByExtent, upgrade, schedule.upgrade),
      reboot: keepIfNarrower(rebootsByExtent, reboot, schedule.reboot) ?? schedule.reboot,
    }),
  };
}

const upgradesByExtent = ['none', 'security', 'full'] as const;
const rebootsByExtent = ['never', 'when-needed', 'always'] as const;

/** A machine's own setting protects it from a schedule, and a schedule's setting limits all of its machines. */
function keepIfNarrower<Own extends string>(byExtent: readonly string[], own: Own | undefined, limit: string | undefined): Own | undefined {
  return own === undefined || limit === undefined || byExtent.indexOf(own) <= byExtent.indexOf(limit) ? own : undefined;
}

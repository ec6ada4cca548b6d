/** Saves a rehearsal as a scenario file for `--scenario`, with the cluster copy, the injected faults and the outcome. */
import { isDeepStrictEqual } from 'node:util';
import { stringify } from 'yaml';
import { convertPrivateSettings, type PrivateSettingConverters } from '../../src/config/public-config.ts';
import { configSchema, type Config } from '../../src/config/schema.ts';
import { omitUndefined } from '../../src/model/omit-undefined.ts';
import type { SkippedMachine } from '../../src/model/plan/plan.ts';
import type { RehearsalOutcome } from '../../src/model/run/rehearsal.ts';
import { findShellProgram, getUrlAddress, hashText, toPublicArgv } from '../../src/model/secrets/public-form.ts';
import type { RequestedFault } from './fail-option.ts';
import type { ScenarioExpectations, Scenario } from '../scenario/scenario.ts';
import { serializeWorldSpec } from '../scenario/yaml/serialize-world.ts';

export interface RehearsalToSave {
  readonly scenario: Scenario;
  readonly config: Config;
  readonly requestedFaults: readonly RequestedFault[];
  readonly end: RehearsalOutcome;
  /** The time at which the real cluster was discovered, in milliseconds since the epoch. */
  readonly takenAtMs: number;
  readonly missing: readonly string[];
}

/** These settings either have no effect in a simulation or depend on the current time. */
const omittedConfigKeys: readonly (keyof Config)[] = ['ssh_user', 'ssh_keys', 'keep_runs', 'keep_days', 'windows', 'time_zone'];

/** The file is meant to be passed on, so it holds no argument and no query. What replaces them must still be a valid setting. */
const publicSettings: PrivateSettingConverters = {
  // A simulated server loads its certificate only when systemd reloads it.
  argv: (argv, key) => (key === 'reload' ? ['systemctl', 'reload', 'server'] : key === 'test' ? undefined : toPublicArgv(argv)),
  // The hash keeps different commands apart, because guests with the same command share the result of its first trial.
  shellCode: (code) => (code.trim() === findShellProgram(code) ? code : `${findShellProgram(code)} ${hashText(code).slice(0, 8)}`),
  url: getUrlAddress,
};

export function formatRehearsalAsScenario({ scenario, config, requestedFaults, end, takenAtMs, missing }: RehearsalToSave): string {
  const cluster = scenario.world.name ?? scenario.ownNode;
  const takenAt = new Date(takenAtMs).toISOString().slice(0, 16).replace('T', ' ');
  const comments = [
    `The twin of ${cluster} as it was seen at ${takenAt} UTC. Replay it with: proxroll rehearse --scenario FILE`,
    ...(requestedFaults.length === 0 ? [] : [`Injected faults: ${requestedFaults.map((requested) => requested.text).join('; ')}`]),
    ...missing.map((text) => `Not simulated: ${text}`),
    ...(config.windows.length === 0
      ? []
      : ['The maintenance windows are omitted, because a replay always starts on a Sunday at 04:00 UTC.']),
  ];
  const selections = Object.entries(scenario.selections ?? {}).flatMap(([stage, { patched, skipped }]) =>
    patched.length + skipped.length === 0 ? [] : [[stage, { patched, skipped: skipped.map(omitPrivateReason) }] as const],
  );
  const settings = getNonDefaultConfig(omitScheduleWindows(scenario.schedule === undefined ? config : configSchema.parse(scenario.config)));
  const file = {
    intent: `The rehearsal of ${cluster} must end as it did when it was saved`,
    world: 'empty',
    'own-node': scenario.ownNode,
    seed: scenario.seed,
    ...omitUndefined({ targets: scenario.targets, schedule: scenario.schedule }),
    ...(selections.length === 0 ? {} : { selections: Object.fromEntries(selections) }),
    ...serializeWorldSpec(scenario.world),
    config: convertPrivateSettings(settings, '', publicSettings),
    do: requestedFaults.map((requested) => requested.written),
    expect: buildExpectations(end),
  };
  return `${comments.map((text) => `# ${text}\n`).join('')}${stringify(file, { lineWidth: 0 })}`;
}

function omitScheduleWindows(config: Config): Config {
  const entries = Object.entries(config.schedules).map(([name, { windows: _windows, ...entry }]) => [name, entry] as const);
  return { ...config, schedules: Object.fromEntries(entries) };
}

/** A reason may quote whatever a machine has printed. */
function omitPrivateReason({
  remedy: _remedy,
  causes: _causes,
  leftByApproval: _leftByApproval,
  failedElsewhere: _failedElsewhere,
  withheldCommand: _withheldCommand,
  ...skipped
}: SkippedMachine): SkippedMachine {
  return skipped.upToDate === true ? skipped : { ...skipped, why: 'it was skipped on the cluster that was copied' };
}

/** Returns only the settings that differ from the defaults, which keeps the file short. */
function getNonDefaultConfig(config: Config): Readonly<Record<string, unknown>> {
  const defaults = configSchema.parse({}) as Readonly<Record<string, unknown>>;
  const kept = Object.entries(config).filter(([key]) => !omittedConfigKeys.includes(key as keyof Config));
  const changed = diffFromDefaults(Object.fromEntries(kept), defaults);
  // The default of `extra_moves` depends on which other limits are written.
  const { extra_moves } = config.limits;
  if (configSchema.parse({ limits: changed['limits'] }).limits.extra_moves === extra_moves) return changed;
  return { ...changed, limits: { ...(changed['limits'] as object), extra_moves } };
}

function diffFromDefaults(
  value: Readonly<Record<string, unknown>>,
  defaults: Readonly<Record<string, unknown>>,
): Readonly<Record<string, unknown>> {
  return Object.fromEntries(
    Object.entries(value).flatMap(([key, item]) => {
      const other = defaults[key];
      if (isDeepStrictEqual(item, other)) return [];
      return [[key, isRecord(item) && isRecord(other) ? diffFromDefaults(item, other) : item]];
    }),
  );
}

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function buildExpectations(end: RehearsalOutcome): ScenarioExpectations {
  switch (end.kind) {
    case 'paused':
      return { run: 'paused', pause: end.code };
    case 'finished':
    case 'goes-on':
    case 'nothing-to-do':
      return { run: 'finished' };
    case 'blocked':
    case 'away':
    case 'abandoned':
    case 'busy':
    case 'failed':
      return { run: end.kind };
    // A run that hangs is a bug, so the saved scenario expects it to finish.
    case 'stuck':
      return { run: 'finished' };
    default:
      return end satisfies never;
  }
}

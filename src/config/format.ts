/** Formats the effective configuration: as YAML, as a list of changed settings, or as a short summary. */
import { isDeepStrictEqual } from 'node:util';
import { stringify } from 'yaml';
import { planUpdateCommand } from '../model/plan/update-command.ts';
import { describeArgv, describeUrl } from '../model/secrets/public-form.ts';
import { pluralize } from '../model/text/format.ts';
import { formatMaintenanceWindow } from '../model/maintenance-windows/maintenance-window.ts';
import { formatScheduledStart, parseSchedule } from '../model/schedules/schedule-syntax.ts';
import { listConfigKeys, isYamlMapping, getValueAtPath } from './schema-keys.ts';
import { listUnifiControllers, listConfiguredMachines } from './machine-settings.ts';
import { findGuestConfigByVmid, listSelectingKeys, parseExclusion } from './guest-patching.ts';
import { configSchema, type Config } from './schema.ts';
import { formatTruncatedList } from '../model/text/truncated-list.ts';
import { convertPrivateSettings, type PrivateSettingConverters } from './public-config.ts';
import { listNodesWithout } from './node-settings.ts';

interface Setting {
  readonly path: readonly string[];
  readonly value: unknown;
  readonly defaultValue: unknown;
  readonly isChanged: boolean;
}

function listSettings(config: Config): readonly Setting[] {
  return listConfigKeys().flatMap(({ path, group, defaultValue }) => {
    const value = getValueAtPath(config, path);
    return group ? [] : [{ path, value, defaultValue, isChanged: !isDeepStrictEqual(value, defaultValue) }];
  });
}

/**
 * Formats the settings as valid YAML. Each setting gets a trailing comment: `# default: VALUE` if it was changed, and `# default`
 * otherwise. Commands and URLs are complete, so the text must not be stored or sent.
 */
export function formatConfigAsYaml(config: Config, which: 'changed' | 'all'): string {
  const all = listSettings(config);
  const shown = all.filter(({ isChanged }) => isChanged || which === 'all');
  const lines = shown.flatMap(({ path, value, defaultValue, isChanged }, at) => {
    const [key = '', group] = [...path].reverse();
    const indent = group === undefined ? '' : '  ';
    const isFirst = group !== undefined && group !== shown[at - 1]?.path.at(-2);
    const comment = `  # ${isChanged ? `default: ${formatInlineYaml(defaultValue)}` : 'default'}`;
    // Mappings such as `machines` and `receivers` get one line for each entry.
    const entries = isYamlMapping(value)
      ? Object.entries(value).map(([name, entry]) => `${indent}  ${formatInlineYaml({ [name]: entry }).slice(1, -1)}`)
      : [];
    const setting =
      entries.length === 0 ? [`${indent}${key}: ${formatInlineYaml(value)}${comment}`] : [`${indent}${key}:${comment}`, ...entries];
    return [...(isFirst ? [`${group}:`] : []), ...setting];
  });
  const others = all.length - shown.length;
  const rest = shown.length === 0 ? `# All ${others} settings have their defaults.` : `# The other ${others} settings have their defaults.`;
  return [
    ...lines,
    others === 0 ? '# To see what a setting means: proxroll explain KEY' : `${rest} To see them: proxroll config show --all`,
  ].join('\n');
}

export function formatInlineYaml(value: unknown): string {
  return stringify(value, { collectionStyle: 'flow', lineWidth: 0, flowCollectionPadding: false }).trimEnd();
}

const maxValueLength = 80;

const publicDescriptions: PrivateSettingConverters = {
  argv: (argv) => describeArgv(argv),
  shellCode: (code) => planUpdateCommand(code).summary,
  url: describeUrl,
};

/**
 * Returns one short line per setting that differs from its default, such as `reboot: always`. Receivers and hooks show only their name and
 * kind, because the rest may be secret.
 */
export function listChangedSettings(config: Config): readonly string[] {
  return listSettings(config)
    .filter(({ isChanged }) => isChanged)
    .map(({ path, value }) => {
      const text = formatWithoutSecrets(path, value, config);
      return `${path.join('.')}: ${text.length <= maxValueLength ? text : `${text.slice(0, maxValueLength - 1)}…`}`;
    });
}

function formatWithoutSecrets(path: readonly string[], value: unknown, { receivers, hooks }: Config): string {
  const [key] = path;
  if (key === 'receivers') return formatReceivers(receivers);
  if (key !== 'hooks') return formatInlineYaml(convertPrivateSettings(value, path.at(-1) ?? '', publicDescriptions));
  return Object.entries(hooks)
    .map(([name, hook]) => `${name} (${hook.for})`)
    .join(', ');
}

function formatReceivers(receivers: Config['receivers']): string {
  const texts = Object.entries(receivers).map(([name, { kind }]) => `${name} (${kind})`);
  return texts.length === 0 ? 'none' : texts.join(', ');
}

/**
 * Describes the configuration in a few lines, so that `config check` reveals a misread setting before a run does. Returns no
 * lines if every setting has its default.
 */
export function summarizeConfig(config: Config): readonly string[] {
  const { windows, time_zone, guests, certificates, exporters, receivers } = config;
  const defaults = configSchema.parse({});
  const others = listChangedSettings({
    ...config,
    ...{
      schedules: {},
      windows: [],
      time_zone: defaults.time_zone,
      nodes: {},
      machines: {},
      certificates: {},
      exporters: {},
    },
    guests: defaults.guests,
    receivers: defaults.receivers,
  });
  if (listChangedSettings(config).length === 0) return [];
  const machines = listConfiguredMachines(config).map(([name, { kind }]) => `${name} (${kind})`);
  const devices = listUnifiControllers(config).flatMap(([, controller]) => Object.values(controller.devices));
  const zone = time_zone === 'local' ? 'local time' : time_zone;
  return [
    ...(Object.keys(config.schedules).length > 0 && windows.length === 0
      ? []
      : [`When: ${windows.length === 0 ? 'any time' : `${windows.map(formatMaintenanceWindow).join('; ')}, ${zone}`}`]),
    ...summarizeSchedules(config, zone),
    ...summarizeNodes(config),
    `Guests of a node that reboots: ${formatTruncatedList(listPolicies(guests))}`,
    ...summarizeGuestPatching({ guests }),
    ...formatCountedList('machine', 'is patched', 'are patched', machines),
    ...formatCountedList('UniFi device', 'is updated', 'are updated', devices),
    ...formatCountedList('certificate', 'is renewed', 'are renewed', Object.keys(certificates)),
    ...Object.entries(exporters).map(([kind, { on }]) => `Exporter ${kind} on: ${formatTruncatedList(on.map(String))}`),
    `Notifications to: ${formatReceivers(receivers)}`,
    ...(others.length === 0 ? [] : [`Other changed settings: ${formatTruncatedList(others)}`]),
  ];
}

function summarizeSchedules({ schedules }: Config, zone: string): readonly string[] {
  return Object.entries(schedules).map(([name, { schedule, ...settings }]) => {
    const times = parseSchedule(schedule).map(formatScheduledStart).join('; ');
    return `Schedule ${name} starts: ${times}, ${zone}${Object.keys(settings).length === 0 ? '' : `, with ${formatInlineYaml(settings)}`}`;
  });
}

function listPolicies({ policy: { all = 'migrate', ...others } }: Config['guests']): readonly string[] {
  return [all, ...Object.entries(others).map(([selector, policy]) => `${selector}: ${policy}`)];
}

function summarizeGuestPatching(config: Pick<Config, 'guests'>): readonly string[] {
  const entries = Object.entries(config.guests.patch);
  const selecting = new Set(listSelectingKeys(config));
  const findName = (key: string) => findGuestConfigByVmid(config, Number(key))?.name;
  const single = [...selecting].flatMap((key) => (findName(key) === undefined ? [] : [`${key} (${findName(key) ?? ''})`]));
  const groups = [...selecting].filter((key) => findName(key) === undefined && key !== 'all');
  const withSnapshot = entries.filter(([, entry]) => typeof entry === 'object' && (entry.snapshot ?? false) !== false).map(([key]) => key);
  const withBackup = entries.flatMap(([key, entry]) =>
    typeof entry === 'object' && typeof entry.backup === 'string' ? `${key} (to ${entry.backup})` : [],
  );
  const excluded = entries
    .filter(([key]) => !selecting.has(key))
    .map(([key, entry]) => (parseExclusion(entry) === false ? key : `${key} (never)`));
  const formatLine = (label: string, keys: readonly string[]) => (keys.length === 0 ? [] : [`${label}: ${formatTruncatedList(keys)}`]);
  return [
    ...(selecting.has('all') ? ['All running guests are patched, including ones created later'] : []),
    ...formatLine('Guests that match one of these are patched', groups),
    // Beside a group, a count would read like the total.
    ...(single.length === selecting.size
      ? formatCountedList('guest', 'is patched', 'are patched', single)
      : formatLine('Guests that are patched with their own settings', single)),
    ...formatLine('Guests that are not patched', excluded),
    ...formatLine('Snapshots are turned on for', withSnapshot),
    ...formatLine('Without a snapshot, a backup is made for', withBackup),
  ];
}

function summarizeNodes(config: Config): readonly string[] {
  const own = Object.entries(config.nodes).flatMap(([node, { patch: _patch, receive_guests: _receives, ...settings }]) =>
    Object.keys(settings).length === 0 ? [] : [`${node} ${formatInlineYaml(settings)}`],
  );
  const lists: readonly (readonly [string, readonly string[]])[] = [
    ['Nodes that are not patched', listNodesWithout('patch', config)],
    ['Nodes that receive no guests', listNodesWithout('receive_guests', config)],
    ['Nodes with their own settings', own],
  ];
  return lists.flatMap(([title, items]) => (items.length === 0 ? [] : [`${title}: ${formatTruncatedList(items)}`]));
}

function formatCountedList(noun: string, singularVerb: string, pluralVerb: string, names: readonly string[]): readonly string[] {
  return names.length === 0
    ? []
    : [`${pluralize(names.length, noun)} ${names.length === 1 ? singularVerb : pluralVerb}: ${formatTruncatedList(names)}`];
}

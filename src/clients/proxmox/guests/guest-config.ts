/** Parses the settings in guest config files that determine whether a guest can be migrated. */
import { omitUndefined } from '../../../model/omit-undefined.ts';
import type { GuestConfig, GuestFacts, GuestKind, GuestVolume, MappedDevice } from '../../../model/guests/guest.ts';
import { knownValue, unknownValue, type QueryResult } from '../../../model/query-result.ts';
import { withLargeOutputLimit, readOnlyCommand, commandTimeoutsMs } from '../../core/command.ts';
import { parsePveBoolean } from '../pve-boolean.ts';
import { getPropertyStringUnnamedValue, getPropertyStringValue } from './property-string.ts';
import { splitAndSortList } from '../../core/lenient-json.ts';
import { listRequiredHostPaths } from './required-paths.ts';
import { rawQuery, nonEmptyLines, createUnparsableOutputError, type Query, type CommandOutputOrigin } from '../../core/query.ts';

export interface GuestConfigFile {
  readonly node: string;
  readonly kind: GuestKind;
  /** The guest's parsed configuration. If the file is damaged, the value is unknown, with a reason that names the invalid line. */
  readonly config: QueryResult<GuestConfig>;
  /** The template flag, the tags and the lock are available even if the file is damaged. */
  readonly marks: GuestMetadata;
  readonly name: string | undefined;
  /** These are the MAC addresses of the guest's network interfaces, in lower case. */
  readonly macs: readonly string[];
  /** The IP addresses that Proxmox VE gives a container, or a VM through cloud-init. */
  readonly staticAddresses: readonly string[];
}

export type GuestMetadata = Pick<GuestFacts, 'template' | 'tags' | 'lock'>;

/**
 * Reads all guest configs in the cluster, keyed by VMID. A guest is omitted if its file could not be read or appeared on two nodes, which
 * happens during a migration.
 */
export const guestConfigsQuery: Query<ReadonlyMap<number, GuestConfigFile>> = rawQuery(
  withLargeOutputLimit(readOnlyCommand(commandTimeoutsMs.file, 'grep', '-rsH', '', '/etc/pve/nodes', '--include=*.conf')),
  (result, source, fail) => {
    // Exit code 1 means that there are no guests. Exit code 2 means that a file disappeared while grep ran, and the other files are still
    // valid.
    if (result.exitCode > 2 || (result.exitCode === 2 && result.stdout === '')) throw fail();
    return indexConfigsByVmid(splitGrepOutputByFile(result.stdout, source));
  },
);

/** Reads the configs of these guests, keyed by VMID. It fails unless every file was read completely. An empty file is omitted. */
export function selectedGuestConfigsQuery(
  guests: readonly Pick<GuestFacts, 'vmid' | 'kind' | 'node'>[],
): Query<ReadonlyMap<number, GuestConfigFile>> {
  const guestsByPath = new Map(
    guests.map((guest) => [`${nodesFolder}${guest.node}/${guest.kind === 'lxc' ? 'lxc' : 'qemu-server'}/${guest.vmid}.conf`, guest]),
  );
  return rawQuery(
    withLargeOutputLimit(readOnlyCommand(commandTimeoutsMs.file, 'grep', '-H', '', ...guestsByPath.keys())),
    (result, source, fail) => {
      if (result.exitCode > 1) throw fail();
      return new Map(
        [...splitGrepOutputByFile(result.stdout, source)].map(([path, printed]) => {
          const guest = guestsByPath.get(path);
          if (guest === undefined) throw createUnparsableOutputError(source, 'the name of a file', path);
          const { vmid, node, kind } = guest;
          return [vmid, { node, kind, ...parseConfigFile(path, kind, extractFileLines(printed, path)) }];
        }),
      );
    },
  );
}

const nodesFolder = '/etc/pve/nodes/';

function splitGrepOutputByFile(stdout: string, source: CommandOutputOrigin): ReadonlyMap<string, string> {
  const files = new Map<string, string>();
  for (let start = 0, next = 0; start < stdout.length; start = next) {
    const lineEnd = endOfLine(stdout, start);
    const end = stdout.indexOf('.conf:', start + nodesFolder.length) + '.conf'.length;
    if (!stdout.startsWith(nodesFolder, start) || end < start + nodesFolder.length || end >= lineEnd)
      throw createUnparsableOutputError(source, 'a line', stdout.slice(start, lineEnd));
    const values = stdout.slice(start, end + 1);
    next = lineEnd;
    while (stdout.startsWith(values, next)) next = endOfLine(stdout, next);
    files.set(values.slice(0, -1), stdout.slice(start, next));
  }
  return files;
}

function endOfLine(text: string, from: number): number {
  const end = text.indexOf('\n', from);
  return end === -1 ? text.length : end + 1;
}

interface CachedConfig extends Omit<GuestConfigFile, 'node' | 'kind'> {
  /**
   * The part of grep's output that belongs to this config file. The string is replaced on every read, even if it is unchanged. It is a
   * slice of the complete output, so keeping the old string would keep the old output in memory.
   */
  readonly printed: string;
}

/** Parsed files are cached, because usually only one or two out of hundreds change between polls. */
let configCache: ReadonlyMap<string, CachedConfig> = new Map();

function indexConfigsByVmid(files: ReadonlyMap<string, string>): ReadonlyMap<number, GuestConfigFile> {
  const configs = new Map<number, GuestConfigFile>();
  const duplicates = new Set<number>();
  const newCache = new Map<string, CachedConfig>();
  for (const [path, printed] of files) {
    const [, node, kindFolder, id] = /^\/etc\/pve\/nodes\/([^/]+)\/(qemu-server|lxc)\/(\d+)\.conf$/.exec(path) ?? [];
    if (node === undefined || id === undefined) continue;
    const vmid = Number(id);
    if (configs.has(vmid)) duplicates.add(vmid);
    const kind = kindFolder === 'lxc' ? 'lxc' : 'qemu';
    const cached = configCache.get(path);
    const { config, marks, name, macs, staticAddresses } =
      cached?.printed === printed ? cached : parseConfigFile(path, kind, extractFileLines(printed, path));
    newCache.set(path, { printed, config, marks, name, macs, staticAddresses });
    configs.set(vmid, { node, kind, config, marks, name, macs, staticAddresses });
  }
  configCache = newCache;
  for (const vmid of duplicates) configs.delete(vmid);
  return configs;
}

/**
 * Returns one file's lines from grep's output, without the path prefix. The lines are joined and split again to force a copy, because a
 * string slice would keep grep's whole output in memory.
 */
function extractFileLines(printed: string, path: string): readonly string[] {
  const lines = nonEmptyLines(printed).map((line) => line.slice(path.length + 1));
  return lines.join('\n').split('\n');
}

function parseConfigFile(path: string, kind: GuestKind, lines: readonly string[]): Omit<GuestConfigFile, 'node' | 'kind'> {
  const values = new Map(parseCurrentSection(lines));
  const lock = values.get('lock') ?? '';
  const macs = [...values].flatMap(([key, value]) =>
    /^net\d+$/.test(key) ? (/[=,]((?:[0-9a-f]{2}:){5}[0-9a-f]{2})(?:,|$)/i.exec(value)?.[1]?.toLowerCase() ?? []) : [],
  );
  const staticAddresses = [...values].flatMap(([key, value]) => (/^(net|ipconfig)\d+$/.test(key) ? parseStaticAddresses(value) : []));
  const marks = {
    template: parsePveBoolean(values.get('template')) === true,
    tags: splitAndSortList(values.get('tags')),
    ...(lock === '' ? {} : { lock }),
  };
  return {
    config: parseUnlessDamaged(path, kind, lines, macs),
    marks,
    name: values.get(kind === 'lxc' ? 'hostname' : 'name'),
    macs,
    staticAddresses,
  };
}

function parseStaticAddresses(value: string): readonly string[] {
  return ['ip', 'ip6'].flatMap((key) => /^([\da-f.:]+)\/\d+$/.exec(getPropertyStringValue(value, key)?.toLowerCase() ?? '')?.[1] ?? []);
}

function parseUnlessDamaged(path: string, kind: GuestKind, lines: readonly string[], macs: readonly string[]): QueryResult<GuestConfig> {
  const invalidLine = findInvalidConfigLine(lines);
  if (invalidLine === undefined) return knownValue({ ...parseGuestConfig(kind, lines), ...(macs.length === 0 ? {} : { macs }) });
  return unknownValue(`${path}:${invalidLine.line}: this line is not valid in a guest config file`);
}

/**
 * Parses the current configuration, which ends at the first `[…]` header. The later sections hold snapshots and pending changes.
 *
 * @param lines The lines of the config file, or the equivalent output of `qm config` or `pct config`.
 */
export function parseGuestConfig(kind: GuestKind, lines: readonly string[]): GuestConfig {
  const keys = parseCurrentSection(lines);
  const bridges = keys.flatMap(([key, value]) => (/^net\d+$/.test(key) ? (getPropertyStringValue(value, 'bridge') ?? []) : []));
  const values = new Map(keys);
  const mapped = kind === 'qemu' ? keys.flatMap(([key, value]) => parseMappedDevice(key, value) ?? []) : [];
  // Pending changes are in the section [PENDING] for a VM, and in [pve:pending] for a container.
  const snapshots = listSectionNames(lines).filter((section) => !/^(PENDING$|pve:pending$|special:)/.test(section));
  const heldImages = kind === 'qemu' ? listSnapshotImages(lines) : [];
  const startup = values.get('startup') ?? '';
  const volumes = keys.flatMap(([key, value]) => (kind === 'qemu' ? parseVmVolume(key, value) : parseContainerVolume(key, value)) ?? []);
  const needs = listRequiredHostPaths(kind, keys, volumes);
  const allowedDevices = keys.flatMap(([key, value]) => (key === 'lxc.cgroup2.devices.allow' ? parseDeviceRule(value) : []));
  const processors = Number(values.get('sockets') ?? '1') * Number(values.get('cores') ?? '1');
  const boundFrom = kind === 'qemu' ? findLowestCpu(values.get('affinity') ?? '') : undefined;
  return {
    volumes,
    pinnedBy: keys.flatMap(([key, value]) => (preventsLiveMigration(kind, key, value) ? [key] : [])),
    bridges: [...new Set(bridges)].sort(),
    cpuType: kind === 'lxc' ? '' : parseCpuType(values.get('cpu'), values.get('args')),
    onBoot: parsePveBoolean(values.get('onboot')) === true,
    ...(mapped.length === 0 ? {} : { mapped }),
    ...(snapshots.length === 0 ? {} : { snapshots }),
    ...(heldImages.length === 0 ? {} : { heldImages }),
    ...omitUndefined({
      machine: getPropertyStringUnnamedValue(values.get('machine') ?? '', 'type'),
      hugepages: values.get('hugepages'),
      uid: /^[\w-]{1,64}$/.exec(getPropertyStringValue(values.get('meta') ?? '', 'uid') ?? '')?.[0],
      agent: kind === 'qemu' ? values.get('agent') : undefined,
      createdAtMs: parseInteger(getPropertyStringValue(values.get('meta') ?? '', 'ctime'), 1000),
      balloonBytes: parseInteger(values.get('balloon'), 1024 ** 2),
      startOrder: parseInteger(/(?:^|,)\s*(?:order=)?(\d+)(?=\s*(?:,|$))/.exec(startup)?.[1]),
      shutdownS: parseInteger(getPropertyStringValue(startup, 'down')),
      startDelayS: parseInteger(getPropertyStringValue(startup, 'up')),
    }),
    ...(/^w(in|xp|2k|vista)/.test(values.get('ostype') ?? '') ? { isWindows: true as const } : {}),
    ...((values.get('entrypoint') ?? '/sbin/init') === '/sbin/init' ? {} : { hasOwnEntrypoint: true as const }),
    ...(getPropertyStringValue(values.get('vga') ?? '', 'clipboard') === 'vnc' ? { vncClipboard: true as const } : {}),
    ...(needs.length === 0 ? {} : { needs }),
    ...(allowedDevices.length === 0 ? {} : { allowedDevices }),
    // The CPU count is recorded only for VMs. A container's `cores` setting is just an upper limit, so the container can also start on a
    // node with fewer cores.
    ...(kind === 'qemu' && processors > 1 ? { processors } : {}),
    ...(boundFrom === undefined || boundFrom === 0 ? {} : { boundFrom }),
  };
}

/** Returns the numbers of a rule such as `c 195:* rwm`. The type `a` stands for all devices. */
function parseDeviceRule(rule: string): readonly string[] {
  if (/^a(\s|$)/.test(rule)) return ['*:*'];
  return /^[bc]\s+((?:\d+|\*):(?:\d+|\*))(?:\s|$)/.exec(rule)?.slice(1) ?? [];
}

function parseInteger(text = '', factor = 1): number | undefined {
  return /^\d+$/.test(text) ? Number(text) * factor : undefined;
}

/** Returns the lowest CPU number in a list such as `0,5,8-11`. */
function findLowestCpu(list: string): number | undefined {
  const numbers = list.match(/\d+/g)?.map(Number) ?? [];
  return numbers.length === 0 ? undefined : Math.min(...numbers);
}

function listSectionNames(lines: readonly string[]): readonly string[] {
  return lines.flatMap((line) => /^\[([^\]]+)\]\s*$/.exec(line)?.[1] ?? []);
}

/** Lists the ISO images that are attached in snapshots or pending changes. */
function listSnapshotImages(lines: readonly string[]): readonly GuestVolume[] {
  const first = lines.findIndex((line) => line.startsWith('['));
  const rest = first === -1 ? [] : lines.slice(first);
  const images = rest.flatMap((line) => {
    const [key, value] = parseKeyValue(line) ?? [];
    const volume = key === undefined || value === undefined ? undefined : parseVmVolume(key, value);
    return volume?.use === 'iso' ? [volume] : [];
  });
  return images.filter((image, index) => images.findIndex(({ volume }) => volume === image.volume) === index);
}

function parseMappedDevice(key: string, value: string): MappedDevice | undefined {
  const [, deviceType] = /^(hostpci|usb|virtiofs)\d+$/.exec(key) ?? [];
  if (deviceType === undefined) return undefined;
  const mapping = deviceType === 'virtiofs' ? getPropertyStringUnnamedValue(value, 'dirid') : getPropertyStringValue(value, 'mapping');
  return mapping === undefined
    ? undefined
    : { key, kind: deviceType === 'hostpci' ? 'pci' : deviceType === 'usb' ? 'usb' : 'dir', mapping };
}

/**
 * Parses a `key: value` line of a guest config. A container's config may also have lines in LXC's own syntax, such as `lxc.mount.entry =
 * …`.
 */
function parseKeyValue(line: string): readonly [key: string, value: string] | undefined {
  const [, key, value] = /^([A-Za-z][\w.-]*(?=:)|lxc\.[\w.-]*(?=\s*=))\s*[:=](.*)$/s.exec(line) ?? [];
  return key === undefined || value === undefined ? undefined : [key, value.trim()];
}

/**
 * Finds the first line of a guest config that has invalid syntax. Such a line means that the file is damaged and cannot be used. Line
 * numbers start at 1.
 */
export function findInvalidConfigLine(lines: readonly string[]): { readonly line: number; readonly text: string } | undefined {
  const index = lines.findIndex(
    (line) => line.trim() !== '' && !/^#|^\[[^\]]+\]\s*$/.test(line) && !/^([a-zA-Z][\w.-]*:|lxc\.[\w.-]+\s*=)/.test(line),
  );
  const text = lines[index];
  return text === undefined ? undefined : { line: index + 1, text };
}

/** Reads a guest's name and tags from its config. The name is `undefined` for a VM that has none. */
export function parseGuestNameAndTags(text: string): { readonly name: string | undefined; readonly tags: readonly string[] } {
  const values = new Map(parseCurrentSection(text.split('\n')));
  return { name: values.get('name') ?? values.get('hostname'), tags: splitAndSortList(values.get('tags')) };
}

function parseCurrentSection(lines: readonly string[]): readonly (readonly [key: string, value: string])[] {
  const end = lines.findIndex((line) => line.startsWith('['));
  const current = end === -1 ? lines : lines.slice(0, end);
  return current.map(parseKeyValue).filter((found) => found !== undefined);
}

function parseVmVolume(key: string, value: string): GuestVolume | undefined {
  if (!/^(ide\d+|sata\d+|scsi\d+|virtio\d+|efidisk\d+|tpmstate\d+|unused\d+|vmstate)$/.test(key)) return undefined;
  const volume = getPropertyStringUnnamedValue(value, 'file');
  if (volume === undefined || volume === 'none') return undefined;
  return { key, ...parseStorageName(volume), volume, use: classifyVmVolume(key, value, volume), ...parseVolumeOptions(value, volume) };
}

function classifyVmVolume(key: string, value: string, volume: string): GuestVolume['use'] {
  if (/^(tpmstate\d+|vmstate)$/.test(key)) return 'state';
  if (/(^|[/:])vm-\d+-cloudinit(\.\w+)?$/.test(volume)) return 'cloud-init';
  return volume === 'cdrom' || getPropertyStringValue(value, 'media') === 'cdrom' ? 'iso' : 'disk';
}

function parseContainerVolume(key: string, value: string): GuestVolume | undefined {
  if (!/^(rootfs|mp\d+|unused\d+)$/.test(key)) return undefined;
  const volume = getPropertyStringUnnamedValue(value, 'volume');
  if (volume === undefined) return undefined;
  const use = volume.startsWith('/') ? 'bind-mount' : 'disk';
  const isReadOnly = use === 'bind-mount' && parsePveBoolean(getPropertyStringValue(value, 'ro')) === true;
  return { key, ...parseStorageName(volume), volume, use, ...parseVolumeOptions(value, volume), ...(isReadOnly ? { isReadOnly } : {}) };
}

function parseVolumeOptions(
  value: string,
  volume: string,
): Pick<GuestVolume, 'declaredShared' | 'bytes' | 'replicated' | 'backup' | 'cloneOf'> {
  // Linked clones look like `local:100/base-100-disk-0.qcow2/101/vm-101-disk-0.qcow2` or `zfs:basevol-100-disk-0/subvol-101-disk-0`
  // (parse_volname in pve-storage's plugins).
  const cloneOf = /^[^/:]*:(?:\d+\/)?(base(?:vol)?-\d+-[^/]+)\/./.exec(volume)?.[1];
  return {
    declaredShared: parsePveBoolean(getPropertyStringValue(value, 'shared')) === true,
    ...(parsePveBoolean(getPropertyStringValue(value, 'replicate')) === false ? { replicated: false as const } : {}),
    ...omitUndefined({
      bytes: parseSizeBytes(getPropertyStringValue(value, 'size')),
      backup: parsePveBoolean(getPropertyStringValue(value, 'backup')),
      cloneOf,
    }),
  };
}

/** A size is either a number of bytes or has a binary unit, as in `32G`, `4M` or `528K`. */
function parseSizeBytes(size: string | undefined): number | undefined {
  const [, amount, unit] = /^(\d+(?:\.\d+)?)([KMGT]?)$/.exec(size ?? '') ?? [];
  return amount === undefined
    ? undefined
    : Math.round(Number(amount) * 1024 ** ' KMGT'.indexOf(unit === undefined || unit === '' ? ' ' : unit));
}

/** The storage name precedes the first colon. A volume that is a path on the host has no storage. */
function parseStorageName(volume: string): { readonly storage?: string } {
  if (volume.startsWith('/')) return {};
  const colon = volume.indexOf(':');
  return colon > 0 ? { storage: volume.slice(0, colon) } : {};
}

/**
 * Returns whether a config entry prevents a VM from being live-migrated. Mapped devices are assumed to prevent it, because only some PCI
 * devices support live migration and the guest config does not say which.
 */
function preventsLiveMigration(kind: GuestKind, key: string, value: string): boolean {
  // A container's devices do not count here, because they usually exist on other nodes too. Whether they do is checked separately, through
  // `GuestConfig.needs`.
  if (kind === 'lxc') return false;
  if (/^usb\d+$/.test(key)) return getPropertyStringUnnamedValue(value, 'host') !== 'spice';
  if (/^serial\d+$/.test(key)) return value !== 'socket';
  return /^(hostpci\d+|parallel\d+|virtiofs\d+|ivshmem|amd-sev|intel-tdx)$/.test(key);
}

/**
 * Returns a VM's CPU type. If the config names no type, Proxmox VE uses `kvm64`. QEMU obeys the last `-cpu` option, so one in `args`
 * overrides the config.
 */
function parseCpuType(value = '', args = ''): string {
  const override = [...args.matchAll(/(?:^|\s)--?cpu\s+['"]?([\w.-]+)/g)].at(-1)?.[1];
  return override ?? getPropertyStringUnnamedValue(value, 'cputype') ?? 'kvm64';
}

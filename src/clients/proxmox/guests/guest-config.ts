/** Guest configs in pmxcfs: the part that decides whether a guest can move. */
import { omitUndefined } from '../../../model/omit-undefined.ts';
import type { GuestConfig, GuestFacts, GuestKind, GuestVolume, MappedDevice } from '../../../model/guests/guest.ts';
import { knownValue, unknownValue, type QueryResult } from '../../../model/query-result.ts';
import { withLargeOutputLimit, readOnlyCommand, commandTimeoutsMs } from '../../core/command.ts';
import { getDefaultProperty, getPropertyValue } from './property-string.ts';
import { splitSortedList } from '../../core/lenient-json.ts';
import { listRequiredHostPaths } from './required-paths.ts';
import { rawQuery, nonEmptyLines, unparsableOutput, type Query, type OutputOrigin } from '../../core/query.ts';

export interface GuestConfigFile {
  readonly node: string;
  readonly kind: GuestKind;
  /** Unknown for a damaged file; the reason names the line. */
  readonly config: QueryResult<GuestConfig>;
  /** Also found in a damaged file. */
  readonly marks: GuestMetadata;
  /** Of its network cards, in lower case. */
  readonly macs: readonly string[];
}

export type GuestMetadata = Pick<GuestFacts, 'template' | 'tags' | 'lock'>;

/** All guest configs of the cluster, by vmid. A guest is missing if its file could not be read or was on two nodes, as happens during a migration. */
export const guestConfigsQuery: Query<ReadonlyMap<number, GuestConfigFile>> = rawQuery(
  withLargeOutputLimit(readOnlyCommand(commandTimeoutsMs.file, 'grep', '-rsH', '', '/etc/pve/nodes', '--include=*.conf')),
  (answer, source, fail) => {
    // 1: no guest. 2: a file disappeared while grep ran; the others count.
    if (answer.exitCode > 2 || (answer.exitCode === 2 && answer.stdout === '')) throw fail();
    return indexConfigsByVmid(splitGrepOutputByFile(answer.stdout, source));
  },
);

const nodesFolder = '/etc/pve/nodes/';

function splitGrepOutputByFile(stdout: string, source: OutputOrigin): ReadonlyMap<string, string> {
  const files = new Map<string, string>();
  for (let start = 0, next = 0; start < stdout.length; start = next) {
    const lineEnd = endOfLine(stdout, start);
    const end = stdout.indexOf('.conf:', start + nodesFolder.length) + '.conf'.length;
    if (!stdout.startsWith(nodesFolder, start) || end < start + nodesFolder.length || end >= lineEnd)
      throw unparsableOutput(source, 'a line of grep', stdout.slice(start, lineEnd));
    const named = stdout.slice(start, end + 1);
    next = lineEnd;
    while (stdout.startsWith(named, next)) next = endOfLine(stdout, next);
    files.set(named.slice(0, -1), stdout.slice(start, next));
  }
  return files;
}

function endOfLine(text: string, from: number): number {
  const end = text.indexOf('\n', from);
  return end === -1 ? text.length : end + 1;
}

interface CachedConfig extends Omit<GuestConfigFile, 'node' | 'kind'> {
  /** As grep printed it. This keeps a part of the newest answer in memory, and of no other. */
  readonly printed: string;
}

/** Files of the last answer: of hundreds, only one or two change between two looks. */
let configCache: ReadonlyMap<string, CachedConfig> = new Map();

function indexConfigsByVmid(files: ReadonlyMap<string, string>): ReadonlyMap<number, GuestConfigFile> {
  const configs = new Map<number, GuestConfigFile>();
  const twice = new Set<number>();
  const read = new Map<string, CachedConfig>();
  for (const [path, printed] of files) {
    const [, node, kindFolder, id] = /^\/etc\/pve\/nodes\/([^/]+)\/(qemu-server|lxc)\/(\d+)\.conf$/.exec(path) ?? [];
    if (node === undefined || id === undefined) continue;
    const vmid = Number(id);
    if (configs.has(vmid)) twice.add(vmid);
    const kind = kindFolder === 'lxc' ? 'lxc' : 'qemu';
    const last = configCache.get(path);
    const { config, marks, macs } = last?.printed === printed ? last : parseConfigFile(path, kind, extractFileLines(printed, path));
    read.set(path, { printed, config, marks, macs });
    configs.set(vmid, { node, kind, config, marks, macs });
  }
  configCache = read;
  for (const vmid of twice) configs.delete(vmid);
  return configs;
}

/** A copy: a slice of the answer would keep the whole answer in memory. */
function extractFileLines(printed: string, path: string): readonly string[] {
  const lines = nonEmptyLines(printed).map((line) => line.slice(path.length + 1));
  return lines.join('\n').split('\n');
}

function parseConfigFile(path: string, kind: GuestKind, lines: readonly string[]): Omit<GuestConfigFile, 'node' | 'kind'> {
  const named = new Map(parseCurrentSection(lines));
  const lock = named.get('lock') ?? '';
  const macs = [...named].flatMap(([key, value]) =>
    /^net\d+$/.test(key) ? (/[=,]((?:[0-9a-f]{2}:){5}[0-9a-f]{2})(?:,|$)/i.exec(value)?.[1]?.toLowerCase() ?? []) : [],
  );
  const marks = { template: named.get('template') === '1', tags: splitSortedList(named.get('tags')), ...(lock === '' ? {} : { lock }) };
  return { config: parseUnlessDamaged(path, kind, lines), marks, macs };
}

function parseUnlessDamaged(path: string, kind: GuestKind, lines: readonly string[]): QueryResult<GuestConfig> {
  const strange = findInvalidConfigLine(lines);
  if (strange === undefined) return knownValue(parseGuestConfig(kind, lines));
  return unknownValue(`${path}:${strange.line}: this line is not part of a config file`);
}

/**
 * Reads the current section: what is before the first `[…]` header. The rest are snapshots and pending changes. @param lines of the file, or of `qm
 * config` and `pct config`, which print the same
 */
export function parseGuestConfig(kind: GuestKind, lines: readonly string[]): GuestConfig {
  const keys = parseCurrentSection(lines);
  const bridges = keys.flatMap(([key, value]) => (/^net\d+$/.test(key) ? (getPropertyValue(value, 'bridge') ?? []) : []));
  const named = new Map(keys);
  const mapped = kind === 'qemu' ? keys.flatMap(([key, value]) => parseMappedDevice(key, value) ?? []) : [];
  // Pending changes are below [PENDING] in a VM's file, below [pve:pending] in a container's.
  const snapshots = listSectionNames(lines).filter((section) => !/^(PENDING$|pve:pending$|special:)/.test(section));
  const heldImages = kind === 'qemu' ? listSnapshotImages(lines) : [];
  const startup = named.get('startup') ?? '';
  const volumes = keys.flatMap(([key, value]) => (kind === 'qemu' ? parseVmVolume(key, value) : parseContainerVolume(key, value)) ?? []);
  const needs = listRequiredHostPaths(kind, keys, volumes);
  const processors = Number(named.get('sockets') ?? '1') * Number(named.get('cores') ?? '1');
  const boundFrom = kind === 'qemu' ? findLowestCpu(named.get('affinity') ?? '') : undefined;
  return {
    volumes,
    pinnedBy: keys.flatMap(([key, value]) => (preventsLiveMigration(kind, key, value) ? [key] : [])),
    bridges: [...new Set(bridges)].sort(),
    cpuType: kind === 'lxc' ? '' : parseCpuType(keys.find(([key]) => key === 'cpu')?.[1]),
    onBoot: keys.some(([key, value]) => key === 'onboot' && value === '1'),
    ...(mapped.length === 0 ? {} : { mapped }),
    ...(snapshots.length === 0 ? {} : { snapshots }),
    ...(heldImages.length === 0 ? {} : { heldImages }),
    ...omitUndefined({
      machine: getDefaultProperty(named.get('machine') ?? '', 'type'),
      hugepages: named.get('hugepages'),
      agent: kind === 'qemu' ? named.get('agent') : undefined,
      createdAtMs: parseInteger(getPropertyValue(named.get('meta') ?? '', 'ctime'), 1000),
      balloonBytes: parseInteger(named.get('balloon'), 1024 ** 2),
      startOrder: parseInteger(/(?:^|,)\s*(?:order=)?(\d+)(?=\s*(?:,|$))/.exec(startup)?.[1]),
      shutdownS: parseInteger(getPropertyValue(startup, 'down')),
      startDelayS: parseInteger(getPropertyValue(startup, 'up')),
    }),
    ...(/^w(in|xp|2k|vista)/.test(named.get('ostype') ?? '') ? { isWindows: true as const } : {}),
    ...(getPropertyValue(named.get('vga') ?? '', 'clipboard') === 'vnc' ? { vncClipboard: true as const } : {}),
    ...(needs.length === 0 ? {} : { needs }),
    // `cores` of a container is only a limit: it also starts on a node with fewer.
    ...(kind === 'qemu' && processors > 1 ? { processors } : {}),
    ...(boundFrom === undefined || boundFrom === 0 ? {} : { boundFrom }),
  };
}

function parseInteger(text = '', factor = 1): number | undefined {
  return /^\d+$/.test(text) ? Number(text) * factor : undefined;
}

/** `0,5,8-11` */
function findLowestCpu(list: string): number | undefined {
  const numbers = list.match(/\d+/g)?.map(Number) ?? [];
  return numbers.length === 0 ? undefined : Math.min(...numbers);
}

function listSectionNames(lines: readonly string[]): readonly string[] {
  return lines.flatMap((line) => /^\[([^\]]+)\]\s*$/.exec(line)?.[1] ?? []);
}

/** Images in drives of snapshots and of pending changes. */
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
  const [, word] = /^(hostpci|usb|virtiofs)\d+$/.exec(key) ?? [];
  if (word === undefined) return undefined;
  const mapping = word === 'virtiofs' ? getDefaultProperty(value, 'dirid') : getPropertyValue(value, 'mapping');
  return mapping === undefined ? undefined : { key, kind: word === 'hostpci' ? 'pci' : word === 'usb' ? 'usb' : 'dir', mapping };
}

/** Raw entries may be written as lxc does, `lxc.mount.entry = …`; pct reads both. */
function parseKeyValue(line: string): readonly [key: string, value: string] | undefined {
  const [, key, value] = /^([A-Za-z][\w.-]*(?=:)|lxc\.[\w.-]*(?=\s*=))\s*[:=](.*)$/s.exec(line) ?? [];
  return key === undefined || value === undefined ? undefined : [key, value.trim()];
}

/** Finds a line that belongs in no config file: then the file is damaged, and nothing in it is used. Lines count from 1. */
export function findInvalidConfigLine(lines: readonly string[]): { readonly line: number; readonly text: string } | undefined {
  const index = lines.findIndex(
    (line) => line.trim() !== '' && !/^#|^\[[^\]]+\]\s*$/.test(line) && !/^([a-zA-Z][\w.-]*:|lxc\.[\w.-]+\s*=)/.test(line),
  );
  const text = lines[index];
  return text === undefined ? undefined : { line: index + 1, text };
}

/** A VM may have no name. */
export function parseGuestNameAndTags(text: string): { readonly name: string | undefined; readonly tags: readonly string[] } {
  const named = new Map(parseCurrentSection(text.split('\n')));
  return { name: named.get('name') ?? named.get('hostname'), tags: splitSortedList(named.get('tags')) };
}

function parseCurrentSection(lines: readonly string[]): readonly (readonly [key: string, value: string])[] {
  const end = lines.findIndex((line) => line.startsWith('['));
  const current = end === -1 ? lines : lines.slice(0, end);
  return current.map(parseKeyValue).filter((found) => found !== undefined);
}

function parseVmVolume(key: string, value: string): GuestVolume | undefined {
  if (!/^(ide\d+|sata\d+|scsi\d+|virtio\d+|efidisk\d+|tpmstate\d+|unused\d+|vmstate)$/.test(key)) return undefined;
  const volume = getDefaultProperty(value, 'file');
  if (volume === undefined || volume === 'none') return undefined;
  return { key, ...parseStorageName(volume), volume, use: classifyVmVolume(key, value, volume), ...parseVolumeOptions(value, volume) };
}

function classifyVmVolume(key: string, value: string, volume: string): GuestVolume['use'] {
  if (/^(tpmstate\d+|vmstate)$/.test(key)) return 'state';
  if (/(^|[/:])vm-\d+-cloudinit(\.\w+)?$/.test(volume)) return 'cloud-init';
  return volume === 'cdrom' || getPropertyValue(value, 'media') === 'cdrom' ? 'iso' : 'disk';
}

function parseContainerVolume(key: string, value: string): GuestVolume | undefined {
  if (!/^(rootfs|mp\d+|unused\d+)$/.test(key)) return undefined;
  const volume = getDefaultProperty(value, 'volume');
  if (volume === undefined) return undefined;
  const use = volume.startsWith('/') ? 'bind-mount' : 'disk';
  return { key, ...parseStorageName(volume), volume, use, ...parseVolumeOptions(value, volume) };
}

function parseVolumeOptions(value: string, volume: string): Pick<GuestVolume, 'declaredShared' | 'bytes' | 'replicated' | 'cloneOf'> {
  // `local:100/base-100-disk-0.qcow2/101/vm-101-disk-0.qcow2`, `zfs:basevol-100-disk-0/subvol-101-disk-0` (parse_volname of pve-storage's plugins).
  const cloneOf = /^[^/:]*:(?:\d+\/)?(base(?:vol)?-\d+-[^/]+)\/./.exec(volume)?.[1];
  return {
    declaredShared: getPropertyValue(value, 'shared') === '1',
    ...(getPropertyValue(value, 'replicate') === '0' ? { replicated: false as const } : {}),
    ...omitUndefined({ bytes: parseSizeBytes(getPropertyValue(value, 'size')), cloneOf }),
  };
}

/** `size=32G`, `size=4M`, `size=528K`, or plain bytes. */
function parseSizeBytes(size: string | undefined): number | undefined {
  const [, amount, unit] = /^(\d+(?:\.\d+)?)([KMGT]?)$/.exec(size ?? '') ?? [];
  return amount === undefined
    ? undefined
    : Math.round(Number(amount) * 1024 ** ' KMGT'.indexOf(unit === undefined || unit === '' ? ' ' : unit));
}

/** The text before the first colon; a path on the host has none. */
function parseStorageName(volume: string): { readonly storage?: string } {
  if (volume.startsWith('/')) return {};
  const colon = volume.indexOf(':');
  return colon > 0 ? { storage: volume.slice(0, colon) } : {};
}

/** What prevents a live migration. Mapped devices count too: only some PCI devices can migrate, and the config does not tell which. */
function preventsLiveMigration(kind: GuestKind, key: string, value: string): boolean {
  // Other nodes usually have the same: see `needs`.
  if (kind === 'lxc') return false;
  if (/^usb\d+$/.test(key)) return getDefaultProperty(value, 'host') !== 'spice';
  if (/^serial\d+$/.test(key)) return value !== 'socket';
  return /^(hostpci\d+|parallel\d+|virtiofs\d+|ivshmem|amd-sev|intel-tdx)$/.test(key);
}

/** qm uses kvm64 if the config names no type. */
function parseCpuType(value: string | undefined): string {
  return (value === undefined ? undefined : getDefaultProperty(value, 'cputype')) ?? 'kvm64';
}

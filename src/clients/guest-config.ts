/** Guest configs in pmxcfs: the part that decides whether a guest can move. */
import { defined } from '../model/defined.ts';
import type { GuestConfig, GuestFacts, GuestKind, GuestVolume, MappedDevice } from '../model/guest.ts';
import { known, unknown, type Reading } from '../model/reading.ts';
import { ofWholeCluster, reads, deadlines } from './at.ts';
import { mainPart, optionIn } from './config-value.ts';
import { listIn } from './foreign-json.ts';
import { neededPaths } from './needed-paths.ts';
import { answerQuery, filledLines, unparsable, type Query, type Source } from './query.ts';

export interface PlacedConfig {
  readonly node: string;
  readonly kind: GuestKind;
  /** Unknown for a damaged file; the reason names the line. */
  readonly config: Reading<GuestConfig>;
  /** Also found in a damaged file. */
  readonly marks: GuestMarks;
  /** Of its network cards, in lower case. */
  readonly macs: readonly string[];
}

export type GuestMarks = Pick<GuestFacts, 'template' | 'tags' | 'lock'>;

/** All guest configs of the cluster, by vmid. A guest is missing if its file could not be read or was on two nodes, as happens during a migration. */
export const guestConfigsQuery: Query<ReadonlyMap<number, PlacedConfig>> = answerQuery(
  ofWholeCluster(reads(deadlines.file, 'grep', '-rsH', '', '/etc/pve/nodes', '--include=*.conf')),
  (answer, source, fail) => {
    // 1: no guest. 2: a file disappeared while grep ran; the others count.
    if (answer.exitCode > 2 || (answer.exitCode === 2 && answer.stdout === '')) throw fail();
    return configsByVmid(filesIn(answer.stdout, source));
  },
);

const folder = '/etc/pve/nodes/';

function filesIn(stdout: string, source: Source): ReadonlyMap<string, string> {
  const files = new Map<string, string>();
  for (let start = 0, next = 0; start < stdout.length; start = next) {
    const lineEnd = endOfLine(stdout, start);
    const end = stdout.indexOf('.conf:', start + folder.length) + '.conf'.length;
    if (!stdout.startsWith(folder, start) || end < start + folder.length || end >= lineEnd)
      throw unparsable(source, 'a line of grep', stdout.slice(start, lineEnd));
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

interface ReadConfig extends Omit<PlacedConfig, 'node' | 'kind'> {
  /** As grep printed it. This keeps a part of the newest answer in memory, and of no other. */
  readonly printed: string;
}

/** Files of the last answer: of hundreds, only one or two change between two looks. */
let lastConfigs: ReadonlyMap<string, ReadConfig> = new Map();

function configsByVmid(files: ReadonlyMap<string, string>): ReadonlyMap<number, PlacedConfig> {
  const configs = new Map<number, PlacedConfig>();
  const twice = new Set<number>();
  const read = new Map<string, ReadConfig>();
  for (const [path, printed] of files) {
    const [, node, kindFolder, id] = /^\/etc\/pve\/nodes\/([^/]+)\/(qemu-server|lxc)\/(\d+)\.conf$/.exec(path) ?? [];
    if (node === undefined || id === undefined) continue;
    const vmid = Number(id);
    if (configs.has(vmid)) twice.add(vmid);
    const kind = kindFolder === 'lxc' ? 'lxc' : 'qemu';
    const last = lastConfigs.get(path);
    const { config, marks, macs } = last?.printed === printed ? last : readConfig(path, kind, linesOf(printed, path));
    read.set(path, { printed, config, marks, macs });
    configs.set(vmid, { node, kind, config, marks, macs });
  }
  lastConfigs = read;
  for (const vmid of twice) configs.delete(vmid);
  return configs;
}

/** A copy: a slice of the answer would keep the whole answer in memory. */
function linesOf(printed: string, path: string): readonly string[] {
  const lines = filledLines(printed).map((line) => line.slice(path.length + 1));
  return lines.join('\n').split('\n');
}

function readConfig(path: string, kind: GuestKind, lines: readonly string[]): Omit<PlacedConfig, 'node' | 'kind'> {
  const named = new Map(currentKeys(lines));
  const lock = named.get('lock') ?? '';
  const macs = [...named].flatMap(([key, value]) =>
    /^net\d+$/.test(key) ? (/[=,]((?:[0-9a-f]{2}:){5}[0-9a-f]{2})(?:,|$)/i.exec(value)?.[1]?.toLowerCase() ?? []) : [],
  );
  const marks = { template: named.get('template') === '1', tags: listIn(named.get('tags')), ...(lock === '' ? {} : { lock }) };
  return { config: configIn(path, kind, lines), marks, macs };
}

function configIn(path: string, kind: GuestKind, lines: readonly string[]): Reading<GuestConfig> {
  const strange = strangeLine(lines);
  if (strange === undefined) return known(parseGuestConfig(kind, lines));
  return unknown(`${path}:${strange.line}: this line is not part of a config file`);
}

/**
 * Reads the current section: what is before the first `[…]` header. The rest are snapshots and pending changes. @param lines of the file, or of `qm
 * config` and `pct config`, which print the same
 */
export function parseGuestConfig(kind: GuestKind, lines: readonly string[]): GuestConfig {
  const keys = currentKeys(lines);
  const bridges = keys.flatMap(([key, value]) => (/^net\d+$/.test(key) ? (optionIn(value, 'bridge') ?? []) : []));
  const named = new Map(keys);
  const mapped = kind === 'qemu' ? keys.flatMap(([key, value]) => mappedDevice(key, value) ?? []) : [];
  // Pending changes are below [PENDING] in a VM's file, below [pve:pending] in a container's.
  const snapshots = sectionsOf(lines).filter((section) => !/^(PENDING$|pve:pending$|special:)/.test(section));
  const heldImages = kind === 'qemu' ? imagesOf(lines) : [];
  const startup = named.get('startup') ?? '';
  const volumes = keys.flatMap(([key, value]) => (kind === 'qemu' ? vmVolume(key, value) : ctVolume(key, value)) ?? []);
  const needs = neededPaths(kind, keys, volumes);
  const processors = Number(named.get('sockets') ?? '1') * Number(named.get('cores') ?? '1');
  const boundFrom = kind === 'qemu' ? lowestIn(named.get('affinity') ?? '') : undefined;
  return {
    volumes,
    pinnedBy: keys.flatMap(([key, value]) => (pins(kind, key, value) ? [key] : [])),
    bridges: [...new Set(bridges)].sort(),
    cpuType: kind === 'lxc' ? '' : cpuTypeOf(keys.find(([key]) => key === 'cpu')?.[1]),
    onBoot: keys.some(([key, value]) => key === 'onboot' && value === '1'),
    ...(mapped.length === 0 ? {} : { mapped }),
    ...(snapshots.length === 0 ? {} : { snapshots }),
    ...(heldImages.length === 0 ? {} : { heldImages }),
    ...defined({
      machine: mainPart(named.get('machine') ?? '', 'type'),
      hugepages: named.get('hugepages'),
      agent: kind === 'qemu' ? named.get('agent') : undefined,
      createdAtMs: numberIn(optionIn(named.get('meta') ?? '', 'ctime'), 1000),
      balloonBytes: numberIn(named.get('balloon'), 1024 ** 2),
      startOrder: numberIn(/(?:^|,)\s*(?:order=)?(\d+)(?=\s*(?:,|$))/.exec(startup)?.[1]),
      shutdownS: numberIn(optionIn(startup, 'down')),
      startDelayS: numberIn(optionIn(startup, 'up')),
    }),
    ...(/^w(in|xp|2k|vista)/.test(named.get('ostype') ?? '') ? { isWindows: true as const } : {}),
    ...(optionIn(named.get('vga') ?? '', 'clipboard') === 'vnc' ? { vncClipboard: true as const } : {}),
    ...(needs.length === 0 ? {} : { needs }),
    // `cores` of a container is only a limit: it also starts on a node with fewer.
    ...(kind === 'qemu' && processors > 1 ? { processors } : {}),
    ...(boundFrom === undefined || boundFrom === 0 ? {} : { boundFrom }),
  };
}

function numberIn(text = '', factor = 1): number | undefined {
  return /^\d+$/.test(text) ? Number(text) * factor : undefined;
}

/** `0,5,8-11` */
function lowestIn(list: string): number | undefined {
  const numbers = list.match(/\d+/g)?.map(Number) ?? [];
  return numbers.length === 0 ? undefined : Math.min(...numbers);
}

function sectionsOf(lines: readonly string[]): readonly string[] {
  return lines.flatMap((line) => /^\[([^\]]+)\]\s*$/.exec(line)?.[1] ?? []);
}

/** Images in drives of snapshots and of pending changes. */
function imagesOf(lines: readonly string[]): readonly GuestVolume[] {
  const first = lines.findIndex((line) => line.startsWith('['));
  const rest = first === -1 ? [] : lines.slice(first);
  const images = rest.flatMap((line) => {
    const [key, value] = keyIn(line) ?? [];
    const volume = key === undefined || value === undefined ? undefined : vmVolume(key, value);
    return volume?.use === 'iso' ? [volume] : [];
  });
  return images.filter((image, index) => images.findIndex(({ volume }) => volume === image.volume) === index);
}

function mappedDevice(key: string, value: string): MappedDevice | undefined {
  const [, word] = /^(hostpci|usb|virtiofs)\d+$/.exec(key) ?? [];
  if (word === undefined) return undefined;
  const mapping = word === 'virtiofs' ? mainPart(value, 'dirid') : optionIn(value, 'mapping');
  return mapping === undefined ? undefined : { key, kind: word === 'hostpci' ? 'pci' : word === 'usb' ? 'usb' : 'dir', mapping };
}

/** Raw entries may be written as lxc does, `lxc.mount.entry = …`; pct reads both. */
function keyIn(line: string): readonly [key: string, value: string] | undefined {
  const [, key, value] = /^([A-Za-z][\w.-]*(?=:)|lxc\.[\w.-]*(?=\s*=))\s*[:=](.*)$/s.exec(line) ?? [];
  return key === undefined || value === undefined ? undefined : [key, value.trim()];
}

/** Finds a line that belongs in no config file: then the file is damaged, and nothing in it is used. Lines count from 1. */
export function strangeLine(lines: readonly string[]): { readonly line: number; readonly text: string } | undefined {
  const index = lines.findIndex(
    (line) => line.trim() !== '' && !/^#|^\[[^\]]+\]\s*$/.test(line) && !/^([a-zA-Z][\w.-]*:|lxc\.[\w.-]+\s*=)/.test(line),
  );
  const text = lines[index];
  return text === undefined ? undefined : { line: index + 1, text };
}

/** A VM may have no name. */
export function nameAndTags(text: string): { readonly name: string | undefined; readonly tags: readonly string[] } {
  const named = new Map(currentKeys(text.split('\n')));
  return { name: named.get('name') ?? named.get('hostname'), tags: listIn(named.get('tags')) };
}

function currentKeys(lines: readonly string[]): readonly (readonly [key: string, value: string])[] {
  const end = lines.findIndex((line) => line.startsWith('['));
  const current = end === -1 ? lines : lines.slice(0, end);
  return current.map(keyIn).filter((found) => found !== undefined);
}

function vmVolume(key: string, value: string): GuestVolume | undefined {
  if (!/^(ide\d+|sata\d+|scsi\d+|virtio\d+|efidisk\d+|tpmstate\d+|unused\d+|vmstate)$/.test(key)) return undefined;
  const volume = mainPart(value, 'file');
  if (volume === undefined || volume === 'none') return undefined;
  return { key, ...storageOf(volume), volume, use: vmUse(key, value, volume), ...volumeOptions(value, volume) };
}

function vmUse(key: string, value: string, volume: string): GuestVolume['use'] {
  if (/^(tpmstate\d+|vmstate)$/.test(key)) return 'state';
  if (/(^|[/:])vm-\d+-cloudinit(\.\w+)?$/.test(volume)) return 'cloud-init';
  return volume === 'cdrom' || optionIn(value, 'media') === 'cdrom' ? 'iso' : 'disk';
}

function ctVolume(key: string, value: string): GuestVolume | undefined {
  if (!/^(rootfs|mp\d+|unused\d+)$/.test(key)) return undefined;
  const volume = mainPart(value, 'volume');
  if (volume === undefined) return undefined;
  const use = volume.startsWith('/') ? 'bind-mount' : 'disk';
  return { key, ...storageOf(volume), volume, use, ...volumeOptions(value, volume) };
}

function volumeOptions(value: string, volume: string): Pick<GuestVolume, 'declaredShared' | 'bytes' | 'replicated' | 'cloneOf'> {
  // `local:100/base-100-disk-0.qcow2/101/vm-101-disk-0.qcow2`, `zfs:basevol-100-disk-0/subvol-101-disk-0` (parse_volname of pve-storage's plugins).
  const cloneOf = /^[^/:]*:(?:\d+\/)?(base(?:vol)?-\d+-[^/]+)\/./.exec(volume)?.[1];
  return {
    declaredShared: optionIn(value, 'shared') === '1',
    ...(optionIn(value, 'replicate') === '0' ? { replicated: false as const } : {}),
    ...defined({ bytes: bytesIn(optionIn(value, 'size')), cloneOf }),
  };
}

/** `size=32G`, `size=4M`, `size=528K`, or plain bytes. */
function bytesIn(size: string | undefined): number | undefined {
  const [, amount, unit] = /^(\d+(?:\.\d+)?)([KMGT]?)$/.exec(size ?? '') ?? [];
  return amount === undefined
    ? undefined
    : Math.round(Number(amount) * 1024 ** ' KMGT'.indexOf(unit === undefined || unit === '' ? ' ' : unit));
}

/** The text before the first colon; a path on the host has none. */
function storageOf(volume: string): { readonly storage?: string } {
  if (volume.startsWith('/')) return {};
  const colon = volume.indexOf(':');
  return colon > 0 ? { storage: volume.slice(0, colon) } : {};
}

/** What prevents a live migration. Mapped devices count too: only some PCI devices can migrate, and the config does not tell which. */
function pins(kind: GuestKind, key: string, value: string): boolean {
  // Other nodes usually have the same: see `needs`.
  if (kind === 'lxc') return false;
  if (/^usb\d+$/.test(key)) return mainPart(value, 'host') !== 'spice';
  if (/^serial\d+$/.test(key)) return value !== 'socket';
  return /^(hostpci\d+|parallel\d+|virtiofs\d+|ivshmem|amd-sev|intel-tdx)$/.test(key);
}

/** qm uses kvm64 if the config names no type. */
function cpuTypeOf(value: string | undefined): string {
  return (value === undefined ? undefined : mainPart(value, 'cputype')) ?? 'kvm64';
}

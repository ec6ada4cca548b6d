/**
 * Reads the status that each node's pvestatd broadcasts every ten seconds about the node, its guests and its storages (`broadcast_rrd` in
 * PVE::Service::pvestatd). pmxcfs discards an entry five minutes after receiving it, so no entry is older than that even if the nodes'
 * clocks differ.
 */
import type { Writable } from '../../../model/writable.ts';
import { readOnlyCommand, commandTimeoutsMs } from '../../core/command.ts';
import { textQuery, createUnparsableOutputError, type Query, type CommandOutputOrigin } from '../../core/query.ts';

interface Row {
  /** This time comes from the sending node's clock, in seconds since the epoch. */
  readonly writtenAtS: number;
}

export interface PvestatdGuestStatus extends Row {
  readonly name?: string;
  /** For a running VM, this is the status that QEMU reports. */
  readonly status: string;
  readonly template: boolean;
  readonly maxMemoryBytes?: number;
  /** This is the memory usage that the guest itself reports. */
  readonly memoryBytes?: number;
  /** This is the memory that the guest's process uses on the node. Proxmox VE 9 added it. */
  readonly hostMemoryBytes?: number;
}

export interface PvestatdNodeStatus extends Row {
  readonly uptimeS?: number;
  readonly processors?: number;
  readonly memoryBytes?: number;
  readonly maxMemoryBytes?: number;
}

export interface PvestatdStorageStatus extends Row {
  readonly totalBytes?: number;
  readonly usedBytes?: number;
}

export interface PvestatdClusterStatus {
  readonly guests: ReadonlyMap<number, PvestatdGuestStatus>;
  readonly nodes: ReadonlyMap<string, PvestatdNodeStatus>;
  /** The key is `NODE/STORAGE`. Only storages that are available on the node have a row. */
  readonly storages: ReadonlyMap<string, PvestatdStorageStatus>;
}

/**
 * Reads the latest status of all nodes, guests and storages. The result is empty for a few seconds after pmxcfs starts.
 *
 * @throws UnparsableOutputError for an unknown format, in which case the caller has to use `pvesh`.
 */
export const pvestatdStatusQuery: Query<PvestatdClusterStatus> = textQuery(
  readOnlyCommand(commandTimeoutsMs.file, 'cat', '/etc/pve/.rrd'),
  (text, source) => {
    const guests = new Map<number, PvestatdGuestStatus>();
    const nodes = new Map<string, PvestatdNodeStatus>();
    const storages = new Map<string, PvestatdStorageStatus>();
    // Output without a final line break is incomplete. pmxcfs regenerates the file for each reader, so a concurrent read by another process
    // can truncate this one.
    if (text !== '' && !text.endsWith('\n')) throw createUnparsableOutputError(source, 'the end of the rows', text.slice(-100));
    for (const line of text.split('\n')) {
      if (line === '') continue;
      const guest = guestRowPattern.exec(line);
      if (guest !== null) {
        keepNewer(guests, Number(guest[1]), parseGuestRow(guest, source));
        continue;
      }
      const [, prefix = '', id = '', rest = ''] = /^([^/:]+)\/([^:]+):(.*)$/.exec(line) ?? [];
      const kind = rowKindsByPrefix[prefix];
      if (kind === 'guest' && /^\d+$/.test(id)) throw createUnparsableOutputError(source, 'the row of a guest', line);
      else if (kind === 'node') keepNewer(nodes, id, parseNodeRow(rest, line, source));
      else if (kind === 'storage' && /^[^/]+\/[^/]+$/.test(id)) keepNewer(storages, id, parseStorageRow(rest, line, source));
      else throw createUnparsableOutputError(source, 'a row', line);
    }
    return { guests, nodes, storages };
  },
);

/**
 * Maps the prefix of a line in `/etc/pve/.rrd` to what the line describes. Proxmox VE 8 and 9 use different prefixes, and each node writes
 * those of its own release.
 */
const rowKindsByPrefix: Readonly<Record<string, 'guest' | 'node' | 'storage' | undefined>> = {
  'pve-vm-9.0': 'guest',
  'pve2.3-vm': 'guest',
  'pve-node-9.0': 'node',
  'pve2-node': 'node',
  'pve-storage-9.0': 'storage',
  'pve2-storage': 'storage',
};

/**
 * Stores a status row unless the map has a newer one for the same key. After a guest migrates between nodes with different Proxmox VE
 * releases, it has a row in each release's format for five minutes.
 */
function keepNewer<K, V extends Row>(rows: Map<K, V>, key: K, row: V): void {
  const other = rows.get(key);
  if (other === undefined || other.writtenAtS <= row.writtenAtS) rows.set(key, row);
}

/**
 * Matches a guest's whole row, because most rows are of this kind and all are parsed at every poll. The guest's name may contain a colon, so
 * the pattern is anchored on the fields after it. The last group is the column that Proxmox VE 9 added.
 */
const guestRowPattern =
  /^(?:pve-vm-9\.0|pve2\.3-vm)\/(\d+):[^:]*:(.*?):([a-z][a-z-]*):([01]):(\d{9,}):[^:]*:[^:]*:([^:]*):([^:]*):[^:]*:[^:]*(?:(?::[^:]*){4}:([^:]*))?/;

function parseGuestRow(match: RegExpExecArray, source: CommandOutputOrigin): PvestatdGuestStatus {
  const { input: line, 2: name = '', 3: status = '', 4: template, 5: writtenAtS } = match;
  const row: Writable<PvestatdGuestStatus> = { writtenAtS: Number(writtenAtS), status, template: template === '1' };
  if (name !== '' && name !== 'U') row.name = name;
  const maxMemoryBytes = parseNumber(match[6], 'maxMemoryBytes', line, source);
  const memoryBytes = parseNumber(match[7], 'memoryBytes', line, source);
  const hostMemoryBytes = parseNumber(match[8], 'hostMemoryBytes', line, source);
  if (maxMemoryBytes !== undefined) row.maxMemoryBytes = maxMemoryBytes;
  if (memoryBytes !== undefined) row.memoryBytes = memoryBytes;
  if (hostMemoryBytes !== undefined) row.hostMemoryBytes = hostMemoryBytes;
  return row;
}

function parseNodeRow(rest: string, line: string, source: CommandOutputOrigin): PvestatdNodeStatus {
  const [uptime, , writtenAtS = '', , processors, , , maxMemory, memory, , , , rootUsed] = rest.split(':');
  if (!/^\d{9,}$/.test(writtenAtS) || rootUsed === undefined) throw createUnparsableOutputError(source, 'the row of a node', line);
  return {
    writtenAtS: Number(writtenAtS),
    ...parseNumbers({ uptimeS: uptime, processors, memoryBytes: memory, maxMemoryBytes: maxMemory }, line, source),
  };
}

function parseStorageRow(rest: string, line: string, source: CommandOutputOrigin): PvestatdStorageStatus {
  const [writtenAtS = '', total, used] = rest.split(':');
  if (!/^\d{9,}$/.test(writtenAtS) || used === undefined) throw createUnparsableOutputError(source, 'the row of a storage', line);
  return { writtenAtS: Number(writtenAtS), ...parseNumbers({ totalBytes: total, usedBytes: used }, line, source) };
}

function parseNumbers<K extends string>(
  texts: Readonly<Record<K, string | undefined>>,
  line: string,
  source: CommandOutputOrigin,
): { readonly [key in K]?: number } {
  const numbers: { [key in K]?: number } = {};
  for (const key in texts) {
    const value = parseNumber(texts[key], key, line, source);
    if (value !== undefined) numbers[key] = value;
  }
  return numbers;
}

/** Parses a numeric field of a status row, in which pvestatd writes `U` for an undefined value. */
function parseNumber(text: string | undefined, field: string, line: string, source: CommandOutputOrigin): number | undefined {
  if (text === undefined || text === 'U' || text === '') return undefined;
  if (!/^\d+(?:\.\d+)?(?:e\+\d+)?$/.test(text)) throw createUnparsableOutputError(source, field, line);
  return Number(text);
}
